package dev.skep.server.ops.membership;

import dev.skep.admission.node.ClusterAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.IdentityView;
import dev.skep.api.wire.rest.JoinToken;
import dev.skep.api.wire.rest.RestoreView;
import dev.skep.api.wire.rest.SessionView;
import dev.skep.api.wire.rest.SwarmReconnectRequest;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.membership.RestoreRequest;
import dev.skep.server.cluster.membership.enrollment.JoinTokens;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.access.Principal;
import dev.skep.server.ops.stacks.DashboardSecretCheck;
import dev.skep.server.ops.view.InfoViews;
import dev.skep.server.ops.view.NodeViews;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Manages this node's membership and the cluster settings. */
public final class SwarmOperations {
  private final Authorizer authorizer;

  public SwarmOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** Returns the client's name and rights. */
  public IdentityView identity() {
    Principal principal = authorizer.principal();
    Authorizer.require(principal, Permission.NODE_READ);
    return new IdentityView(
        principal.name(),
        principal.access(),
        principal
            .session()
            .flatMap(id -> authorizer.cluster(Permission.CLUSTER_READ).store().state().token(id))
            .map(SessionView::of)
            .orElse(null));
  }

  /** Returns this node's membership status. */
  public NodeInfo status() {
    return authorizer.node(Permission.NODE_READ).info();
  }

  /**
   * Replaces the node reference {@code self} with this node's ID. Others are returned unchanged.
   */
  public String resolveSelf(String ref) {
    return ref.equals("self") ? status().node().map(Id::toString).orElse(ref) : ref;
  }

  /**
   * Returns this node's status and, on a manager, a summary of the cluster.
   *
   * @param error selects the wording of the last membership error
   */
  public DaemonInfo info(Function<NodeInfo, String> error) {
    NodeInfo info = status();
    Optional<ClusterState> state =
        info.controlAvailable()
            ? Optional.of(authorizer.cluster(Permission.CLUSTER_READ).store().state())
            : Optional.empty();
    return InfoViews.of(
        info, error.apply(info), state, authorizer.node(Permission.NODE_READ).waitingPinnedTasks());
  }

  /** Creates a cluster with this node as its first manager, and returns this node's ID. */
  public CompletionStage<Id> init(InitRequest request) {
    CompletionStage<Id> node = authorizer.node(Permission.NODE_WRITE).init(request);
    // A forced cluster starts with the settings of the old one, which may not have autolock.
    return request.autolock()
        ? node.thenCompose(id -> autolock().enable().thenApply(_ -> id))
        : node;
  }

  /** Returns the operations on the unlock key. Access is checked before any key is parsed. */
  public AutolockOperations autolock() {
    authorizer.node(Permission.CLUSTER_CREDENTIALS);
    return new AutolockOperations(authorizer);
  }

  /** Joins a cluster, and returns the role that the token grants. */
  public CompletionStage<Node.Role> join(JoinRequest request) {
    return authorizer.node(Permission.NODE_WRITE).join(request);
  }

  /** Leaves the cluster. Without {@code force}, fails if that would break the quorum. */
  public CompletionStage<Void> leave(boolean force) {
    return authorizer.node(Permission.NODE_WRITE).leave(force);
  }

  /** Returns the latest cluster state with its key. The caller must encrypt it. */
  public CompletionStage<Backup> backup() {
    return authorizer.node(Permission.CLUSTER_CREDENTIALS).backup();
  }

  /** Checks that this node can be restored, so that a client need not upload its backup in vain. */
  public void checkRestore() {
    if (authorizer.node(Permission.NODE_WRITE).info().state() != NodeInfo.State.INACTIVE) {
      throw new LifecycleException(
          LifecycleException.Reason.ALREADY_MEMBER,
          "cannot restore a backup: this node is part of a cluster. Restore it on a host that is not"
              + " in a cluster, or run 'skep swarm leave --force' first, which stops this node's"
              + " tasks and deletes its cluster state");
    }
  }

  /** Starts a cluster from a backup, with this node as its only manager. */
  public CompletionStage<RestoreView> restore(Backup backup, RestoreRequest request) {
    NodeLifecycle node = authorizer.node(Permission.NODE_WRITE);
    return node.restore(backup, request)
        .thenApply(id ->
            new RestoreView(
                id.toString(),
                address(node.info()),
                node.cluster()
                    .store()
                    .state()
                    .nodes()
                    .filter(other -> !other.id().equals(id))
                    .filter(
                        other -> hasTimeToReconnect(other, node.cluster().store().state().time()))
                    .map(other -> other.meta().name())
                    .sorted()
                    .toList(),
                backup.cluster().unlockKey() != null,
                backup.state().backups().map(it -> it.meta().name()).sorted().toList()));
  }

  private static boolean hasTimeToReconnect(Node node, Instant now) {
    return Optional.ofNullable(node.status().reconnectBy()).filter(now::isBefore).isPresent();
  }

  /**
   * Starts this node's pinned tasks that wait for a leader after a reboot, and returns their names.
   */
  public List<String> startPinnedTasks() {
    return authorizer.node(Permission.NODE_WRITE).startPinnedTasks();
  }

  /** Reconnects this node after its address or that of the managers has changed. */
  public CompletionStage<Void> reconnect(SwarmReconnectRequest request) {
    return authorizer.node(Permission.NODE_WRITE).reconnect(request);
  }

  /** Returns the join token for a role, after replacing it if {@code rotate} is set. */
  public CompletionStage<JoinToken> joinToken(Node.Role role, boolean rotate) {
    NodeLifecycle node = authorizer.node(Permission.CLUSTER_CREDENTIALS);
    CompletionStage<?> rotated =
        rotate ? rotateJoinToken(role) : CompletableFuture.completedStage(role);
    return rotated
        .thenCompose(_ -> node.joinToken(role))
        .thenApply(token -> new JoinToken(NodeViews.apiName(role), token, address(node.info())));
  }

  private CompletionStage<?> rotateJoinToken(Node.Role role) {
    ClusterAccess cluster = authorizer.cluster(Permission.CLUSTER_CREDENTIALS);
    return authorizer
        .change()
        .submit(JoinTokens.rotation(cluster, role, new SecureRandom()))
        .thenRun(() -> authorizer.notes().add(NodeViews.apiName(role) + " join token rotated"));
  }

  /** Returns the address at which this manager accepts agent sessions. */
  private static String address(NodeInfo info) {
    return info.managers().stream()
        .filter(manager -> info.node().filter(manager.node()::equals).isPresent())
        .map(ManagerAddress::address)
        .findFirst()
        .orElse(info.address());
  }

  /** Changes the cluster's settings. */
  public CompletionStage<?> update(UnaryOperator<Cluster.Spec> edit) {
    ChangeRequest change = authorizer.change();
    Cluster.Spec desired = edit.apply(change.cluster().store().state().settings());
    DashboardSecretCheck.check(change, desired.effectiveDashboard(), List.of());
    return change.submit((state, request) ->
        ClusterAdmission.update(
            state, request, cluster -> cluster.withSpec(edit.apply(cluster.spec()))));
  }

  /** Changes the cluster's labels and settings, provided that it still has the given version. */
  public CompletionStage<?> update(
      long version, Map<String, String> labels, UnaryOperator<Cluster.Spec> edit) {
    return authorizer
        .change()
        .submit((state, request) ->
            ClusterAdmission.update(
                state,
                request,
                cluster -> {
                  OperationException.requireVersion(cluster, version);
                  return cluster
                      .withMeta(cluster.meta().withLabels(labels))
                      .withSpec(edit.apply(cluster.spec()));
                }));
  }
}
