package dev.skep.server.ops.view;

import static dev.skep.api.state.Samples.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Blob;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.model.Secret;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Task;
import dev.skep.api.state.CertificateNames;
import dev.skep.api.state.CertificateSource;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.store.InMemoryStore;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.SlotKey;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.controllers.health.RouteCondition;
import dev.skep.controllers.health.RouteHealth;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the conditions of routes against hand-written states and a manual clock. */
class RouteHealthTest {
  private static final String HOST = "shop.example.com";
  private static final Route HTTPS = Route.of(HOST, 80);
  private static final Route HTTP = HTTPS.withTls(Route.Tls.NONE);
  private static final Instant START = Instant.parse("2026-11-20T12:00:00Z");
  private static final List<String> NODES = List.of("node-1", "node-2");

  private Instant now = START;
  private final InMemoryStore store = new InMemoryStore(id("node-1"), () -> now, Runnable::run);
  private final Map<PayloadVersion, Bytes> secrets = new HashMap<>();
  private int sequence;

  RouteHealthTest() {
    NODES.forEach(name -> commit(new Mutation.Put(Samples.node(name))));
    Network.Spec overlay =
        new Network.Spec("overlay", false, false, false, Map.of(), List.of(), List.of(), List.of());
    Id ingress = id(Network.INGRESS);
    commit(new Mutation.Put(new Network(Metadata.of(ingress, Network.INGRESS, Map.of()), overlay)));
    commit(
        new Mutation.AllocateNetwork(
            ingress, 4097, List.of(Network.Subnet.of(Cidr.parse("10.0.0.0/24")))));
  }

  private void commit(Mutation... mutations) {
    Transaction transaction = Transaction.of(id("commit " + ++sequence), List.of(mutations));
    store.commit(transaction).toCompletableFuture().join();
  }

  private void create(ServiceSpec spec) {
    commit(Samples.create(spec).toArray(Mutation[]::new));
  }

  private void createWeb(int replicas, Route route) {
    create(Samples.spec("web", replicas).withRoutes(List.of(route)));
  }

  private void report(String service, String node, TaskState state, String error) {
    Id task = id("task " + ++sequence);
    SlotKey slot = service.equals("web") ? SlotKey.numbered(1) : SlotKey.forNode(id(node));
    Ipv4 address = Ipv4.parse("10.0.0." + (10 + sequence));
    commit(
        new Mutation.Put(
            Task.pending(task, id(service), id(service + "@1"), slot, TaskState.RUNNING)));
    commit(
        new Mutation.AllocateTask(task, List.of(address)),
        new Mutation.AssignTask(task, id(node), "assigned"),
        new Mutation.ReportTask(task, id(node), Task.Status.of(state, "").withError(error)));
  }

  private void startProxy() {
    create(ProxyService.spec(Ingress.Spec.DEFAULTS));
    NODES.forEach(node -> report(ProxyService.NAME, node, TaskState.RUNNING, ""));
  }

  /** Starts the proxy and a service that has the route. */
  private void serve(Route route) {
    startProxy();
    createWeb(1, route);
    report("web", "node-1", TaskState.RUNNING, "");
  }

  private void describe(String name, UnaryOperator<Node.Description> change) {
    Node node = store.state().node(id(name)).orElseThrow();
    commit(new Mutation.DescribeNode(node.id(), change.apply(node.description())));
  }

  private void usePort(String node, int port) {
    describe(node, it -> it.withConflictingPorts(List.of(new Node.Port(Protocol.TCP, port))));
  }

  private FileReference secret(String name, String content) {
    PayloadVersion version = new PayloadVersion(name, id("blob " + name), content.length());
    secrets.put(version, Bytes.utf8(content));
    commit(
        new Mutation.Put(
            new Blob(Metadata.of(version.blob(), "", Map.of()), Samples.encrypted(content))),
        new Mutation.Put(new Secret(Metadata.of(id(name), name, Map.of()), List.of(version), "")));
    return Route.secret(name).withObject(id(name)).withDigest(name);
  }

  private String source() {
    return CertificateSource.of(store.state(), HOST).orElseThrow();
  }

  private Issued issued() {
    return new Issued(
        source(),
        "PEM",
        Samples.encrypted("key"),
        "Test CA",
        START.plus(Duration.ofDays(90)),
        START.plus(Duration.ofDays(60)),
        null);
  }

