package dev.skep.server.cluster.membership.manager;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PushedImage;
import dev.skep.controllers.slots.BudgetClaim;
import dev.skep.controllers.slots.DisruptionBudget;
import dev.skep.server.cluster.membership.LifecycleException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Checks whether the cluster would lose a pushed image or exceed a disruption budget if a node
 * left. Thread-safe.
 */
final class LeaveCheck {
  /** Shorter than the time after which the node assumes that this manager is unreachable. */
  private static final Duration TIMEOUT = Duration.ofSeconds(12);

  private static final String UNKNOWN =
      "cannot check whether only this node stores a pushed image; try again, or use --force to leave anyway";

  private final Supplier<ClusterState> state;
  private final Search search;

  /** A node has one check at a time, so that it cannot flood the other nodes with queries. */
  private final Set<Id> running = ConcurrentHashMap.newKeySet();

  /** Finds the images that the cluster would lose with a node. */
  @FunctionalInterface
  interface Search {
    List<PushedImage> find(Id node) throws InterruptedException;
  }

  LeaveCheck(Supplier<ClusterState> state, Search search) {
    this.state = state;
    this.search = search;
  }

  /**
   * Blocks until the node is known to have no image that the cluster needs and would lose.
   *
   * @throws LifecycleException if the node must stay
   */
  void require(Id node) {
    requireBudget(node);
    if (!running.add(node)) {
      throw reject(UNKNOWN);
    }
    FutureTask<List<PushedImage>> task = new FutureTask<>(() -> search.find(node));
    List<PushedImage> lost;
    try {
      Thread.ofVirtual().name("skep-leave-check").start(task);
      lost = task.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw reject(UNKNOWN);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw reject(UNKNOWN);
    } finally {
      task.cancel(true);
      running.remove(node);
    }
    if (!lost.isEmpty()) {
      throw reject(
          ("no other reachable node stores image %s, which a service or a rollback needs."
                  + " Drained workers and nodes that are leaving do not count. skep"
                  + " copies it within 5 minutes if another node has enough free disk space. Try again"
                  + " when 'skep image ls' on a manager lists another node, or use --force to lose the image")
              .formatted(lost.getFirst().displayName()));
    }
  }

  private void requireBudget(Id node) {
    ClusterState current = state.get();
    Optional<Reason> blocked =
        new BudgetClaim(current).tryStop(DisruptionBudget.tasksOn(current, node));
    if (blocked.isPresent()) {
      throw reject(
          "this node's tasks cannot stop now: %s. Run 'skep node drain %s' on a manager first"
              .formatted(blocked.get().message(), node));
    }
  }

  private static LifecycleException reject(String message) {
    return new LifecycleException(LifecycleException.Reason.LEAVE_REJECTED, message);
  }
}
