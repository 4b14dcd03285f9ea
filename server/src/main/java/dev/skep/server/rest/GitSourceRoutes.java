package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.GET;
import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.api.model.DecryptionKey;
import dev.skep.api.model.GitSource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.DecryptionKeyView;
import dev.skep.api.wire.rest.GitSourceView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.server.ops.view.GitSourceViews;
import dev.skep.server.ops.view.ObjectViews;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** API routes for Git sources, and for the keys that decrypt their secrets. */
final class GitSourceRoutes {
  /** Maximum size of a request with a manifest, CA certificates and credentials. */
  private static final long MAX_CREATE_BYTES = 512 * 1024;

  private GitSourceRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Read("/gitsources", GitSourceRoutes::list),
        new Read(
            "/gitsources/{ref}",
            (state, context) -> GitSourceViews.of(context.health(state), context.ref())),
        new Command(
            POST,
            "/gitsources",
            MAX_CREATE_BYTES,
            context -> context.ops().git().create(context.body(GitSourceView.CreateRequest.class))),
        new Command(
            DELETE,
            "/gitsources/{ref}",
            context -> context.ops().git().remove(context.ref()).thenApply(_ -> Map.of())),
        action("sync", context -> context.ops().git().sync(context.ref(), context.consent())),
        action("suspend", context -> context.ops().git().suspend(context.ref(), true)),
        action("resume", context -> context.ops().git().suspend(context.ref(), false)),
        new Command(
            GET,
            "/gitsources/{ref}/diff",
            context ->
                context
                    .ops()
                    .git()
                    .diff(
                        context.ref(),
                        context.routing().queryParam("ref").stream().findFirst().orElse(""))),
        new Read(
            "/decryption-keys",
            (state, context) ->
                ObjectViews.all(
                    state, Kind.DECRYPTION_KEY, DecryptionKey.class, GitSourceViews::of)),
        new Command(
            POST,
            "/decryption-keys",
            MAX_BODY_BYTES,
            context ->
                context.ops().keys().create(context.body(DecryptionKeyView.CreateRequest.class))),
        new Command(
            DELETE,
            "/decryption-keys/{name}",
            context -> context.ops().keys().remove(context.name()).thenApply(_ -> Map.of())));
  }

  private static Object list(ClusterState state, RequestContext context) {
    ClusterHealth health = context.health(state);
    return ObjectViews.all(
        state, Kind.GITSOURCE, GitSource.class, source -> GitSourceViews.of(health, source));
  }

  private static ApiRoute action(
      String name, Function<RequestContext, CompletionStage<ClusterState>> change) {
    return new Command(
        POST,
        "/gitsources/{ref}/" + name,
        context ->
            change
                .apply(context)
                .thenApply(state -> GitSourceViews.of(context.health(state), context.ref())));
  }
}
