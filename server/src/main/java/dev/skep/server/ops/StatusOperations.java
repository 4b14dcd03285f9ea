package dev.skep.server.ops;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.util.Futures;
import dev.skep.api.wire.rest.DashboardView;
import dev.skep.api.wire.rest.HttpProxyView;
import dev.skep.api.wire.rest.NodeStatusView;
import dev.skep.api.wire.rest.StatusView;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.alert.ProblemSource;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.status.LostImageChecker;
import dev.skep.server.ops.status.NodeChecker;
import dev.skep.server.ops.status.NodeChecks;
import dev.skep.server.ops.status.StatusViews;
import dev.skep.server.ops.view.FloatingAddressViews;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** Reports the health of the cluster and of this node. */
public final class StatusOperations implements ProblemSource {
  private final Authorizer authorizer;
  private final NodeChecker checker;
  private final LostImageChecker images;
  private final HttpProxySettings httpProxy;
  private final InstantSource clock;

  StatusOperations(
      Authorizer authorizer,
      NodeChecker checker,
      LostImageChecker images,
      HttpProxySettings httpProxy,
      InstantSource clock) {
    this.httpProxy = httpProxy;
    this.authorizer = authorizer;
    this.checker = checker;
    this.images = images;
    this.clock = clock;
  }

  /** Returns the cluster's status. Without a quorum, it is based on this manager's local state. */
  public CompletionStage<StatusView> ofCluster() {
    Store store;
    try {
      store = authorizer.cluster(Permission.CLUSTER_READ).store();
    } catch (StoreException.NoQuorum e) {
      // A manager that starts without a quorum cannot load the cluster state.
      return CompletableFuture.completedStage(render(ClusterState.EMPTY, false, NodeChecks.NONE));
    }
    // Rendering is asynchronous because the stages complete on store threads and event loops.
    return store
        .latest()
        .thenComposeAsync(
            state -> check(state).thenApplyAsync(checks -> render(state, true, checks)))
        .exceptionallyComposeAsync(failure ->
            Futures.unwrap(failure) instanceof StoreException.NoQuorum
                ? CompletableFuture.completedStage(render(store.state(), false, NodeChecks.NONE))
                : CompletableFuture.failedStage(failure));
  }

  private CompletionStage<NodeChecks> check(ClusterState state) {
    return checker.check(state).thenCombine(images.check(state), NodeChecks::withImages);
  }

  @Override
  public CompletionStage<Findings> checkNodes(ClusterState state) {
    authorizer.cluster(Permission.CLUSTER_READ);
    return check(state)
        .thenApply(checks ->
            new Findings(
                checks.problems(),
                state
                    .nodes()
                    .map(Node::id)
                    .filter(id -> !checks.checked().contains(id))
                    .map(Id::toString)
                    .collect(Collectors.toSet())));
  }

  @Override
  public List<Problem> problems(ClusterHealth health, Findings findings) {
    return StatusViews.problems(
        health,
        RouteOperations.conditions(authorizer, health),
        true,
        authorizer.node(Permission.NODE_READ).info().alarms(),
        findings.problems());
  }

  private StatusView render(ClusterState state, boolean hasQuorum, NodeChecks checks) {
    ClusterHealth health = conditions(state);
    return StatusViews.of(
        health,
        RouteOperations.conditions(authorizer, health),
        hasQuorum,
        authorizer.node(Permission.NODE_READ).info().alarms(),
        checks);
  }

  /** Returns the current health conditions of a state that the caller has read. */
  public ClusterHealth conditions(ClusterState state) {
    return new ClusterHealth(state, clock.instant());
  }

  /** Returns the views of the floating addresses, from the local state if there is no quorum. */
  public CompletionStage<FloatingAddressViews> ofFloatingAddresses() {
    Store store = authorizer.cluster(Permission.CLUSTER_READ).store();
    return store
        .latest()
        .thenApply(state -> new FloatingAddressViews(conditions(state), true))
        .exceptionallyCompose(failure ->
            Futures.unwrap(failure) instanceof StoreException.NoQuorum
                ? CompletableFuture.completedStage(
                    new FloatingAddressViews(conditions(store.state()), false))
                : CompletableFuture.failedStage(failure));
  }

  /** Returns the status of the dashboard on each manager, or an empty list if it is off. */
  public CompletionStage<List<DashboardView>> ofDashboard() {
    return authorizer
        .cluster(Permission.CLUSTER_READ)
        .store()
        .latest()
        .thenComposeAsync(checker::checkDashboard);
  }

  /** Returns the disks and certificates of this node. May block. */
  public NodeStatusView ofLocalNode() {
    return authorizer.node(Permission.NODE_READ).localStatus();
  }

  /** Returns the HTTP proxy of this node, including its credentials. */
  public HttpProxyView localHttpProxy() {
    authorizer.node(Permission.NODE_ENGINE);
    return new HttpProxyView(httpProxy.environment());
  }
}