  private Failure failure() {
    return new Failure(source(), "HostUnreachable", "no DNS record", 2, START.plusSeconds(60));
  }

  private void store(@Nullable Issued issued, @Nullable Failure failure) {
    Metadata meta = Metadata.of(id(HOST), HOST, Map.of());
    commit(new Mutation.Put(new RouteCertificate(meta, issued, null, failure)));
  }

  private RouteCondition condition() {
    return health().of(store.state().routes().getFirst());
  }

  private RouteHealth health() {
    ClusterHealth cluster = new ClusterHealth(store.state(), now);
    return new RouteHealth(cluster, version -> Optional.ofNullable(secrets.get(version)));
  }

  private void assertRoute(String state, String reason, String message) {
    RouteCondition condition = condition();
    assertThat(condition.state() + " " + condition.reason())
        .as("%s", condition)
        .isEqualTo(state + " " + reason);
    assertThat(condition.message()).contains(message);
  }

  @Test
  void wildcardRouteReportsTheCertificateOfItsDnsProvider() {
    serve(HTTPS.withHost("*.example.com"));
    assertRoute("failed", "DnsProviderMissing", "add *.example.com to acme.dns.hosts");

    Ingress.DnsChallenge dns =
        new Ingress.DnsChallenge("a", List.of("*.example.com"), Map.of(), Map.of(), List.of(), "b");
    Ingress ingress =
        new Ingress(Metadata.of(id("settings"), Ingress.NAME, Map.of()), Ingress.Spec.DEFAULTS);
    commit(
        new Mutation.Put(
            ingress.withSpec(ingress.spec().withAcme(Ingress.Acme.DEFAULTS.withDns(dns)))));
    assertRoute("pending", "CertificatePending", "waiting for a certificate");

    create(Samples.spec("shop", 0).withRoutes(List.of(HTTPS)));
    String name = CertificateNames.forDns("*.example.com");
    Instant expiry = START.plus(Duration.ofDays(90));
    String source = CertificateSource.of(store.state(), name).orElseThrow();
    Issued issued = new Issued(source, "PEM", Samples.encrypted("key"), "CA", expiry, expiry, null);
    commit(
        new Mutation.Put(
            new RouteCertificate(Metadata.of(id(name), name, Map.of()), issued, null, null)));
    assertRoute("ready", "Ready", "");
    assertThat(RouteViews.all(health(), _ -> true))
        .hasSize(2)
        .allSatisfy(view -> assertThat(view.expiresAt()).isEqualTo(expiry));

    commit(new Mutation.Put(ingress));
    assertRoute("degraded", "DnsProviderMissing", "acme.dns.hosts");
    now = expiry;
    assertRoute("failed", "DnsProviderMissing", "acme.dns.hosts");
  }

  @Test
  void newRouteWaitsForProxyCertificateAndService() {
    createWeb(1, HTTPS);
    assertRoute("pending", "ProxyStarting", "being created");
    startProxy();
    assertRoute("pending", "CertificatePending", "waiting for a certificate");
    store(issued(), null);
    assertRoute("pending", "ServiceStarting", "service web is starting");
    assertThat(condition().needsAttention()).isFalse();
    report("web", "node-1", TaskState.RUNNING, "");
    assertRoute("ready", "Ready", "");
  }

  @Test
  void routeFailsIfAnotherServicePublishesAPortOfTheProxy() {
    PublishedPort port =
        new PublishedPort(Protocol.TCP, 443, 443, PublishedPort.PublishMode.INGRESS);
    create(Samples.spec("traefik", 1, port));
    createWeb(1, HTTPS);

    assertRoute("failed", "PortPublished", "port 443, which service traefik publishes");
  }

  @Test
  void routeFailsIfNoNodeIsEligibleForTheProxy() {
    create(ProxyService.spec(Ingress.Spec.DEFAULTS.withConstraints(List.of("node.hostname==x"))));
    createWeb(1, HTTP);

    assertRoute("failed", "ProxyUnavailable", "no available node satisfies");
  }

  @Test
  void routeIsPendingWhileTheProxyWaitsForANodeToConnect() {
    create(ProxyService.spec(Ingress.Spec.DEFAULTS));
    createWeb(1, HTTP);
    Id proxy = id(ProxyService.NAME);
    Id revision = id(ProxyService.NAME + "@1");
    Task task =
        Task.pending(
            id("proxy"), proxy, revision, SlotKey.forNode(id("node-1")), TaskState.RUNNING);
    commit(new Mutation.Put(task));
    commit(
        new Mutation.SetWaitReason(
            Kind.TASK,
            task.id(),
            ReasonCode.NO_SUITABLE_NODE
                .of("1 node not available for new tasks", 1)
                .causedBy(ReasonCode.NODE_CONNECTING.of(1))));

    assertRoute("pending", "ProxyStarting", "still connecting");
  }

