package dev.skep.server.rest;

import dev.skep.admission.Admission;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.policy.SchemaValidator;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Config;
import dev.skep.api.model.Network;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Policy;
import dev.skep.api.model.Secret;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.RegistryName;
import dev.skep.api.wire.rest.NetworkView;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.server.cluster.store.RequestLogins;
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
            (state, context) ->
                ObjectViews.of(state, ObjectLookup.network(state, context.pathParam("ref")))),
        ApiRoute.Command.of(HttpMethod.POST, "/networks", ObjectRoutes::createNetwork),
        ApiRoute.Command.forObject(HttpMethod.DELETE, "/networks/{ref}", Admission::removeNetwork),
        new ApiRoute.Read(
            "/secrets",
            (state, context) -> ObjectViews.all(state, Kind.SECRET, Secret.class, ObjectViews::of)),
        new ApiRoute.Read(
            "/secrets/{ref}",
            (state, context) ->
                ObjectViews.of(ObjectLookup.secret(state, context.pathParam("ref")))),
        new ApiRoute.Read(
            "/configs",
            (state, context) -> ObjectViews.all(state, Kind.CONFIG, Config.class, ObjectViews::of)),
        new ApiRoute.Read("/configs/{ref}", ObjectRoutes::config),
        new ApiRoute.Read("/policies", ObjectRoutes::policies),
        new ApiRoute.Read(
            "/policies/{ref}",
            (state, context) ->
                ObjectViews.of(
                    state,
                    ObjectLookup.policy(state, context.pathParam("ref")),
                    context.cluster().schemaValidator())),
        new ApiRoute.Read(
            "/notifications",
            (state, context) ->
                ObjectViews.all(state, Kind.NOTIFICATION, Notification.class, ObjectViews::of)),
        new ApiRoute.Read(
            "/notifications/{ref}",
            (state, context) ->
                ObjectViews.of(ObjectLookup.notification(state, context.pathParam("ref")))),
        new ApiRoute.Read("/registries", (state, context) -> ObjectViews.logins(state)),
        ApiRoute.Command.of(HttpMethod.POST, "/registries", ObjectRoutes::login),
        ApiRoute.Command.forObject(
            HttpMethod.DELETE,
            "/registries/{ref}",
            (state, request, registry) ->
                Admission.logOutOfRegistry(state, request, RegistryName.of(registry))),
        create("/secrets", Kind.SECRET),
        create("/configs", Kind.CONFIG),
        ApiRoute.Command.forObject(HttpMethod.DELETE, "/secrets/{ref}", Admission::removeSecret),
        ApiRoute.Command.forObject(HttpMethod.DELETE, "/configs/{ref}", Admission::removeConfig));
  }

  private static ApiRoute create(String path, Kind kind) {
    return new ApiRoute.Command(
        HttpMethod.POST,
        path,
        MAX_PAYLOAD_BYTES,
        context ->
            new CreatePayloadOperation(context.cluster(), context.actor(), kind)
                .create(context.body(PayloadView.CreateRequest.class)));
  }

  private static CompletionStage<?> login(RequestContext context) {
    RegistryView.Login body = context.body(RegistryView.Login.class);
    RegistryName registry = RegistryName.of(body.registry());
    return RequestLogins.of(List.of(body))
        .stage(context.cluster(), context.actor())
        .thenCompose(staged ->
            ChangeRequest.commit(
                context,
                (state, request) -> Admission.logInToRegistry(state, request, registry, staged)));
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
    return ChangeRequest.commit(
        context, (state, request) -> Admission.createNetwork(state, request, desired));
  }

  private static Object policies(ClusterState state, RequestContext context) {
    SchemaValidator schemas = context.cluster().schemaValidator();
    return ObjectViews.all(
        state, Kind.POLICY, Policy.class, policy -> ObjectViews.of(state, policy, schemas));
  }

  private static Cluster cluster(ClusterState state) {
    return state
        .cluster()
        .orElseThrow(() -> ApiException.notFound("the cluster has not been initialized yet"));
  }

  private static PayloadView.Config config(ClusterState state, RequestContext context) {
    return ObjectViews.of(ObjectLookup.config(state, context.pathParam("ref")), context.cluster());
  }
}
