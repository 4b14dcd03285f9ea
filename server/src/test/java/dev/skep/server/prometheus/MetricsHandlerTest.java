package dev.skep.server.prometheus;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.testbed.ReservedPorts;
import io.prometheus.metrics.core.metrics.Gauge;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.URLConnection;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the metrics endpoint on its dedicated port. */
class MetricsHandlerTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final Vertx vertx = Vertx.vertx();
  private final PrometheusRegistry registry = new PrometheusRegistry();
  private volatile Optional<ClusterState> state = Optional.empty();
  private volatile boolean manager;
  private final ScrapeTargets targets = new ScrapeTargets(vertx, () -> state, () -> manager);
  private final MetricsHandler handler = new MetricsHandler(vertx, registry, targets);
  private final int port = ReservedPorts.reserve();

  @BeforeEach
  void registerMetric() {
    Gauge.builder().name("answer").register(registry).set(42);
  }

  @AfterEach
  void close() {
    vertx.close().await();
  }

  private static ConditionFactory eventually() {
    return await().ignoreExceptions().atMost(Duration.ofSeconds(60));
  }

  private byte[] fetchMetrics(String encoding) throws IOException {
    URLConnection connection =
        URI.create("http://127.0.0.1:" + port + MetricsHandler.PATH).toURL().openConnection();
    connection.setRequestProperty("Accept-Encoding", encoding);
    return connection.getInputStream().readAllBytes();
  }

  private boolean servesMetrics() throws IOException {
    return new String(fetchMetrics("identity"), UTF_8).contains("answer 42.0\n");
  }

  @Test
  void gzipResponseMatchesUncompressedResponse() throws IOException {
    handler.listen("127.0.0.1", port);
    eventually().until(this::servesMetrics);
    try (var text = new GZIPInputStream(new ByteArrayInputStream(fetchMetrics("gzip")))) {
      assertThat(text.readAllBytes()).isEqualTo(fetchMetrics("identity"));
    }
  }

  private HttpResponse<String> get(String path) throws IOException, InterruptedException {
    URI address = URI.create("http://127.0.0.1:" + port + path);
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  private static ClusterState cluster(Node... nodes) {
    return with(ClusterState.EMPTY, Stream.of(nodes).<Mutation>map(Mutation.Put::new).toList());
  }

  private static ClusterState with(ClusterState state, List<Mutation> mutations) {
    Transaction all = Transaction.of(Samples.id("tx" + state.revision()), mutations);
    return state.apply(new LogEntry(all, Instant.EPOCH)).state();
  }

  @Test
  void onlyManagersWithQuorumServeScrapeTargets() throws Exception {
    handler.listen("127.0.0.1", port);
    eventually().until(this::servesMetrics);
    assertThat(get("/targets").statusCode()).as("a worker has no node list").isEqualTo(503);
    assertThat(get("/targets").body()).contains("request the node list from a manager");
    manager = true;
    assertThat(get("/targets").statusCode())
        .as("a manager without quorum has no node list")
        .isEqualTo(503);
    assertThat(get("/targets").body())
        .startsWith("the node list is unavailable: this manager")
        .doesNotContain("request the node list from a manager");
    Node withoutAddress = Samples.node("new").withStatus(Node.Status.unknown());
    Node ipv6Node = Samples.node("far").withStatus(new Node.Status(Node.State.DOWN, "", "fd00::7"));
    state = Optional.of(cluster(Samples.node("one"), ipv6Node, withoutAddress));

    HttpResponse<String> response = get("/targets");
    assertThat(response.headers().firstValue("Content-Type")).hasValue("application/json");
    JsonNode groups = JsonMapper.shared().readTree(response.body());
    assertThat(groups.findValuesAsString("__meta_skep_node_state"))
        .containsExactlyInAnyOrder("ready", "down");
    assertThat(response.body()).contains("[\"10.0.0.1:" + port + "\"]", "[\"[fd00::7]:" + port);

    assertThat(get("/targets?port=9100").body()).contains("\"10.0.0.1:9100\"");
    assertThat(get("/targets?port=70000").statusCode()).isEqualTo(400);
    assertThat(get("/elsewhere").body())
        .isEqualTo("not found: only GET /metrics and GET /targets are supported\n");
  }

  @Test
  void cachesTargetsUntilNodesChange() {
    ClusterState before = cluster(Samples.node("one"));
    Buffer first = targets.respond(before, "9377");
    ClusterState busy = with(before, Samples.create(Samples.spec("web", 1)));
    assertThat(targets.respond(busy, "9377")).isSameAs(first);

    for (int port = 1; port <= 2 * ScrapeTargets.MAX_CACHED_RESPONSES; port++) {
      assertThat(targets.respond(busy, "" + port).toString()).contains("\"10.0.0.1:" + port + "\"");
    }
    ClusterState larger = with(busy, List.of(new Mutation.Put(Samples.node("two"))));
    assertThat(JsonMapper.shared().readTree(targets.respond(larger, "8").toString())).hasSize(2);
  }

  @Test
  void retriesWhenAddressIsInUse() throws IOException {
    try (var _ = new ServerSocket(port, 1, LOOPBACK)) {
      handler.listen("127.0.0.1", port);
    }
    eventually().until(this::servesMetrics);
  }

  @Test
  void closesOldestConnectionWhenLimitIsExceeded() throws IOException {
    handler.listen("127.0.0.1", port);
    eventually().until(this::servesMetrics);
    List<Socket> open = new ArrayList<>();
    try {
      for (int i = 0; i < 2 * MetricsHandler.MAX_CONNECTIONS; i++) {
        open.add(new Socket(LOOPBACK, port));
      }
      // This timeout expires long before the server would close the connection as idle.
      open.getFirst().setSoTimeout(60_000);
      assertThat(open.getFirst().getInputStream().read()).isEqualTo(-1);
      assertThat(servesMetrics()).as("other clients are still served").isTrue();
    } finally {
      for (Socket socket : open) {
        socket.close();
      }
    }
  }
}
