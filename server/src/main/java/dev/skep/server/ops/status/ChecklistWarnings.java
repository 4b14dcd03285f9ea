package dev.skep.server.ops.status;

import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.model.Token;
import dev.skep.api.model.Volume;
import dev.skep.api.model.WarningReason;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.wire.rest.StatusView.Warning;
import dev.skep.controllers.health.ClusterHealth;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Finds the items of the production checklist (docs/runbooks/production-checklist.md) that a
 * cluster does not meet. Each kind of omission is one warning.
 */
final class ChecklistWarnings {
  /** The smallest number of managers that tolerates a failure. */
  private static final int FAULT_TOLERANT_MANAGERS = 3;

  private static final int MAX_NAMES = 3;

  private static final Cidr LOOPBACK = Cidr.parse("127.0.0.0/8");

  private ChecklistWarnings() {}

  static Stream<Warning> of(ClusterState state) {
    List<BackupSpec> scheduled =
        state.backups().map(ScheduledBackup::spec).filter(ChecklistWarnings::isScheduled).toList();
    return Stream.of(
            managerCount(state),
            unfinishedMaintenance(state),
            pendingRestarts(state),
            unsavedVolumes(state, scheduled),
            unsavedSecrets(state, scheduled),
            untestedBackups(state),
            unencryptedTraffic(state),
            spareMemory(state),
            singleEntryPoint(state),
            outdatedSecrets(state),
            permanentAdminTokens(state))
        .flatMap(warnings -> warnings);
  }

  private static boolean isScheduled(BackupSpec spec) {
    return !spec.schedule().isEmpty() && !spec.suspend();
  }

  /** An even number of managers needs a larger quorum than the next smaller number. */
  private static Stream<Warning> managerCount(ClusterState state) {
    long managers = state.nodes().filter(node -> node.role() == Node.Role.MANAGER).count();
    List<String> workers =
        state
            .nodes()
            .filter(node -> node.role() == Node.Role.WORKER && node.acceptsTasks())
            .map(node -> node.meta().name())
            .sorted()
            .toList();
    if (managers == 1 && workers.size() >= FAULT_TOLERANT_MANAGERS - 1) {
      return Stream.of(
          Warning.of(
              WarningReason.SINGLE_MANAGER,
              "if the only manager fails, no task is replaced; to add two managers, run 'skep node promote %s %s'"
                  .formatted(workers.get(0), workers.get(1))));
    }
    if (managers == 0 || managers % 2 == 1) {
      return Stream.empty();
    }
    return Stream.of(
        Warning.of(
            WarningReason.EVEN_MANAGER_COUNT,
            "%d managers tolerate no more failures than %d%s; to add a manager, run '%s'"
                .formatted(
                    managers,
                    managers - 1,
                    managers == 2 ? ", and the failure of either one breaks the quorum" : "",
                    workers.isEmpty()
                        ? "skep node add --role manager HOST"
                        : "skep node promote " + workers.getFirst())));
  }

  /** The command runs on another computer, so the cluster cannot detect whether it has stopped. */
  private static Stream<Warning> unfinishedMaintenance(ClusterState state) {
    return state
        .nodes()
        .filter(node -> node.availability() == Node.Availability.DRAIN)
        .filter(node -> node.meta().labels().containsKey(Node.MAINTENANCE_LABEL))
        .map(node -> node.meta().name())
        .sorted()
        .limit(1)
        .map(name ->
            Warning.of(
                WarningReason.MAINTENANCE_UNFINISHED,
                ("node %s is drained for maintenance; if 'skep cluster maintain' or 'skep cluster"
                        + " upgrade --drain' has stopped, run the same command again")
                    .formatted(name)));
  }

  /** Only the host of a manager can finish its restart. */
  private static Stream<Warning> pendingRestarts(ClusterState state) {
    List<String> names =
        state
            .nodes()
            .filter(Node::hasPendingPackage)
            .map(node -> node.meta().name())
            .sorted()
            .toList();
    String remedy =
        state.cluster().filter(cluster -> cluster.unlockKey() != null).isPresent()
            ? "with autolock, run 'systemctl restart skepd', 'skep swarm unlock' and 'skep cluster await-restart --done' on one host at a time"
            : "'journalctl -u skepd-upgrade' on a host shows what it waits for";
    return names.isEmpty()
        ? Stream.empty()
        : Stream.of(
            Warning.of(
                WarningReason.RESTART_PENDING,
                "a new version of skep is installed on %s, but the restart of skepd has not finished; %s"
                    .formatted(String.join(", ", names), remedy)));
  }

