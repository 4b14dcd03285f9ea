package dev.skep.api.volume;

import dev.skep.api.model.Failover;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a {@linkplain Failovers group} of volumes may fail over, and at what risk. Each
 * decision follows from the same {@link #findings}:
 *
 * <ul>
 *   <li>A manual failover is rejected for an {@link Obstacle}, and needs {@code --force} for a
 *       {@link Risk}. The advice for a lost volume has that flag in the same cases.
 *   <li>{@link #decideAutomatic} decides whether skep starts a failover itself.
 *   <li>{@link #findCancellation} decides whether a failover in progress continues.
 * </ul>
 */
public final class FailoverAssessment {
  /** A condition that speaks against a failover. */
  public sealed interface Finding {}

  /** A finding that rules out any failover. */
  public sealed interface Obstacle extends Finding {}

  /** A finding that a user can accept with {@code --force}. */
  public sealed interface Risk extends Finding {}

  /** A restore of the cluster state may have lost a later binding. */
  public record NewerBinding(Reason cause) implements Obstacle {}

  /** The primary is not marked down, and has all volumes. */
  public record PrimaryAvailable(Node primary) implements Obstacle {}

  /** The primary's host has joined again with all volumes, and is about to take them over. */
  public record PrimaryRejoined(Reason cause) implements Obstacle {}

  /** No node has a round of all volumes. */
  public record NoCopy(Reason cause) implements Obstacle {}

  /** An operation on the named volume excludes {@link VolumeAction#START_FAILOVER}. */
  public record Conflict(String volume, VolumeOperation operation) implements Obstacle {}

  /** The standby's node is down or not connected. */
  public record StandbyNotReady(Node standby) implements Obstacle {}

  /** The scheduler would not place a task on the standby's node, or that node lacks local data. */
  public record StandbyUnsuitable(Node standby, Reason cause) implements Obstacle {}

  /** A volume that the services use with the group has data from another time. */
  public record ReplacedCompanion(Reason cause) implements Risk {}

  /** A task may keep writing on the unreachable primary. */
  public record UnfencedWriter(Reason cause) implements Risk {}

  /** The standby's node lacks an image or the source of a bind mount. */
  public record StartProblem(Reason cause) implements Risk {}

  /** A service would continue with the files that the standby's node has in a host path. */
  public record HostPath(Reason cause) implements Risk {}

  /** The latest failover has failed because the copy was changed or has lost its round. */
  public record ChangedCopy(Node standby) implements Risk {}

  /** A snapshot of the named volume has later writes than the standby copy. */
  public record NewerSnapshot(String volume, LastBackup last) implements Risk {}

  /** The loss could exceed {@code max_age}, which limits only automatic failovers. */
  public record TooOld(Reason cause) implements Finding {}

  /** The action that skep takes for a group without a command. */
  public sealed interface Decision {
    /** The primary has the data, so any earlier refusal or failure no longer applies. */
    record NotNeeded() implements Decision {}

    /** Nothing happens until the state changes, or until the given time if there is one. */
    record Wait(@Nullable Instant until) implements Decision {}

    /** The decision is left to the user for as long as the cause lasts. */
    record Refuse(Reason cause) implements Decision {}

    /** The failover starts. */
    record Start() implements Decision {}
  }

  private final ClusterState state;
  private final List<Volume> group;
  private final boolean rejoined;
  private final Function<Node, Optional<Reason>> placement;

  /**
   * Creates an assessment with the facts that only the scheduler's rules can supply.
   *
   * @param rejoined whether the primary's host has joined again with all volumes
   * @param placement returns why the group's services could not run on a node
   */
  public FailoverAssessment(
      ClusterState state,
      List<Volume> group,
      boolean rejoined,
      Function<Node, Optional<Reason>> placement) {
    this.state = state;
    this.group = group;
    this.rejoined = rejoined;
    this.placement = placement;
  }

  /**
   * Returns an assessment without the scheduler's facts. It finds all risks, but fewer obstacles.
   */
  static FailoverAssessment withoutPlacement(ClusterState state, List<Volume> group) {
    return new FailoverAssessment(state, group, false, _ -> Optional.empty());
  }

  /**
   * Returns what speaks against a new failover, in the order in which to report it. The standby is
   * examined only if the primary is lost and the group has a complete copy.
   */
  public List<Finding> findings() {
    List<Finding> findings = new ArrayList<>();
    findNewerBinding().map(NewerBinding::new).ifPresent(findings::add);
    if (!Failovers.isPrimaryLost(state, group)) {
      findings.add(new PrimaryAvailable(Failovers.primary(state, group).orElseThrow()));
      return findings;
    } else if (rejoined) {
      findings.add(new PrimaryRejoined(primaryReturned()));
      return findings;
    }
    Optional<Reason> missing = findMissingCopy();
    missing.map(NoCopy::new).ifPresent(findings::add);
    for (Volume volume : group) {
      VolumeAction.START_FAILOVER
          .findConflict(state, volume.name())
          .ifPresent(operation -> findings.add(new Conflict(volume.name(), operation)));
    }
    if (missing.isPresent()) {
      return findings;
    }
    Node standby = Failovers.standby(state, group);
    if (standby.status().state() != Node.State.READY) {
      findings.add(new StandbyNotReady(standby));
    }
    findReplacedCompanion().map(ReplacedCompanion::new).ifPresent(findings::add);
    Failovers.primary(state, group)
        .flatMap(
            primary -> automaticMaxAge().flatMap(it -> findExcessiveLoss(primary.status(), it)))
        .map(TooOld::new)
        .ifPresent(findings::add);
    findUnfencedWriter().map(UnfencedWriter::new).ifPresent(findings::add);
    placement
        .apply(standby)
        .or(() -> findUnavailability(standby))
        .ifPresent(cause -> findings.add(new StandbyUnsuitable(standby, cause)));
    Standbys.findStartProblem(state, group).map(StartProblem::new).ifPresent(findings::add);
    VolumeMoves.findHostData(state, group).map(HostPath::new).ifPresent(findings::add);
    if (hasFailure(ReasonCode.VOLUME_COPY_CHANGED)) {
      findings.add(new ChangedCopy(standby));
    }
    for (Volume volume : group) {
      VolumeRecovery.findSnapshotAfterStandby(state, volume)
          .ifPresent(last -> findings.add(new NewerSnapshot(volume.name(), last)));
    }
    return findings;
  }

  /**
   * Decides on the automatic failover of a group that is not failing over. It waits for an
   * announced reboot and for other operations, and does not repeat a failover that has failed.
   */
  public Decision decideAutomatic(Instant now) {
    if (!isPrimaryLost()) {
      return new Decision.NotNeeded();
    }
    @Nullable Node primary = Failovers.primary(state, group).orElse(null);
    @Nullable Instant downSince = primary == null ? null : primary.status().downSince();
    if (primary == null
        || downSince == null
        || automaticMaxAge().isEmpty()
        || hasFailure(ReasonCode.VOLUME_FAILOVER_FAILED)) {
      return new Decision.Wait(null);
    }
    List<Finding> findings = findings();
    if (findings.stream().anyMatch(Conflict.class::isInstance)) {
      return new Decision.Wait(null);
    } else if (!VolumeRecovery.isLost(primary, now)) {
      return new Decision.Wait(downSince.plus(VolumeRecovery.MAX_REBOOT_TIME).plusMillis(1));
    }
    return findings.stream()
        .flatMap(finding -> refusalOfAutomatic(finding).stream())
        .findFirst()
        // Nodes reconnect within seconds of an election.
        .<Decision>map(cause ->
            cause.has(ReasonCode.NODE_CONNECTING)
                ? new Decision.Wait(null)
                : new Decision.Refuse(cause))
        .orElseGet(Decision.Start::new);
  }

  private static Optional<Reason> refusalOfAutomatic(Finding finding) {
    return switch (finding) {
      case NewerBinding(Reason cause) -> Optional.of(cause);
      case NoCopy(Reason cause) -> Optional.of(cause);
      case ReplacedCompanion(Reason cause) -> Optional.of(cause);
      case TooOld(Reason cause) -> Optional.of(cause);
      case UnfencedWriter(Reason cause) -> Optional.of(cause);
      case StandbyUnsuitable(_, Reason cause) -> Optional.of(cause);
      case StartProblem(Reason cause) -> Optional.of(cause);
      case HostPath(Reason cause) -> Optional.of(cause);
      // The user has accepted a loss of up to max_age, and the snapshot remains.
      case NewerSnapshot _ -> Optional.empty();
      // Such a node is also unsuitable, and that finding has the cause.
      case StandbyNotReady _ -> Optional.empty();
      // These end the decision earlier.
      case PrimaryAvailable _, PrimaryRejoined _, Conflict _, ChangedCopy _ -> Optional.empty();
    };
  }

  /**
   * Returns why the group's failover must end without a new binding, or empty if it continues. A
   * failover that is switching waits for a standby that is down, unless the primary can continue
   * instead.
   */
  public Optional<Reason> findCancellation(FailingOver operation) {
    @Nullable Node standby = state.node(operation.move().target()).orElse(null);
    if (!isPrimaryLost() && (!operation.isSwitching() || standby == null || standby.isDown())) {
      return Optional.of(primaryReturned());
    } else if (standby == null) {
      return Optional.of(
          unavailable(operation.move().target().toString(), ReasonCode.NODE_REMOVED));
    } else if (operation.isSwitching()) {
      return Optional.empty();
    }
    Optional<Reason> obstacle = findUnavailability(standby).or(this::findNewerBinding);
    Failover failover = operation.failover();
    if (failover.automatic() && standby.status().state() == Node.State.READY) {
      // The node can lose its room or an image during the fencing. An election changes neither.
      return obstacle
          .or(() -> placement.apply(standby))
          .or(() -> Standbys.findStartProblem(state, group));
    } else if (!failover.automatic() && !failover.forced() && !failover.fenced()) {
      // A manual failover can begin while the primary is up and able to stop its tasks.
      return obstacle.or(this::findUnfencedWriter);
    }
    return obstacle;
  }

  /** Returns whether a fenced failover may promote its copies, and then begin to switch. */
  public boolean allowsPromotion() {
    return isPrimaryLost() && findNewerBinding().isEmpty();
  }

  private boolean isPrimaryLost() {
    return Failovers.isPrimaryLost(state, group) && !rejoined;
  }

  private Reason primaryReturned() {
    return ReasonCode.VOLUME_PRIMARY_RETURNED.of(group.getFirst().hostname());
  }

  private boolean hasFailure(ReasonCode code) {
    return group.stream()
        .flatMap(volume -> Stream.ofNullable(volume.moveFailure()))
        .anyMatch(failure -> failure.has(code));
  }

  /** Returns the reason if a node takes no tasks, even if no task needs the volumes now. */
  private static Optional<Reason> findUnavailability(Node node) {
    String name = node.meta().name();
    if (node.isDown()) {
      return Optional.of(unavailable(name, ReasonCode.NODE_DOWN));
    }
    return node.availability() == Node.Availability.ACTIVE
        ? Optional.empty()
        : Optional.of(
            unavailable(name, node.isDrained() ? ReasonCode.NODE_DRAINED : ReasonCode.NODE_PAUSED));
  }

  private static Reason unavailable(String node, ReasonCode cause) {
    return ReasonCode.VOLUME_OPERATION_NODE_UNAVAILABLE.of(node).causedBy(cause.of(""));
  }

  /**
   * Returns why the bindings of a group may be older than those that a restore of the cluster state
   * has lost, or empty if they are current.
   */
  private Optional<Reason> findNewerBinding() {
    for (Volume volume : group) {
      if (VolumeBinding.of(volume) instanceof VolumeBinding.Outdated(_, VolumeStamp newer)) {
        return Optional.of(
            ReasonCode.VOLUME_BINDING_SUPERSEDED.of(volume.name(), newer.hostname()));
      }
    }
    return VolumeRecovery.findAwaitedNode(
            state, group.stream().map(Volume::name).toList(), group.getFirst().node())
        .map(node -> ReasonCode.VOLUME_BINDING_UNCONFIRMED.of(node.meta().name()));
  }

  /**
   * Returns why a group has no complete copy, or empty if one node has a round of all volumes. A
   * group from which a restore has taken a volume is incomplete, unless it has no snapshot itself.
   */
  private Optional<Reason> findMissingCopy() {
    Optional<Volume> without =
        group.stream().filter(volume -> Failovers.latestRound(state, volume).isEmpty()).findFirst();
    if (without.isPresent()) {
      String name = without.get().name();
      Standby.@Nullable Round inherited = Standbys.of(without.get()).inherited();
      return Optional.of(
          inherited == null
              ? ReasonCode.VOLUME_WITHOUT_STANDBY_COPY.of(name)
              : ReasonCode.VOLUME_AWAITS_FORMER_PRIMARY
                  .of(name, inherited.copy().hostname(), Failovers.seconds(inherited.capturedAt()))
                  .causedBy(
                      Stream.ofNullable(Standbys.of(without.get()).problem())
                          .filter(it -> !it.is(ReasonCode.STANDBY_PRIMARY_DOWN))
                          .toList()));
    }
    Standby.Round first = Failovers.round(state, group);
    return group.stream()
        .filter(volume -> {
          Standby.Round round = Failovers.latestRound(state, volume).orElseThrow();
          return !round.capture().equals(first.capture())
              || !round.copy().node().equals(first.copy().node());
        })
        .findFirst()
        .map(volume ->
            ReasonCode.VOLUME_STANDBY_COPIES_DIFFER.of(group.getFirst().name(), volume.name()))
        .or(() ->
            findReplacedCompanion()
                .filter(_ ->
                    group.stream()
                        .allMatch(it -> LastBackup.offNode(state, it.name()).isPresent())));
  }

  /** Returns the reason if a volume that the services use with a group is bound to another node. */
  private Optional<Reason> findReplacedCompanion() {
    Volume first = group.getFirst();
    return VolumeMoves.usedWith(state, first.name(), _ -> true).stream()
        .filter(other -> other.node() != null && !other.node().equals(first.node()))
        .findFirst()
        .map(other -> ReasonCode.VOLUME_COMPANION_REPLACED.of(first.name(), other.name()));
  }

  /**
   * Returns why a task may keep writing on an unreachable primary, or empty if all writers have
   * stopped or need a lease. A primary that is up stops its tasks and reports that.
   */
  private Optional<Reason> findUnfencedWriter() {
    Optional<Node> primary = Failovers.primary(state, group);
    if (primary.filter(node -> !node.isDown()).isPresent()) {
      return Optional.empty();
    }
    Stream<ServiceRevision> revisions =
        Failovers.writers(state, group).stream()
            .flatMap(task -> state.serviceRevision(task.revision()).stream());
    if (primary.isEmpty()) {
      // Only the tasks of singletons outlive their node, so any revision may have had a task there.
      revisions =
          Stream.concat(
              revisions,
              state
                  .activeServices()
                  .flatMap(service -> state.revisionsOf(service.id()))
                  .filter(this::mayWrite));
    }
    return revisions
        .map(ServiceRevision::spec)
        .filter(spec -> spec.task().isolation().lease() == null)
        .map(ServiceSpec::name)
        .min(Comparator.naturalOrder())
        .map(service ->
            ReasonCode.VOLUME_WRITER_NOT_FENCED.of(service, group.getFirst().hostname()));
  }

  private boolean mayWrite(ServiceRevision revision) {
    return group.stream()
        .flatMap(volume -> VolumeUse.mountsOf(revision.service(), revision.spec(), volume.name()))
        .anyMatch(mount -> !mount.readOnly());
  }

  /**
   * Returns the lowest {@code max_age} if all services that ask for the standby allow an automatic
   * failover. The result is empty if no task needs the volumes, because waiting costs nothing then.
   */
  private Optional<Duration> automaticMaxAge() {
    return Standbys.groupOf(state, group.getFirst().name())
        .filter(it -> it.spec().failover() == StandbySpec.Failover.AUTOMATIC)
        .filter(it ->
            it.services().stream()
                .anyMatch(service -> Failovers.hasFollower(state, service, group)))
        .map(it -> it.spec().maxAge());
  }

  /**
   * A primary that is only disconnected accepts writes until its leases expire. The copy does not
   * age after that, so a long wait never prevents a failover.
   */
  private Optional<Reason> findExcessiveLoss(Node.Status primary, Duration maxAge) {
    @Nullable Instant downSince = primary.downSince();
    if (downSince == null) {
      return Optional.empty();
    }
    Duration lease =
        Failovers.writers(state, group).stream()
            .flatMap(task -> state.serviceRevision(task.revision()).stream())
            .flatMap(revision -> revision.spec().task().isolation().singletonLease().stream())
            .max(Comparator.naturalOrder())
            .orElse(Duration.ZERO);
    Duration age =
        Duration.between(
            Failovers.round(state, group).capturedAt(),
            primary.afterExtendedLeases(downSince.plus(lease)));
    return age.compareTo(maxAge) > 0
        ? Optional.of(
            ReasonCode.VOLUME_STANDBY_TOO_OLD.of(
                Math.ceilDiv(age.toMillis(), 1000) + " s", maxAge.toSeconds() + " s"))
        : Optional.empty();
  }
}
