package dev.skep.admission.volume;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Failover;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.TaskData;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.Failbacks;
import dev.skep.api.volume.FailoverAssessment;
import dev.skep.api.volume.FailoverAssessment.ChangedCopy;
import dev.skep.api.volume.FailoverAssessment.Conflict;
import dev.skep.api.volume.FailoverAssessment.Finding;
import dev.skep.api.volume.FailoverAssessment.HostPath;
import dev.skep.api.volume.FailoverAssessment.NewerBinding;
import dev.skep.api.volume.FailoverAssessment.NewerSnapshot;
import dev.skep.api.volume.FailoverAssessment.NoCopy;
import dev.skep.api.volume.FailoverAssessment.Obstacle;
import dev.skep.api.volume.FailoverAssessment.PrimaryAvailable;
import dev.skep.api.volume.FailoverAssessment.PrimaryRejoined;
import dev.skep.api.volume.FailoverAssessment.ReplacedCompanion;
import dev.skep.api.volume.FailoverAssessment.Risk;
import dev.skep.api.volume.FailoverAssessment.StandbyNotReady;
import dev.skep.api.volume.FailoverAssessment.StandbyUnsuitable;
import dev.skep.api.volume.FailoverAssessment.StartProblem;
import dev.skep.api.volume.FailoverAssessment.TooOld;
import dev.skep.api.volume.FailoverAssessment.UnfencedWriter;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.LastBackup;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.health.StandbyHealth;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts manual failovers, and records the steps of all failovers. Only {@link #complete} changes
 * the bindings. A report for a failover that has ended changes nothing.
 */
public final class FailoverAdmission {
  /** The source of the events of a failover. */
  public static final String OPERATION = "volume failover";

  private FailoverAdmission() {}

  /**
   * A failover that can start, or that is in progress.
   *
   * @param group the volumes that fail over together
   * @param target the ID of the standby's node
   * @param capturedAt the time of the round
   * @param risks what a user must accept with force; none if the failover is in progress
   * @param warnings the message for each risk
   */
  public record Preview(
      List<Volume> group, Id target, Instant capturedAt, List<Risk> risks, List<String> warnings) {}

  /**
   * Returns the failover of the named volume that {@link #start} would begin or find.
   *
   * @throws RejectedException if its {@link FailoverAssessment} finds an obstacle
   */
  public static Preview preview(ClusterState state, String name) {
    @Nullable Volume volume = state.volumeByName(name).orElse(null);
    if (volume == null || volume.node() == null) {
      throw VolumeLookup.holders(state, name).isEmpty()
          ? VolumeLookup.notFound(state, name)
          : Rejection.failedPrecondition(
              "volume %s is not bound to a node, so it has no standby copy".formatted(name));
    }
    @Nullable FailingOver running = FailingOver.of(volume).orElse(null);
    if (running != null) {
      List<Volume> group = VolumeMoves.of(state, running.move().attempt());
      return new Preview(
          group,
          running.move().target(),
          FailingOver.of(group.getFirst()).orElseThrow().failover().capturedAt(),
          List.of(),
          List.of());
    }
    List<Volume> group = Standbys.members(state, volume);
    List<Risk> risks = new ArrayList<>();
    for (Finding finding : StandbyHealth.assessFailover(state, group).findings()) {
      switch (finding) {
        case Obstacle obstacle -> throw rejection(state, volume, obstacle);
        case Risk risk -> risks.add(risk);
        case TooOld _ -> {}
      }
    }
    Standby.Round round = Failovers.round(state, group);
    return new Preview(
        group,
        round.copy().node(),
        round.capturedAt(),
        List.copyOf(risks),
        risks.stream().map(risk -> describe(state, name, round.capturedAt(), risk)).toList());
  }

  /** Names the anonymous volumes that a group's writers leave behind. They need no force. */
  public static Stream<String> describeOtherData(ClusterState state, List<Volume> group) {
    return Failovers.primary(state, group).filter(Node::isDown).stream()
        .flatMap(_ -> Failovers.writers(state, group).stream())
        .flatMap(task ->
            state.spec(task.service()).stream()
                .flatMap(spec ->
                    TaskData.ofTasks(spec, Stream.of(task))
                        .kept(DataMount.Storage.ANONYMOUS_VOLUME)
                        .stream()
                        .map(mount ->
                            "service %s starts with an empty %s, because an anonymous volume has no standby copy; its data stays on node %s"
                                .formatted(
                                    spec.name(), mount.target(), group.getFirst().hostname()))))
        .distinct()
        .sorted();
  }

  private static RejectedException rejection(ClusterState state, Volume volume, Obstacle obstacle) {
    String name = volume.name();
    return switch (obstacle) {
      case NewerBinding(Reason cause) ->
          refusal(name, cause, "Run 'skep status' for the next step.");
      case PrimaryAvailable(Node primary) -> {
        VolumeLookup.requireConnected(primary, name);
        yield Rejection.failedPrecondition(
            "volume %s is available on node %s, so a failover would lose its latest writes"
                .formatted(name, volume.hostname()),
            "To change the node without a loss, run 'skep volume %s'."
                .formatted(
                    volume.standby() == null ? "move " + name + " NODE" : "switchover " + name));
      }
      case PrimaryRejoined(Reason cause) ->
          refusal(name, cause, "Wait until the volume's tasks continue on that node.");
      case NoCopy(Reason cause) ->
          refusal(
              name,
              cause,
              "If the data on node %s is lost, %s."
                  .formatted(volume.hostname(), VolumeRecovery.options(state, name)));
      case Conflict(String member, VolumeOperation operation) ->
          VolumeLookup.conflict(state, member, operation);
      case StandbyNotReady(Node standby) ->
          Rejection.failedPrecondition(
              "the standby copy of volume %s is on node %s, which is not ready"
                  .formatted(name, standby.meta().name()),
              "Wait for that node or for node %s. To check them, run 'skep node ls'."
                  .formatted(volume.hostname()));
      case StandbyUnsuitable(Node standby, Reason cause) ->
          refusal(
              name,
              cause,
              standby.availability() == Node.Availability.ACTIVE
                  ? "Change the service or the node first."
                  : "Run 'skep node update --availability active %s' first."
                      .formatted(standby.meta().name()));
    };
  }

  private static RejectedException refusal(String name, Reason cause, String hint) {
    return Rejection.failedPrecondition(
        "volume %s cannot fail over: %s".formatted(name, cause), hint);
  }

  private static String describe(ClusterState state, String name, Instant capturedAt, Risk risk) {
    return switch (risk) {
      case UnfencedWriter(Reason cause) ->
          ("%s, so skep cannot fence it. If the node can return, wait for it. After a failover,"
                  + " the writes since %s are lost to the services. If the node is only"
                  + " disconnected, its task keeps accepting writes until it reconnects, and"
                  + " those are lost too. Power off that host first.")
              .formatted(cause, Failovers.seconds(capturedAt));
      case ReplacedCompanion(Reason cause) ->
          "%s. A database may not start with both.".formatted(cause);
      case StartProblem(Reason cause) ->
          "%s. After a failover, the service may not start.".formatted(cause);
      case HostPath(Reason cause) ->
          "service %s writes to the host path %s, which skep does not copy. After a failover, it continues with the files on the standby's node."
              .formatted(cause.argument("service"), cause.argument("path"));
      case ChangedCopy(Node standby) ->
          ("the standby copy of volume %s on node %s was changed or is older than announced."
                  + " A failover continues with its files as they are, and a database may not start with them."
                  + " It is not undone if the primary returns.")
              .formatted(name, standby.meta().name());
      case NewerSnapshot(String volume, LastBackup last) ->
          ("snapshot %s of volume %s is from %s, and is newer than the standby copy. %s"
                  + " After a failover, its later writes are lost to the services.")
              .formatted(
                  last.snapshot().id(),
                  volume,
                  Failovers.seconds(last.snapshot().takenAt()),
                  VolumeRecovery.prefersSnapshot(state, volume)
                      ? "To continue with it, run '%s'.".formatted(last.restoreCommand(state))
                      : "The service may not start with it, because its data is not from one moment.");
    };
  }

  /**
   * Starts the failover of a volume's group, unless it has already started. The request requires
   * force for each {@link Risk}.
   *
   * @param notBefore the time of the copy that the user has accepted, or null to accept any
   * @throws RejectedException if the volumes cannot fail over
   */
  public static AdmittedRequest start(
      ClusterState state, Request request, String name, @Nullable Instant notBefore) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    Preview preview = preview(state, name);
    List<Volume> group = preview.group();
    if (group.getFirst().isFailingOver()) {
      return tx.build();
    }
    if (notBefore != null && preview.capturedAt().isBefore(notBefore)) {
      throw Rejection.failedPrecondition(
          "the standby copy of volume %s is from %s, which is earlier than %s"
              .formatted(
                  name, Failovers.seconds(preview.capturedAt()), Failovers.seconds(notBefore)),
          "To use that copy, repeat the command.");
    }
    preview
        .warnings()
        .forEach(message -> tx.warn(new AdmissionWarning(ChangeRisk.DATA_LOSS, message, true)));
    Failovers.primary(state, group).ifPresent(tx::requireUnchanged);
    for (Volume volume : group) {
      tx.update(
          volume, Failovers.started(state, volume, request.transaction(), false, preview.risks()));
      tx.event(volume, EventReason.VOLUME_FAILOVER_STARTED, Failovers.describeStart(state, group));
    }
    return tx.build();
  }

  /**
   * Records the round that all copies have as their data. Does nothing unless the primary is fenced
   * and still lost.
   *
   * @param capturedAt the time of that round if it is earlier than the announced one, or null
   */
  public static AdmittedRequest recordPromoted(
      ClusterState state, Request request, Id attempt, Id capture, @Nullable Instant capturedAt) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    List<Volume> group = VolumeMoves.of(state, attempt);
    for (Volume volume : group) {
      FailingOver operation = FailingOver.of(volume).orElseThrow();
      Failover failover = operation.failover();
      if (operation.phase() == VolumeOperation.Phase.FAILOVER_PROMOTING
          && StandbyHealth.assessFailover(state, group).allowsPromotion()) {
        tx.update(
            volume,
            volume.withMove(
                operation
                    .move()
                    .withPhase(Volume.Move.Phase.SWITCHING)
                    .withFailover(
                        failover
                            .withCapture(capture)
                            .withCapturedAt(
                                Objects.requireNonNullElse(capturedAt, failover.capturedAt())))));
      }
    }
    return tx.build();
  }

  /** Binds the volumes to the promoted copies, and records the primary's data as diverged. */
  public static AdmittedRequest complete(ClusterState state, Request request, Id attempt) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    for (Volume volume : VolumeMoves.of(state, attempt)) {
      FailingOver operation = FailingOver.of(volume).orElseThrow();
      @Nullable Node target = state.node(operation.move().target()).orElse(null);
      if (target != null && operation.isSwitching()) {
        Instant capturedAt = operation.failover().capturedAt();
        Volume bound =
            Failovers.withoutStandbyCopy(volume, operation)
                .boundTo(target)
                .withNetworks(volume.networks())
                .withFormer(Failbacks.formerPrimary(state, volume))
                .withPromotedRound(
                    state.featureLevel() >= FeatureLevel.VOLUME_HISTORY ? capturedAt : null);
        tx.update(
            volume,
            DivergedCopies.record(
                state, volume, bound, capturedAt, lastWrite(state, volume, request)));
        tx.event(
            volume,
            EventReason.VOLUME_FAILED_OVER,
            ReasonCode.VOLUME_FAILED_OVER.of(
                volume.hostname(), target.meta().name(), Failovers.seconds(capturedAt)));
      }
    }
    return tx.build();
  }

  /**
   * Returns the time that names and orders the diverged copy of a failover. A primary that has gone
   * back in time must not seem newer than the round and the snapshot, one of which has later
   * writes.
   */
  private static Instant lastWrite(ClusterState state, Volume volume, Request request) {
    if (!VolumeRecovery.isRewound(state, volume)) {
      return request.receivedAt();
    }
    Instant round = FailingOver.of(volume).orElseThrow().failover().capturedAt();
    return LastBackup.of(state, volume.name())
        .map(last -> last.snapshot().takenAt())
        .filter(round::isAfter)
        .orElse(round);
  }

  /**
   * Binds a group to its former primaries, unless a task has taken over the promoted copies since.
   *
   * @param group the volumes, as they were when the caller began its checks. Rounds can have
   *     completed since.
   */
  public static AdmittedRequest failBack(
      ClusterState state, Request request, List<Volume> group, Id node, Failbacks.Finding finding) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    List<Volume> volumes =
        group.stream()
            .flatMap(it ->
                state.volumeByName(it.name()).filter(v -> v.stamp().equals(it.stamp())).stream())
            .toList();
    if (volumes.size() != group.size() || !Failbacks.isDue(state, volumes, node)) {
      return tx.build();
    }
    Node primary = state.node(node).orElseThrow();
    boolean unchanged =
        finding == Failbacks.Finding.COPIES_UNCHANGED && Failbacks.canCheckCopies(state, volumes);
    for (Volume volume : volumes) {
      if (finding != Failbacks.Finding.PRIMARY_REWOUND) {
        tx.update(
            volume, Failbacks.failedBack(state, volume, primary, request.transaction(), unchanged));
        tx.event(
            volume,
            EventReason.VOLUME_FAILED_BACK,
            ReasonCode.VOLUME_FAILED_BACK.of(primary.meta().name(), volume.hostname()));
      } else {
        tx.update(volume, volume.withFormer(null));
      }
    }
    return tx.build();
  }

  /** Stores why the steps of a failover keep failing. */
  public static AdmittedRequest recordFailure(
      ClusterState state, Request request, Id attempt, Reason cause) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    VolumeMoves.of(state, attempt).forEach(it -> tx.update(it, it.withMoveFailure(cause)));
    return tx.build();
  }

  /** Ends a failover without changing the bindings. */
  public static AdmittedRequest abort(
      ClusterState state, Request request, Id attempt, Reason cause) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    Reason failure = ReasonCode.VOLUME_FAILOVER_FAILED.of().causedBy(cause);
    for (Volume volume : VolumeMoves.of(state, attempt)) {
      tx.update(volume, Failovers.aborted(volume, failure));
      tx.event(volume, EventReason.VOLUME_FAILOVER_FAILED, failure);
    }
    return tx.build();
  }

  /** Rejects the cancellation of a failover whose standby copy is the only available data. */
  static void requireCancelable(ClusterState state, FailingOver operation) {
    Volume.Move move = operation.move();
    List<Volume> group = VolumeMoves.of(state, move.attempt());
    if (operation.isSwitching() && Failovers.isPrimaryLost(state, group)) {
      throw Rejection.failedPrecondition(
          "volume %s is already switching to its standby copy".formatted(group.getFirst().name()),
          "Wait for node %1$s. If that node is lost too, run 'skep node rm %1$s'."
              .formatted(VolumeLookup.hostname(state, move.target())));
    }
  }

  /**
   * Ends the record of a diverged copy, and reports its new name.
   *
   * @param node the node that has renamed the copy, or that no longer has it
   */
  public static AdmittedRequest recordRename(
      ClusterState state, Request request, String name, DivergedCopy copy, Node node) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    state
        .volumeByName(name)
        .filter(volume -> volume.diverged().contains(copy))
        .ifPresent(volume -> {
          tx.update(volume, without(volume, copy));
          if (node.description().hasLocalVolume(copy.nameFor(name))) {
            tx.event(
                volume,
                EventReason.VOLUME_DIVERGED,
                ReasonCode.VOLUME_DIVERGED.of(
                    copy.nameFor(name), node.meta().name(), Failovers.seconds(copy.capturedAt())));
          }
        });
    return tx.build();
  }

  private static Volume without(Volume volume, DivergedCopy copy) {
    return volume.withDiverged(volume.diverged().stream().filter(it -> !it.equals(copy)).toList());
  }
}
