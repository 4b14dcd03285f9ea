package dev.skep.server.ops.status;

import dev.skep.admission.images.TagGroup;
import dev.skep.admission.node.Finalization;
import dev.skep.api.access.ClusterCredential;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.WarningReason;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.ClusterLimits;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.QuotaUsage;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.UnmountedVolumes;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.state.index.Usage.Measure;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Quantities;
import dev.skep.api.value.Strings;
import dev.skep.api.volume.BackupCoverage;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.Failbacks;
import dev.skep.api.volume.FailoverDependencies;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeHistory;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView;
import dev.skep.api.wire.rest.StatusView.Warning;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.NotificationHealth;
import dev.skep.controllers.health.StandbyHealth;
import dev.skep.controllers.placement.PlacementModel;
import dev.skep.controllers.placement.RuleViolations;
import dev.skep.controllers.preview.ConcentrationCheck;
import dev.skep.controllers.slots.PlacedTask;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the risks that {@code skep status} reports although they make nothing unhealthy. */
final class StatusWarnings {
  /** The part of a cluster limit from which its use is reported. */
  private static final double LIMIT_WARNING_RATIO = 0.8;

  /** The time after which a stop is reported. It exceeds the default grace period. */
  private static final Duration SLOW_STOP = Duration.ofSeconds(15);

  /** Maximum number of services with slow stops to report, so that they hide no other warning. */
  private static final int MAX_SLOW_STOPS = 10;

  /** Maximum number of services for each warning about placement, for the same reason. */
  private static final int MAX_MISPLACED_SERVICES = 10;

  /** Maximum number of suspended hosts to report, for the same reason. */
  private static final int MAX_SUSPENDED_HOSTS = 10;

  /** Maximum number of image tags with a problem to report, for the same reason. */
  private static final int MAX_IMAGE_PROBLEMS = 10;

  private StatusWarnings() {}

  static List<Warning> of(ClusterHealth health, NodeChecks checks) {
    ClusterState state = health.state();
    return Stream.of(
            stateSize(state),
            failovers(state),
            new Finalization(state)
                .describe(health.now()).stream()
                    .map(message -> Warning.of(WarningReason.UPGRADE_NOT_FINALIZED, message)),
            suspendedHosts(state),
            abandonedSnapshots(state),
            unmountedVolumes(state),
            backups(state),
            dnsCertificates(state),
            imageUpdates(state),
            commitStatuses(state),
            sessionRenewals(state),
            skippedRounds(health),
            unsuitableStandbyNodes(health.state()),
            unfencedWriters(state),
            pinnedDependencies(state),
            violatedRules(state),
            concentratedReplicas(state),
            sharedCredentials(state),
            slowStops(state, health.now()),
            checks.warnings().stream(),
            ChecklistWarnings.of(state),
            NotificationHealth.warnings(state),
            // These copies are protected, so they must not hide the data that is at risk.
            divergedCopies(state),
            replacedVolumes(state),
            abandonedCopies(state),
            SlotVolumeWarnings.of(state),
            ChecklistWarnings.ofServices(health))
        .flatMap(warnings -> warnings)
        .limit(StatusView.MAX_PROBLEMS)
        .toList();
  }

  /** Reports each problem once, because many services can share a tag. */
  private static Stream<Warning> imageUpdates(ClusterState state) {
    Map<String, String> services = new TreeMap<>();
    state
        .activeServices()
        .forEach(service ->
            TagGroup.findProblem(state.spec(service.id()).orElseThrow(), service.tagStatus())
                .ifPresent(problem ->
                    services.merge(
                        problem, service.meta().name(), BinaryOperator.minBy(String::compareTo))));
    return services.entrySet().stream()
        .limit(MAX_IMAGE_PROBLEMS)
        .map(it ->
            Warning.of(
                WarningReason.IMAGE_UPDATE_FAILED,
                "service " + it.getValue() + ": " + it.getKey()));
  }

  private static Stream<Warning> commitStatuses(ClusterState state) {
    return state
        .gitSources()
        .filter(source -> !source.reportProblem().isEmpty())
        .map(source -> "Git source " + source.meta().name() + ": " + source.reportProblem())
        .sorted()
        .map(message -> Warning.of(WarningReason.COMMIT_STATUS_FAILED, message));
  }

