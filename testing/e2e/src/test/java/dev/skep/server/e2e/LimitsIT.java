package dev.skep.server.e2e;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.net.netlink.FileDescriptors;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Fills a manager that has a heap of 256 MiB to all of the cluster's limits, and then restarts it.
 * The tests run in order, and each keeps what the earlier ones have created.
 */
@TestMethodOrder(OrderAnnotation.class)
class LimitsIT {
  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(1);

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final int SOCKET_TIMEOUT_MILLIS = 20_000;
  private static final int SECRETS = 36;
  private static final int SECRET_BYTES = 511_999;
  private static final int NETWORKS = 30;
  private static final Random RANDOM = new Random(1);

  private static RealCluster cluster;
  private static Host host;
  private static Map<String, String> images;
  private static Vertx vertx;
  private static long idleThreads;

  @BeforeAll
  static void prepare() throws IOException {
    vertx = Vertx.vertx();
    cluster = CLUSTER.get();
    host = cluster.host(1);
    images = ExampleImages.PROBE.publish(cluster.bed(), Repository.PACKAGES);
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    String ingress =
        "{apiVersion: skep.dev/v1, kind: Ingress, metadata: {name: default}, spec: {image: '%s'}}";
    skep("apply", "-f", write(ingress.formatted(images.get("PROXY_IMAGE")))).orThrow();
    idleThreads = status("Threads");
  }

  @AfterAll
  static void close() {
    vertx.close().await();
  }

  @AfterEach
  void costStaysBounded(TestInfo test) throws IOException {
    long threads = status("Threads");
    int descriptors = FileDescriptors.list(cluster.daemon(host).pid()).size();
    System.out.printf(
        "%s: %d threads (%d when idle), %d descriptors, %d MiB, %d s of CPU time%n",
        test.getDisplayName(),
        threads,
        idleThreads,
        descriptors,
        status("VmRSS") >> 10,
        ProcessHandle.of(cluster.daemon(host).pid())
            .flatMap(daemon -> daemon.info().totalCpuDuration())
            .orElseThrow()
            .toSeconds());
    assertThat(threads).isLessThan(idleThreads + 50);
    assertThat(descriptors).as("one for each port, and two for each connection").isLessThan(12_500);
  }

  @Test
  @Order(1)
  void publishesAllPorts() throws IOException {
    apply(
            "ports",
            """
            services:
              web:
                image: ${PROBE_IMAGE}
                deploy: {replicas: 2}
                ports: ['10001-12232:80', '10001-14000:80/udp', '80-2847', %s]
            """
                .formatted(
                    join(
                        20_001,
                        21_000,
                        "{published: #, target: 80, x-skep: {preserve_client_ip: true}}")))
        .orThrow();

    awaitTasks("ports_web", 2);
    awaitPorts();
    assertRejected(
        apply("more", "services: {web: {image: '${PROBE_IMAGE}', ports: ['81:80']}}"),
        "10001 published ports, and the limit is 10000");
  }

  @Test
  @Order(2)
  void relaysAllIpv6Connections() throws IOException {
    List<Socket> clients = new ArrayList<>();
    try {
      // The UDP flow of the previous test counts as two connections, until a restart ends it.
      cluster.daemon(host).terminate();
      cluster.daemon(host).waitFor(TIMEOUT);
      cluster.startDaemon(host);
      for (int i = 0; i <= 1_024; i++) {
        clients.add(connect("::1", 10_001));
      }

      assertThat(clients.getLast().getInputStream().read()).isEqualTo(-1);
      assertThat(status("Threads")).isLessThan(idleThreads + 50);
      assertThat(servesTcp(host.address(), 10_001)).isTrue();
      for (Socket client : clients.subList(0, 1_024)) {
        assertThat(isServed(client)).isTrue();
      }
    } finally {
      for (Socket client : clients) {
        client.close();
      }
    }
    cluster.await("a free connection", () -> servesTcp("::1", 10_001));
  }

