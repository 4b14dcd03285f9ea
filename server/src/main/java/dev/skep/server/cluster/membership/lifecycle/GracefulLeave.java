package dev.skep.server.cluster.membership.lifecycle;

import dev.skep.admission.node.ManagerAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.server.cluster.membership.Await;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.NodeAgent;
import dev.skep.server.cluster.membership.manager.RunningManager;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares a node to leave the cluster, or rejects the request if leaving is unsafe for the
 * cluster. All methods block.
 */
final class GracefulLeave {
  /** Maximum time to wait for tasks to stop. Their own grace periods are usually shorter. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration DEMOTION_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Logger LOG = LoggerFactory.getLogger(GracefulLeave.class);

  private final Member member;

  GracefulLeave(Member member) {
    this.member = member;
  }

  /**
   * Demotes this node if it is a manager, and stops its tasks.
   *
   * @throws LifecycleException if leaving would endanger the cluster and is not forced
   */
  void prepare(boolean force) {
    if (!force && member.manager().isEmpty()) {
      member.refreshRole();
    }
    Optional<RunningManager> manager = member.manager();
    if (manager.isPresent()) {
      leaveAsManager(manager.get(), force);
    } else if (member.identity().isManager() && !force) {
      // The store is not open, so it is unknown whether the cluster would keep its quorum without
      // this manager.
      throw LeaveRules.withoutQuorum();
    } else if (!force) {
      member.checkLeave();
    }
    // The session still reports the move.
    member.agent().handOverAddresses();
    member.disconnect();
    drain(member.agent());
  }

  /** Stops an agent's tasks and removes its networks. */
  static void drain(NodeAgent agent) {
    if (!agent.drain(DRAIN_TIMEOUT)) {
      LOG.warn(
          "some tasks did not stop within {} s and were left running", DRAIN_TIMEOUT.toSeconds());
    }
  }

  private void leaveAsManager(RunningManager manager, boolean force) {
    ClusterState state = manager.store().state();
    List<Node> managers = state.nodes().filter(node -> node.manager() != null).toList();
    int reachable =
        (int)
            managers.stream()
                .filter(node -> isSelf(node) || ManagerAdmission.countsTowardQuorum(state, node))
                .count();
    boolean hasLeader = manager.store().leadership().view().leader().isPresent();
    if (!force) {
      if (hasLeader) {
        manager.checkReady();
      }
      LeaveRules.check(hasLeader, reachable, managers.size() - reachable)
          .ifPresent(rejection -> {
            throw rejection;
          });
      member.checkLeave();
    }
    if (managers.size() > 1 && hasLeader) {
      try {
        demoteSelf(manager);
      } catch (RuntimeException e) {
        if (!force) {
          throw e;
        }
        LOG.warn("leaving without confirmation from the other managers: {}", e.getMessage());
      }
    }
  }

  private boolean isSelf(Node node) {
    return node.id().equals(member.node());
  }

  /**
   * Demotes this node in the cluster state and waits for the leader to remove it from the Raft
   * cluster.
   */
  private void demoteSelf(RunningManager manager) {
    Id self = member.node();
    Await.on(
        manager
            .access()
            .submit("leave", (state, request) -> ManagerAdmission.stepDown(state, request, self)));
    long deadline = System.nanoTime() + DEMOTION_TIMEOUT.toNanos();
    while (System.nanoTime() < deadline && member.manager().isPresent()) {
      try {
        Thread.sleep(POLL_INTERVAL);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }
}
