package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.index.NodeReservations;
import dev.skep.controllers.placement.MoveTargets;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.task.RebalancePlan.Move;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the moves of a {@link RebalancePlan}. An instance computes one plan.
 *
 * <p>The nodes form the same tree as in the scheduler: one level for each spread preference, and a
 * last level for the nodes themselves. The imbalance of a level is the sum of the squares of its
 * groups' task counts. A move is chosen only if it lowers the imbalance of one level and leaves all
 * higher levels unchanged. The list of imbalances therefore decreases in lexicographic order with
 * every move, so no distribution is reached twice and a rebalance ends.
 */
final class RebalancePlanner {
  /** Maximum number of skipped tasks and nodes that a plan lists. */
  private static final int MAX_SKIPPED = 20;

  private final String serviceName;
  private final ServiceSpec spec;
  private final MoveTargets rules;
  private final Map<Id, NodeLoad> nodes = new LinkedHashMap<>();
  private final List<String> skipped = new ArrayList<>();

  /** The nodes that share their label values down to one level, or a single node. */
  private static final class NodeGroup {
    private int tasks;
  }

  /** A node with the tasks that it has after the moves that were chosen so far. */
  private static final class NodeLoad {
    private final Node node;
    private final int index;
    private final List<NodeGroup> groups;
    private final Deque<Task> movable = new ArrayDeque<>();
    private NodeReservations reservations;

    NodeLoad(Node node, int index, List<NodeGroup> groups, NodeReservations reservations) {
      this.node = node;
      this.index = index;
      this.groups = groups;
      this.reservations = reservations;
    }

    void addTasks(int count) {
      groups.forEach(group -> group.tasks += count);
    }
  }

  RebalancePlanner(ClusterState state, Service service) {
    this.serviceName = service.meta().name();
    this.spec = state.spec(service.id()).orElseThrow();
    this.rules = new MoveTargets(state, spec);
    Map<List<String>, NodeGroup> groupsByLabels = new HashMap<>();
    for (Node node : state.nodesById()) {
      List<String> values = new ArrayList<>();
      List<NodeGroup> groups = new ArrayList<>();
      for (String value : rules.spreadValues(node)) {
        values.add(value);
        groups.add(groupsByLabels.computeIfAbsent(List.copyOf(values), _ -> new NodeGroup()));
      }
      groups.add(new NodeGroup());
      nodes.put(node.id(), new NodeLoad(node, nodes.size(), groups, state.reservations(node.id())));
    }
    for (Slot slot : Slot.all(state, service.id())) {
      slot.newestDesired().ifPresent(placed -> count(slot, placed));
    }
  }

  private void count(Slot slot, PlacedTask placed) {
    Task task = placed.task();
    // If the old task exits during a move, the new one is still likely to start on its target.
    @Nullable NodeLoad load = nodes.get(task.node() == null ? task.moveTarget() : task.node());
    if (load != null) {
      load.addTasks(1);
      if (task.node() == null) {
        load.reservations = load.reservations.plus(spec);
      }
    }
    Optional<String> obstacle = whyImmovable(slot, placed);
    if (obstacle.isPresent()) {
      skip("task " + task.shortName(serviceName) + " " + obstacle.get());
    } else if (load != null) {
      load.movable.add(task);
    }
  }

  private static Optional<String> whyImmovable(Slot slot, PlacedTask placed) {
    if (slot.isMoving()) {
      return Optional.of("is already being moved");
    } else if (!slot.isRunning()) {
      return Optional.of("is not running");
    } else if (placed.finishesFirst()) {
      return Optional.of("performs one-time work");
    } else if (placed.node().filter(Node::acceptsTasks).isEmpty()) {
      return Optional.of("is on a node that is not active and ready");
    }
    boolean overlaps =
        slot.tasks().stream()
            .anyMatch(other ->
                !other.equals(placed) && (other.mayBeRunning() || other.task().shouldRun()));
    return overlaps
        ? Optional.of("shares its slot with a task that has not stopped")
        : Optional.empty();
  }

  private void skip(String reason) {
    if (skipped.size() < MAX_SKIPPED) {
      skipped.add(reason);
    }
  }

  RebalancePlan plan(int limit) {
    List<Move> moves = new ArrayList<>();
    while (moves.size() < limit) {
      Optional<Move> next = nextMove();
      if (next.isEmpty()) {
        nodes.values().forEach(this::explainIfUnsuitable);
        break;
      }
      moves.add(next.get());
    }
    return new RebalancePlan(moves, skipped);
  }

  /** Reports a node that would receive a task if it passed the scheduler's filters. */
  private void explainIfUnsuitable(NodeLoad target) {
    if (skipped.size() < MAX_SKIPPED) {
      rules
          .whyUnsuitable(describe(target))
          .filter(_ -> nodes.values().stream().anyMatch(source -> improves(source, target)))
          .ifPresent(reason -> skip("node " + target.node.meta().name() + " " + reason));
    }
  }

  /**
   * Chooses the target that the scheduler ranks best, and the fullest source that gains from it.
   */
  private Optional<Move> nextMove() {
    Comparator<NodeLoad> emptiestFirst = RebalancePlanner::compareTaskCounts;
    List<NodeLoad> sources =
        nodes.values().stream()
            .filter(load -> !load.movable.isEmpty())
            .sorted(emptiestFirst.reversed())
            .toList();
    List<NodeLoad> targets =
        rules.rank(nodes.values().stream().map(RebalancePlanner::describe).toList()).stream()
            .map(node -> Objects.requireNonNull(nodes.get(node.id())))
            .sorted(emptiestFirst)
            .toList();
    for (NodeLoad target : targets) {
      for (NodeLoad source : sources) {
        if (improves(source, target)) {
          return Optional.of(move(source, target));
        }
      }
    }
    return Optional.empty();
  }

  /** The source keeps its reservations, because the old task holds them until it has stopped. */
  private Move move(NodeLoad source, NodeLoad target) {
    source.addTasks(-1);
    target.addTasks(1);
    target.reservations = target.reservations.plus(spec);
    return new Move(source.movable.removeLast(), source.node, target.node);
  }

  private static MoveTargets.Load describe(NodeLoad load) {
    return new MoveTargets.Load(
        load.node, load.index, load.reservations, load.groups.getLast().tasks);
  }

  private static int compareTaskCounts(NodeLoad first, NodeLoad second) {
    for (int level = 0; level < first.groups.size(); level++) {
      int order = Integer.compare(first.groups.get(level).tasks, second.groups.get(level).tasks);
      if (order != 0) {
        return order;
      }
    }
    return 0;
  }

  /**
   * Returns whether moving one task lowers the imbalance. If two groups differ by exactly one task,
   * the move only swaps their counts, so the next level decides.
   */
  private static boolean improves(NodeLoad source, NodeLoad target) {
    for (int level = 0; level < source.groups.size(); level++) {
      NodeGroup from = source.groups.get(level);
      NodeGroup to = target.groups.get(level);
      if (!from.equals(to) && from.tasks - to.tasks != 1) {
        return from.tasks - to.tasks > 1;
      }
    }
    return false;
  }
}
