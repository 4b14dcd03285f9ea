package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static dev.skep.server.rest.QueryParameters.Type.FLAG;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.PATCH;
import static io.vertx.core.http.HttpMethod.POST;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Network;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Policy;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.NetworkView;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.api.wire.rest.RegistryView;
import dev.skep.server.ops.ClusterReader;
import dev.skep.server.ops.view.ObjectViews;
import dev.skep.server.ops.view.PayloadUsers;
import dev.skep.server.ops.view.Redaction;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * API routes for networks, secrets, configs, policies, notifications, the Ingress, floating
 * addresses and the cluster settings.
 */
final class ObjectRoutes {
  /** Maximum request body size, which fits a base64-encoded config of the maximum size. */
  private static final long MAX_PAYLOAD_BYTES = 2 * 1024 * 1024;

  private ObjectRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Read("/cluster", (state, context) -> ObjectViews.of(state, cluster(state))),
        new Read(
            "/networks",
            (state, context) ->
                ObjectViews.all(
                    state, Kind.NETWORK, Network.class, found -> ObjectViews.of(state, found))),
        new Read(
            "/networks/{ref}",
            (state, context) -> ObjectViews.of(state, ObjectLookup.network(state, context.ref()))),
        new Command(POST, "/networks", MAX_BODY_BYTES, ObjectRoutes::createNetwork),
        remove("/networks/{ref}", Kind.NETWORK),
        new Read("/secrets", (state, context) -> payloads(state, Kind.SECRET)),
        new Read(
            "/secrets/{ref}",
            (state, context) ->
                ObjectViews.of(ObjectLookup.secret(state, context.ref()), PayloadUsers.in(state))),
        new Read("/configs", (state, context) -> payloads(state, Kind.CONFIG)),
        new Read(
            "/configs/{ref}",
            (state, context) ->
                context
                    .reader()
                    .view(ObjectLookup.config(state, context.ref()), PayloadUsers.in(state))),
        new Read("/policies", ObjectRoutes::policies),
        new Read(
            "/policies/{ref}",
            (state, context) ->
                context
                    .reader()
                    .view(
                        state,
                        ObjectLookup.named(state, Kind.POLICY, Policy.class, context.ref()))),
        new Read(
            "/notifications",
            (state, context) ->
                ObjectViews.all(
                    state,
                    Kind.NOTIFICATION,
                    Notification.class,
                    found -> ObjectViews.of(state, found, context.redaction()))),
        new Read(
            "/notifications/{ref}",
            (state, context) ->
                ObjectViews.of(
                    state,
                    ObjectLookup.named(state, Kind.NOTIFICATION, Notification.class, context.ref()),
                    context.redaction())),
        new Command(
                POST,
                "/notifications/{ref}/test",
                context ->
                    context.ops().notifications().test(context.ref(), context.isSet("local")))
            .withQuery(FLAG, "local"),
        new Read(
            "/identityproviders",
            (state, _) -> state.identityProviders().map(it -> ObjectViews.of(state, it)).toList()),
        new Read(
            "/identityproviders/{ref}",
            (state, context) ->
                ObjectViews.of(
                    state,
                    ObjectLookup.named(
                        state, Kind.IDENTITYPROVIDER, IdentityProvider.class, context.ref()))),
        new Read("/ingress", (state, context) -> ObjectViews.ingress(state)),
        new Read("/floatingaddresses", ObjectRoutes::floatingAddresses),
        new Read("/floatingaddresses/{ref}", ObjectRoutes::floatingAddress),
        new Read("/registries", (state, context) -> ObjectViews.logins(state)),
        new Command(
            POST,
            "/registries",
            MAX_BODY_BYTES,
            context ->
                context
                    .ops()
                    .resources()
                    .logIn(context.body(RegistryView.Login.class), context.force())),
        new Command(
            DELETE,
            "/registries/{ref}",
            context -> context.ops().resources().logOut(context.ref())),
        create("/secrets", Kind.SECRET),
        create("/configs", Kind.CONFIG),
        update("/secrets/{ref}", Kind.SECRET),
        update("/configs/{ref}", Kind.CONFIG),
        remove("/secrets/{ref}", Kind.SECRET),
        remove("/configs/{ref}", Kind.CONFIG));
  }

  private static ApiRoute create(String path, Kind kind) {
    return new Command(
        POST,
        path,
        MAX_PAYLOAD_BYTES,
        context ->
            context
                .ops()
                .resources()
                .createPayload(kind, context.body(PayloadView.CreateRequest.class)));
  }

  private static ApiRoute update(String path, Kind kind) {
    return new Command(
            PATCH,
            path,
            MAX_PAYLOAD_BYTES,
            context ->
                context
                    .ops()
                    .resources()
                    .updatePayload(
                        kind,
                        context.ref(),
                        context.body(PayloadView.UpdateRequest.class),
                        context.force(),
                        context.ignoreBudget()))
        .withDryRun(DryRunOption.BODY);
  }

  private static Object payloads(ClusterState state, Kind kind) {
    PayloadUsers users = PayloadUsers.in(state);
    return ObjectViews.all(state, kind, Payload.class, payload -> ObjectViews.of(payload, users));
  }

  private static ApiRoute remove(String path, Kind kind) {
    return new Command(
        DELETE, path, context -> context.ops().resources().remove(kind, context.ref()));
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
    return context.ops().resources().createNetwork(desired);
  }

  private static Object floatingAddresses(ClusterState state, RequestContext context) {
    Redaction redaction = context.redaction();
    return state.count(Kind.FLOATINGADDRESS) == 0
        ? List.of()
        : context
            .ops()
            .status()
            .ofFloatingAddresses()
            .thenApplyAsync(views -> views.all(redaction));
  }

  private static Object floatingAddress(ClusterState state, RequestContext context) {
    Redaction redaction = context.redaction();
    FloatingAddress found =
        ObjectLookup.named(state, Kind.FLOATINGADDRESS, FloatingAddress.class, context.ref());
    return context
        .ops()
        .status()
        .ofFloatingAddresses()
        .thenApplyAsync(views ->
            views.of(views.health().state().floatingAddress(found.id()).orElse(found), redaction));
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
