package dev.skep.server.rest;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.server.ops.view.NodeViews;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** API routes for nodes. */
final class NodeRoutes {
  private NodeRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new ApiRoute.Read(
            "/nodes", (state, context) -> NodeViews.all(state, context.self(), context.alarms())),
        new ApiRoute.Read(
            "/nodes/{ref}",
            (state, context) ->
                NodeViews.detail(
                    state, node(state, context, context.ref()), context.self(), context.alarms())),
        ApiRoute.Command.of(HttpMethod.PATCH, "/nodes/{ref}", NodeRoutes::update),
        ApiRoute.Command.of(
            HttpMethod.DELETE,
            "/nodes/{ref}",
            context ->
                context
                    .ops()
                    .nodes()
                    .remove(
                        context.principal(),
                        context.nodeRef(context.ref()),
                        context.isSet("force"))));
  }

  /** Resolves a node reference from a request to a node. */
  static Node node(ClusterState state, RequestContext context, String ref) {
    return ObjectLookup.node(state, context.nodeRef(ref));
  }

  private static CompletionStage<?> update(RequestContext context) {
    String ref = context.nodeRef(context.ref());
    NodeView.Patch patch = context.body(NodeView.Patch.class);
    NodeUpdate update =
        new NodeUpdate(
            Optional.ofNullable(patch.role()).map(EnumParser::parseRole),
            Optional.ofNullable(patch.availability()).map(EnumParser::parseAvailability),
            patch.labelsAdd(),
            patch.labelsRemove());
    return context.ops().nodes().update(context.principal(), ref, update);
  }
}
