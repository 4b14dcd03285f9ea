package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.api.wire.rest.TokenView;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import java.util.List;

/** API routes for access tokens. */
final class TokenRoutes {
  private TokenRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Read("/tokens", (state, context) -> context.ops().tokens().list(state)),
        new Command(
            POST,
            "/tokens",
            MAX_BODY_BYTES,
            context -> context.ops().tokens().create(context.body(TokenView.CreateRequest.class))),
        new Command(POST, "/logout", context -> context.ops().tokens().logOut()),
        new Command(
            DELETE, "/tokens/{name}", context -> context.ops().tokens().revoke(context.name())));
  }
}
