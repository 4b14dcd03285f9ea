package dev.skep.admission.volume;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.BudgetAdmission;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.Volume.Move.Phase;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeAction;
import dev.skep.api.volume.VolumeBinding;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.FailingOver;
import dev.skep.api.volume.VolumeOperation.Relocation;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.controllers.health.BudgetForecast;
import dev.skep.controllers.slots.BudgetClaim;
import dev.skep.controllers.slots.VolumeDisruption;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts, advances and ends the moves of volumes. The leader copies the data while the tasks run,
 * and the controllers stop them after {@link #stop}. Only {@link #complete} changes the bindings.
 */
public final class MoveAdmission {
  /** The source of the events of a move. */
  public static final String OPERATION = "volume move";

  /** The lowest bandwidth limit, which is the unit of rsync's. */
  private static final long MIN_BYTES_PER_SECOND = 1024;

  private MoveAdmission() {}

  /** Starts a move without a bandwidth limit. */
  public static AdmittedRequest start(
      ClusterState state, Request request, String name, String node, boolean replace) {
    return start(state, request, name, node, replace, 0);
  }

  /** Starts a move that obeys disruption budgets. */
  public static AdmittedRequest start(
      ClusterState state,
      Request request,
      String name,
      String node,
      boolean replace,
      long bytesPerSecond) {
    return start(state, request, name, node, replace, bytesPerSecond, false);
  }

  /**
   * Starts moving a volume and its {@linkplain VolumeMoves#companions companions} to a node.
   * Nothing changes if the volume is already on that node. If it is being moved there, only a new
   * bandwidth limit or override applies. Nothing is copied if the node has an unbound volume, or
   * the newer copy of an outdated one. In that case, the companions whose newer copies it has are
   * bound too.
   *
   * @param replace whether to delete volumes with the same names on that node
   * @param bytesPerSecond the bandwidth limit while the tasks run, or 0 for none
   * @param ignoreBudget whether the move stops the tasks regardless of their disruption budgets
   * @throws dev.skep.admission.decision.RejectedException if the move cannot succeed
   */
  public static AdmittedRequest start(
      ClusterState state,
      Request request,
      String name,
      String node,
      boolean replace,
      long bytesPerSecond,
      boolean ignoreBudget) {
    if (bytesPerSecond != 0 && bytesPerSecond < MIN_BYTES_PER_SECOND) {
      throw Rejection.invalid(
          "invalid bandwidth limit of %d bytes per second: it must be at least %d, or 0 for no limit"
              .formatted(bytesPerSecond, MIN_BYTES_PER_SECOND));
    }
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    Node target = ObjectLookup.node(state, node);
    Volume volume = VolumeLookup.storedOrNew(state, tx, name);
    if (volume.isFailingOver()) {
      requireMovable(state, volume);
    } else if (VolumeBinding.of(volume) instanceof VolumeBinding.Outdated(_, VolumeStamp newer)) {
      requireNewerCopy(state, volume, newer, target);
      requireAllCopiesKnown(state, name);
      bindNewerCopy(state, tx, volume, target);
      VolumeMoves.outdatedCompanions(state, name).stream()
          .filter(companion -> companion.hasNewerCopyOn(target))
          .forEach(companion -> bindNewerCopy(state, tx, companion, target));
      return tx.build();
    }
    if (volume.isRelocatingTo(target.id())) {
      adjust(state, tx, moveOf(volume), bytesPerSecond, ignoreBudget);
      return tx.build();
    } else if (!volume.isRelocating() && target.id().equals(volume.node())) {
      return tx.build();
    }
    requireMovable(state, volume);
    requireAvailable(target);
    requireAllCopiesKnown(state, name);
    Optional<Node> leftBehind = SlotVolumes.findLatestCopy(state, name);
    List<Node> others =
        leftBehind
            .map(Stream::of)
            .orElseGet(() ->
                VolumeLookup.holders(state, name).stream()
                    .filter(other -> !volume.releasedNodes().contains(other.id())))
            .filter(other -> !other.equals(target))
            .toList();
    if (volume.node() == null
        && leftBehind.filter(it -> !it.equals(target) && !it.isDown()).isEmpty()
        && target.description().hasLocalVolume(name)
        && (!replace || others.isEmpty())) {
      leftBehind
          .filter(it -> !it.equals(target))
          .map(it ->
              "the latest data of volume %s is on node %s, which is down; the copy on node %s is older"
                  .formatted(name, it.meta().name(), target.meta().name()))
          .ifPresent(message -> tx.warn(new AdmissionWarning(ChangeRisk.DATA_LOSS, message, true)));
      VolumeLookup.store(state, tx, volume.boundTo(target));
      return tx.event(
              volume, EventReason.VOLUME_BOUND, "bound to the copy on node " + target.meta().name())
          .build();
    }
    Node source = source(state, volume, others);
    requireCurrentCompanions(state, name);
    Volume.Move move =
        new Volume.Move(
            target.id(), request.transaction(), replace, bytesPerSecond, Phase.COPYING, "", null);
    begin(state, tx, withOverride(tx, volume, move, ignoreBudget), source, target, move);
    for (Volume companion : VolumeMoves.companions(state, name, source)) {
      requireMovable(state, companion);
      requireAllCopiesKnown(state, companion.name());
      begin(state, tx, withOverride(tx, companion, move, ignoreBudget), source, target, move);
    }
    if (!ignoreBudget && !BudgetOverride.covers(source)) {
      List<String> names = tx.written(Volume.class).map(Volume::name).toList();
      BudgetAdmission.requireNone(
          new BudgetForecast(state, request.receivedAt())
              .findObstacle(VolumeDisruption.stoppedTasks(state, source.id(), names)),
          "move volume " + name,
          "skep volume move --ignore-budget %s%s %s"
              .formatted(replace ? "--replace " : "", name, target.meta().name()));
    }
    return tx.build();
  }

  /** Applies the options of a repeated request to a move that has not stopped its tasks. */
  static void adjust(
      ClusterState state,
      TransactionBuilder tx,
      Volume.Move move,
      long bytesPerSecond,
      boolean ignoreBudget) {
    for (Volume volume : inPhase(state, move.attempt(), Phase.COPYING)) {
      Volume adjusted =
          withOverride(tx, volume, move, ignoreBudget)
              .withMove(bytesPerSecond > 0 ? move.withBytesPerSecond(bytesPerSecond) : move);
      if (!adjusted.equals(volume)) {
        tx.update(volume, adjusted);
      }
    }
  }

  private static Volume withOverride(
      TransactionBuilder tx, Volume volume, Volume.Move move, boolean ignoreBudget) {
    if (!ignoreBudget || BudgetOverride.covers(volume.meta(), move.attempt())) {
      return volume;
    }
    BudgetAdmission.recordOverride(tx, volume, "the move");
    return volume.withMeta(BudgetOverride.grant(volume.meta(), move.attempt()));
  }

  /** A new generation would supersede a newer copy that an awaited node has not reported yet. */
  private static void requireAllCopiesKnown(ClusterState state, String name) {
    VolumeRecovery.findAwaitedNode(state, List.of(name), null)
        .map(node -> node.meta().name())
        .ifPresent(node -> {
          throw Rejection.failedPrecondition(
              "cannot move volume %s: %s"
                  .formatted(name, ReasonCode.VOLUME_BINDING_UNCONFIRMED.of(node)),
              "Wait for the node, or reconnect it. If it is lost, run 'skep node rm --force %s'."
                  .formatted(node));
        });
  }

  private static void requireMovable(ClusterState state, Volume volume) {
    VolumeLookup.requireNoConflict(state, volume.name(), VolumeAction.START_MOVE);
  }

  private static void begin(
      ClusterState state,
      TransactionBuilder tx,
      Volume volume,
      Node source,
      Node target,
      Volume.Move move) {
    requireStoppable(state, source, volume.name());
    VolumeMoves.findMissingData(state, List.of(volume), target)
        .ifPresent(cause -> {
          throw Rejection.failedPrecondition(
              "cannot move volume %s: %s".formatted(volume.name(), cause));
        });
    requireVacant(
        state,
        source,
        target,
        volume.name(),
        move.replace() || Switchovers.hasReusableCopy(volume, target));
    DataLossWarnings.ofReplacement(state, volume, target).ifPresent(tx::warn);
    DataLossWarnings.ofRunningJobs(state, volume.name(), "the move waits for it to finish")
        .forEach(tx::warn);
    if (state.volumeByName(volume.name()).isEmpty()) {
      // A concurrent restore has no record whose version it could change.
      state.backups().forEach(tx::requireUnchanged);
    }
    VolumeLookup.store(state, tx, VolumeMoves.begin(state, volume, source, move));
    tx.event(
        volume,
        EventReason.VOLUME_MOVE_STARTED,
        "moving from node %s to node %s".formatted(source.meta().name(), target.meta().name()));
  }

  private static void bindNewerCopy(
      ClusterState state, TransactionBuilder tx, Volume volume, Node target) {
    VolumeLookup.requireNoConflict(state, volume.name(), VolumeAction.CHANGE_BINDING);
    requireMovable(state, volume);
    // The lost history may have replaced the data, so a new lineage starts.
    Volume bound = volume.boundTo(target).withLineage(0).withRetiredStandby();
    tx.update(
        volume, DivergedCopies.recordIfFailedOver(state, volume, bound, tx.request().receivedAt()));
    tx.event(
        volume,
        EventReason.VOLUME_BOUND,
        "bound to the newer copy on node " + target.meta().name());
  }

  /** An outdated volume cannot be copied, so the move would separate it from the others. */
  private static void requireCurrentCompanions(ClusterState state, String name) {
    List<Volume> outdated = VolumeMoves.outdatedCompanions(state, name);
    if (!outdated.isEmpty()) {
      Volume first = outdated.getFirst();
      throw Rejection.failedPrecondition(
          "volume %s must move together with volume %s, which is outdated on node %s"
              .formatted(name, first.name(), first.hostname()),
          newerCopyHint(state, first, VolumeBinding.newerStamp(first).orElseThrow()));
    }
  }

  private static String newerCopyHint(ClusterState state, Volume volume, VolumeStamp newer) {
    boolean connected =
        state.nodesById().stream()
            .anyMatch(node ->
                node.meta().name().equals(newer.hostname())
                    && node.status().state() == Node.State.READY);
    return "%3$s 'skep volume move %1$s %2$s' first. If the copy on that node is lost, run 'skep volume release --force %1$s'."
        .formatted(
            volume.name(),
            newer.hostname(),
            connected ? "Run" : "When node " + newer.hostname() + " is connected, run");
  }

  private static void requireNewerCopy(
      ClusterState state, Volume volume, VolumeStamp newer, Node target) {
    if (!volume.hasNewerCopyOn(target)) {
      throw Rejection.failedPrecondition(
          "volume %s is outdated on node %s, and node %s has not reported the newer copy"
              .formatted(volume.name(), volume.hostname(), target.meta().name()),
          newerCopyHint(state, volume, newer));
    }
  }

  private static void requireAvailable(Node target) {
    String host = target.meta().name();
    if (target.status().state() != Node.State.READY) {
      throw Rejection.failedPrecondition(
          "cannot move a volume to node %s: its status is %s"
              .formatted(host, target.status().state().name().toLowerCase(Locale.ROOT)),
          "Run 'skep node ls' to find a node that is ready.");
    }
    if (target.availability() != Node.Availability.ACTIVE) {
      throw Rejection.failedPrecondition(
          "cannot move a volume to node %s: it does not accept tasks".formatted(host),
          "Run 'skep node update --availability active %s' first.".formatted(host));
    }
  }

  private static Node source(ClusterState state, Volume volume, List<Node> holders) {
    String name = volume.name();
    @Nullable Id bound = volume.node();
    Node source =
        bound == null
            ? onlyHolder(state, volume, holders)
            : state
                .node(bound)
                .orElseThrow(() -> VolumeLookup.unreachable(state, name, volume.hostname()));
    if (VolumeLookup.isDown(source)) {
      throw VolumeLookup.unreachable(state, name, source.meta().name());
    }
    if (volume.hasLostBoundCopy() || source.description().lacksLocalVolume(name)) {
      throw Rejection.failedPrecondition(
          "volume %s is bound to node %s, but %s there"
              .formatted(
                  name,
                  source.meta().name(),
                  source.description().hasLocalVolume(name)
                      ? VolumeRecovery.isRewound(state, volume)
                          ? "has gone back in time"
                          : "was deleted and created again"
                      : "does not exist"),
          "To start its tasks, %s.".formatted(VolumeRecovery.options(state, name)));
    }
    return source;
  }

  private static Node onlyHolder(ClusterState state, Volume volume, List<Node> holders) {
    if (holders.isEmpty()) {
      throw VolumeLookup.notFound(state, volume.name());
    }
    if (holders.size() > 1) {
      throw Rejection.failedPrecondition(
          "volume %s is not bound, and several nodes have a copy: %s"
              .formatted(volume.name(), VolumeLookup.hostnames(holders)),
          "Choose a copy first: run 'skep volume move %s NODE' with one of these nodes."
              .formatted(volume.name()));
    }
    return holders.getFirst();
  }

  /** Rejects the request if a task that the controllers will not stop uses the volume on a node. */
  static void requireStoppable(ClusterState state, Node source, String name) {
    for (Task task : VolumeUse.usersOn(state, source.id(), name)) {
      if (task.shouldRun() && !VolumeUse.follows(state, task, name)) {
        throw Rejection.failedPrecondition(
            "volume %s on node %s is in use by service %s, which is not pinned to it"
                .formatted(name, source.meta().name(), VolumeLookup.serviceOf(state, task)),
            "Stop that service's task on the node first, for example by draining the node.");
      }
    }
  }

  private static void requireVacant(
      ClusterState state, Node source, Node target, String name, boolean replace) {
    @Nullable VolumeInventory inventory = target.description().volumes();
    if (inventory != null && inventory.nonLocal().contains(name)) {
      throw Rejection.failedPrecondition(
          "node %s has a volume named %s that is not local".formatted(target.meta().name(), name),
          "Remove it with 'docker volume rm' on that node first.");
    }
    VolumeLookup.requireUnused(state, target, name);
    StandbyAdmission.requireNoEarlierData(state, name, target);
    if (target.description().hasLocalVolume(name) && !replace) {
      throw Rejection.failedPrecondition(
          "node %s already has a volume named %s, for example from before an earlier move"
              .formatted(target.meta().name(), name),
          "Choose another node, or add --replace to delete that volume and copy the current data from node %s."
              .formatted(source.meta().name()));
    }
  }

  /**
   * Cancels the move of a volume and of those that move with it. They stay on their node.
   *
   * @throws dev.skep.admission.decision.RejectedException if the volume is not being moved
   */
  public static AdmittedRequest cancel(ClusterState state, Request request, String name) {
    Volume.Move move =
        state
            .volumeByName(name)
            .flatMap(Relocation::of)
            .map(Relocation::move)
            .orElseThrow(
                () -> Rejection.failedPrecondition("volume " + name + " is not being moved"));
    state
        .volumeByName(name)
        .flatMap(FailingOver::of)
        .ifPresent(it -> FailoverAdmission.requireCancelable(state, it));
    return abort(state, request, move.attempt(), ReasonCode.VOLUME_OPERATION_CANCELED.of());
  }

  /**
   * Ends the copying phase, so that the controllers stop the tasks. Does nothing in any other
   * phase, while a backup or a job uses one of the volumes, or while a disruption budget blocks the
   * stop.
   */
  public static AdmittedRequest stop(ClusterState state, Request request, Id attempt) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    List<Volume> volumes = inPhase(state, attempt, Phase.COPYING);
    BudgetClaim claim = new BudgetClaim(state, request.receivedAt());
    if (!volumes.isEmpty()
        && volumes.stream()
            .noneMatch(volume ->
                VolumeAction.STOP_FOR_MOVE.isBlocked(state, volume.name())
                    || VolumeMoves.findRunningJob(state, volume).isPresent())
        && VolumeDisruption.tryStopForMove(state, claim, volumes).isEmpty()) {
      BudgetAdmission.claim(tx, claim);
      for (Volume volume : volumes) {
        tx.update(volume, volume.withMove(moveOf(volume).withPhase(Phase.STOPPING)));
        tx.event(
            volume,
            EventReason.VOLUME_MOVE_STOPPING,
            "stopping its tasks to copy the last changes");
      }
    }
    return tx.build();
  }

  /**
   * Records the copies that the final pass has verified. Does nothing unless the tasks are stopped.
   *
   * @param copies the ID of each volume's copy, by the volume's name
   */
  public static AdmittedRequest recordVerified(
      ClusterState state, Request request, Id attempt, Map<String, String> copies) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    for (Volume volume : inPhase(state, attempt, Phase.STOPPING)) {
      String copy = Objects.requireNonNull(copies.get(volume.name()));
      tx.update(volume, volume.withMove(moveOf(volume).withPhase(Phase.SWITCHING).withCopy(copy)));
    }
    return tx.build();
  }

  /** Ends a move without changing its bindings. Does nothing if the move has already ended. */
  public static AdmittedRequest abort(
      ClusterState state, Request request, Id attempt, Reason cause) {
    if (VolumeMoves.of(state, attempt).stream().anyMatch(Volume::isFailingOver)) {
      return FailoverAdmission.abort(state, request, attempt, cause);
    }
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    for (Volume volume : VolumeMoves.of(state, attempt)) {
      Reason failure =
          ReasonCode.VOLUME_MOVE_FAILED
              .of(VolumeLookup.hostname(state, moveOf(volume).target()))
              .causedBy(cause);
      if (Switchovers.isInProgress(volume) && isOnDrainedNode(state, volume)) {
        failure = ReasonCode.SWITCHOVER_FAILED.of(volume.name()).causedBy(failure);
      }
      tx.update(volume, volume.withMove(null).withNetworks(List.of()).withMoveFailure(failure));
      tx.event(volume, EventReason.VOLUME_MOVE_FAILED, failure);
    }
    return tx.build();
  }

  private static boolean isOnDrainedNode(ClusterState state, Volume volume) {
    return Optional.ofNullable(volume.node())
        .flatMap(state::node)
        .filter(Switchovers::isDraining)
        .isPresent();
  }

  /** Binds the volumes of a move to its target. Does nothing unless their copies are verified. */
  public static AdmittedRequest complete(ClusterState state, Request request, Id attempt) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    // A volume that was added just before the switchover has no standby copy.
    boolean switchover =
        VolumeMoves.of(state, attempt).stream().anyMatch(Switchovers::isInProgress);
    for (Volume volume : inPhase(state, attempt, Phase.SWITCHING)) {
      Optional<Node> target = state.node(moveOf(volume).target());
      if (target.isEmpty()) {
        return abort(
            state,
            request,
            attempt,
            ReasonCode.VOLUME_OPERATION_NODE_UNAVAILABLE
                .of(moveOf(volume).target())
                .causedBy(ReasonCode.NODE_REMOVED.of("")));
      }
      if (VolumeBinding.of(volume) instanceof VolumeBinding.Outdated(_, VolumeStamp newer)) {
        // The new generation would supersede the newer copy, which a node has just reported.
        return abort(
            state,
            request,
            attempt,
            ReasonCode.VOLUME_BINDING_SUPERSEDED.of(volume.name(), newer.hostname()));
      }
      Volume moved = volume.boundTo(target.get()).withNetworks(volume.networks());
      tx.update(
          volume,
          switchover
              ? moved.withStandby(
                  Standbys.reversed(volume, target.get().id(), attempt, request.receivedAt()))
              : moved);
      tx.event(
          volume,
          EventReason.VOLUME_MOVED,
          (switchover
                  ? "switched over to node %s; node %s becomes the standby"
                  : "moved to node %s; the previous copy remains on node %s")
              .formatted(target.get().meta().name(), volume.hostname()));
    }
    return tx.build();
  }

  private static List<Volume> inPhase(ClusterState state, Id attempt, Phase phase) {
    return VolumeMoves.of(state, attempt).stream()
        .filter(volume -> moveOf(volume).phase() == phase)
        .toList();
  }

  private static Volume.Move moveOf(Volume volume) {
    return Relocation.of(volume).orElseThrow().move();
  }
}
