package dev.skep.controllers.task;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.controllers.disruption.StopCause;
import dev.skep.controllers.disruption.StopDecision;
import dev.skep.controllers.disruption.StopRules;
import dev.skep.controllers.placement.MoveTargets;
import dev.skep.controllers.placement.PlacementModel;
import dev.skep.controllers.placement.PlacementModel.Verdict;
import dev.skep.controllers.placement.RelatedServices;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.Slot;
import dev.skep.controllers.task.RebalancePlan.Move;
import java.util.ArrayDeque;
import java.util.ArrayList;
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
 * groups' task counts. The sum of the weights of the service's preferences counts as a level above
 * the nodes. A move is chosen only if it improves one level and leaves all higher levels unchanged,
 * so no distribution is reached twice and a rebalance ends.
 */
final class RebalancePlanner {
  /** Maximum number of skipped tasks and nodes that a plan lists. */
  private static final int MAX_SKIPPED = 20;

  /** A slot that no replicated service has, so that all tasks count in its ranking. */
  private static final SlotKey UNUSED_SLOT = SlotKey.numbered(0);

  private final String serviceName;

  private final Id service;
  private final PlacementModel model;

  /** Whether {@code with} or {@code apart} can make the ranking differ between slots. */
  private final boolean ranksBySlot;

  private final Map<Id, NodeLoad> nodes = new LinkedHashMap<>();
  private final List<String> skipped = new ArrayList<>();

  /** The nodes that share their label values down to one level, or a single node. */
  private static final class NodeGroup {
    private int tasks;
  }

  /** A node with the tasks that it has after the moves that were chosen so far. */
  private static final class NodeLoad {
    private final Node node;
    private final List<NodeGroup> groups;
    private final Deque<Task> movable = new ArrayDeque<>();

    /** The sum of the weights for the node's tasks before the first move. */
    private int score;

    NodeLoad(Node node, List<NodeGroup> groups) {
      this.node = node;
      this.groups = groups;
    }

    void addTasks(int count) {
      groups.forEach(group -> group.tasks += count);
    }
  }

  RebalancePlanner(ClusterState state, Service service) {
    this.serviceName = service.meta().name();
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    this.service = service.id();
    this.model = new PlacementModel(state);
    this.ranksBySlot = !RelatedServices.includingPreferences(state, service.id()).isEmpty();
    Map<List<String>, NodeGroup> groupsByLabels = new HashMap<>();
    for (Node node : state.nodesById()) {
      List<String> values = new ArrayList<>();
      List<NodeGroup> groups = new ArrayList<>();
      for (String value : MoveTargets.spreadValues(spec, node)) {
        values.add(value);
        groups.add(groupsByLabels.computeIfAbsent(List.copyOf(values), _ -> new NodeGroup()));
      }
      groups.add(new NodeGroup());
      nodes.put(node.id(), new NodeLoad(node, groups));
    }
    for (Slot slot : Slot.all(state, service.id())) {
      slot.newestDesired().ifPresent(placed -> count(state, slot, placed));
    }
  }

  private void count(ClusterState state, Slot slot, PlacedTask placed) {
    Task task = placed.task();
    // If the old task exits during a move, the new one is still likely to start on its target.
    @Nullable NodeLoad load = nodes.get(task.node() == null ? task.moveTarget() : task.node());
    if (load != null) {
      load.addTasks(1);
      if (task.node() == null) {
        model.startMove(service, slot.key(), load.node);
      }
    }
    Optional<String> obstacle = whyImmovable(state, slot, placed);
    if (obstacle.isPresent()) {
      skip("task " + task.shortName(serviceName) + " " + obstacle.get());
    } else if (load != null) {
      if (load.movable.isEmpty()) {
        load.score = model.score(service, slot.key(), load.node);
      }
      load.movable.add(task);
    }
  }

