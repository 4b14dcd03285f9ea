package dev.skep.server.ops;

import dev.skep.admission.access.AccessReview;
import dev.skep.admission.certificate.CertificateAdmission;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Request;
import dev.skep.admission.service.SuspensionAdmission;
import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.RouteSuspension;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.NodeSuspensionsView;
import dev.skep.api.wire.rest.SuspensionView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RouteHealth;
import dev.skep.controllers.placement.AddressHandover;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.daemons.NodeApiClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Reports the status of routes, suspends them, and renews their certificates. */
public final class RouteOperations {
  private static final NodeApiClient.Query<NodeSuspensionsView> SUSPENSIONS =
      new NodeApiClient.Query<>(
          "/node/suspensions", NodeSuspensionsView.class, "suspensions", Duration.ofSeconds(3));

  private final Authorizer authorizer;
  private final NodeApiClient daemons;

  RouteOperations(Authorizer authorizer, NodeApiClient daemons) {
    this.daemons = daemons;
    this.authorizer = authorizer;
  }

  /** Returns the route conditions of a state that the caller has read. */
  public RouteHealth conditions(ClusterHealth health) {
    return conditions(authorizer, health);
  }

  static RouteHealth conditions(Authorizer authorizer, ClusterHealth health) {
    return new RouteHealth(health, version -> decrypt(authorizer, version));
  }

  private static Optional<Bytes> decrypt(Authorizer authorizer, PayloadVersion version) {
    ClusterAccess cluster = authorizer.cluster(Permission.CLUSTER_READ);
    try {
      return Optional.of(cluster.decrypt(version));
    } catch (IllegalStateException e) {
      // The version was deleted after the caller read its state.
      return Optional.empty();
    }
  }

  /** Requests a new certificate for a host, and returns the resulting state. */
  public CompletionStage<ClusterState> renew(String host) {
    return authorizer
        .change()
        .submit((state, request) -> CertificateAdmission.requestRenewal(state, request, host))
        .thenApply(result -> result.committed().state());
  }

  /** Suspends a host, without waiting for the proxies. */
  public CompletionStage<SuspensionView> suspend(String host, List<String> allow) {
    Access access = authorizer.principal().access();
    return change(
        host, (state, request) -> SuspensionAdmission.suspend(state, request, access, host, allow));
  }

  /** Resumes a host, without waiting for the proxies. */
  public CompletionStage<SuspensionView> resume(String host) {
    return change(host, (state, request) -> SuspensionAdmission.resume(state, request, host));
  }

  private CompletionStage<SuspensionView> change(
      String host, BiFunction<ClusterState, Request, AdmittedRequest> admission) {
    return authorizer
        .changeStacks()
        .submit((state, request) -> {
          // The review of the transaction would miss a request that changes nothing.
          AccessReview.checkHost(state, authorizer.principal().access(), host);
          return admission.apply(state, request);
        })
        .thenComposeAsync(result -> suspension(result.committed().state(), host));
  }

  /** Returns a host's suspension in a state that the caller has read, and queries the proxies. */
  public CompletionStage<SuspensionView> suspension(ClusterState state, String host) {
    Optional<RouteSuspension> suspension = state.suspension(host);
    Optional<Long> version = suspension.map(it -> it.meta().version());
    List<Node> nodes =
        state.serviceByName(ProxyService.NAME).stream()
            .flatMap(proxy -> state.tasksOfService(proxy.id()))
            .filter(task -> task.state() == TaskState.STARTING || task.state() == TaskState.RUNNING)
            .flatMap(task -> Stream.ofNullable(task.node()))
            .distinct()
            .flatMap(id -> state.node(id).stream())
            .toList();
    Map<Id, CompletableFuture<Boolean>> confirmed = new HashMap<>();
    nodes.stream()
        .filter(node -> mustConfirm(state, node))
        .forEach(node ->
            confirmed.put(
                node.id(),
                daemons
                    .get(node.id(), SUSPENSIONS)
                    .thenApply(report -> report.confirms(host, version))
                    .exceptionally(_ -> false)
                    .toCompletableFuture()));
    return CompletableFuture.allOf(confirmed.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(_ ->
            new SuspensionView(
                suspension.isPresent(),
                suspension.map(RouteSuspension::allow).orElse(List.of()),
                names(
                    confirmed.entrySet().stream()
                        .filter(it -> !it.getValue().join())
                        .flatMap(it -> state.node(it.getKey()).stream())),
                names(nodes.stream().filter(Node::isDown))));
  }

  /** A node that is down can still serve a floating address, until another node has taken it. */
  private static boolean mustConfirm(ClusterState state, Node node) {
    return !node.isDown()
        || state.floatingAddresses().anyMatch(it -> AddressHandover.isLastHolder(it, node));
  }

  private static List<String> names(Stream<Node> nodes) {
    return nodes.map(node -> node.meta().name()).sorted().toList();
  }

  /** Returns the suspensions that this node's proxy enforces. */
  public NodeSuspensionsView localSuspensions() {
    return authorizer
        .node(Permission.NODE_READ)
        .traffic()
        .map(ProxyTraffic::suspensions)
        .orElse(NodeSuspensionsView.UNKNOWN);
  }
}