  private static Stream<Warning> sessionRenewals(ClusterState state) {
    return state
        .identityProviders()
        .filter(provider -> !provider.problem().isEmpty())
        .map(provider -> "identity provider " + provider.meta().name() + ": " + provider.problem())
        .map(message -> Warning.of(WarningReason.SESSION_RENEWAL_FAILED, message));
  }

  /** Hosts without routes come first, because the list of routes does not show them. */
  private static Stream<Warning> suspendedHosts(ClusterState state) {
    return state
        .suspensions()
        .sorted(Comparator.comparing(it -> !state.routes(it.host()).isEmpty()))
        .limit(MAX_SUSPENDED_HOSTS)
        .map(it -> Warning.of(WarningReason.ROUTE_SUSPENDED, it.describe()));
  }

  /** Reports one task of each service that keeps running against a placement rule. */
  private static Stream<Warning> violatedRules(ClusterState state) {
    RuleViolations violations = new RuleViolations(new PlacementModel(state));
    return state
        .activeServices()
        .sorted(Comparator.comparing(service -> service.meta().name()))
        .flatMap(service ->
            state
                .tasksOfService(service.id())
                .flatMap(task -> violations.whyStuck(task).stream())
                .findFirst()
                .stream())
        .limit(MAX_MISPLACED_SERVICES)
        .map(reason -> Warning.of(WarningReason.PLACEMENT_RULE_VIOLATED, reason.message()));
  }

  private static Stream<Warning> concentratedReplicas(ClusterState state) {
    return ConcentrationCheck.of(
            state, state.activeServices().filter(it -> !ChecklistWarnings.expires(state, it)))
        .limit(MAX_MISPLACED_SERVICES)
        .map(message -> Warning.of(WarningReason.REPLICAS_CONCENTRATED, message));
  }

  /** Warns before the cluster's limits reject the changes of deployers. */
  private static Stream<Warning> stateSize(ClusterState state) {
    ClusterLimits limits = ClusterLimits.of(state);
    int nodes = state.count(Kind.NODE);
    long tasks = state.usage().total().get(Measure.TASKS, nodes);
    long bytes = state.usage().total().get(Measure.STORED_BYTES, nodes);
    if (tasks < LIMIT_WARNING_RATIO * limits.tasks()
        && bytes < LIMIT_WARNING_RATIO * limits.storedBytes()) {
      return Stream.empty();
    }
    return Stream.of(
        Warning.of(
            WarningReason.CLUSTER_NEAR_LIMIT,
            "the cluster has %s of at most %s tasks, and %s of at most %s of stored data; remove unused objects, or %s"
                .formatted(
                    tasks,
                    limits.tasks(),
                    Quantities.bytes(bytes),
                    Quantities.bytes(limits.storedBytes()),
                    limits.remedy())));
  }

  /** Reports the task of each service that has been stopping for the longest time. */
  private static Stream<Warning> slowStops(ClusterState state, Instant now) {
    return state
        .tasks()
        .filter(task -> QuotaUsage.isStopping(state, task))
        .filter(task ->
            task.meta()
                .updatedAt()
                .plus(SLOW_STOP)
                .plus(PlacedTask.preStopTimeout(task, state))
                .isBefore(now))
        .sorted(
            Comparator.comparing((Task task) -> task.meta().updatedAt()).thenComparing(Task::id))
        .collect(Collectors.groupingBy(Task::service, LinkedHashMap::new, Collectors.toList()))
        .values()
        .stream()
        .limit(MAX_SLOW_STOPS)
        .map(tasks ->
            Warning.of(
                WarningReason.TASK_SLOW_TO_STOP,
                "service %1$s has been stopping %2$s since %3$s; to skip the rest of the grace period, run 'skep service kill %1$s'"
                    .formatted(
                        state.service(tasks.getFirst().service()).orElseThrow().meta().name(),
                        Strings.pluralize(tasks.size(), "task"),
                        Failovers.seconds(tasks.getFirst().meta().updatedAt()))));
  }

  /** Reports each failover until its former primary has renamed its data, or is removed. */
  private static Stream<Warning> failovers(ClusterState state) {
    return state
        .volumes()
        .sorted(Comparator.comparing(Volume::name))
        .flatMap(volume ->
            DivergedCopies.pending(state, volume)
                .map(copy ->
                    Warning.of(
                        WarningReason.VOLUME_FAILED_OVER,
                        ("volume %s failed over, and lacks any writes after %s on node %s; "
                                + (Failbacks.group(state, volume).isEmpty()
                                    ? "that node keeps its data as volume %4$s once it is ready and has no container with the volume; remove any standalone container that 'docker ps -a --filter volume=%1$s' lists there"
                                    : "if that node returns before a task starts, the volume continues there with all writes, and otherwise the node keeps them as volume %s"))
                            .formatted(
                                volume.name(),
                                Failovers.seconds(copy.capturedAt()),
                                copy.hostname(),
                                copy.nameFor(volume.name())))));
  }