  @Test
  void imageErrorOfTheProxyFailsTheRouteUntilOneNodeRunsIt() {
    create(ProxyService.spec(Ingress.Spec.DEFAULTS));
    createWeb(1, HTTP);
    report("web", "node-1", TaskState.RUNNING, "");
    report(ProxyService.NAME, "node-1", TaskState.REJECTED, "No such image: haproxy:3.2");
    assertRoute("failed", "ProxyUnavailable", "No such image: haproxy:3.2");

    report(ProxyService.NAME, "node-2", TaskState.RUNNING, "");
    assertRoute("degraded", "ProxyDegraded", "No such image: haproxy:3.2");
  }

  @Test
  void portInUseFailsTheRouteOnlyIfAllProxyNodesAreAffected() {
    serve(HTTPS);
    store(issued(), null);
    usePort("node-2", 443);
    assertRoute("degraded", "PortUnavailable", "port 443 on node-2;");
    usePort("node-1", 443);
    assertRoute("failed", "PortUnavailable", "port 443 on node-1, node-2;");

    NODES.forEach(node -> usePort(node, 80));
    assertRoute("degraded", "PortUnavailable", "port 80 on node-1, node-2;");
  }

  @Test
  void plainRouteDependsOnlyOnTheHttpPort() {
    serve(HTTP);
    NODES.forEach(node -> usePort(node, 443));
    assertRoute("ready", "Ready", "");
    NODES.forEach(node -> usePort(node, 80));
    assertRoute("failed", "PortUnavailable", "port 80");
  }

  @Test
  void proxyFailureIsReportedForTheRouteAndTheNode() {
    serve(HTTP);
    NodeNetworkStatus status =
        NodeNetworkStatus.healthy(1500)
            .withConditions(List.of(new Condition(Condition.Type.PROXY_FAILED, "reload failed")));
    describe("node-2", it -> it.withNetwork(status));
    assertRoute("degraded", "ProxyFailed", "on node-2: reload failed");
    describe("node-1", it -> it.withNetwork(status));
    assertRoute("failed", "ProxyFailed", "reload failed");

    Node node = store.state().node(id("node-2")).orElseThrow();
    assertThat(new ClusterHealth(store.state(), now).of(node, List.of()).reason())
        .isEqualTo("ProxyFailed");
  }

  @Test
  void firstFailedSelfCheckLeavesTheRoutePending() {
    serve(HTTPS);
    store(null, failure().withAttempts(1));
    assertRoute("pending", "CertificatePending", "no DNS record");

    store(null, failure().withAttempts(1).withReason("DnsNotFound"));
    assertRoute("failed", "CertificateFailed", "no DNS record");
  }

  @Test
  void certificateFailureCountsOnlyForTheCurrentSource() {
    serve(HTTPS);
    store(null, failure());
    assertRoute(
        "failed", "CertificateFailed", "no DNS record; next attempt at 2026-11-20T12:01:00Z");

    store(null, failure().withSource("earlier"));
    assertRoute("pending", "CertificatePending", "");
    store(issued().withSource("earlier"), null);
    assertRoute("pending", "CertificatePending", "");
  }

  @Test
  void failedRenewalDegradesTheRouteUntilTheCertificateExpires() {
    serve(HTTPS);
    store(issued(), null);
    now = issued().renewAt();
    assertRoute("ready", "Ready", "");

    store(issued(), failure());
    assertRoute("degraded", "RenewalFailed", "expires at 2027-02-18T12:00:00Z: no DNS record");
    now = issued().notAfter();
    assertRoute("failed", "CertificateExpired", "no DNS record");
  }

  @Test
  void userIsWarnedBeforeTheirOwnCertificateExpires() {
    serve(HTTPS.withTlsCertificate(secret("cert", "PEM")).withTlsKey(secret("key", "PEM")));
    store(issued(), null);
    assertRoute("ready", "Ready", "");

    now = issued().renewAt();
    assertRoute("degraded", "CertificateExpiring", "update the secrets");
  }

