package dev.skep.server.rest;

import static dev.skep.server.rest.NativeApi.MAX_BODY_BYTES;
import static dev.skep.server.rest.QueryParameters.Type.FLAG;
import static dev.skep.server.rest.QueryParameters.Type.LIST;
import static dev.skep.server.rest.QueryParameters.Type.VALUE;
import static io.vertx.core.http.HttpMethod.DELETE;
import static io.vertx.core.http.HttpMethod.GET;
import static io.vertx.core.http.HttpMethod.POST;
import static io.vertx.core.http.HttpMethod.PUT;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.value.UnlockKey;
import dev.skep.api.wire.rest.CaView;
import dev.skep.api.wire.rest.JoinToken;
import dev.skep.api.wire.rest.SwarmInitRequest;
import dev.skep.api.wire.rest.SwarmJoinRequest;
import dev.skep.api.wire.rest.SwarmLeaveRequest;
import dev.skep.api.wire.rest.SwarmReconnectRequest;
import dev.skep.api.wire.rest.SwarmUpdateRequest;
import dev.skep.api.wire.rest.UnlockKeyView;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.NodeInfo;
import dev.skep.server.ops.membership.AutolockOperations;
import dev.skep.server.ops.view.CaViews;
import dev.skep.server.ops.view.InfoViews;
import dev.skep.server.ops.view.NodeViews;
import dev.skep.server.rest.ApiRoute.Command;
import dev.skep.server.rest.ApiRoute.Read;
import dev.skep.server.rest.ApiRoute.Stream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** API routes for this node's cluster membership. They are available on every node. */
final class SwarmRoutes {
  private SwarmRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Command(
            GET,
            "/info",
            context ->
                CompletableFuture.completedStage(context.ops().swarm().info(NodeInfo::error))),
        new Command(
            GET,
            "/whoami",
            context -> CompletableFuture.completedStage(context.ops().swarm().identity())),
        new Command(POST, "/swarm/init", MAX_BODY_BYTES, SwarmRoutes::init),
        new Command(POST, "/swarm/join", MAX_BODY_BYTES, SwarmRoutes::join),
        new Command(POST, "/swarm/update", MAX_BODY_BYTES, SwarmRoutes::update),
        new Command(GET, "/swarm/dashboard", context -> context.ops().status().ofDashboard()),
        new Read("/cluster/version", (state, _) -> InfoViews.versions(state)),
        new Command(POST, "/cluster/finalize", context -> context.ops().nodes().finalizeUpgrade()),
        new Command(
            POST,
            "/cluster/finalize/hold",
            context -> context.ops().nodes().holdFinalization(true)),
        new Command(
            DELETE,
            "/cluster/finalize/hold",
            context -> context.ops().nodes().holdFinalization(false)),
        new Read("/swarm/ca", (state, _) -> CaViews.of(state)),
        new Command(
            POST,
            "/swarm/ca/rotate",
            MAX_BODY_BYTES,
            context -> context.ops().ca().rotate(context.body(CaView.RotateRequest.class))),
        new Command(POST, "/swarm/ca/finish", context -> context.ops().ca().finish()),
        new Command(
            POST,
            "/swarm/ca/recover",
            context -> CompletableFuture.completedStage(context.ops().ca().recover())),
        new Command(POST, "/swarm/leave", MAX_BODY_BYTES, SwarmRoutes::leave),
        new Command(POST, "/swarm/reconnect", MAX_BODY_BYTES, SwarmRoutes::reconnect),
        new Command(
            POST,
            "/swarm/start-pinned",
            context -> CompletableFuture.completedStage(context.ops().swarm().startPinnedTasks())),
        // Method references would load the class on nodes that never use these routes.
        new Stream(POST, "/backup", context -> BackupDownload.start(context))
            .withQuery(LIST, "recipient"),
        new Stream(PUT, "/backup", context -> BackupUpload.start(context))
            .withQuery(FLAG, "test", "keepTokens")
            .withQuery(
                VALUE,
                "advertiseAddress",
                "listenAddress",
                "dataPathAddress",
                "availability",
                "reconnectSeconds"),
        new Command(
            POST,
            "/swarm/unlock",
            MAX_BODY_BYTES,
            context -> autolock(context).unlock(unlockKey(context)).thenApply(_ -> Map.of())),
        new Command(GET, "/swarm/unlock-key", context -> autolock(context).key()),
        new Command(
            POST,
            "/swarm/unlock-key",
            MAX_BODY_BYTES,
            context -> autolock(context).setKey(unlockKey(context))),
        new Command(DELETE, "/swarm/unlock-key", context -> autolock(context).disable()),
        new Command(
            GET,
            "/swarm/join-token",
            context -> token(context, context.queryParam("role").orElse("worker"), false)),
        new Command(
            POST,
            "/swarm/join-token",
            MAX_BODY_BYTES,
            context -> token(context, context.body(JoinToken.RotateRequest.class).role(), true)));
  }

  private static CompletionStage<?> init(RequestContext context) {
    SwarmInitRequest body = context.body(SwarmInitRequest.class);

    InitRequest request =
        new InitRequest(
            body.advertiseAddress(),
            body.listenAddress(),
            body.dataPathAddress(),
            body.forceNewCluster(),
            EnumParser.parseAvailability(body.availability()),
            spec(body),
            body.autolock());
    return context
        .ops()
        .swarm()
        .init(request)
        .thenCompose(node ->
            token(context, "worker", false)
                .thenApply(token -> new SwarmInitRequest.Response(node.toString(), token)));
  }

  private static Cluster.Spec spec(SwarmInitRequest body) {
    Cluster.Spec defaults = Cluster.Spec.defaults();
    return defaults
        .withAddressPools(
            body.addressPools().isEmpty() ? defaults.addressPools() : body.addressPools())
        .withSubnetSize(body.subnetSize() == 0 ? defaults.subnetSize() : body.subnetSize())
        .withDataPathPort(body.dataPathPort())
        .withEncryptionPort(body.encryptionPort())
        .withEncryptNetworks(body.encryptNetworks());
  }

  private static CompletionStage<?> join(RequestContext context) {
    SwarmJoinRequest body = context.body(SwarmJoinRequest.class);
    if (body.remoteAddresses().isEmpty()) {
      throw ApiException.invalid("'remoteAddresses' must contain at least one manager address");
    }
    JoinRequest request =
        new JoinRequest(
            body.remoteAddresses(),
            body.token(),
            body.advertiseAddress(),
            body.listenAddress(),
            body.dataPathAddress(),
            EnumParser.parseAvailability(body.availability()));
    return context
        .ops()
        .swarm()
        .join(request)
        .thenApply(role -> new SwarmJoinRequest.Response(NodeViews.apiName(role)));
  }

  private static CompletionStage<?> update(RequestContext context) {
    SwarmUpdateRequest body = context.body(SwarmUpdateRequest.class);
    return context
        .ops()
        .swarm()
        .update(spec ->
            spec.withEncryptNetworks(
                    Objects.requireNonNullElse(body.encryptNetworks(), spec.encryptNetworks()))
                .withAutoRebalance(
                    Objects.requireNonNullElse(body.autoRebalance(), spec.autoRebalance()))
                .withDashboard(changed(spec.effectiveDashboard(), body.dashboard())))
        .thenApply(_ -> Map.of());
  }

  private static DashboardSpec changed(
      DashboardSpec current, SwarmUpdateRequest.@Nullable Dashboard change) {
    if (change == null) {
      return current;
    } else if (!change.enabled()) {
      return DashboardSpec.OFF;
    }
    DashboardSpec changed =
        new DashboardSpec(
            Objects.requireNonNullElse(
                change.port(), current.enabled() ? current.port() : DashboardSpec.DEFAULT_PORT),
            Objects.requireNonNullElse(change.hosts(), current.hosts()),
            Objects.requireNonNullElse(change.tlsCertificate(), current.tlsCertificate()),
            Objects.requireNonNullElse(
                change.tlsKey(), change.tlsCertificate() == null ? current.tlsKey() : ""));
    // Port 0 would otherwise turn the dashboard off.
    Rejection.check(changed.findProblem());
    return changed;
  }

  private static CompletionStage<?> leave(RequestContext context) {
    boolean force = context.body(SwarmLeaveRequest.class).force();
    return context.ops().swarm().leave(force).thenApply(ignored -> Map.of());
  }

  private static AutolockOperations autolock(RequestContext context) {
    return context.ops().swarm().autolock();
  }

  private static UnlockKey unlockKey(RequestContext context) {
    String key = context.body(UnlockKeyView.Request.class).key();
    try {
      return UnlockKey.parse(key);
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid(e.getMessage() + ": expected SWMKEY-1- followed by 43 characters");
    }
  }

  private static CompletionStage<?> reconnect(RequestContext context) {
    SwarmReconnectRequest body = context.body(SwarmReconnectRequest.class);
    return context
        .ops()
        .swarm()
        .reconnect(body)
        .thenApply(_ -> Map.of("address", context.ops().swarm().status().address()));
  }

  private static CompletionStage<JoinToken> token(
      RequestContext context, String role, boolean rotate) {
    return context.ops().swarm().joinToken(EnumParser.parseRole(role), rotate);
  }
}
