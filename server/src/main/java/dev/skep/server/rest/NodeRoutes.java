package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.PATCH;
import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.node.NodeUpdate;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.DrainView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.server.ops.view.NodeViews;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** API routes for nodes. */
final class NodeRoutes {
  private NodeRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Read(
            "/nodes",
            (state, context) ->
                NodeViews.all(context.health(state), context.self(), context.alarms())),
        new Read(
            "/nodes/{ref}",
            (state, context) ->
                NodeViews.detail(
                    context.health(state),
                    node(state, context, context.ref()),
                    context.self(),
                    context.alarms())),
        new Command(PATCH, "/nodes/{ref}", MAX_BODY_BYTES, NodeRoutes::update)
            .withDryRun(DryRunOption.QUERY),
        new Command(POST, "/nodes/{ref}/drain", MAX_BODY_BYTES, NodeRoutes::drain)
            .withDryRun(DryRunOption.QUERY),
        new Command(
            POST,
            "/nodes/{ref}/rename",
            MAX_BODY_BYTES,
            context ->
                context
                    .ops()
                    .nodes()
                    .rename(
                        nodeRef(context),
                        context.body(NodeView.RenameRequest.class).name(),
                        context.consent())),
        new Command(
            POST,
            "/nodes/{ref}/planned-restart",
            context -> context.ops().nodes().setRestarting(nodeRef(context), true)),
        new Command(
            DELETE,
            "/nodes/{ref}/planned-restart",
            context -> context.ops().nodes().setRestarting(nodeRef(context), false)),
        new Command(
            DELETE,
            "/nodes/{ref}",
            context ->
                context
                    .ops()
                    .nodes()
                    .remove(nodeRef(context), context.consent(), context.ignoreBudget())));
  }

  /** Resolves a node reference from a request to a node. */
  static Node node(ClusterState state, RequestContext context, String ref) {
    String resolved = context.ops().swarm().resolveSelf(ref);
    return NameSuggestions.lookUp(
        state, Kind.NODE, resolved, () -> ObjectLookup.node(state, resolved));
  }

  private static String nodeRef(RequestContext context) {
    return context.ops().swarm().resolveSelf(context.ref());
  }

  private static CompletionStage<?> drain(RequestContext context) {
    DrainView.Request options = context.body(DrainView.Request.class);
    return context
        .ops()
        .drains()
        .advance(
            nodeRef(context),
            options,
            context.isSet("dryRun"),
            context.force(),
            context.ignoreBudget());
  }

  private static CompletionStage<?> update(RequestContext context) {

    NodeView.Patch patch = context.body(NodeView.Patch.class);
    NodeUpdate update =
        new NodeUpdate(
            Optional.ofNullable(patch.role()).map(EnumParser::parseRole),
            Optional.ofNullable(patch.availability()).map(EnumParser::parseAvailability),
            patch.labelsAdd(),
            patch.labelsRemove(),
            Optional.ofNullable(patch.dedicated()));
    return context
        .ops()
        .nodes()
        .update(
            nodeRef(context),
            update,
            context.isSet("dryRun"),
            context.force(),
            context.ignoreBudget());
  }
}
