package dev.skep.admission.volume;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Task;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.SlotVolumes;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.BackupTargets;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeAction;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Releases and removes volumes. The methods throw {@link
 * dev.skep.admission.decision.RejectedException} if a request is not allowed.
 */
public final class VolumeAdmission {
  private VolumeAdmission() {}

  /**
   * Gives up a volume whose node is down, has left the cluster, or does not have its current data,
   * or a slot volume that no task uses. Its tasks can then start on another node. No data is
   * deleted, but the request requires force if it abandons any.
   */
  public static AdmittedRequest release(ClusterState state, Request request, String name) {
    TransactionBuilder tx = new TransactionBuilder(request, "volume release");
    Volume volume = VolumeLookup.storedOrNew(state, tx, name);
    VolumeLookup.requireNoConflict(state, name, VolumeAction.CHANGE_BINDING);
    @Nullable Id bound = volume.node();
    if (bound != null) {
      Optional<Node> live = state.node(bound).filter(node -> !VolumeLookup.isDown(node));
      // A slot can continue without a volume that cannot follow it from an intact node.
      boolean staysBehind = SlotVolumes.isHeldOnlyBySlot(state, volume);
      if (volume.isMissingOrOutdated() || staysBehind) {
        live.ifPresent(node -> VolumeLookup.requireUnused(state, node, name));
      } else {
        live.ifPresent(node -> requireLost(state, node, name));
      }
      Volume released =
          staysBehind
              ? volume.leftBehind()
              : volume.released(live.isPresent() ? List.of() : List.of(bound));
      DataLossWarnings.ofRelease(state, volume, released.releasedNodes()).ifPresent(tx::warn);
      tx.update(volume, released);
      return tx.event(volume, EventReason.VOLUME_RELEASED, "released on node " + volume.hostname())
          .build();
    }
    List<Node> holders = VolumeLookup.holders(state, name);
    List<Node> lost = holders.stream().filter(VolumeLookup::isDown).toList();
    if (lost.isEmpty()) {
      holders.forEach(node -> requireLost(state, node, name));
      if (state.volumeByName(name).isEmpty()) {
        throw VolumeLookup.notFound(state, name);
      }
    }
    Volume released = volume.released(lost.stream().map(Node::id).toList());
    if (!released.equals(volume)) {
      DataLossWarnings.ofRelease(state, volume, released.releasedNodes()).ifPresent(tx::warn);
      VolumeLookup.store(state, tx, released);
      tx.event(
          volume, EventReason.VOLUME_RELEASED, "released on node " + VolumeLookup.hostnames(lost));
    }
    return tx.build();
  }

  private static void requireLost(ClusterState state, Node node, String name) {
    VolumeLookup.requireConnected(node, name);
    String host = node.meta().name();
    String hint =
        "Only a volume on a lost node can be released. To use another node, run 'skep volume move %s NODE'."
            .formatted(name);
    List<Task> users = VolumeUse.usersOn(state, node.id(), name);
    if (!users.isEmpty()) {
      throw Rejection.failedPrecondition(
          "volume %s on node %s is in use by service %s"
              .formatted(name, host, VolumeLookup.serviceOf(state, users.getFirst())),
          hint);
    }
    if (!node.description().lacksLocalVolume(name)) {
      throw Rejection.failedPrecondition(
          "volume %s is on node %s, which is not down".formatted(name, host), hint);
    }
  }

  /**
   * Selects the nodes on which to delete a volume, and checks that no task needs those copies. The
   * caller deletes the data and then calls {@link #recordRemoval}. Unless a node is given, the
   * result starts with the volume's standby copies.
   *
   * @param node the node that has the copy, or an empty string if only one node has the volume
   * @param all whether to select all nodes that have the volume
   * @param force whether to select a copy whose data a service may still need
   */
  public static List<Node> selectForRemoval(
      ClusterState state, String name, String node, boolean all, boolean force) {
    Optional<Volume> stored = state.volumeByName(name);
    VolumeLookup.requireNoConflict(state, name, VolumeAction.CHANGE_BINDING);
    Optional<Id> bound = stored.map(Volume::node);
    List<Node> nodes =
        node.isEmpty() ? locations(state, name) : List.of(ObjectLookup.node(state, node));
    if (nodes.size() > 1 && !all) {
      throw Rejection.ambiguous(
          "volume %s exists on several nodes: %s".formatted(name, VolumeLookup.hostnames(nodes)),
          "Choose a copy with --node, or delete all copies with --all-nodes.");
    }
    if (node.isEmpty()) {
      nodes = Stream.concat(standbyNodes(state, name), nodes.stream()).distinct().toList();
    }
    if (nodes.isEmpty()) {
      throw VolumeLookup.notFound(state, name);
    }
    for (Node selected : nodes) {
      if (VolumeLookup.isDown(selected)) {
        throw undeletable(state, name, selected);
      }
      VolumeLookup.requireUnused(state, selected, name);
      if (bound.equals(Optional.of(selected.id()))) {
        requireNoFollower(state, name);
      }
    }
    if (node.isEmpty()) {
      // The tasks of an unbound volume can be waiting for the user to choose a copy.
      requireNoFollower(state, name);
    }
    Rejection.requireForce(
        force,
        nodes.stream()
            .flatMap(it -> DataLossWarnings.ofDeletion(state, name, it).stream())
            .toList());
    return nodes;
  }