  /**
   * Reports a snapshot that is newer than a promoted round, until its backup saves the next one.
   */
  private static Stream<Warning> abandonedSnapshots(ClusterState state) {
    return state
        .volumes()
        .flatMap(volume -> VolumeHistory.findAbandonedSnapshot(state, volume).stream())
        .sorted(Comparator.comparing(last -> last.snapshot().target()))
        .map(last ->
            Warning.of(
                WarningReason.DIVERGED_SNAPSHOT,
                ("snapshot %1$s of %2$s may have writes that volume %3$s lost in a failover to an older copy;"
                        + " to recover them, run 'skep volume restore --backup %4$s --snapshot %1$s --from %3$s %3$s-recovered'")
                    .formatted(
                        last.snapshot().id(),
                        Failovers.seconds(last.snapshot().takenAt()),
                        last.snapshot().target(),
                        last.backup().meta().name())));
  }

  private static Stream<Warning> divergedCopies(ClusterState state) {
    return DivergedCopies.renamed(state).stream()
        .map(copy ->
            Warning.of(
                WarningReason.DIVERGED_VOLUME_COPY,
                "volume %s on node %s may have writes that volume %s lost in a failover, release or restore; %s"
                    .formatted(
                        copy.name(),
                        copy.node().meta().name(),
                        copy.volume(),
                        adviseRecovery(state, copy.volume(), copy.name(), copy.node()))));
  }

  /** Advises deleting a copy only while another one is in use, because it may be the only one. */
  private static String adviseRecovery(ClusterState state, String volume, String copy, Node node) {
    return !hasCopyInUse(state, volume)
        ? "it may be the only copy, so keep it, and compare the copies in 'skep describe volume %s'"
            .formatted(state.volumeByName(volume).isPresent() ? volume : copy)
        : "recover them, and then delete it with 'skep volume rm --force --node %s %s'"
            .formatted(node.meta().name(), copy);
  }

  /** Advises a deletion only while a service shows which of the volumes is the current one. */
  private static Stream<Warning> replacedVolumes(ClusterState state) {
    return DivergedCopies.replaced(state).stream()
        .filter(volume -> !volume.node().isDown() && VolumeUse.isMounted(state, volume.other()))
        .filter(volume -> hasCopyInUse(state, volume.other()))
        .map(volume ->
            Warning.of(
                WarningReason.REPLACED_VOLUME,
                ("volume %1$s on node %2$s has writes that its replacement %3$s lacks; recover them,"
                        + " and then delete it with 'skep volume rm --force --node %2$s %1$s'")
                    .formatted(volume.name(), volume.node().meta().name(), volume.other())));
  }

  private static boolean hasCopyInUse(ClusterState state, String name) {
    return state
        .volumeByName(name)
        .filter(it -> it.isEstablished() && !it.isMissingOrOutdated())
        .filter(it -> !Failovers.isPrimaryLost(state, Standbys.members(state, it)))
        .isPresent();
  }

  /** Reports the copies that a release or restore gave up, once their nodes are available. */
  private static Stream<Warning> abandonedCopies(ClusterState state) {
    return state
        .volumes()
        .filter(volume -> !SlotVolumes.isSlotVolume(volume.name()))
        .sorted(Comparator.comparing(Volume::name))
        .flatMap(volume ->
            volume.releasedNodes().stream()
                .flatMap(id -> state.node(id).stream())
                .filter(node -> !node.isDown() && node.description().hasLocalVolume(volume.name()))
                // At feature level 1, a released copy stays recorded when a task continues with it.
                .filter(node -> !node.id().equals(volume.node()))
                .filter(node -> DivergedCopies.heldBy(volume, node).isEmpty())
                .map(node ->
                    Warning.of(
                        WarningReason.RELEASED_VOLUME_COPY,
                        "node %s has a released copy of volume %s, which may have writes that no other copy has; %s"
                            .formatted(
                                node.meta().name(),
                                volume.name(),
                                adviseRecovery(state, volume.name(), volume.name(), node)))));
  }