  @Test
  @Order(3)
  void servesAllRoutes() throws IOException {
    apply(
            "routes",
            "services: {web: {image: '${PROBE_IMAGE}', deploy: {replicas: 5}, x-skep: {routes: [%s]}}}"
                .formatted(join(1, 2_000, "'h#.internal:80'")))
        .orThrow();

    awaitTasks("routes_web", 5);
    awaitRoutes();
    assertRejected(
        apply(
            "more",
            "services: {web: {image: '${PROBE_IMAGE}', x-skep: {routes: ['a.internal:80']}}}"),
        "the limit is 2000;");
    assertRejected(skep("service", "scale", "--detach", "routes_web=6"), "12000 route targets");
  }

  @Test
  @Order(4)
  void fillsANetworkWithServices() throws IOException {
    assertRejected(applyServices(251), "address");
    applyServices(250).orThrow();

    awaitTasks("full_client", 1);
    awaitNames();
  }

  /** The node, the client's task, and its virtual IP address take the other three addresses. */
  private static ExecResult applyServices(int count) throws IOException {
    return apply(
        "full",
        """
        services: {%s, client: {image: '${PROBE_IMAGE}', networks: [default, %s]}}
        networks: {%s}
        """
            .formatted(
                join(1, count, "s#: {image: '${PROBE_IMAGE}', deploy: {replicas: 0}}"),
                join(1, NETWORKS, "n#"),
                join(1, NETWORKS, "n#: {}")));
  }

  @Test
  @Order(5)
  void runsTheLargestSpecWithAFullTaskHistory() throws IOException {
    apply(
            "large",
            """
            services:
              web: {image: '${PROBE_IMAGE}', network_mode: none, deploy: {replicas: 2, restart_policy: {delay: 1ms}}, environment: [%s]}
            """
                .formatted(join(1, 10, "V#=" + "x".repeat(104_000))))
        .orThrow();

    for (int restart = 0; restart < 4; restart++) {
      awaitTasks("large_web", 2);
      RealCluster.containers(host, "large_web").forEach(id -> host.docker("kill", id).orThrow());
    }

    awaitTasks("large_web", 2);
    assertRejected(skep("service", "scale", "--detach", "large_web=3"), "bytes of large specs");
  }

  @Test
  @Order(6)
  void fillsTheStoreWithTheLargestSecretsAndConfigs() throws IOException {
    for (int i = 1; i <= SECRETS; i++) {
      create("secret", "s" + i, SECRET_BYTES).orThrow();
    }
    apply(
            "secrets",
            """
            services: {web: {image: '${PROBE_IMAGE}', deploy: {replicas: 3}, secrets: [%s]}}
            secrets: {%s}
            """
                .formatted(join(1, SECRETS, "s#"), join(1, SECRETS, "s#: {external: true}")))
        .orThrow();
    ExecResult created = create("config", "c0", 1_023_999).orThrow();
    for (int i = 1; i < 32 && created.succeeded(); i++) {
      created = create("config", "c" + i, 1_023_999);
    }

    assertRejected(created, "of stored data, and the limit is");
    awaitSecrets();
  }

  @Test
  @Order(7)
  void survivesACrashAndStaysChangeable() throws IOException {
    List<String> before = RealCluster.containers(host, "routes_web");
    cluster.daemon(host).kill();
    assertThat(servesTcp(host.address(), 12_232)).isTrue();
    host.docker("rm", "--force", RealCluster.containers(host, "secrets_web").getFirst()).orThrow();

    cluster.startDaemon(host);

    awaitPorts();
    awaitRoutes();
    awaitNames();
    awaitSecrets();
    assertThat(RealCluster.containers(host, "routes_web")).isEqualTo(before);
    skep("service", "scale", "--detach", "routes_web=4").orThrow();
    awaitTasks("routes_web", 4);
    awaitRoutes();
    skep("stack", "rm", "ports").orThrow();
    cluster.await(
        "the ports to be released",
        () -> host.exec("ss", "-Hlntu", "sport = 10001").orThrow().stdout().isBlank());
  }

  private static void awaitTasks(String service, int count) {
    await(service, () -> RealCluster.containers(host, service).size() == count);
  }

  private static void awaitPorts() {
    for (int port : List.of(10_001, 12_232, 20_001, 21_000)) {
      await("port " + port, () -> servesTcp(host.address(), port) && servesTcp("::1", port));
    }
    await("a UDP port", () -> servesUdp(host.address(), 10_001) && servesUdp("::1", 14_000));
    assertThat(
            host.exec("ss", "-Hlntu", "sport > 10000 and sport < 32768")
                .orThrow()
                .stdout()
                .lines()
                .count())
        .isEqualTo(10_000);
  }

