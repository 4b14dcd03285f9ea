package dev.skep.admission.node;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SealedValue;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Admission rules for manager roles and join tokens. The rules and messages follow Docker Swarm.
 */
public final class ManagerAdmission {
  private ManagerAdmission() {}

  /** Rejects a role change that is not allowed for the node. */
  public static void checkRole(
      ClusterState state, Node node, Node.Role role, TransactionBuilder tx) {
    if (node.role() == role) {
      return;
    }
    switch (role) {
      case WORKER -> checkDemotion(state, node, tx);
      case MANAGER -> {
        FeatureLevelAdmission.checkNode(state, node.description());
        // The address can be validated only if the node has reported one.
        if (node.standby() != null) {
          ManagerAddressRules.check(state, node, node.standby());
        }
      }
    }
  }

  /**
   * Rejects a demotion that would cause a loss of quorum. The checks run in the same order as in
   * Swarm: the last manager can never be demoted, and any other manager only if the remaining
   * managers form a quorum.
   */
  private static void checkDemotion(ClusterState state, Node node, TransactionBuilder tx) {
    List<Node> others = otherManagers(state, node.id());
    if (others.isEmpty()) {
      throw Rejection.failedPrecondition("attempting to demote the last manager of the swarm");
    }
    long reachable = others.stream().filter(other -> countsTowardQuorum(state, other)).count();
    if (reachable < others.size() / 2 + 1) {
      throw Rejection.failedPrecondition(
          ("can't remove member from the raft: this would result in a loss of quorum; %s of the"
                  + " other %s managers are unreachable")
              .formatted(others.size() - reachable, others.size()));
    }
    // Prevent two concurrent demotions from each assuming that the other manager remains.
    others.forEach(tx::requireUnchanged);
  }

  /** Returns whether a manager currently counts toward the quorum. The leader always counts. */
  public static boolean countsTowardQuorum(ClusterState state, Node manager) {
    return isReachable(manager) || state.leader().filter(manager.id()::equals).isPresent();
  }

  /**
   * Returns whether the leader can replicate the Raft log to a manager. If the leader has not
   * recorded this yet, the agent session state is used instead, because the agent and the manager
   * run in the same process.
   */
  private static boolean isReachable(Node manager) {
    Node.@Nullable Manager managerInfo = manager.manager();
    @Nullable Boolean reached = managerInfo == null ? null : managerInfo.reachable();
    return reached == null ? manager.status().state() == Node.State.READY : reached;
  }

  /** Records whether the leader can replicate the Raft log to a manager. */
  public static AdmittedRequest recordReachability(
      ClusterState state, Request request, Id id, boolean reached) {
    TransactionBuilder tx = new TransactionBuilder(request, "managers");
    state
        .node(id)
        .filter(node -> node.manager() != null)
        .ifPresent(node -> {
          Node.Manager manager = Objects.requireNonNull(node.manager());
          if (Boolean.valueOf(reached).equals(manager.reachable())) {
            return;
          }
          tx.update(node, node.withManager(manager.withReachable(reached)));
          if (!reached) {
            tx.event(
                node,
                EventReason.MANAGER_UNREACHABLE,
                "manager stopped acknowledging Raft log entries");
          } else if (manager.reachable() != null) {
            tx.event(
                node,
                EventReason.MANAGER_REACHABLE,
                "manager is acknowledging Raft log entries again");
          }
        });
    return tx.build();
  }

  private static List<Node> otherManagers(ClusterState state, Id node) {
    return state
        .nodes()
        .filter(other -> other.role() == Node.Role.MANAGER)
        .filter(other -> !other.id().equals(node))
        .toList();
  }

  /**
   * Makes a manager that is leaving the cluster a worker. There is no quorum check, because the
   * node leaves regardless.
   */
  public static AdmittedRequest stepDown(ClusterState state, Request request, Id id) {
    TransactionBuilder tx = new TransactionBuilder(request, "leave");
    state
        .node(id)
        .filter(node -> node.role() == Node.Role.MANAGER)
        .ifPresent(node -> {
          tx.update(node, node.withRole(Node.Role.WORKER));
          tx.event(node, EventReason.MANAGER_LEFT, "stepped down as a manager");
        });
    return tx.build();
  }

