package dev.skep.server.dockerapi;

import dev.skep.admission.decision.Consent;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.docker.NodeResponse;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.server.ops.view.NodeViews;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Handles the {@code /nodes} endpoints. */
final class NodeHandlers {
  private static final Set<String> FILTERS =
      Set.of("id", "label", "node.label", "name", "membership", "role");

  private NodeHandlers() {}

  static List<DockerRoute> routes() {
    return List.of(
        DockerRoute.read("/nodes", NodeHandlers::list),
        DockerRoute.read(
            "/nodes/{ref}",
            (state, request) ->
                toResponse(
                    new ClusterHealth(state, state.time()),
                    request,
                    ObjectLookup.node(state, request.ref()))),
        DockerRoute.post("/nodes/{ref}/update", NodeHandlers::update),
        DockerRoute.delete("/nodes/{ref}", NodeHandlers::remove));
  }

  private static Tree list(ClusterState state, DockerRequest request) {
    ListFilters filters = request.filters(FILTERS);
    ClusterHealth health = new ClusterHealth(state, state.time());
    return Tree.of(
        state
            .nodes()
            .filter(node -> filters.matchesPrefix("id", node.id().toString()))
            .filter(node -> filters.matchesPrefix("name", node.meta().name()))
            .filter(node -> filters.matchesLabels("label", node.description().engineLabels()))
            .filter(node -> filters.matchesLabels("node.label", node.meta().labels()))
            .filter(node -> filters.matchesExactly("role", NodeViews.apiName(node.role())))
            .filter(node -> filters.matchesExactly("membership", "accepted"))
            .map(node -> toResponse(health, request, node))
            .toList());
  }

  private static Tree toResponse(ClusterHealth health, DockerRequest request, Node node) {
    return NodeResponse.of(NodeViews.detail(health, node, request.status().node(), List.of()));
  }

  private static CompletionStage<DockerResponse> update(DockerRequest request) {
    long version = request.version("node");
    Mapping spec = request.body("swarm.NodeSpec");
    Node.Role role = parseEnum("Role", spec.text("Role"), Node.Role.values());
    Node.Availability availability =
        parseEnum("Availability", spec.text("Availability"), Node.Availability.values());
    Map<String, String> labels = spec.at("Labels").stringMap();
    return request
        .ops()
        .nodes()
        .replace(request.ref(), version, role, availability, labels)
        .thenApply(_ -> DockerResponse.ok());
  }

  private static <E extends Enum<E>> E parseEnum(String field, String text, E[] values) {
    return Arrays.stream(values)
        .filter(value -> NodeViews.apiName(value).equals(text))
        .findFirst()
        .orElseThrow(() -> DockerException.invalid("invalid " + field + ": \"" + text + "\""));
  }

  private static CompletionStage<DockerResponse> remove(DockerRequest request) {
    boolean force = request.isSet("force");
    return request
        .ops()
        .nodes()
        .remove(request.ref(), Consent.of(force), false)
        .thenApply(_ -> DockerResponse.ok());
  }
}