  @Test
  void routeFailsIfItsServiceCannotRun() {
    startProxy();
    createWeb(1, HTTP);
    report("web", "node-1", TaskState.REJECTED, "No such image: web:1");

    assertRoute("failed", "ServiceUnavailable", "No such image: web:1");
    assertThat(condition().needsAttention()).isTrue();
  }

  @Test
  void routeFailsIfAnOccupiedPortKeepsItsServiceFromRunning() {
    startProxy();
    createWeb(1, HTTP);
    report(
        "web",
        "node-1",
        TaskState.FAILED,
        "driver failed programming external connectivity on endpoint web.1.x:"
            + " Bind for 0.0.0.0:8080 failed: port is already allocated");

    assertRoute("failed", "ServiceUnavailable", "another process is using port 8080");
  }

  @Test
  void serviceWithoutReplicasFailsItsRouteButNeedsNoAttention() {
    startProxy();
    createWeb(0, HTTP);

    assertRoute("failed", "ScaledToZero", "skep service scale web=1");
    assertThat(condition().needsAttention()).isFalse();
  }

  @Test
  void redirectNeedsNoTask() {
    startProxy();
    createWeb(0, HTTP.withPort(0).withRedirect("https://example.com"));

    assertRoute("ready", "Ready", "");
  }

  @Test
  void invalidPasswordFileIsReportedWithoutItsContent() {
    serve(HTTP.withBasicAuth(secret("users", "anna:canary")));

    assertRoute("failed", "InvalidBasicAuth", "secret users is invalid: line 1");
    assertThat(condition().message()).doesNotContain("canary", "anna");
  }

  @Test
  void failureIsReportedBeforeAPendingProxy() {
    createWeb(1, HTTPS);
    store(null, failure());

    assertRoute("failed", "CertificateFailed", "");
  }

  private void reportClosed(String node, int port, List<Integer> listening, boolean loopback) {
    NodeNetworkStatus status =
        NodeNetworkStatus.healthy(1500)
            .withClosedPorts(
                List.of(new NodeNetworkStatus.ClosedPort(id("web"), port, listening, loopback)));
    describe(node, it -> it.withNetwork(status));
  }

  @Test
  void closedPortIsExplainedAndLeavesTheNodeHealthy() {
    serve(HTTP);

    reportClosed("node-1", 80, List.of(8000, 9000), false);
    assertRoute("failed", "PortClosed", "web does not listen on port 80; it listens on 8000, 9000");
    reportClosed("node-1", 80, List.of(80), true);
    assertRoute("failed", "PortClosed", "port 80 only on 127.0.0.1; make it listen on 0.0.0.0");
    reportClosed("node-1", 80, List.of(80), false);
    assertRoute("failed", "PortClosed", "only on another network");
    reportClosed("node-1", 80, List.of(), false);
    assertRoute("failed", "PortClosed", "or on any other TCP port");

    Node node = store.state().node(id("node-1")).orElseThrow();
    assertThat(new ClusterHealth(store.state(), now).of(node, List.of()).is(HealthView.HEALTHY))
        .isTrue();
  }

  @Test
  void invalidResponsesSuggestAnotherProtocol() {
    serve(HTTP);
    NodeNetworkStatus status = NodeNetworkStatus.healthy(1500);

    describe("node-2", it -> it.withNetwork(status.withInvalidRoutes(List.of("other.test"))));
    assertRoute("ready", "Ready", "");
    describe("node-2", it -> it.withNetwork(status.withInvalidRoutes(List.of(HTTP.name()))));
    assertRoute("degraded", "InvalidResponses", "check that the route's protocol (http) is");
  }

  @Test
  void closedPortCountsOnlyOnNodesThatRunTheService() {
    serve(HTTP);
    reportClosed("node-1", 81, List.of(), false);
    reportClosed("node-2", 80, List.of(), false);
    assertRoute("ready", "Ready", "");

    report("web", "node-2", TaskState.RUNNING, "");
    assertRoute("degraded", "PortClosed", "on node-2, service web does not listen on port 80");
  }

  @Test
  void routeDoesNotRemainPending() {
    createWeb(1, HTTPS);
    startProxy();
    now = now.plus(Duration.ofMinutes(15));
    assertRoute("failed", "Stalled", "waiting for a certificate");
    store(issued(), null);
    assertRoute("failed", "ServiceUnavailable", "no progress since");
  }
}
