package dev.skep.server.dockerapi;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.docker.ClusterResponse;
import dev.skep.api.wire.docker.TlsInfo;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.CaView;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.ops.membership.SwarmOperations;
import dev.skep.server.ops.view.ObjectViews;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles the {@code /swarm} endpoints, which manage this node's membership and the cluster
 * settings.
 */
final class SwarmHandlers {
  private static final int MIN_DATA_PATH_PORT = 1024;
  private static final int MAX_DATA_PATH_PORT = 49_151;

  private static final String FORCE_ROTATE = "CAConfig.ForceRotate";
  private static final String KEEP_OLD_SNAPSHOTS = "Raft.KeepOldSnapshots";

  /** The paths of the settings that are stored and returned, but have no effect. */
  private static final List<String> STORED_SETTINGS =
      List.of(
          "Raft.SnapshotInterval",
          KEEP_OLD_SNAPSHOTS,
          "Raft.LogEntriesForSlowFollowers",
          "Raft.ElectionTick",
          "Raft.HeartbeatTick",
          FORCE_ROTATE);

  private SwarmHandlers() {}

  static List<DockerRoute> routes() {
    return List.of(
        DockerRoute.get("/swarm", SwarmHandlers::inspect),
        DockerRoute.post("/swarm/init", SwarmHandlers::init),
        DockerRoute.post("/swarm/join", SwarmHandlers::join),
        DockerRoute.post(
            "/swarm/leave",
            request ->
                request
                    .ops()
                    .swarm()
                    .leave(request.isSet("force"))
                    .thenApply(_ -> DockerResponse.ok())),
        DockerRoute.post("/swarm/update", SwarmHandlers::update),
        DockerRoute.get("/swarm/unlockkey", AutolockHandlers::key),
        DockerRoute.post("/swarm/unlock", AutolockHandlers::unlock));
  }

  private static CompletionStage<DockerResponse> inspect(DockerRequest request) {
    SwarmOperations swarm = request.ops().swarm();
    return request
        .latestState()
        .thenCompose(state ->
            swarm
                .joinToken(Node.Role.WORKER, false)
                .thenCombine(
                    swarm.joinToken(Node.Role.MANAGER, false),
                    (worker, manager) ->
                        DockerResponse.ok(
                            clusterInfo(state)
                                .put("JoinTokens.Worker", Tree.of(worker.token()))
                                .put("JoinTokens.Manager", Tree.of(manager.token()))
                                .build())));
  }

  /** Returns the cluster's settings and TLS information, without the join tokens. */
  static JsonObjectBuilder clusterInfo(ClusterState state) {
    JsonObjectBuilder json = ClusterResponse.of(ObjectViews.of(cluster(state)));
    state.settings().swarmSettings().entrySet().stream()
        .filter(it -> STORED_SETTINGS.contains(it.getKey()))
        .forEach(it -> json.put("Spec." + it.getKey(), Tree.of(it.getValue())));
    return json.put("TLSInfo", tlsInfo(state));
  }

  /** Returns the TLSInfo object, which describes the CA that signs node certificates. */
  static Tree tlsInfo(ClusterState state) {
    Cluster.Trust trust = cluster(state).trust();
    return TlsInfo.of(trust.caCertificate(), trust.signingCertificate());
  }

  private static Cluster cluster(ClusterState state) {
    return state
        .cluster()
        .orElseThrow(() -> DockerException.notFound("the cluster is not initialized yet"));
  }

  private static CompletionStage<DockerResponse> init(DockerRequest request) {
    Mapping body = request.body("swarm.InitRequest");
    Mapping settings = body.mappingOrEmpty("Spec");
    rejectUnsupported(settings);
    if (hasCustomRoot(settings)) {
      throw DockerException.unsupported(
          "a new cluster generates its own root CA; replace it afterward with 'swarm ca --rotate'");
    }
    rejectUnsupported(body);
    Cluster.Spec defaults = Cluster.Spec.defaults();
    List<String> pools = body.at("DefaultAddrPool").strings();
    checkNetworks(body, pools);
    Cluster.Spec spec =
        settings(settings, defaults)
            .withAddressPools(pools.isEmpty() ? defaults.addressPools() : pools)
            .withSubnetSize(number(body, "SubnetSize", defaults.subnetSize()))
            .withDataPathPort(number(body, "DataPathPort", defaults.dataPathPort()));
    InitRequest init =
        new InitRequest(
            body.text("AdvertiseAddr"),
            body.text("ListenAddr"),
            body.text("DataPathAddr"),
            body.text("ForceNewCluster").equals("true"),
            availability(body),
            spec,
            body.text("AutoLockManagers").equals("true")
                || AutolockHandlers.setting(settings).equals("true"));
    return request
        .ops()
        .swarm()
        .init(init)
        .thenApply(node -> DockerResponse.ok(Tree.of(node.toString())));
  }

  /**
   * Validates the address pools and the data path port, with the same messages as the Docker
   * Engine.
   */
  private static void checkNetworks(Mapping body, List<String> pools) {
    int size = number(body, "SubnetSize", Cluster.Spec.defaults().subnetSize());
    for (String pool : pools) {
      String prefix = pool.substring(pool.indexOf('/') + 1);
      if (prefix.matches("\\d{1,2}") && Integer.parseInt(prefix) > size) {
        throw new DockerException(
            500, "invalid CIDR: \"" + pool + "\". Subnet size is too small for pool: " + size);
      }
    }
    int port = number(body, "DataPathPort", MIN_DATA_PATH_PORT);
    if (port < MIN_DATA_PATH_PORT || port > MAX_DATA_PATH_PORT) {
      throw new DockerException(
          500,
          "Datapath port number is not in valid range (%d-%d) : %d"
              .formatted(MIN_DATA_PATH_PORT, MAX_DATA_PATH_PORT, port));
    }
  }

