package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;

import dev.skep.api.model.ProxyService;
import dev.skep.server.e2e.RouteClient.RouteReply;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostedAcmeServer;
import dev.skep.testbed.process.ExecResult;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Prepares a cluster for routes, with a proxy image and an ACME server, and deploys the stacks of
 * the route tests.
 */
final class RouteFixture implements AutoCloseable {
  /** The route of the service that the tests update. Its certificate comes from the ACME server. */
  static final String SHOP = "https://shop.example.com";

  /** The route of a service that never changes. Its certificate comes from the cluster's CA. */
  static final String CHAT = "https://chat.internal";

  private final RealCluster cluster;
  private final Map<String, String> images;
  private final HostedAcmeServer acme;
  private final String roots;
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private String proxyImage = "";

  /**
   * Starts the ACME server and applies the Ingress.
   *
   * @param packages the cache directory for Debian packages
   * @param lifetime the lifetime of the ACME server's certificates
   */
  RouteFixture(RealCluster cluster, Path packages, Duration lifetime) throws IOException {
    this(cluster, packages, lifetime, cluster.bed().hosts().getLast().address());
  }

  /** Creates a fixture whose public names resolve to the given IP address. */
  RouteFixture(RealCluster cluster, Path packages, Duration lifetime, String address)
      throws IOException {
    this.cluster = cluster;
    this.images = ExampleImages.ROUTES.publish(cluster.bed(), packages);
    Host outside = cluster.bed().registry().orElseThrow().host();
    String names = address + " shop.example.com late.example.com";
    for (Host host : nodes()) {
      host.exec("sh", "-c", "echo $0 >>/etc/hosts", names).orThrow();
    }
    outside.exec("sh", "-c", "echo $0 >>/etc/hosts", names).orThrow();
    this.acme = HostedAcmeServer.start(outside, lifetime, Map.of());
    this.roots = acme.root() + skep("swarm", "ca").orThrow().stdout();
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    applyIngress("PROXY_IMAGE");
  }

  /** Applies the Ingress with one of the images of {@link ExampleImages#ROUTES}. */
  void applyIngress(String imageVariable) {
    proxyImage = imageVariable;
    setPersistConfig(false);
  }

  /** Applies the Ingress with its current image and a value for {@code persistConfig}. */
  void setPersistConfig(boolean persistConfig) {
    Path file =
        write(
            "ingress.yml",
            """
            apiVersion: skep.dev/v1
            kind: Ingress
            metadata: {name: default}
            spec:
              image: %s
              persistConfig: %s
              acme:
                directory: %s
                ca: |
            %s
            """
                .formatted(
                    images.get(proxyImage),
                    persistConfig,
                    acme.directory(),
                    acme.serverCertificate().indent(6)));
    skep("apply", "-f", file.toString()).orThrow();
  }

  /** Applies a stack file, which can use the variables of {@link ExampleImages#ROUTES}. */
  ExecResult apply(String stack, String text, String... flags) {
    List<String> arguments =
        new ArrayList<>(
            List.of("apply", "-s", stack, "-f", write(stack + ".yml", text).toString()));
    arguments.addAll(List.of(flags));
    return skep(arguments.toArray(String[]::new));
  }

  /** Deploys a version of the shop with three replicas, and waits for the rollout. */
  ExecResult deployShop(int version, String order) {
    return apply(
            "shop",
            """
            services:
              web:
                image: ${ECHO_IMAGE}
                environment: {VERSION: "%d"}
                healthcheck: {test: nc 127.0.0.1 8000 -e true, interval: 1m}
                deploy:
                  replicas: 3
                  update_config: {order: %s, parallelism: 2, monitor: 1ms}
                x-skep:
                  routes: ["shop.example.com:8000"]
            """
                .formatted(version, order),
            "--wait")
        .orThrow();
  }