  /** A standby copy does not count, because it cannot undo a mistake. */
  private static Stream<Warning> unsavedVolumes(ClusterState state, List<BackupSpec> scheduled) {
    List<String> volumes =
        state
            .activeServices()
            .filter(service -> state.spec(service.id()).filter(VolumeUse::pinsVolumes).isPresent())
            .filter(service -> !expires(state, service))
            .flatMap(service -> state.tasksOfService(service.id()).filter(Task::shouldRun))
            .flatMap(task -> VolumeUse.bindings(state, task).stream())
            .filter(volume -> !volume.awaitsFirstMount())
            .map(Volume::name)
            .distinct()
            .filter(name -> scheduled.stream().noneMatch(backup -> backup.covers(name)))
            .sorted()
            .toList();
    return volumes.isEmpty()
        ? Stream.empty()
        : Stream.of(
            Warning.of(
                WarningReason.VOLUME_NOT_BACKED_UP,
                ("no scheduled backup saves %s; add %s to the 'volumes' of a Backup that has a"
                        + " schedule, or if a volume can start empty, set 'x-skep.data: {PATH: disposable}' for its service")
                    .formatted(describe("volume", volumes), volumes.size() == 1 ? "it" : "them")));
  }

  static boolean expires(ClusterState state, Service service) {
    return state.stackByName(ClusterHealth.stackName(service)).map(Stack::expiry).isPresent();
  }

  private static String describe(String noun, List<String> names) {
    int more = names.size() - MAX_NAMES;
    return noun
        + (names.size() == 1 ? " " : "s ")
        + String.join(", ", names.stream().limit(MAX_NAMES).toList())
        + (more > 0 ? " and " + more + " more" : "");
  }

  /** Returns one warning for all objects, whose names replace the {@code %s} in the message. */
  private static Stream<Warning> grouped(
      WarningReason reason, String noun, Stream<String> names, String message) {
    List<String> sorted = names.sorted().toList();
    return sorted.isEmpty()
        ? Stream.empty()
        : Stream.of(Warning.of(reason, message.formatted(describe(noun, sorted))));
  }

  /** Returns the advice on availability. It skips settings that a service cannot have. */
  static Stream<Warning> ofServices(ClusterHealth health) {
    ClusterState state = health.state();
    List<ServiceSpec> specs =
        state
            .activeServices()
            .filter(it -> !ProxyService.isProxy(it.meta().name()) && !expires(state, it))
            .filter(it ->
                !OneTimeWork.isPerformedBy(state, it.id())
                    && !health.of(it).is(HealthReason.COMPLETED))
            .flatMap(it -> state.spec(it.id()).stream())
            .filter(spec -> spec.replicas().orElse(1) > 0)
            .toList();
    List<ServiceSpec> exposed =
        specs.stream()
            .filter(spec -> spec.isProxied() || !spec.endpoint().ports().isEmpty())
            .toList();
    List<ServiceSpec> scalable =
        exposed.stream()
            .filter(ChecklistWarnings::canOverlap)
            .filter(spec -> !hasPinningBindMount(state, spec))
            .toList();
    return Stream.of(
            services(
                WarningReason.NO_HEALTH_CHECK,
                specs,
                spec -> spec.task().container().healthCheck() == null,
                "no health check is configured for %s; add a 'healthcheck'"),
            services(
                WarningReason.SINGLE_REPLICA,
                scalable,
                spec -> spec.replicas().orElse(0) == 1,
                "one failed task interrupts %s; run at least 2 replicas"))
        .flatMap(warnings -> warnings);
  }

  private static Stream<Warning> services(
      WarningReason reason,
      List<ServiceSpec> specs,
      Predicate<ServiceSpec> affected,
      String message) {
    return grouped(
        reason, "service", specs.stream().filter(affected).map(ServiceSpec::name), message);
  }

  private static boolean hasPinningBindMount(ClusterState state, ServiceSpec spec) {
    return state
        .serviceByName(spec.name())
        .filter(service -> !HostPathPins.keptPaths(state, service.id(), spec).isEmpty())
        .isPresent();
  }

  /** Returns whether a second task can run next to the first one. */
  private static boolean canOverlap(ServiceSpec spec) {
    return !VolumeUse.hasExclusiveVolumes(spec)
        && spec.task().isolation().singletonLease().isEmpty()
        && spec.endpoint().ports().stream().allMatch(port -> port.mode() == PublishMode.INGRESS);
  }

  /** Compares sums of reservations, so it misses a shortage that placement constraints cause. */
  private static Stream<Warning> spareMemory(ClusterState state) {
    List<Node> nodes = state.nodes().filter(node -> !node.isDown() && !node.isDrained()).toList();
    ToLongFunction<Node> free =
        node ->
            Math.max(0, node.description().memoryBytes() - reservedMemory(state, node, _ -> true));
    long total = nodes.stream().mapToLong(free).sum();
    Predicate<ServiceSpec> movable =
        spec ->
            spec.replicas().isPresent() && (spec.standby() != null || !VolumeUse.pinsVolumes(spec));
    return grouped(
        WarningReason.NO_SPARE_MEMORY,
        "node",
        nodes.stream()
            .filter(node ->
                nodes.size() > 1
                    && reservedMemory(state, node, movable) > total - free.applyAsLong(node))
            .map(node -> node.meta().name()),
        "the other nodes lack the memory to take over from %s; add a node, or reduce the reservations");
  }