  /**
   * Rejects unsupported options, because ignoring them would suggest that they had been applied.
   */
  private static void rejectUnsupported(Mapping body) {
    if (!body.at("CAConfig").at("ExternalCAs").items().isEmpty()) {
      throw DockerException.unsupported("external CAs are not supported; omit --external-ca");
    }
  }

  private static Node.Availability availability(Mapping body) {
    String value = body.text("Availability");
    try {
      return value.isEmpty()
          ? Node.Availability.ACTIVE
          : Node.Availability.valueOf(value.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw DockerException.invalid("invalid Availability: \"" + value + "\"");
    }
  }

  /**
   * Applies the Swarm cluster settings that skep supports. A value of zero leaves a setting
   * unchanged.
   */
  private static Cluster.Spec settings(Mapping body, Cluster.Spec current) {
    return current
        .withTaskHistoryLimit(
            number(
                body.mappingOrEmpty("Orchestration"),
                "TaskHistoryRetentionLimit",
                current.taskHistoryLimit()))
        .withHeartbeatPeriod(
            duration(
                body.mappingOrEmpty("Dispatcher"), "HeartbeatPeriod", current.heartbeatPeriod()))
        .withCertificateExpiry(
            duration(
                body.mappingOrEmpty("CAConfig"), "NodeCertExpiry", current.certificateExpiry()))
        .withSwarmSettings(storedSettings(body, current.swarmSettings()));
  }

  private static Map<String, Long> storedSettings(Mapping body, Map<String, Long> current) {
    Map<String, Long> settings = new HashMap<>(current);
    for (String path : STORED_SETTINGS) {
      String[] keys = path.split("\\.", 2);
      if (body.at(keys[0]).at(keys[1]) instanceof Scalar value
          && value.isNumber()
          && (value.number() != 0 || path.equals(KEEP_OLD_SNAPSHOTS))) {
        settings.put(path, value.number());
      }
    }
    return settings;
  }

  private static boolean hasCustomRoot(Mapping spec) {
    Mapping ca = spec.mappingOrEmpty("CAConfig");
    return !ca.text("SigningCACert").isEmpty() || !ca.text("SigningCAKey").isEmpty();
  }

  /**
   * Starts a root rotation if an update contains a root or changes the rotation counter.
   *
   * @param before the settings that the update replaced
   */
  private static CompletionStage<?> rotateRootIfRequested(
      DockerRequest request, Mapping body, Cluster.Spec before) {
    Map<String, Long> stored = before.swarmSettings();
    boolean counterChanged =
        !Objects.equals(storedSettings(body, stored).get(FORCE_ROTATE), stored.get(FORCE_ROTATE));
    Mapping ca = body.mappingOrEmpty("CAConfig");
    return counterChanged || hasCustomRoot(body)
        ? request
            .ops()
            .ca()
            .rotate(new CaView.RotateRequest(ca.text("SigningCACert"), ca.text("SigningCAKey"), 0))
        : CompletableFuture.completedStage("");
  }

  private static int number(Mapping body, String key, int defaultValue) {
    long number = body.at(key) instanceof Scalar scalar && scalar.isNumber() ? scalar.number() : 0;
    if (number < Integer.MIN_VALUE || number > Integer.MAX_VALUE) {
      throw DockerException.invalid("invalid " + key + ": " + number);
    }
    return number == 0 ? defaultValue : (int) number;
  }

  private static Duration duration(Mapping body, String key, Duration defaultValue) {
    return body.at(key) instanceof Scalar scalar && scalar.isNumber() && scalar.number() != 0
        ? Duration.ofNanos(scalar.number())
        : defaultValue;
  }

  private static CompletionStage<DockerResponse> join(DockerRequest request) {
    Mapping body = request.body("swarm.JoinRequest");
    JoinRequest join =
        new JoinRequest(
            body.at("RemoteAddrs").strings(),
            body.text("JoinToken"),
            body.text("AdvertiseAddr"),
            body.text("ListenAddr"),
            body.text("DataPathAddr"),
            availability(body));
    return request.ops().swarm().join(join).thenApply(_ -> DockerResponse.ok());
  }

  private static CompletionStage<DockerResponse> update(DockerRequest request) {
    long version = request.version("swarm");
    Mapping body = request.body("swarm.Spec");
    if (!List.of("", Cluster.NAME).contains(body.text("Name"))) {
      throw DockerException.invalid("swarm spec must be named \"default\"");
    }
    rejectUnsupported(body);
    Map<String, String> labels = body.at("Labels").stringMap();
    return request
        .latestState()
        .thenCompose(before ->
            AutolockHandlers.applyAfter(
                    request,
                    body,
                    () ->
                        request.ops().swarm().update(version, labels, spec -> settings(body, spec)))
                .thenCompose(_ -> rotateRootIfRequested(request, body, before.settings())))
        .thenCompose(_ -> rotateTokenIfRequested(request, "rotateWorkerToken", Node.Role.WORKER))
        .thenCompose(_ -> rotateTokenIfRequested(request, "rotateManagerToken", Node.Role.MANAGER))
        .thenApply(_ -> DockerResponse.ok());
  }

  private static CompletionStage<?> rotateTokenIfRequested(
      DockerRequest request, String parameter, Node.Role role) {
    return request.isSet(parameter)
        ? request.ops().swarm().joinToken(role, true)
        : CompletableFuture.completedStage("");
  }
}
