package dev.skep.server.e2e;

import static dev.skep.server.e2e.RouteFixture.CHAT;
import static dev.skep.server.e2e.RouteFixture.SHOP;

import dev.skep.api.model.ProxyService;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToDoubleFunction;

/**
 * Compares skep's proxy with Traefik. Both run on the same three hosts, terminate TLS with a P-256
 * key, and forward to the same three tasks. They receive the same keep-alive load in alternation.
 * The benchmark creates a test bed and therefore requires root.
 */
public final class RoutesBenchmark {
  private static final int ROUNDS = 5;
  private static final int POST_ROUNDS = 3;
  private static final int REQUESTS_PER_ROUND = 30_000;
  private static final int CONNECTIONS_PER_NODE = 16;
  private static final int NEW_ROUTES = 11;
  private static final int POLL_MILLIS = 50;
  private static final double MICROS_PER_TICK = 10_000;
  private static final String TRAEFIK_URL = SHOP + ":8443";

  private static final String TRAEFIK_STACK =
      """
      services:
        proxy:
          image: traefik:v3.7
          command: [--providers.file.filename=/dynamic.yml, "--entrypoints.web.address=:8443"]
          ports: [{target: 8443, published: 8443, mode: host}]
          networks: [shop_default]
          configs: [{source: dynamic, target: /dynamic.yml}]
          secrets: [certificate, key]
          deploy: {mode: global}
      networks:
        shop_default: {external: true}
      secrets:
        certificate: {file: traefik.crt}
        key: {file: traefik.key}
      configs:
        dynamic:
          content: |
            tls:
              certificates: [{certFile: /run/secrets/certificate, keyFile: /run/secrets/key}]
            http:
              routers:
                shop: {rule: "Host(`shop.example.com`)", service: shop, tls: {}}
              services:
                shop: {loadBalancer: {servers: %s}}
      """;

  /**
   * The cost of one round on all hosts.
   *
   * @param proxyMicros the proxy's CPU time per request
   * @param daemonMicros skepd's CPU time per request
   * @param mebibytes the proportional set size of the proxy's processes on one host
   */
  private record RoundCost(double proxyMicros, double daemonMicros, double mebibytes) {}

  private final RealCluster cluster;
  private final RouteFixture routes;

  private RoutesBenchmark(RealCluster cluster, RouteFixture routes) {
    this.cluster = cluster;
    this.routes = routes;
  }

  /** Prints and records the results. */
  public static void main(String[] arguments) throws IOException {
    Path traefik = Prerequisites.traefik().toRealPath();
    Path directory = Files.createTempDirectory("skep");
    try (TestBed bed = TestBed.builder(directory.resolve("b")).registry(true).start()) {
      RealCluster cluster = RealCluster.on(bed);
      // The fixture's Ingress starts the proxy.
      checkClusterWithoutRoutes(cluster);
      try (RouteFixture routes =
          new RouteFixture(cluster, Repository.PACKAGES, Duration.ofDays(90))) {
        RoutesBenchmark benchmark = new RoutesBenchmark(cluster, routes);
        routes.deployShop(1, "start-first");
        routes.awaitOnAllNodes(SHOP, _ -> true);
        benchmark.compareWithTraefik(benchmark.deployTraefik(traefik));
        benchmark.measureNewRoutes();
      }
    } finally {
      Files.delete(directory);
    }
  }

  private static void checkClusterWithoutRoutes(RealCluster cluster) {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    List<String> found = new ArrayList<>();
    for (Host node : cluster.bed().hosts()) {
      found.addAll(RealCluster.containers(node, ProxyService.NAME));
      String pid = Long.toString(cluster.daemon(node).pid());
      Command.of(jcmd, pid, "Thread.print")
          .run()
          .orThrow()
          .stdout()
          .lines()
          .filter(line -> line.matches("\"[^\"]*(proxy|acme|route)[^\"]*\".*"))
          .forEach(found::add);
      Command.of(jcmd, pid, "VM.class_hierarchy")
          .run()
          .orThrow()
          .stdout()
          .lines()
          .filter(line -> line.contains("org.shredzone.acme4j."))
          .forEach(found::add);
    }
    if (!found.isEmpty()) {
      throw new IllegalStateException("a cluster without routes has " + found);
    }
    System.out.println("without routes: no proxy container, thread or acme4j class");
  }

