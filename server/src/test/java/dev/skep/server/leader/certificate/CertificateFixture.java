package dev.skep.server.leader.certificate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.skep.admission.certificate.CertificateAdmission;
import dev.skep.api.Bytes;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Event;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Payload;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Route;
import dev.skep.api.model.RouteCertificate;
import dev.skep.api.model.RouteCertificate.Failure;
import dev.skep.api.model.RouteCertificate.Issued;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.TaskState;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.runtime.TestLeader;
import dev.skep.server.leader.volume.FakeVolumeStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A leader with an in-memory store and a clock that tests can advance. An HTTP server on the
 * loopback address responds to challenges as the proxy does.
 */
final class CertificateFixture implements AutoCloseable {
  static final String HOST = "shop.example.com";
  static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  private final SecureRandom random = new SecureRandom();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private volatile Duration offset = Duration.ZERO;
  final InstantSource clock = () -> Instant.now().plus(offset);
  private final TestLeader leader = new TestLeader(clock);
  final ClusterAccess access = leader.access();
  final HttpServer proxy;
  final FakeVolumeStore engine = new FakeVolumeStore(_ -> {});

  /** The names that the leader cannot resolve. */
  final Set<String> unknownHosts = ConcurrentHashMap.newKeySet();

  /** Decides whether the proxy responds correctly to a request. It may block. */
  volatile Predicate<HttpExchange> responds = _ -> true;

  CertificateFixture() {
    try {
      proxy = HttpServer.create(new InetSocketAddress(LOOPBACK, 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    proxy.setExecutor(threads);
    proxy.createContext("/.well-known/acme-challenge/", this::respond);
    proxy.start();
    ClusterCa ca = ClusterCa.create(Instant.now(), random);
    Cluster sample = Samples.cluster();
    Cluster.Trust trust =
        sample
            .trust()
            .withCaCertificate(Pem.of(ca.root()))
            .withCaKey(access.encrypt(Pem.of(ca.key())));
    put(sample.withTrust(trust));
    put(Samples.node("n"));
    commit(Samples.create(Samples.spec(ProxyService.NAME, 1)));
    Task task = Samples.task(ProxyService.NAME, 1);
    commit(
        List.of(
            new Mutation.Put(task),
            new Mutation.AssignTask(task.id(), Samples.id("n"), "assigned"),
            new Mutation.ReportTask(
                task.id(), Samples.id("n"), Task.Status.of(TaskState.RUNNING, "started"))));
    HostSelfCheck check =
        new HostSelfCheck(this::resolve, HttpProxySettings.NONE, Duration.ofMillis(300));
    leader.run(
        new CertificateTask(
            new CertificateAction.Dependencies(
                clock, random, check, HttpProxySettings.NONE, Samples.id("n"), _ -> engine)));
  }

  private void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      String token = Path.of(exchange.getRequestURI().getPath()).getFileName().toString();
      String thumbprint = state().acmeAccount().orElseThrow().thumbprint();
      String body = responds.test(exchange) ? token + "." + thumbprint : "private page";
      exchange.sendResponseHeaders(200, body.length());
      exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
    }
  }

  private InetAddress[] resolve(String host) throws UnknownHostException {
    if (unknownHosts.contains(host)) {
      throw new UnknownHostException(host);
    }
    return new InetAddress[] {LOOPBACK};
  }

  void depose() {
    leader.depose();
  }

  void elect() {
    leader.elect();
  }

  void advanceTo(Instant time) {
    offset = Duration.between(Instant.now(), time);
    leader.wakeUp();
  }

  ClusterState state() {
    return leader.state();
  }

  Ingress.Acme configure(String directory, String ca) {
    return configure(new Ingress.Acme(directory, "ops@example.com", ca, true));
  }

  Ingress.Acme configure(Ingress.Acme acme) {
    Ingress.Spec spec =
        Ingress.Spec.DEFAULTS.withHttpPort(proxy.getAddress().getPort()).withAcme(acme);
    put(new Ingress(Metadata.of(Samples.id("ingress"), Ingress.NAME, Map.of()), spec));
    return acme;
  }

  /** Replaces the routes of the cluster. */
  void route(Route... routes) {
    List<Mutation> mutations = new ArrayList<>();
    state()
        .activeServices()
        .filter(service -> !ProxyService.isProxy(service.meta().name()))
        .forEach(service -> mutations.add(new Mutation.Put(service.markRemoving())));
    String name = "web" + state().count(Kind.SERVICE);
    mutations.addAll(Samples.create(Samples.spec(name, 1).withRoutes(List.of(routes))));
    commit(mutations);
  }

  FileReference secret(String name, String content) {
    PayloadVersion version = access.stage("test", Bytes.utf8(content)).toCompletableFuture().join();
    put(Payload.of(Kind.SECRET, Metadata.of(Samples.id(name), name, Map.of()), version, ""));
    return Route.secret(name).withObject(Samples.id(name)).withDigest(version.digest());
  }

  void submit(AdmissionFunction admission) {
    access.submit("test", admission).toCompletableFuture().join();
  }

  void renew() {
    submit((state, request) -> CertificateAdmission.requestRenewal(state, request, HOST));
  }

  private void put(Resource resource) {
    commit(List.of(new Mutation.Put(resource)));
  }

  private void commit(List<Mutation> mutations) {
    leader.commit(mutations);
  }

  RouteCertificate record() {
    return state().certificate(HOST).orElseThrow();
  }

  Issued awaitIssued(Predicate<Issued> condition) {
    return awaitValue(
        () -> state().certificate(HOST).map(RouteCertificate::issued).filter(condition));
  }

  /** Waits for a certificate that differs from the given one. */
  Issued awaitSuccessorOf(Issued old) {
    return awaitIssued(issued -> !issued.chain().equals(old.chain()));
  }

  Failure awaitFailure(String reason) {
    return awaitValue(() ->
        state()
            .certificate(HOST)
            .map(RouteCertificate::failure)
            .filter(failure -> failure.reason().equals(reason)));
  }

  <T> T awaitValue(Supplier<Optional<T>> value) {
    await()
        .atMost(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(10))
        .untilAsserted(
            () -> assertThat(value.get()).as("%s", state().certificate(HOST)).isPresent());
    return value.get().orElseThrow();
  }

  List<String> events() {
    return state().events().filter(it -> it.kind() == Kind.CERTIFICATE).map(Event::reason).toList();
  }

  @Override
  public void close() {
    leader.close();
    threads.shutdownNow();
    proxy.stop(0);
  }
}
