package dev.skep.controllers.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SequencedMap;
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
    SpreadTree branch = labels.isEmpty() ? new Leaf(nodes) : new InnerNode(nodes, labels);
    branch.taskCount = nodes.stream().mapToInt(CandidateNode::tasksOfService).sum();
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

  abstract boolean isEmpty();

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
    boolean isEmpty() {
      return nodes.isEmpty();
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

    InnerNode(List<CandidateNode> nodes, List<String> labels) {
      SequencedMap<String, List<CandidateNode>> byValue = new TreeMap<>();
      for (CandidateNode node : nodes) {
        @Nullable String value = Constraint.label(node.node(), labels.getFirst());
        byValue.computeIfAbsent(value == null ? "" : value, v -> new ArrayList<>()).add(node);
      }
      List<String> remainingLabels = labels.subList(1, labels.size());
      byValue.values().forEach(part -> branches.add(SpreadTree.of(part, remainingLabels)));
    }

    @Override
    boolean isEmpty() {
      return branches.stream().allMatch(SpreadTree::isEmpty);
    }

    @Override
    @Nullable CandidateNode choose(Predicate<CandidateNode> assign) {
      @Nullable SpreadTree leastLoaded = null;
      for (SpreadTree branch : branches) {
        if (!branch.isEmpty()
            && (leastLoaded == null || branch.taskCount() < leastLoaded.taskCount())) {
          leastLoaded = branch;
        }
      }
      return leastLoaded == null ? null : leastLoaded.selectNode(assign);
    }
  }
}