  /** Deploys Traefik on all nodes, and returns its certificate. */
  private String deployTraefik(Path executable) throws IOException {
    Host first = cluster.host(1);
    // The executable needs no libraries, but it does need the dynamic loader.
    String script =
        """
        cd /; tar -chf "$0/traefik.tar" lib*/ld-linux* -C "$1" traefik; cd "$0"
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop \\
          -addext subjectAltName=DNS:shop.example.com -keyout traefik.key -out traefik.crt
        """;
    String directory = first.directory().toString();
    first.exec("sh", "-ec", script, directory, executable.resolveSibling("").toString()).orThrow();
    List<String> servers = new ArrayList<>();
    for (Host node : routes.nodes()) {
      String entrypoint = "--change=ENTRYPOINT [\"/traefik\"]";
      node.docker("import", entrypoint, directory + "/traefik.tar", "traefik:v3.7").orThrow();
      for (String task : RealCluster.containers(node, "shop_web")) {
        String format = "{{.NetworkSettings.Networks.shop_default.IPAddress}}";
        String address = node.docker("inspect", "-f", format, task).orThrow().text();
        servers.add("{url: \"http://%s:8000\"}".formatted(address));
      }
    }
    routes.apply("traefik", TRAEFIK_STACK.formatted(servers), "--wait").orThrow();
    return Files.readString(Path.of(directory, "traefik.crt"));
  }

  private void compareWithTraefik(String certificate) {
    List<RouteClient> clients =
        routes.nodes().stream()
            .map(node ->
                new RouteClient(
                    routes.vertx(), node, HttpVersion.HTTP_1_1, routes.roots() + certificate))
            .toList();
    cluster.await(
        "Traefik", () -> clients.stream().allMatch(each -> each.tryGet(TRAEFIK_URL).isPresent()));
    List<RoundCost> ours = new ArrayList<>();
    List<RoundCost> theirs = new ArrayList<>();
    for (int round = 0; round < ROUNDS; round++) {
      ours.add(measure(clients, HttpMethod.GET, SHOP, "haproxy"));
      theirs.add(measure(clients, HttpMethod.GET, TRAEFIK_URL, "traefik"));
      System.out.printf("skep: %s%nTraefik: %s%n", ours.getLast(), theirs.getLast());
    }
    // Any CPU time that skepd spends on requests, such as for metrics, counts as the proxy's.
    double daemon = median(ours, RoundCost::daemonMicros) - median(theirs, RoundCost::daemonMicros);
    double cpu =
        (median(ours, RoundCost::proxyMicros) + Math.max(0, daemon))
            / median(theirs, RoundCost::proxyMicros);
    double memory = median(ours, RoundCost::mebibytes) / median(theirs, RoundCost::mebibytes);
    System.out.printf("CPU time per GET: %.2f of Traefik's (budget: 0.7)%n", cpu);
    System.out.printf("memory: %.2f of Traefik's (budget: 0.35)%n", memory);
    MeasurementLog.cost("routes: CPU time per request / Traefik", cpu);
    MeasurementLog.cost("routes: memory / Traefik", memory);
    measurePosts(clients, median(ours, RoundCost::proxyMicros));
  }

  /** Measures the cost of the connection that each POST needs for its at-most-once delivery. */
  private void measurePosts(List<RouteClient> clients, double microsPerGet) {
    List<RoundCost> ours = new ArrayList<>();
    List<RoundCost> theirs = new ArrayList<>();
    for (int round = 0; round < POST_ROUNDS; round++) {
      ours.add(measure(clients, HttpMethod.POST, SHOP, "haproxy"));
      theirs.add(measure(clients, HttpMethod.POST, TRAEFIK_URL, "traefik"));
    }
    double micros = median(ours, RoundCost::proxyMicros);
    double ratio = micros / median(theirs, RoundCost::proxyMicros);
    System.out.printf(
        "CPU time per POST: %.0f microseconds, %.2f of a GET's, %.2f of Traefik's%n",
        micros, micros / microsPerGet, ratio);
    MeasurementLog.cost("routes: CPU time per POST / Traefik", ratio);
  }

