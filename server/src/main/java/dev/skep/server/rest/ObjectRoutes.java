package dev.skep.server.rest;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Config;
import dev.skep.api.model.Network;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Policy;
import dev.skep.api.model.Secret;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.NetworkView;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.server.ops.ClusterReader;
import dev.skep.server.ops.view.ObjectViews;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** API routes for networks, secrets, configs, policies, notifications and the cluster settings. */
final class ObjectRoutes {
  /** Maximum request body size, which fits a base64-encoded config of the maximum size. */
  private static final long MAX_PAYLOAD_BYTES = 2 * 1024 * 1024;

  private ObjectRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new ApiRoute.Read("/cluster", (state, context) -> ObjectViews.of(cluster(state))),
        new ApiRoute.Read(
            "/networks",
            (state, context) ->
                ObjectViews.all(
                    state, Kind.NETWORK, Network.class, found -> ObjectViews.of(state, found))),
        new ApiRoute.Read(
            "/networks/{ref}",
            (state, context) -> ObjectViews.of(state, ObjectLookup.network(state, context.ref()))),
        ApiRoute.Command.of(HttpMethod.POST, "/networks", ObjectRoutes::createNetwork),
        remove("/networks/{ref}", Kind.NETWORK),
        new ApiRoute.Read(
            "/secrets",
            (state, context) -> ObjectViews.all(state, Kind.SECRET, Secret.class, ObjectViews::of)),
        new ApiRoute.Read(
            "/secrets/{ref}",
            (state, context) -> ObjectViews.of(ObjectLookup.secret(state, context.ref()))),
        new ApiRoute.Read(
            "/configs",
            (state, context) -> ObjectViews.all(state, Kind.CONFIG, Config.class, ObjectViews::of)),
        new ApiRoute.Read(
            "/configs/{ref}",
            (state, context) -> context.reader().view(ObjectLookup.config(state, context.ref()))),
        new ApiRoute.Read("/policies", ObjectRoutes::policies),
        new ApiRoute.Read(
            "/policies/{ref}",
            (state, context) ->
                context.reader().view(state, ObjectLookup.policy(state, context.ref()))),
        new ApiRoute.Read(
            "/notifications",
            (state, context) ->
                ObjectViews.all(state, Kind.NOTIFICATION, Notification.class, ObjectViews::of)),
        new ApiRoute.Read(
            "/notifications/{ref}",
            (state, context) -> ObjectViews.of(ObjectLookup.notification(state, context.ref()))),
        new ApiRoute.Read("/registries", (state, context) -> ObjectViews.logins(state)),
        ApiRoute.Command.of(
            HttpMethod.POST,
            "/registries",
            context ->
                context
                    .ops()
                    .resources()
                    .logIn(context.principal(), context.body(RegistryView.Login.class))),
        ApiRoute.Command.of(
            HttpMethod.DELETE,
            "/registries/{ref}",
            context -> context.ops().resources().logOut(context.principal(), context.ref())),
        create("/secrets", Kind.SECRET),
        create("/configs", Kind.CONFIG),
        remove("/secrets/{ref}", Kind.SECRET),
        remove("/configs/{ref}", Kind.CONFIG));
  }

  private static ApiRoute create(String path, Kind kind) {
    return new ApiRoute.Command(
        HttpMethod.POST,
        path,
        MAX_PAYLOAD_BYTES,
        context ->
            context
                .ops()
                .resources()
                .createPayload(
                    context.principal(), kind, context.body(PayloadView.CreateRequest.class)));
  }

  private static ApiRoute remove(String path, Kind kind) {
    return ApiRoute.Command.of(
        HttpMethod.DELETE,
        path,
        context -> context.ops().resources().remove(context.principal(), kind, context.ref()));
  }

  private static CompletionStage<?> createNetwork(RequestContext context) {
    NetworkView.CreateRequest body = context.body(NetworkView.CreateRequest.class);
    Network.Spec spec =
        new Network.Spec(
            body.driver().isEmpty() ? "overlay" : body.driver(),
            body.attachable(),
            body.internal(),
            body.ipv6(),
            body.options(),
            body.subnets(),
            body.gateways(),
            body.ranges());
    DesiredNetwork desired = new DesiredNetwork(body.name(), body.labels(), false, spec);
    return context.ops().resources().createNetwork(context.principal(), desired);
  }

  private static Object policies(ClusterState state, RequestContext context) {
    ClusterReader reader = context.reader();
    return ObjectViews.all(state, Kind.POLICY, Policy.class, policy -> reader.view(state, policy));
  }

  private static Cluster cluster(ClusterState state) {
    return state
        .cluster()
        .orElseThrow(() -> ApiException.notFound("the cluster has not been initialized yet"));
  }
}
