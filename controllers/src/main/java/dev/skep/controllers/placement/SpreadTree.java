package dev.skep.controllers.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A tree of the nodes on which a task can run, partitioned by the labels of its spread preferences.
 * Without preferences, the tree is a single leaf that contains all nodes.
 */
abstract sealed class SpreadTree {
  private int taskCount;

  /** Returns the number of the service's tasks in this subtree. */
  int taskCount() {
    return taskCount;
  }

  /**
   * Builds a tree by partitioning nodes by each label in turn. Nodes that do not have a label share
   * one branch.
   */
  static SpreadTree of(List<CandidateNode> nodes, List<String> labels) {
    return of(nodes, nodes, labels);
  }

  /**
   * Builds a tree in which the tasks of the {@code counted} nodes determine the branches' loads.
   */
  static SpreadTree of(
      List<CandidateNode> nodes, List<CandidateNode> counted, List<String> labels) {
    SpreadTree branch = labels.isEmpty() ? new Leaf(nodes) : new InnerNode(nodes, counted, labels);
    for (CandidateNode node : counted) {
      branch.taskCount += node.tasksOfService();
    }
    return branch;
  }

  /**
   * Selects the best node for one task.
   *
   * @param assign assigns the task to the node and returns whether the node can take another one
   * @return the selected node, or null if no node is left
   */
  @Nullable CandidateNode selectNode(Predicate<CandidateNode> assign) {
    @Nullable CandidateNode chosen = choose(assign);
    if (chosen != null) {
      taskCount++;
    }
    return chosen;
  }

  /** Removes all nodes, and returns them from best to worst for one task. */
  List<CandidateNode> ranked() {
    List<CandidateNode> ranked = new ArrayList<>();
    for (CandidateNode next = poll(); next != null; next = poll()) {
      ranked.add(next);
    }
    return ranked;
  }

  /** Returns the best node, or null if no node is left. */
  abstract @Nullable CandidateNode peek();

  /** Like {@link #peek}, but removes the node. */
  abstract @Nullable CandidateNode poll();

  abstract @Nullable CandidateNode choose(Predicate<CandidateNode> assign);

  /** A group of nodes that is not partitioned further. */
  private static final class Leaf extends SpreadTree {
    /**
     * The candidate nodes, stored as a heap. A heap can be built in linear time, which matters
     * because most task groups have far fewer tasks than there are nodes.
     */
    private final PriorityQueue<CandidateNode> nodes;

    Leaf(List<CandidateNode> nodes) {
      this.nodes = new PriorityQueue<>(nodes);
    }

    @Override
    @Nullable CandidateNode peek() {
      return nodes.peek();
    }

    @Override
    @Nullable CandidateNode poll() {
      return nodes.poll();
    }

    @Override
    @Nullable CandidateNode choose(Predicate<CandidateNode> assign) {
      // Remove the node from the heap while its rank changes.
      @Nullable CandidateNode best = nodes.poll();
      if (best != null && assign.test(best)) {
        nodes.add(best);
      }
      return best;
    }
  }

  /** An inner node that has one branch for each value of a label. */
  private static final class InnerNode extends SpreadTree {
    private final List<SpreadTree> branches = new ArrayList<>();

    InnerNode(List<CandidateNode> nodes, List<CandidateNode> counted, List<String> labels) {
      Map<String, List<CandidateNode>> loads = partition(counted, labels.getFirst());
      List<String> remainingLabels = labels.subList(1, labels.size());
      partition(nodes, labels.getFirst())
          .forEach((value, part) ->
              branches.add(
                  SpreadTree.of(part, loads.getOrDefault(value, List.of()), remainingLabels)));
    }

    private static Map<String, List<CandidateNode>> partition(
        List<CandidateNode> nodes, String label) {
      Map<String, List<CandidateNode>> byValue = new TreeMap<>();
      for (CandidateNode node : nodes) {
        @Nullable String value = Constraint.label(node.node(), label);
        byValue.computeIfAbsent(value == null ? "" : value, v -> new ArrayList<>()).add(node);
      }
      return byValue;
    }

    @Override
    @Nullable CandidateNode peek() {
      @Nullable SpreadTree best = bestBranch();
      return best == null ? null : best.peek();
    }

    @Override
    @Nullable CandidateNode poll() {
      @Nullable SpreadTree best = bestBranch();
      return best == null ? null : best.poll();
    }

    @Override
    @Nullable CandidateNode choose(Predicate<CandidateNode> assign) {
      @Nullable SpreadTree best = bestBranch();
      return best == null ? null : best.selectNode(assign);
    }

    /** Only a node's priority precedes the load of its branch. The best nodes break a tie. */
    private @Nullable SpreadTree bestBranch() {
      @Nullable SpreadTree best = null;
      @Nullable CandidateNode bestNode = null;
      for (SpreadTree branch : branches) {
        @Nullable CandidateNode node = branch.peek();
        if (node == null) {
          continue;
        }
        if (best == null
            || bestNode == null
            || (node.priority() == bestNode.priority() && branch.taskCount() != best.taskCount()
                ? branch.taskCount() < best.taskCount()
                : node.compareSuitability(bestNode) < 0)) {
          best = branch;
          bestNode = node;
        }
      }
      return best;
    }
  }
}