  private static Stream<Warning> unmountedVolumes(ClusterState state) {
    return state
        .activeServices()
        .sorted(Comparator.comparing(service -> service.meta().name()))
        .flatMap(service -> {
          ServiceSpec spec = state.spec(service.id()).orElseThrow();
          return UnmountedVolumes.findWarning(spec, UnmountedVolumes.of(state, service.id(), spec))
              .stream();
        })
        .map(message -> Warning.of(WarningReason.UNMOUNTED_VOLUME, message));
  }

  /** Reports the failed DNS-01 orders that no route's condition shows. */
  private static Stream<Warning> dnsCertificates(ClusterState state) {
    return state.ingress().acme().dnsHosts().stream()
        .flatMap(host -> state.certificate(CertificateNames.forDns(host)).stream())
        .filter(certificate -> certificate.failure() != null)
        .filter(certificate ->
            state.routes().stream()
                .map(entry -> CertificateNames.neededBy(state, entry.route()))
                .noneMatch(certificate.meta().name()::equals))
        .map(certificate ->
            Warning.of(
                WarningReason.CERTIFICATE_FAILED,
                "cannot obtain a certificate for %s: %s"
                    .formatted(
                        CertificateNames.hostOf(certificate.meta().name()),
                        Objects.requireNonNull(certificate.failure()).message())));
  }

  /** Reports a skipped round before the standby copy becomes stale, which can take days. */
  private static Stream<Warning> skippedRounds(ClusterHealth health) {
    return Standbys.groups(health.state()).stream()
        .filter(group ->
            new StandbyHealth(health.state(), group).at(health.now()).is(HealthView.HEALTHY))
        .flatMap(group ->
            group.problem().stream()
                .map(problem ->
                    Warning.of(
                        WarningReason.STANDBY_ROUND_SKIPPED,
                        "the standby copy of volume %s was not updated: %s"
                            .formatted(group.name(), problem.message()))));
  }

  private static Stream<Warning> unsuitableStandbyNodes(ClusterState state) {
    return Standbys.groups(state).stream()
        .flatMap(group ->
            new StandbyHealth(state, group)
                .findFailoverObstacle().stream()
                    .map(obstacle ->
                        Warning.of(
                            WarningReason.STANDBY_NODE_UNSUITABLE,
                            "volume %s cannot fail over now: %s"
                                .formatted(group.name(), obstacle.message()))));
  }

  private static Stream<Warning> sharedCredentials(ClusterState state) {
    return ClusterCredential.all(state)
        .filter(it -> !it.stack(state).isEmpty())
        .map(it ->
            "%s uses secret %s, which the deployers of stack %s can read and replace; give it a separate secret from 'skep secret create'"
                .formatted(it.user(), it.secret(), it.stack(state)))
        .sorted()
        .map(message -> Warning.of(WarningReason.CREDENTIAL_IN_STACK, message));
  }

  private static Stream<Warning> unfencedWriters(ClusterState state) {
    return Standbys.groups(state).stream()
        .filter(group -> group.spec().failover() == StandbySpec.Failover.AUTOMATIC)
        .flatMap(group -> group.services().stream().flatMap(it -> unfencedWrites(state, group, it)))
        .map(message -> Warning.of(WarningReason.STANDBY_WRITER_NOT_FENCED, message));
  }

  private static Stream<Warning> pinnedDependencies(ClusterState state) {
    return FailoverDependencies.warnings(state).stream()
        .limit(MAX_MISPLACED_SERVICES)
        .map(message -> Warning.of(WarningReason.STANDBY_DEPENDENCY_PINNED, message));
  }

  private static Stream<String> unfencedWrites(
      ClusterState state, Standbys.Group group, Service service) {
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    return group.names().stream()
        .flatMap(volume -> Failovers.warnAboutWriter(service.id(), spec, volume).stream())
        .limit(1);
  }

  private static Stream<Warning> backups(ClusterState state) {
    return state
        .backups()
        .sorted(Comparator.comparing(backup -> backup.meta().name()))
        .flatMap(backup ->
            BackupCoverage.warnings(state, backup).stream()
                .map(message ->
                    Warning.of(
                        WarningReason.BACKUP_WARNING,
                        "backup " + backup.meta().name() + ": " + message)));
  }
}
