package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The scheduler's judgment of the nodes for the next task of one slot, with the service's current
 * spec. The slot's present task does not count.
 *
 * @param task the name of the slot, such as {@code web.2}, or of the service if it is global
 * @param volume the name of a volume that confines the slot to its current node, or empty
 * @param hostPath the source of a bind mount that confines the slot to its current node, or empty
 * @param nodes the suitable nodes from best to worst, and then the rejected ones. Each part has at
 *     most {@link #MAX_NODES} entries, plus the slot's current node.
 * @param omittedNodes the number of nodes that are not listed
 */
public record PlacementView(
    String task, String volume, String hostPath, List<Candidate> nodes, int omittedNodes) {
  /** Maximum number of suitable and of rejected nodes, so that the list fits on a screen. */
  public static final int MAX_NODES = 15;

  public PlacementView {
    hostPath = Immutable.string(hostPath);
    nodes = Immutable.list(nodes);
  }

  /**
   * The judgment of one node.
   *
   * @param node the hostname
   * @param current whether the node has the slot's task or volume
   * @param rank the position among the suitable nodes from 1, or 0 if the node is rejected. All
   *     suitable nodes of a global service have rank 1.
   * @param score the sum of the weights of the service's preferences
   * @param tasks the number of the service's other tasks on the node
   * @param notes the other facts that affect the rank, as human-readable phrases whose wording can
   *     change
   * @param rejection why the node cannot run the task, or null if it can
   */
  public record Candidate(
      String node,
      boolean current,
      int rank,
      int score,
      int tasks,
      List<String> notes,
      @Nullable ReasonView rejection) {
    public Candidate {
      notes = Immutable.list(notes);
    }
  }
}
