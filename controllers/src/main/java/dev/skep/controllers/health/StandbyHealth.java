package dev.skep.controllers.health;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.FailoverAssessment;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeAction;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.placement.FailoverTargets;
import dev.skep.controllers.placement.NodeEligibility;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Computes the condition of a group's standby. It is not part of the condition of a service, so it
 * never fails or delays a rollout.
 *
 * @param startProblem why a service could not start on the node of the latest round
 */
public record StandbyHealth(
    ClusterState state, Standbys.Group group, Optional<Reason> startProblem) {
  /** Maximum time for the choice of a node, which includes an election. */
  private static final Duration TARGET_TIMEOUT = Duration.ofMinutes(1);

  /** Time after which a first copy needs attention. It suffices for 1 TB at 50 MB/s. */
  private static final Duration FIRST_COPY_TIMEOUT = Duration.ofHours(6);

  /** Takes the missing image from the wait reason of the volumes. */
  public StandbyHealth(ClusterState state, Standbys.Group group) {
    this(state, group, Standbys.findStartProblem(state, group.volumes()));
  }

  /** Returns whether at least two nodes that are not down satisfy a service's constraints. */
  public static boolean hasSecondNode(ClusterState state, ServiceSpec spec) {
    NodeEligibility eligibility = NodeEligibility.of(spec);
    return state.nodes().filter(node -> !node.isDown() && eligibility.matches(node)).count() > 1;
  }

  /** Returns whether volumes may fail over, for callers that cannot depend on the scheduler. */
  public static FailoverAssessment assessFailover(ClusterState state, List<Volume> group) {
    return FailoverTargets.assess(state, group);
  }

  /** Returns the condition at the given time. */
  public HealthView at(Instant now) {
    return group
        .latest()
        .map(round -> ofRound(round, now))
        .orElseGet(() -> ofFirstCopy(now))
        .withDefaultRemedy(Kind.VOLUME, first().name());
  }

  /** Returns the time after which the condition is degraded, unless the state changes. */
  public Instant deadline() {
    boolean choosing = target().isEmpty() && Standbys.isPrimaryIntact(state, first());
    return group
        .staleAt()
        .orElseGet(() -> changedAt().plus(choosing ? TARGET_TIMEOUT : FIRST_COPY_TIMEOUT));
  }

  /**
   * Returns why the services could not start on the node of the latest round now, for example
   * because it is drained. That is normal during maintenance, so it does not affect the condition.
   * Data in a host path is an obstacle if the failover is set to automatic.
   */
  public Optional<Reason> findFailoverObstacle() {
    return group
        .latest()
        .filter(round -> !isLost(round.copy()))
        .flatMap(_ -> FailoverTargets.findObstacle(state, group.volumes()))
        .or(() ->
            group.spec().failover() == StandbySpec.Failover.AUTOMATIC
                ? VolumeMoves.findHostData(state, group.volumes())
                : Optional.empty());
  }

  /** Returns whether an event has reported a degraded condition, and none has reported its end. */
  public boolean isReported() {
    return group.volumes().stream().anyMatch(volume -> state.waitReason(volume.id()).isPresent());
  }

  private HealthView ofRound(Standby.Round round, Instant now) {
    String copy =
        "the standby copy on node %s is from %s"
            .formatted(round.copy().hostname(), round.capturedAt().truncatedTo(ChronoUnit.SECONDS));
    if (isLost(round.copy())) {
      return HealthView.degraded(
          HealthReason.STANDBY_UNAVAILABLE,
          "%s, but that node is unavailable: %s".formatted(copy, replacement(round)),
          state
              .node(round.copy().node())
              .map(node -> node.status().downSince())
              .orElse(round.capturedAt()));
    } else if (group.isStale(now)) {
      return HealthView.degraded(HealthReason.STANDBY_STALE, copy + ": " + cause(), deadline());
    }
    Optional<Reason> obstacle =
        group.problem().filter(_ -> target().isEmpty()).or(() -> startProblem);
    if (obstacle.isPresent()) {
      return HealthView.degraded(
          HealthReason.STANDBY_UNAVAILABLE,
          copy + ", but " + obstacle.get().message(),
          round.capturedAt());
    }
    // A round that arrives in the second half of its validity expires before an equally slow one
    // follows. Ending the condition for it would produce two events in each round.
    Instant halfway =
        round.capturedAt().plus(Duration.between(round.capturedAt(), deadline()).dividedBy(2));
    return isReported() && now.isAfter(halfway)
        ? HealthView.degraded(HealthReason.STANDBY_STALE, copy + ": " + cause(), halfway)
        : HealthView.healthy(HealthReason.STANDBY_CURRENT, copy, round.capturedAt());
  }

  private HealthView ofFirstCopy(Instant now) {
    if (group.isStale(now) || findPrimaryProblem().isPresent() || now.isAfter(deadline())) {
      return HealthView.degraded(
          HealthReason.STANDBY_UNAVAILABLE,
          "there is no standby copy: "
              + cause()
              + findFailedFailover().map("; "::concat).orElse(""),
          changedAt());
    }
    String step =
        group
            .problem()
            .map(Reason::message)
            .or(() ->
                target()
                    .map(copy -> "the first copy to node " + copy.hostname() + " is in progress"))
            .orElse("no node has been chosen for the standby copy");
    return HealthView.progressing(
        HealthReason.STANDBY_COPYING, step + ", so the volume is not protected yet", changedAt());
  }

  /** Without a round, the condition of the service does not mention a failover. */
  private Optional<String> findFailedFailover() {
    return group.volumes().stream()
        .flatMap(volume -> Stream.ofNullable(volume.moveFailure()))
        .filter(it ->
            it.is(ReasonCode.VOLUME_FAILOVER_FAILED) || it.is(ReasonCode.VOLUME_FAILOVER_REFUSED))
        .map(Reason::message)
        .findFirst();
  }

  /** Returns why no round has completed, with the remedy. */
  private String cause() {
    return findPrimaryProblem()
        .or(() ->
            group.volumes().stream()
                .filter(volume -> VolumeAction.SEND_ROUND.isBlocked(state, volume.name()))
                .findFirst()
                .map(this::describeSuspension))
        .or(() -> group.problem().map(Reason::message))
        .or(() ->
            target()
                .filter(copy -> Standbys.of(first()).previousNodes().contains(copy.node()))
                .map(_ ->
                    "the first round after a switchover starts once the services run, and reads all files"))
        .orElseGet(() ->
            target()
                .map(copy ->
                    ("rounds to node %s are slow or stuck; check the network, the disks and the"
                            + " leader's daemon log, or increase 'x-skep.standby.every'")
                        .formatted(copy.hostname()))
                .orElse("no node has been chosen for it; check the leader's daemon log"));
  }

  private String describeSuspension(Volume volume) {
    return "rounds wait for the move, failover or restore of volume "
        + volume.name()
        + VolumeMoves.findRunningJob(state, volume)
            .filter(_ -> volume.isRelocating())
            .flatMap(task -> state.spec(task.service()))
            .filter(spec -> spec.job() != null)
            .map(job ->
                "; the move waits for job %1$s; to end that run, use 'skep job cancel %1$s'"
                    .formatted(job.name()))
            .orElse("");
  }

  /** Names no command, because the condition of the service advises on recovering the data. */
  private Optional<String> findPrimaryProblem() {
    if (state.node(group.primary()).map(Node::isDown).orElse(true)) {
      return Optional.of("rounds wait for the volume's node " + first().hostname());
    }
    return group.volumes().stream()
        .filter(Volume::isMissingOrOutdated)
        .findFirst()
        .map(it ->
            "node %s lacks the current data of volume %s".formatted(it.hostname(), it.name()));
  }

  private String replacement(Standby.Round round) {
    return findPrimaryProblem()
        .or(() -> group.problem().map(Reason::message))
        .or(() ->
            target()
                .filter(copy -> !copy.node().equals(round.copy().node()))
                .map(copy -> "a new copy to node " + copy.hostname() + " is in progress"))
        .orElse("start the node, or wait until skep chooses another one");
  }

  private boolean isLost(Standby.Copy copy) {
    return state.node(copy.node()).map(Node::isDown).orElse(true);
  }

  private Optional<Standby.Copy> target() {
    return Optional.ofNullable(Standbys.of(first()).target());
  }

  private Volume first() {
    return group.volumes().getFirst();
  }

  /** Returns when a volume or a service last changed, which may have started the first copy. */
  private Instant changedAt() {
    return Stream.concat(
            group.volumes().stream().map(volume -> volume.meta().updatedAt()),
            group.services().stream().map(service -> service.meta().updatedAt()))
        .max(Comparator.naturalOrder())
        .orElseThrow();
  }
}
