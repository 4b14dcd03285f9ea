package dev.skep.server.dockerapi;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.docker.ListFilters;
import dev.skep.api.wire.docker.NodeResponse;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.ops.view.NodeViews;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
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
            (state, httpRequest) ->
                toResponse(state, httpRequest, ObjectLookup.node(state, httpRequest.ref()))),
        DockerRoute.post("/nodes/{ref}/update", NodeHandlers::update),
        DockerRoute.delete("/nodes/{ref}", NodeHandlers::remove));
  }

  private static Tree list(ClusterState state, DockerRequest httpRequest) {
    ListFilters filters = httpRequest.filters(FILTERS);
    return Tree.of(
        state
            .nodes()
            .filter(node -> filters.matchesPrefix("id", node.id().toString()))
            .filter(node -> filters.matchesPrefix("name", node.meta().name()))
            .filter(node -> filters.matchesLabels("label", node.description().engineLabels()))
            .filter(node -> filters.matchesLabels("node.label", node.meta().labels()))
            .filter(node -> filters.matchesExactly("role", wireName(node.role())))
            .filter(node -> filters.matchesExactly("membership", "accepted"))
            .map(node -> toResponse(state, httpRequest, node))
            .toList());
  }

  private static Tree toResponse(ClusterState state, DockerRequest httpRequest, Node node) {
    return NodeResponse.of(NodeViews.detail(state, node, httpRequest.localNodeId(), List.of()));
  }

  private static CompletionStage<DockerResponse> update(DockerRequest httpRequest) {
    long version = httpRequest.version("node");
    Mapping spec = httpRequest.body("swarm.NodeSpec");
    Node.Role role = parseEnum("Role", spec.text("Role"), Node.Role.values());
    Node.Availability availability =
        parseEnum("Availability", spec.text("Availability"), Node.Availability.values());
    Map<String, String> labels = spec.at("Labels").stringMap();
    return httpRequest
        .ops()
        .nodes()
        .replace(httpRequest.principal(), httpRequest.ref(), version, role, availability, labels)
        .thenApply(_ -> DockerResponse.ok());
  }

  private static <E extends Enum<E>> E parseEnum(String field, String text, E[] values) {
    return Arrays.stream(values)
        .filter(value -> wireName(value).equals(text))
        .findFirst()
        .orElseThrow(() -> DockerException.invalid("invalid " + field + ": \"" + text + "\""));
  }

  private static String wireName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }

  private static CompletionStage<DockerResponse> remove(DockerRequest httpRequest) {
    boolean force = httpRequest.isSet("force");
    return httpRequest
        .ops()
        .nodes()
        .remove(httpRequest.principal(), httpRequest.ref(), force)
        .thenApply(_ -> DockerResponse.ok());
  }
}