  private static long reservedMemory(
      ClusterState state, Node node, Predicate<ServiceSpec> included) {
    return state
        .tasksOnNode(node.id())
        .filter(Task::shouldRun)
        .flatMap(task -> state.spec(task.service()).stream())
        .filter(included)
        .mapToLong(spec -> spec.task().resources().reservations().memoryBytes())
        .sum();
  }

  /** An Ingress that names a load balancer shows that the cluster has another solution. */
  private static Stream<Warning> singleEntryPoint(ClusterState state) {
    boolean needed =
        state.count(Kind.NODE) > 1
            && state.count(Kind.FLOATINGADDRESS) == 0
            && state.routedHosts().findAny().isPresent()
            && state.ingress().trustedProxies().isEmpty()
            && state.ingress().proxyProtocol().isEmpty();
    return needed
        ? Stream.of(
            Warning.of(
                WarningReason.NO_FLOATING_ADDRESS,
                "routes are unreachable while the node in their DNS records is down; apply a FloatingAddress manifest, or use a load balancer"))
        : Stream.empty();
  }

  private static Stream<Warning> unencryptedTraffic(ClusterState state) {
    return state.settings().encryptNetworks() || state.count(Kind.NODE) < 2
        ? Stream.empty()
        : grouped(
            WarningReason.UNENCRYPTED_NETWORK,
            "node",
            state
                .nodes()
                .filter(ChecklistWarnings::hasPublicDataPath)
                .map(node -> node.meta().name()),
            "container traffic uses the public address of %s; run 'skep swarm update --encrypt-networks'");
  }

  private static boolean hasPublicDataPath(Node node) {
    return Ipv4.tryParse(node.description().dataPathAddress())
        .filter(address -> !Cidr.isPrivate(address) && !LOOPBACK.contains(address))
        .isPresent();
  }

  /** Services can be applied again from their files, but secrets often exist nowhere else. */
  private static Stream<Warning> unsavedSecrets(ClusterState state, List<BackupSpec> scheduled) {
    return state.count(Kind.SECRET) == 0
            || scheduled.stream().anyMatch(backup -> !backup.recipients().isEmpty())
        ? Stream.empty()
        : Stream.of(
            Warning.of(
                WarningReason.CLUSTER_NOT_BACKED_UP,
                "no scheduled backup saves the cluster's state and secrets; set 'cluster.recipients'"
                    + " in a Backup that has a schedule"));
  }

  /** A wrong address or password would otherwise be found only when the first run is due. */
  private static Stream<Warning> untestedBackups(ClusterState state) {
    return state
        .backups()
        .filter(backup -> isScheduled(backup.spec()) && backup.running().isEmpty())
        .filter(backup -> backup.history().lastFinished().isEmpty())
        .filter(backup -> !BackupTargets.haveExpired(state, backup.spec()))
        .map(backup -> backup.meta().name())
        .sorted()
        .map(name ->
            Warning.of(
                WarningReason.BACKUP_NOT_RUN,
                "backup %1$s has not saved anything yet; run 'skep backup run %1$s'"
                    .formatted(name)));
  }

  /** The earlier version may be a revoked password. A job that runs only once is not affected. */
  private static Stream<Warning> outdatedSecrets(ClusterState state) {
    return state
        .activeSpecs()
        .filter(spec -> !spec.isOneTimeJob())
        .flatMap(spec ->
            spec.secrets().stream()
                .filter(file -> isOutdated(state, file))
                .map(file ->
                    ("service %s uses an earlier version of secret %s; to give it the current one,"
                            + " apply its files or run 'skep secret update' again")
                        .formatted(spec.name(), file.name())))
        .sorted()
        .limit(1)
        .map(message -> Warning.of(WarningReason.OUTDATED_SECRET, message));
  }

  private static boolean isOutdated(ClusterState state, FileReference file) {
    return Optional.ofNullable(file.object())
        .flatMap(id -> state.payload(Kind.SECRET, id))
        .filter(secret -> !secret.versions().getLast().digest().equals(file.digest()))
        .isPresent();
  }

  /** The names are omitted, because only administrators may list tokens. */
  private static Stream<Warning> permanentAdminTokens(ClusterState state) {
    boolean found =
        state
            .resources(Kind.TOKEN)
            .map(Token.class::cast)
            .anyMatch(token -> token.access().isAdmin() && token.expiresAt() == null);
    return found
        ? Stream.of(
            Warning.of(
                WarningReason.ADMIN_TOKEN_NEVER_EXPIRES,
                "a token with the admin role never expires; find it with 'skep token ls', and"
                    + " replace it with one that has a --ttl"))
        : Stream.empty();
  }
}