  private RoundCost measure(
      List<RouteClient> clients, HttpMethod method, String url, String program) {
    double proxy = cpuMicros(program);
    double daemon = cpuMicros("java");
    AtomicInteger remaining = new AtomicInteger(REQUESTS_PER_ROUND);
    List<Future<Void>> connections = new ArrayList<>();
    for (RouteClient client : clients) {
      for (int i = 0; i < CONNECTIONS_PER_NODE; i++) {
        Promise<Void> done = Promise.promise();
        sendNext(client, method, url, remaining, done);
        connections.add(done.future());
      }
    }
    Future.all(connections).await();
    return new RoundCost(
        (cpuMicros(program) - proxy) / REQUESTS_PER_ROUND,
        (cpuMicros("java") - daemon) / REQUESTS_PER_ROUND,
        sum(program, "awk '/^Pss:/ { print $2 }' smaps_rollup") / 1024 / clients.size());
  }

  private static void sendNext(
      RouteClient client,
      HttpMethod method,
      String url,
      AtomicInteger remaining,
      Promise<Void> done) {
    if (remaining.getAndDecrement() <= 0) {
      done.complete();
      return;
    }
    client
        .send(method, url, Map.of())
        .onFailure(done::fail)
        .onSuccess(reply -> {
          if (reply.status() == 200) {
            sendNext(client, method, url, remaining, done);
          } else {
            done.fail(url + " returned status " + reply.status());
          }
        });
  }

  private double cpuMicros(String program) {
    return sum(program, "awk '{ print $14 + $15 }' stat") * MICROS_PER_TICK;
  }

  /** Sums the output of a command that runs in the /proc directory of each process of a program. */
  private double sum(String program, String command) {
    String script =
        "for comm in $(grep -lx $0 /proc/[0-9]*/comm); do cd ${comm%/*}; " + command + "; done";
    return routes.nodes().stream()
        .flatMap(node -> node.exec("sh", "-c", script, program).orThrow().stdout().lines())
        .mapToDouble(Double::parseDouble)
        .sum();
  }

  /**
   * Each route has a new host, so the times include signing its certificate with the cluster's CA.
   */
  private void measureNewRoutes() {
    routes.deployChat(List.of());
    routes.awaitOnAllNodes(CHAT, _ -> true);
    List<RouteClient> clients =
        routes.nodes().stream().map(node -> routes.newClient(node, HttpVersion.HTTP_1_1)).toList();
    List<Double> first = new ArrayList<>();
    List<Double> last = new ArrayList<>();
    for (int number = 0; number < NEW_ROUTES; number++) {
      String host = "app" + number + ".internal";
      routes.deployChat(List.of(host + ":8000"));
      long committed = System.nanoTime();
      List<Future<Long>> served =
          clients.stream().map(client -> poll(client, "https://" + host, committed)).toList();
      List<Double> seconds = served.stream().map(nanos -> nanos.await() / 1e9).sorted().toList();
      first.add(seconds.getFirst());
      last.add(seconds.getLast());
    }
    System.out.printf(
        "new route, from the commit to the first response: median %.2f s (budget: 1 s);"
            + " on all nodes: median %.2f s, maximum %.2f s%n",
        median(first, value -> value), median(last, value -> value), Collections.max(last));
  }

  /** Returns the nanoseconds from the given time until the first successful response. */
  private Future<Long> poll(RouteClient client, String url, long begin) {
    return client
        .send(url, Map.of())
        .transform(result -> {
          long elapsed = System.nanoTime() - begin;
          if (result.succeeded() && result.result().status() == 200) {
            return Future.succeededFuture(elapsed);
          }
          return elapsed > RealCluster.TIMEOUT.toNanos()
              ? Future.failedFuture("timed out waiting for " + url)
              : routes.vertx().timer(POLL_MILLIS).compose(_ -> poll(client, url, begin));
        });
  }

  private static <T> double median(List<T> values, ToDoubleFunction<T> field) {
    return values.stream().mapToDouble(field).sorted().toArray()[values.size() / 2];
  }
}