  private static Optional<String> whyImmovable(ClusterState state, Slot slot, PlacedTask placed) {
    if (slot.isMoving()) {
      return Optional.of("is already being moved");
    } else if (!slot.isRunning()) {
      return Optional.of("is not running");
    } else if (StopRules.decide(state, new StopCause.Rebalance(), placed.task())
        instanceof StopDecision.Never) {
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
    if (skipped.size() < MAX_SKIPPED && !skipped.contains(reason)) {
      skipped.add(reason);
    }
  }

  RebalancePlan plan(int limit) {
    List<Move> moves = new ArrayList<>();
    while (moves.size() < limit) {
      Optional<Move> next = nextMove();
      if (next.isEmpty()) {
        break;
      }
      moves.add(next.get());
    }
    return new RebalancePlan(moves, skipped);
  }

  /** Chooses the worst source that gains from a move, and the best target that gives it a gain. */
  private Optional<Move> nextMove() {
    List<NodeLoad> sources =
        nodes.values().stream()
            .filter(load -> !load.movable.isEmpty())
            .sorted(RebalancePlanner::worstFirst)
            .toList();
    List<Verdict> shared = ranksBySlot ? List.of() : model.rank(service, UNUSED_SLOT);
    for (NodeLoad source : sources) {
      Task task = source.movable.getLast();
      int score = model.score(service, task.slotKey(), source.node);
      for (Verdict verdict : ranksBySlot ? model.rank(service, task.slotKey()) : shared) {
        NodeLoad target = Objects.requireNonNull(nodes.get(verdict.node().id()));
        if (improves(source, target, verdict.score() - score)) {
          Optional<String> obstacle = findObstacle(task, verdict);
          if (obstacle.isEmpty()) {
            return Optional.of(move(source, target));
          }
          skip(obstacle.get());
        }
      }
      if (ranksBySlot) {
        // This bounds the number of rankings. The next plan considers the source again.
        source.movable.clear();
      }
    }
    return Optional.empty();
  }

  private Optional<String> findObstacle(Task task, Verdict verdict) {
    Node node = verdict.node();
    String prefix = "node " + node.meta().name() + " ";
    if (verdict.rejection().isPresent()) {
      return verdict.rejection().map(reason -> prefix + reason);
    } else if (node.hasDiskPressure()) {
      return Optional.of(prefix + ReasonCode.NODE_DISK_PRESSURE.of(""));
    } else if (verdict.failures() > 0) {
      return Optional.of(prefix + "has recent failures of the service");
    }
    return model.strandsFollower(service, task.slotKey(), node)
        ? Optional.of(
            "task " + task.shortName(serviceName) + " stays for the 'with' rule of another service")
        : Optional.empty();
  }

  private Move move(NodeLoad source, NodeLoad target) {
    Task task = source.movable.removeLast();
    source.addTasks(-1);
    target.addTasks(1);
    model.startMove(service, task.slotKey(), target.node);
    return new Move(task, source.node, target.node);
  }

  private static int worstFirst(NodeLoad first, NodeLoad second) {
    for (int level = 0; level < first.groups.size(); level++) {
      int order =
          level == first.groups.size() - 1 && first.score != second.score
              ? Integer.compare(first.score, second.score)
              : Integer.compare(second.groups.get(level).tasks, first.groups.get(level).tasks);
      if (order != 0) {
        return order;
      }
    }
    return 0;
  }

  /**
   * Returns whether moving one task is an improvement. If two groups differ by exactly one task,
   * the move only swaps their counts, so the next level decides.
   *
   * @param gain the amount by which the move raises the task's sum of weights
   */
  private static boolean improves(NodeLoad source, NodeLoad target, int gain) {
    for (int level = 0; level < source.groups.size(); level++) {
      NodeGroup from = source.groups.get(level);
      NodeGroup to = target.groups.get(level);
      if (level == source.groups.size() - 1 && gain != 0) {
        return gain > 0;
      } else if (!from.equals(to) && from.tasks - to.tasks != 1) {
        return from.tasks - to.tasks > 1;
      }
    }
    return false;
  }
}
