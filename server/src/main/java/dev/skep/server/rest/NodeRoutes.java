package dev.skep.server.rest;

import dev.skep.admission.Admission;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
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
                    state,
                    node(state, context, context.pathParam("ref")),
                    context.self(),
                    context.alarms())),
        ApiRoute.Command.of(HttpMethod.PATCH, "/nodes/{ref}", NodeRoutes::update),
        ApiRoute.Command.of(HttpMethod.DELETE, "/nodes/{ref}", NodeRoutes::remove));
  }

  /** Resolves a node reference from a request to a node. */
  static Node node(ClusterState state, RequestContext context, String ref) {
    return ObjectLookup.node(state, context.nodeRef(ref));
  }

  private static CompletionStage<?> update(RequestContext context) {
    String ref = context.nodeRef(context.pathParam("ref"));
    NodeView.Patch patch = context.body(NodeView.Patch.class);
    NodeUpdate update =
        new NodeUpdate(
            Optional.ofNullable(patch.role()).map(EnumParser::parseRole),
            Optional.ofNullable(patch.availability()).map(EnumParser::parseAvailability),
            patch.labelsAdd(),
            patch.labelsRemove());
    return context
        .cluster()
        .submit(
            context.actor(),
            (state, request) -> {
              requireLabels(ObjectLookup.node(state, ref), patch.labelsRemove());
              return Admission.updateNode(state, request, ref, update);
            })
        .thenApply(result -> {
          ClusterState state = result.committed().state();
          Node node = ObjectLookup.node(state, ref);
          return NodeViews.of(state, node, context.self(), context.alarms());
        });
  }

  /**
   * Rejects the removal of a label that does not exist, as Docker Swarm does, because it is most
   * likely a typo.
   */
  private static void requireLabels(Node node, List<String> keys) {
    for (String key : keys) {
      if (!node.meta().labels().containsKey(key)) {
        throw Rejection.invalid("key " + key + " doesn't exist in node's labels");
      }
    }
  }

  private static CompletionStage<?> remove(RequestContext context) {
    String ref = context.nodeRef(context.pathParam("ref"));
    boolean force = context.isSet("force");
    return ChangeRequest.commit(
        context, (state, request) -> Admission.removeNode(state, request, ref, force));
  }
}