  /**
   * Records that a demoted node is no longer a Raft member, which allows it to receive a worker
   * certificate.
   */
  public static AdmittedRequest retire(ClusterState state, Request request, Id id) {
    TransactionBuilder tx = new TransactionBuilder(request, "managers");
    state
        .node(id)
        .filter(node -> node.role() == Node.Role.WORKER && node.manager() != null)
        .ifPresent(node -> {
          tx.update(node, asWorker(node));
          tx.event(
              node, EventReason.MANAGER_RETIRED, "demotion complete; the node is now a worker");
        });
    return tx.build();
  }

  /**
   * Returns a copy of the node with the worker role. Its manager addresses are retained for a later
   * promotion.
   */
  private static Node asWorker(Node node) {
    Node.Manager former = node.manager();
    Node.Manager standby =
        former == null
            ? node.standby()
            : new Node.Manager(former.apiAddress(), former.raftAddress());
    return node.withRole(Node.Role.WORKER).withManager(null).withStandby(standby);
  }

  /** Reverts the promotion of a node that cannot serve as a manager at its advertised addresses. */
  public static AdmittedRequest rejectPromotion(
      ClusterState state, Request request, Id id, String reason) {
    TransactionBuilder tx = new TransactionBuilder(request, "managers");
    state
        .node(id)
        .filter(node -> node.role() == Node.Role.MANAGER && node.manager() == null)
        .ifPresent(node -> {
          tx.update(node, node.withRole(Node.Role.WORKER));
          tx.event(node, EventReason.PROMOTION_REJECTED, reason);
        });
    return tx.build();
  }

  /** Records the manager addresses that a promoted node or a manager with a new address reports. */
  public static AdmittedRequest registerAddresses(
      ClusterState state, Request request, Id id, Node.Manager addresses) {
    Node node =
        state
            .node(id)
            .filter(found -> found.role() == Node.Role.MANAGER)
            .orElseThrow(() ->
                Rejection.failedPrecondition("node " + id + " does not have the manager role"));
    ManagerAddressRules.check(state, node, addresses);
    TransactionBuilder tx = new TransactionBuilder(request, "managers");
    tx.update(node, node.withManager(addresses).withStandby(null));
    return tx.event(
            node, EventReason.MANAGER_READY, "serving as a manager at " + addresses.apiAddress())
        .build();
  }

  /**
   * Demotes all other managers after they have been lost. They remain workers until they rejoin or
   * are promoted again. Commits may have been lost with them, so the cluster also gets a new
   * {@linkplain Cluster#recovery recovery ID}.
   */
  public static AdmittedRequest demoteOthers(ClusterState state, Request request, Id self) {
    TransactionBuilder tx = new TransactionBuilder(request, "force-new-cluster");
    state.cluster().ifPresent(it -> tx.update(it, it.withRecovery(request.transaction())));
    state
        .nodes()
        .filter(node -> !node.id().equals(self))
        .filter(node -> node.role() == Node.Role.MANAGER || node.manager() != null)
        .forEach(node -> {
          tx.update(node, asWorker(node));
          tx.event(
              node,
              EventReason.MANAGER_FORCE_DEMOTED,
              "demoted because a new cluster was forced without this manager");
        });
    return tx.build();
  }

  /** Replaces a join token secret. The previous token can no longer be used to join. */
  public static AdmittedRequest rotateJoinToken(
      ClusterState state, Request request, Node.Role role, SealedValue secret) {
    Cluster cluster =
        state
            .cluster()
            .orElseThrow(() ->
                Rejection.failedPrecondition("the cluster is still being initialized; try again"));
    Cluster.Trust old = cluster.trust();
    boolean manager = role == Node.Role.MANAGER;
    Cluster.Trust changed = manager ? old.withManagerSecret(secret) : old.withWorkerSecret(secret);
    TransactionBuilder tx = new TransactionBuilder(request, "join-token");
    tx.update(cluster, cluster.withTrust(changed));
    return tx.event(
            cluster,
            EventReason.JOIN_TOKEN_ROTATED,
            (manager ? "manager" : "worker") + " join token rotated")
        .build();
  }
}