  private static void awaitRoutes() {
    await(
        "all routes",
        () ->
            skep("route", "ls").stdout().lines().filter(line -> line.contains(" ready")).count()
                == 2_000);
    try (RouteClient client =
        new RouteClient(
            vertx, host, HttpVersion.HTTP_1_1, skep("swarm", "ca").orThrow().stdout())) {
      for (int route : List.of(1, 999, 2_000)) {
        await("route " + route, () -> client.tryGet("https://h" + route + ".internal").isPresent());
      }
    }
  }

  private static void awaitNames() {
    String client = RealCluster.containers(host, "full_client").getFirst();
    await("the last service", () -> host.docker("exec", client, "ping", "-c1", "s250").succeeded());
  }

  private static void awaitSecrets() {
    awaitTasks("secrets_web", 3);
    for (String container : RealCluster.containers(host, "secrets_web")) {
      assertThat(
              host.docker("exec", container, "sh", "-c", "cat /run/secrets/* | wc -c")
                  .stdout()
                  .strip())
          .isEqualTo(String.valueOf(SECRETS * SECRET_BYTES));
    }
  }

  /** Polls slowly, because the responses are large. */
  private static void await(String description, Callable<Boolean> condition) {
    Awaitility.await(description)
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(2))
        .failFast(() ->
            assertThat(cluster.daemon(host).isAlive())
                .as(() -> cluster.daemon(host).logTail(60))
                .isTrue())
        .until(condition);
  }

  private static boolean servesTcp(String address, int port) {
    try (Socket client = connect(address, port)) {
      return isServed(client);
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean isServed(Socket client) throws IOException {
    client.getOutputStream().write('?');
    return new String(client.getInputStream().readAllBytes(), US_ASCII).contains("200 OK");
  }

  private static Socket connect(String address, int port) throws IOException {
    return clientNamespace(address)
        .call(() -> {
          Socket client = new Socket();
          client.setSoTimeout(SOCKET_TIMEOUT_MILLIS);
          client.connect(
              new InetSocketAddress(InetAddress.ofLiteral(address), port), SOCKET_TIMEOUT_MILLIS);
          return client;
        });
  }

  private static boolean servesUdp(String address, int port) {
    try (DatagramSocket client = clientNamespace(address).call(() -> new DatagramSocket())) {
      client.setSoTimeout(SOCKET_TIMEOUT_MILLIS);
      client.send(new DatagramPacket(new byte[1], 1, InetAddress.ofLiteral(address), port));
      client.receive(new DatagramPacket(new byte[64], 64));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static NetworkNamespace clientNamespace(String address) {
    return address.equals(host.address())
        ? NetworkNamespace.CURRENT
        : new NetworkNamespace(daemonFile("ns/net"));
  }

  private static Path daemonFile(String name) {
    return Path.of("/proc/" + cluster.daemon(host).pid(), name);
  }

  /** Returns a number from the daemon's proc_pid_status(5). */
  private static long status(String field) throws IOException {
    return Long.parseLong(
        Files.readString(daemonFile("status"))
            .replaceFirst("(?s).*\n" + field + ":\\s*(\\d+).*", "$1"));
  }

  private static void assertRejected(ExecResult result, String message) {
    assertThat(result.succeeded()).as(result.stderr()).isFalse();
    assertThat(result.stderr()).contains(message);
  }

  private static ExecResult create(String kind, String name, int bytes) throws IOException {
    byte[] content = new byte[bytes];
    RANDOM.nextBytes(content);
    return skep(
        kind, "create", name, Files.write(host.directory().resolve("content"), content).toString());
  }

  private static ExecResult apply(String stack, String text) throws IOException {
    return skep("apply", "-s", stack, "-f", write(text));
  }

  private static String write(String text) throws IOException {
    return Files.writeString(host.directory().resolve("limits.yml"), text).toString();
  }

  private static ExecResult skep(String... arguments) {
    return RealCluster.skep(host, images, arguments);
  }

  private static String join(int first, int last, String item) {
    return IntStream.rangeClosed(first, last)
        .mapToObj(i -> item.replace("#", String.valueOf(i)))
        .collect(Collectors.joining(", "));
  }
}
