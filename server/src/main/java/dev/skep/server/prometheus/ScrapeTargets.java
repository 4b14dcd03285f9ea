package dev.skep.server.prometheus;

import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.view.NodeViews;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Lists the cluster's nodes in the format of Prometheus HTTP service discovery ({@code http_sd}).
 * Prometheus therefore needs no access to a manager's socket, which would amount to root access on
 * every node. Only managers can serve the list.
 */
public final class ScrapeTargets {
  /** Path of the endpoint, which is served only on the dedicated metrics port. */
  public static final String PATH = "/targets";

  /**
   * Query parameter that selects a different target port, such as that of an exporter that runs on
   * every node.
   */
  private static final String PORT = "port";

  private static final Pattern PORT_NUMBER = Pattern.compile("[1-9]\\d{0,4}");
  private static final int MAX_PORT = 65_535;

  /**
   * Maximum number of cached responses, one per target port. With 5,000 nodes, each takes about 1
   * MB.
   */
  static final int MAX_CACHED_RESPONSES = 4;

  private final Vertx vertx;
  private final Supplier<Optional<ClusterState>> state;
  private final BooleanSupplier manager;

  /** The node list from which the cached responses were rendered. */
  private List<Node> cachedNodes = List.of();

  private final Map<String, Buffer> cachedResponses = new HashMap<>();

  /**
   * Creates the endpoint.
   *
   * @param state supplies the cluster state, or empty if it is unavailable
   * @param manager returns whether this node is a manager
   */
  ScrapeTargets(Vertx vertx, Supplier<Optional<ClusterState>> state, BooleanSupplier manager) {
    this.vertx = vertx;
    this.state = state;
    this.manager = manager;
  }

  /** Creates the endpoint for the cluster that this node belongs to. */
  public static ScrapeTargets of(Vertx vertx, Operations ops) {
    return new ScrapeTargets(
        vertx,
        () -> ops.reads().stateIfAvailable(),
        () -> ops.swarm().status().role().equals(Optional.of(Node.Role.MANAGER)));
  }

  /**
   * Handles a request. On an error response, Prometheus keeps its last known targets.
   *
   * @param metricsPort this node's metrics port, used for all targets unless the request specifies
   *     another
   */
  void respond(HttpServerRequest request, int metricsPort) {
    String requestedPort = request.getParam(PORT, String.valueOf(metricsPort));
    if (!PORT_NUMBER.matcher(requestedPort).matches()
        || Integer.parseInt(requestedPort) > MAX_PORT) {
      request
          .response()
          .setStatusCode(HttpResponseStatus.BAD_REQUEST.code())
          .end("invalid 'port': must be a number from 1 to 65535\n");
      return;
    }
    state
        .get()
        .ifPresentOrElse(
            clusterState -> respond(request, clusterState, requestedPort),
            () ->
                request
                    .response()
                    .setStatusCode(HttpResponseStatus.SERVICE_UNAVAILABLE.code())
                    .end(unavailableMessage()));
  }

  private String unavailableMessage() {
    return manager.getAsBoolean()
        ? "the node list is unavailable: this manager has just started, or too few managers are"
            + " online; run \"skep info\" for details\n"
        : "this node is not a manager; request the node list from a manager\n";
  }

  /**
   * Renders the response as an ordered blocking task, so that concurrent requests occupy only one
   * worker thread.
   */
  private void respond(HttpServerRequest request, ClusterState clusterState, String port) {
    vertx
        .executeBlocking(() -> respond(clusterState, port), true)
        .onSuccess(
            text -> request.response().putHeader("Content-Type", "application/json").end(text))
        .onFailure(failure ->
            request
                .response()
                .setStatusCode(HttpResponseStatus.INTERNAL_SERVER_ERROR.code())
                .end("failed to list nodes: " + failure.getMessage() + "\n"));
  }

  /**
   * Returns the cached response body for a port, rendering it if necessary. Cluster states share
   * the same node list instance until a node changes, so the cache is invalidated only when that
   * instance changes.
   */
  @SuppressWarnings("ReferenceEquality") // Unchanged values are the same instance.
  synchronized Buffer respond(ClusterState clusterState, String port) {
    List<Node> nodes = clusterState.nodesById();
    if (nodes != cachedNodes
        || (cachedResponses.size() >= MAX_CACHED_RESPONSES && !cachedResponses.containsKey(port))) {
      cachedNodes = nodes;
      cachedResponses.clear();
    }
    return cachedResponses.computeIfAbsent(
        port, _ -> Buffer.buffer(JsonWriter.compact(list(nodes, port))));
  }

  /**
   * Builds the target list. Nodes that are down are included, so that their failed scrapes can
   * trigger alerts.
   */
  private static Tree list(List<Node> nodes, String port) {
    return Tree.of(
        nodes.stream()
            .filter(node -> !node.status().address().isEmpty())
            .map(node ->
                Tree.of(
                    Map.of(
                        "targets",
                        Tree.of(List.of(Tree.of(bracketed(node.status().address()) + ":" + port))),
                        "labels",
                        labels(node))))
            .toList());
  }

  private static String bracketed(String address) {
    return address.contains(":") ? "[" + address + "]" : address;
  }

  private static Tree labels(Node node) {
    String prefix = "__meta_skep_node_";
    return Tree.of(
        Map.of(
            prefix + "id", Tree.of(node.id().toString()),
            prefix + "hostname", Tree.of(node.meta().name()),
            prefix + "role", Tree.of(NodeViews.apiName(node.role())),
            prefix + "state", Tree.of(NodeViews.apiName(node.status().state()))));
  }
}
