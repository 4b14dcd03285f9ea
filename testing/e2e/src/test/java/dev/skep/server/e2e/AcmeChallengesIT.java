package dev.skep.server.e2e;

import static dev.skep.server.e2e.KnotServer.RIGHT_KEY;
import static dev.skep.server.e2e.KnotServer.WRONG_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.e2e.RouteClient.RouteReply;
import dev.skep.testbed.ExampleImages;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.HostedAcmeServer;
import dev.skep.testbed.Repository;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Orders certificates from Pebble, which queries the name server Knot. No name resolves to the
 * cluster, so an order needs lego and the DNS-01 challenge, or a CDN.
 */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class AcmeChallengesIT {
  private static final Duration LIFETIME = Duration.ofSeconds(90);
  private static final String HOSTS = "['*.example.com', example.com]";
  private static final String ANY = "https://any.example.com";
  private static final String EXACT = "https://api.example.com/v1";
  private static final String INTERNAL = "https://any.apps.internal";

  /** Redirects HTTP to HTTPS, and accepts any certificate of the cluster. */
  private static final String CDN =
      """
      cd "$0"
      openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=cdn \\
        -keyout cdn.pem.key -out cdn.pem
      cat >cdn.cfg <<END
      listen cdn
        mode http
        timeout connect 10s
        timeout client 10s
        timeout server 10s
        bind :80
        bind :443 ssl crt cdn.pem
        http-request redirect location https://%[hdr(host),field(1,:)]%[path] code 301 unless { ssl_fc }
        server origin $1:443 ssl verify none sni ssl_fc_sni
      END
      exec haproxy -db -f cdn.cfg
      """;

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.of(1);

  private static final Map<String, String> IMAGES = new HashMap<>();
  private static RealCluster cluster;
  private static Host host;
  private static Host outside;
  private static HostedAcmeServer acme;
  private static Vertx vertx;
  private static String roots;

  @BeforeAll
  static void start() throws IOException {
    cluster = CLUSTER.get();
    host = cluster.host(1);
    vertx = Vertx.vertx();
    Path packages = Repository.PACKAGES;
    IMAGES.putAll(ExampleImages.ROUTES.publish(cluster.bed(), packages));
    IMAGES.putAll(ExampleImages.DNS.publish(cluster.bed(), packages));
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    String knot = Objects.requireNonNull(IMAGES.get("KNOT_IMAGE"));
    outside = cluster.bed().registry().orElseThrow().host();
    String cdn = outside.address();
    String names = "127.0.0.1 ns.example.com\n" + cdn + " shop.cdn.example.com";
    host.exec("sh", "-c", "echo \"$0\" >>/etc/hosts", names).orThrow();
    KnotServer.start(host, knot, "127.0.0.1", "shop.cdn 1 A " + cdn);
    acme = HostedAcmeServer.start(host, LIFETIME, Map.of(), "-dnsserver=127.0.0.1:53");
    roots = acme.root() + skep("swarm", "ca").orThrow().stdout();
  }

  @AfterAll
  static void stop() {
    acme.close();
    vertx.close().await();
  }

  @Test
  @Order(1)
  void wildcardWithoutAProviderFailsAndOtherRoutesServe() {
    applyIngress("");
    ExecResult applied =
        apply(
            "shop",
            """
            services:
              web:
                image: ${ECHO_IMAGE}
                x-skep:
                  routes: ["*.example.com:8000", "*.apps.internal:8000"]
            """,
            "--stack=shop",
            "--wait");

    assertThat(applied.exitCode()).as("%s", applied).isEqualTo(3);
    assertThat(applied.stdout() + applied.stderr())
        .contains("DnsProviderMissing", "add *.example.com to acme.dns.hosts");
    awaitReply(INTERNAL, _ -> true);
    assertThat(acme.orders()).isZero();
  }

  @Test
  @Order(2)
  void wrongCredentialsAreReportedButNotRevealed() {
    setSecret("create", "key-name", "update-key");
    setSecret("create", "key", WRONG_KEY);
    applyIngress(dns(HOSTS, "1"));

    cluster.await("the failure", () -> routes().contains("DNS provider rfc2136 failed"));
    assertThat(routes()).contains("CertificateFailed", "DNS update failed");
    assertThat(routes()).doesNotContain(WRONG_KEY);
    assertThat(cluster.daemon(host).logTail(1_000)).doesNotContain(WRONG_KEY);
    assertThat(skep("secret", "rm", "key").stderr()).contains("in use by the Ingress");
    awaitReply(INTERNAL, _ -> true);
  }

  @Test
  @Order(3)
  void wildcardIsIssuedSharedAndRenewed() throws Exception {
    setSecret("update", "key", RIGHT_KEY);
    RouteReply first = awaitReply(ANY, _ -> true);
    assertThat(first.certificate().getSubjectAlternativeNames())
        .hasToString("[[2, *.example.com]]");

    apply(
            "api",
            """
            services:
              web:
                image: ${ECHO_IMAGE}
                x-skep:
                  routes: ["api.example.com:8000/v1", "example.com:8000"]
            """,
            "--stack=api",
            "--wait")
        .orThrow();
    assertThat(awaitReply(EXACT, _ -> true).certificate().getSubjectAlternativeNames())
        .hasToString("[[2, *.example.com]]");
    awaitReply("https://example.com", _ -> true);

    RouteReply renewed = awaitReply(ANY, reply -> !serial(reply).equals(serial(first)));
    assertThat(renewed.certificate().getPublicKey())
        .isNotEqualTo(first.certificate().getPublicKey());
    awaitReply(EXACT, reply -> !serial(reply).equals(serial(first)));
    assertThat(routes()).doesNotContain("failed", "degraded");
  }

  @Test
  @Order(4)
  void httpChallengeIsAnsweredThroughACdnThatRedirectsToHttps() {
    Prerequisites.ensureForProxy();
    String directory = outside.directory().toString();
    HostProcess cdn =
        outside.start(ProcessSpec.of("cdn", "sh", "-ec", CDN, directory, host.address()));
    try {
      String stack =
          "services: {web: {image: '${ECHO_IMAGE}', x-skep: {routes: ['shop.cdn.example.com:8000']}}}";
      apply("cdn", stack, "--stack=cdn").orThrow();

      awaitReply("https://shop.cdn.example.com", _ -> true);
    } finally {
      cdn.kill();
    }
  }

  @Test
  @Order(5)
  void containerHidesItsSecretsAndEndsWithItsOrder() {
    applyIngress(dns("[slow.example.com]", "600"));
    cluster.await("lego to run", () -> host.docker("top", "skep-lego").stdout().contains("--dns="));
    assertThat(host.docker("inspect", "skep-lego").orThrow().stdout())
        .doesNotContain(RIGHT_KEY, "PRIVATE KEY");

    cluster.daemon(host).terminate();
    cluster.await(
        "the container's removal", () -> !host.docker("inspect", "skep-lego").succeeded());
  }

  /** lego waits for one polling interval before it looks for the record. */
  private static String dns(String hosts, String pollingSeconds) {
    return """
    dns:
      provider: rfc2136
      hosts: %s
      image: %s
      resolvers: ["127.0.0.1:53"]
      environment:
        RFC2136_NAMESERVER: 127.0.0.1
        RFC2136_TSIG_ALGORITHM: hmac-sha256.
        RFC2136_POLLING_INTERVAL: %s
      secrets: {RFC2136_TSIG_KEY: key-name, RFC2136_TSIG_SECRET: key}
    """
        .formatted(hosts, IMAGES.get("LEGO_IMAGE"), pollingSeconds);
  }

  private static void applyIngress(String dns) {
    apply(
            "ingress",
            """
            apiVersion: skep.dev/v1
            kind: Ingress
            metadata: {name: default}
            spec:
              image: %s
              acme:
                directory: %s
                ca: |
            %s%s
            """
                .formatted(
                    IMAGES.get("PROXY_IMAGE"),
                    acme.directory(),
                    acme.serverCertificate().indent(6),
                    dns.indent(4)),
            "--set=ingress")
        .orThrow();
  }

  private static ExecResult apply(String name, String text, String... flags) {
    try {
      Path file = Files.writeString(host.directory().resolve(name + ".yml"), text);
      return skep(
          Stream.concat(Stream.of("apply", "-f", file.toString()), Stream.of(flags))
              .toArray(String[]::new));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void setSecret(String command, String name, String content) {
    RealCluster.skepWithInput(content + "\n", host, "secret", command, name, "-").orThrow();
  }

  private static RouteReply awaitReply(String url, Predicate<RouteReply> condition) {
    try {
      cluster.await(url, LIFETIME, () -> get(url).filter(condition).isPresent());
    } catch (AssertionError e) {
      throw new AssertionError(routes(), e);
    }
    return get(url).orElseThrow();
  }

  private static Optional<RouteReply> get(String url) {
    try (RouteClient client = new RouteClient(vertx, host, HttpVersion.HTTP_1_1, roots)) {
      return client.tryGet(url);
    }
  }

  private static BigInteger serial(RouteReply reply) {
    return reply.certificate().getSerialNumber();
  }

  private static String routes() {
    return skep("route", "ls", "-o", "json").orThrow().stdout();
  }

  private static ExecResult skep(String... arguments) {
    return RealCluster.skep(host, IMAGES, arguments);
  }
}