  /** Deploys the chat service with additional routes, without replacing its task. */
  void deployChat(List<String> extraRoutes) {
    apply(
            "chat",
            """
            services:
              web:
                image: ${ECHO_IMAGE}
                healthcheck: {test: nc 127.0.0.1 8000 -e true, interval: 1m}
                x-skep:
                  routes:
                    - chat.internal:8000
                    - {host: chat.internal, path: /rpc, port: 8000, protocol: grpc}
            """
                + extraRoutes.stream()
                    .map(route -> "        - " + route + "\n")
                    .collect(Collectors.joining()))
        .orThrow();
  }

  /** Replaces a route of the chat service repeatedly, and waits until all nodes serve each one. */
  void changeRoutes(int changes) {
    List<RouteClient> clients =
        nodes().stream().map(node -> newClient(node, HttpVersion.HTTP_1_1)).toList();
    try {
      IntStream.rangeClosed(1, changes)
          .forEach(change -> {
            deployChat(
                List.of(
                    "{host: chat.internal, path: /v%d, port: 8000, strip_prefix: true}"
                        .formatted(change)));
            for (RouteClient client : clients) {
              cluster.await(
                  "route change %d on %s".formatted(change, client),
                  () ->
                      client
                          .tryGet(CHAT + "/v" + change + "/page")
                          .filter(reply -> reply.body().contains("GET /page "))
                          .isPresent());
            }
          });
    } finally {
      clients.forEach(RouteClient::close);
    }
  }

  /** Sends a request on a new connection, and returns the response if its status is 200. */
  Optional<RouteReply> tryGet(Host node, String url) {
    try (RouteClient client = newClient(node, HttpVersion.HTTP_1_1)) {
      return client.tryGet(url);
    }
  }

  /** Waits until every node returns a successful response that meets a condition. */
  void awaitOnAllNodes(String url, Predicate<RouteReply> condition) {
    for (Host node : nodes()) {
      try {
        cluster.await(url + " on " + node, () -> tryGet(node, url).filter(condition).isPresent());
      } catch (AssertionError e) {
        throw new AssertionError(skep("route", "ls").stdout(), e);
      }
    }
  }

  /** Returns the serial number of the shop's certificate. */
  BigInteger shopSerial() {
    return tryGet(nodes().getFirst(), SHOP).orElseThrow().certificate().getSerialNumber();
  }

  /** Waits until no node serves the shop's certificate with the given serial number. */
  void awaitRenewal(BigInteger serial) {
    awaitOnAllNodes(SHOP, reply -> !reply.certificate().getSerialNumber().equals(serial));
  }

  /** Returns the row of {@code skep route ls} for a URL, or an empty string. */
  String status(String url) {
    return skep("route", "ls", "-o", "wide")
        .stdout()
        .lines()
        .filter(line -> line.startsWith(url + " "))
        .findFirst()
        .orElse("");
  }

  /** Returns the IDs of the proxy's running containers on all nodes. */
  List<String> proxies() {
    return nodes().stream().flatMap(node -> containers(node, ProxyService.NAME).stream()).toList();
  }

  /** Returns the number of nodes that store the proxy's configuration on disk. */
  long persistentCopies() {
    return nodes().stream()
        .filter(node -> Files.exists(node.directory().resolve("skep/member/proxy")))
        .count();
  }

  /** Returns a client that trusts the ACME server's CA and the cluster's CA. */
  RouteClient newClient(Host node, HttpVersion version) {
    return new RouteClient(vertx, node, version, roots);
  }

  /** Runs the CLI against the first node. */
  ExecResult skep(String... arguments) {
    return RealCluster.skep(cluster.host(1), images, arguments);
  }

  /** Writes a file to the directory of the stack files, which all hosts can read. */
  Path write(String name, String text) {
    try {
      return Files.writeString(cluster.host(1).directory().resolve(name), text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  List<Host> nodes() {
    return cluster.bed().hosts();
  }

  HostedAcmeServer acme() {
    return acme;
  }

  String roots() {
    return roots;
  }

  Vertx vertx() {
    return vertx;
  }

  @Override
  public void close() {
    acme.close();
    vertx.close().await();
  }
}