  /** Advises on a recovery only if the node has the current data, which a restore would replace. */
  private static RejectedException undeletable(ClusterState state, String name, Node down) {
    List<Node> current = BackupTargets.locate(state, name);
    return current.contains(down) && current.stream().allMatch(Node::isDown)
        ? VolumeLookup.unreachable(state, name, down.meta().name())
        : Rejection.failedPrecondition(
            "cannot delete the copy of volume %s on node %s, which is down"
                .formatted(name, down.meta().name()),
            "Repeat the command when the node has returned. If it is lost, remove it from the cluster.");
  }

  private static List<Node> locations(ClusterState state, String name) {
    Optional<Volume> bound = state.volumeByName(name).filter(volume -> volume.node() != null);
    Optional<Id> boundNode = bound.map(Volume::node);
    if (bound.isPresent() && boundNode.flatMap(state::node).isEmpty()) {
      throw VolumeLookup.unreachable(state, name, bound.get().hostname());
    }
    return state
        .nodes()
        .filter(node ->
            node.description().hasLocalVolume(name) || boundNode.equals(Optional.of(node.id())))
        .sorted(Comparator.comparing(node -> node.meta().name()))
        .toList();
  }

  /**
   * Returns the nodes that report an incomplete copy of a volume. The cleanup never deletes such a
   * copy once the original is gone, so it must be deleted first. A copy on a node that is down
   * remains until the request is repeated.
   */
  private static Stream<Node> standbyNodes(ClusterState state, String name) {
    Optional<Volume> bound = state.volumeByName(name).filter(volume -> volume.node() != null);
    return IncompleteCopies.all(state).stream()
        .filter(copy -> copy.name().equals(name) && bound.map(copy::isCopyOf).orElse(true))
        .filter(copy -> !VolumeLookup.isDown(copy.node()) && !isRestoring(state, name))
        .map(IncompleteCopies.IncompleteCopy::node);
  }

  private static boolean isRestoring(ClusterState state, String name) {
    return state
        .backups()
        .flatMap(ScheduledBackup::activeRestores)
        .anyMatch(it -> it.volume().equals(name) || it.stagingVolume().equals(name));
  }

  private static void requireNoFollower(ClusterState state, String name) {
    VolumeLookup.followers(state, name)
        .findFirst()
        .ifPresent(task -> {
          throw Rejection.failedPrecondition(
              "volume %s is needed by service %s"
                  .formatted(name, VolumeLookup.serviceOf(state, task)),
              "Remove the service or scale it to 0 first.");
        });
  }

  /** Records that a node's copy of a volume was deleted, and removes the binding to that copy. */
  public static AdmittedRequest recordRemoval(
      ClusterState state, Request request, String name, Node node) {
    TransactionBuilder tx = new TransactionBuilder(request, "volume rm");
    Volume volume = VolumeLookup.storedOrNew(state, tx, name);
    List<DivergedCopy> diverged =
        volume.diverged().stream().filter(copy -> !copy.node().equals(node.id())).toList();
    // A task that was assigned in the meantime creates the volume again and needs the binding.
    if (node.id().equals(volume.node())
        && !volume.isBusy()
        && VolumeUse.usersOn(state, node.id(), name).isEmpty()) {
      if (!volume.hasStandbyRounds()
          && diverged.isEmpty()
          && volume.releasedNodes().stream().noneMatch(id -> state.node(id).isPresent())) {
        tx.delete(volume);
      } else {
        tx.update(volume, volume.released(List.of()).withDiverged(diverged));
      }
    } else if (!diverged.equals(volume.diverged())) {
      tx.update(volume, volume.withDiverged(diverged));
    } else if (Standbys.of(volume).copies().anyMatch(copy -> copy.node().equals(node.id()))) {
      Volume rest = volume.withoutStandbyCopyOn(node.id());
      if (rest.withRetiredStandby().equals(Volume.unbound(volume.meta()))) {
        tx.delete(volume);
      } else {
        tx.update(volume, rest);
      }
    }
    return tx.event(volume, EventReason.VOLUME_REMOVED, "deleted on node " + node.meta().name())
        .build();
  }
}
