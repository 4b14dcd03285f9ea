package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.VolumeHistory.Presence;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Decides the deletions of {@code skep volume rm}. For each node in turn, the caller inspects the
 * volume, reads the latest state, has admission check the request again, and performs the step.
 *
 * @param admitted the state in which admission selected the nodes
 * @param name the volume's name
 */
public record RemovalPlanner(ClusterState admitted, String name) {
  /** The action on one node. */
  public sealed interface Step {}

  /** Deletes the volume if it is unchanged since the observation, and records the removal. */
  public record Delete(StoredVolume observed) implements Step {}

  /** Records the removal of a copy that the state has, but the node no longer has. */
  public record Forget() implements Step {}

  /** Ends the request, because the node has no such volume. */
  public record NotFound() implements Step {}

  /** Ends the request, because the copy is not the one that admission has checked. */
  public record Changed() implements Step {}

  /**
   * Returns the selected nodes with the bound one last. The other copies are judged by comparing
   * them with the bound one, and a request that fails halfway leaves the current data.
   */
  public List<Node> order(List<Node> selected) {
    return selected.stream()
        .sorted(Comparator.comparing(node -> isBoundTo(admitted, node.id())))
        .toList();
  }

  /**
   * Returns the step for a node.
   *
   * @param latest a state that was read after the observation
   * @param observed the volume on the node's engine, or empty if there is none
   */
  public Step plan(ClusterState latest, Id node, Optional<StoredVolume> observed) {
    Optional<Volume> bound = binding(latest);
    if (bound.isPresent()
        && !bound.map(Volume::stamp).equals(binding(admitted).map(Volume::stamp))) {
      // Force confirms the deletion of a copy only in the role that it had at the request.
      return new Changed();
    }
    if (observed.filter(StoredVolume::local).isEmpty()) {
      // The cleanup can delete an incomplete copy first.
      boolean wasIncomplete =
          admitted
              .node(node)
              .filter(it -> Presence.of(it, name) == Presence.INCOMPLETE)
              .isPresent();
      return isBoundTo(latest, node) || wasIncomplete ? new Forget() : new NotFound();
    }
    // Admission knows only the inventory, so it has not compared such a copy with the bound one.
    boolean unreported =
        bound.isPresent()
            && !isBoundTo(latest, node)
            && !observed.get().incomplete()
            && latest.node(node).filter(it -> it.description().lacksLocalVolume(name)).isPresent();
    return unreported ? new Changed() : new Delete(observed.get());
  }

  private Optional<Volume> binding(ClusterState state) {
    return state.volumeByName(name).filter(volume -> volume.node() != null);
  }

  private boolean isBoundTo(ClusterState state, Id node) {
    return binding(state).filter(volume -> node.equals(volume.node())).isPresent();
  }
}
