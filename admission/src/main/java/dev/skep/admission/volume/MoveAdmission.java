package dev.skep.admission.volume;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeRecovery;
import dev.skep.api.state.VolumeUse;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Starts and ends the moves of volumes. While a move is recorded, the controllers stop the volume's
 * tasks and the leader copies its data. Only {@link #complete} changes the binding.
 */
public final class MoveAdmission {
  /** The source of the events of a move. */
  public static final String OPERATION = "volume move";

  private MoveAdmission() {}

  /**
   * Starts moving a volume to a node. Nothing changes if the volume is already on that node or is
   * being moved there. Nothing is copied if the node has an unbound volume, or the newer copy of an
   * outdated one.
   *
   * @param replace whether to delete a volume with the same name on that node
   * @throws dev.skep.admission.decision.RejectedException if the move cannot succeed
   */
  public static AdmittedRequest start(
      ClusterState state, Request request, String name, String node, boolean replace) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    Node target = ObjectLookup.node(state, node);
    Volume volume = VolumeLookup.storedOrNew(state, tx, name);
    if (volume.newer() != null) {
      requireNewerCopy(state, volume, volume.newer(), target);
      // The lost history may have replaced the data, so a new lineage starts.
      tx.update(volume, volume.boundTo(target).withLineage(0));
      return tx.event(
              volume, "VolumeBound", "bound to the newer copy on node " + target.meta().name())
          .build();
    }
    if (target.id().equals(volume.move() == null ? volume.node() : volume.move().target())) {
      return tx.build();
    }
    VolumeLookup.requireIdle(state, volume);
    VolumeRestoreAdmission.requireNone(state, name);
    requireAvailable(target);
    List<Node> others =
        VolumeLookup.holders(state, name).stream()
            .filter(other -> !other.equals(target) && !volume.releasedNodes().contains(other.id()))
            .toList();
    if (volume.node() == null
        && target.description().hasLocalVolume(name)
        && (!replace || others.isEmpty())) {
      VolumeLookup.store(state, tx, volume.boundTo(target));
      return tx.event(volume, "VolumeBound", "bound to the copy on node " + target.meta().name())
          .build();
    }
    Node source = source(state, volume, others);
    requireStoppable(state, source, name);
    requireVacant(state, target, name, replace);
    DataLossWarnings.ofReplacement(volume, target).ifPresent(tx::warn);
    DataLossWarnings.ofRunningJobs(state, name).forEach(tx::warn);
    Volume.Move move = new Volume.Move(target.id(), request.transaction(), replace);
    VolumeLookup.store(
        state,
        tx,
        (volume.node() == null
                ? volume.boundTo(source)
                : volume.withProvisional(false).withMoveFailure(null))
            .withMove(move));
    String message =
        "moving from node %s to node %s".formatted(source.meta().name(), target.meta().name());
    return tx.event(volume, "VolumeMoveStarted", message).build();
  }

  private static void requireNewerCopy(
      ClusterState state, Volume volume, VolumeStamp newer, Node target) {
    VolumeLookup.requireIdle(state, volume);
    VolumeRestoreAdmission.requireNone(state, volume.name());
    if (!volume.hasNewerCopyOn(target)) {
      throw Rejection.failedPrecondition(
          "volume %s is outdated on node %s, and node %s has not reported the newer copy"
              .formatted(volume.name(), volume.hostname(), target.meta().name()),
          ("When node %2$s is connected, run 'skep volume move %1$s %2$s'. If its copy is lost,"
                  + " run 'skep volume release %1$s'.")
              .formatted(volume.name(), newer.hostname()));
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
            ? onlyHolder(volume, holders)
            : state
                .node(bound)
                .orElseThrow(() -> VolumeLookup.unreachable(state, name, volume.hostname()));
    if (VolumeLookup.isDown(source)) {
      throw VolumeLookup.unreachable(state, name, source.meta().name());
    }
    if (volume.missing() || source.description().lacksLocalVolume(name)) {
      throw Rejection.failedPrecondition(
          "volume %s is bound to node %s, but %s there"
              .formatted(
                  name,
                  source.meta().name(),
                  source.description().hasLocalVolume(name)
                      ? "was deleted and created again"
                      : "does not exist"),
          "To start its tasks, %s.".formatted(VolumeRecovery.options(state, name)));
    }
    return source;
  }

  private static Node onlyHolder(Volume volume, List<Node> holders) {
    if (holders.isEmpty()) {
      throw VolumeLookup.notFound(volume.name());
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

  private static void requireVacant(ClusterState state, Node target, String name, boolean replace) {
    @Nullable VolumeInventory inventory = target.description().volumes();
    if (inventory != null && inventory.nonLocal().contains(name)) {
      throw Rejection.failedPrecondition(
          "node %s has a volume named %s that is not local".formatted(target.meta().name(), name),
          "Remove it with 'docker volume rm' on that node first.");
    }
    VolumeLookup.requireUnused(state, target, name);
    if (target.description().hasLocalVolume(name) && !replace) {
      throw Rejection.failedPrecondition(
          "node %s already has a volume named %s, for example from before an earlier move"
              .formatted(target.meta().name(), name),
          "Choose another node, or add --replace to delete that volume and copy the current data.");
    }
  }

  /**
   * Cancels the move of a volume, which stays on its current node.
   *
   * @throws dev.skep.admission.decision.RejectedException if the volume is not being moved
   */
  public static AdmittedRequest cancel(ClusterState state, Request request, String name) {
    Volume.Move move =
        state
            .volumeByName(name)
            .map(Volume::move)
            .orElseThrow(
                () -> Rejection.failedPrecondition("volume " + name + " is not being moved"));
    return abort(state, request, name, move, ReasonCode.VOLUME_OPERATION_CANCELED.of());
  }

  /** Ends a move without changing the binding. Does nothing if the move has already ended. */
  public static AdmittedRequest abort(
      ClusterState state, Request request, String name, Volume.Move move, Reason cause) {
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    moving(state, name, move)
        .ifPresent(volume -> {
          Reason failure =
              ReasonCode.VOLUME_MOVE_FAILED
                  .of(VolumeLookup.hostname(state, move.target()))
                  .causedBy(cause);
          tx.update(volume, volume.withMove(null).withMoveFailure(failure));
          tx.event(volume, "VolumeMoveFailed", failure);
        });
    return tx.build();
  }

  /**
   * Binds a volume to the target of its move, after the data has been copied and verified. Does
   * nothing if the move has already ended.
   */
  public static AdmittedRequest complete(
      ClusterState state, Request request, String name, Volume.Move move) {
    Optional<Node> target = state.node(move.target());
    if (target.isEmpty()) {
      return abort(
          state,
          request,
          name,
          move,
          ReasonCode.VOLUME_OPERATION_NODE_UNAVAILABLE
              .of(move.target())
              .causedBy(ReasonCode.NODE_REMOVED.of("")));
    }
    TransactionBuilder tx = new TransactionBuilder(request, OPERATION);
    moving(state, name, move)
        .ifPresent(volume -> {
          tx.update(volume, volume.boundTo(target.get()));
          tx.event(
              volume,
              "VolumeMoved",
              "moved to node %s; the previous copy remains on node %s"
                  .formatted(target.get().meta().name(), volume.hostname()));
        });
    return tx.build();
  }

  /** Returns the volume if the given move is still in progress. */
  private static Optional<Volume> moving(ClusterState state, String name, Volume.Move move) {
    return state.volumeByName(name).filter(volume -> move.equals(volume.move()));
  }
}
