package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.Task;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.MetricHistoryView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.StatusView;
import dev.skep.api.wire.rest.TaskUsageView;
import dev.skep.api.wire.rest.UsageView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.http.UnixListener;
import dev.skep.server.leader.git.GitClient;
import dev.skep.server.leader.volume.FakeVolumeTransfer;
import dev.skep.server.ops.NodeEndpoints;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.access.Principal;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.usage.UsageOperations;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the usage API with a manager that can reach itself but not the other node. Each node runs
 * one task.
 */
class UsageApiTest {
  private final Vertx vertx = Vertx.vertx();
  private final InMemoryManager manager = new InMemoryManager();
  private final AtomicInteger requestCount = new AtomicInteger();
  private final Path socket;
  private final DaemonClient client;
  private final Path hangingSocket;
  private boolean hangs;
  private Instant now = Instant.now();

  UsageApiTest(@TempDir Path files) {
    socket = files.resolve("skep.sock");
    hangingSocket = files.resolve("hanging.sock");
    client = new DaemonClient(socket);
  }

  @BeforeEach
  void start() {
    Router router = new NativeApi(vertx, operations()).router();
    UnixListener.listen(vertx, socket, router).await();
  }

  private Operations.Factory operations() {
    NodeEndpoints endpoints = new NodeEndpoints(this::daemon, this::daemon, Optional.empty());
    return Operations.factory(
        vertx,
        manager,
        ImageLookup.none(),
        new GitClient(),
        InMemoryManager.noLogs(vertx),
        endpoints,
        FakeVolumeTransfer.unused(),
        () -> now);
  }

  @AfterEach
  void stop() {
    vertx.close().await();
    manager.close();
  }

  private CompletionStage<EngineAddress> daemon(Id node) {
    requestCount.incrementAndGet();
    if (hangs && !node.equals(InMemoryManager.SELF)) {
      return CompletableFuture.completedStage(EngineAddress.parse("unix://" + hangingSocket));
    }
    return node.equals(InMemoryManager.SELF)
        ? CompletableFuture.completedStage(EngineAddress.parse("unix://" + socket))
        : CompletableFuture.failedStage(new UnreachableException("node node-2 is unreachable"));
  }

  private void startGlobalService() {
    manager.init(InitRequest.defaults()).toCompletableFuture().join();
    client.post(
        "/services",
        new ServiceView.CreateRequest(
            "web:1", List.of(), Map.of("mode", List.of("global")), List.of()));
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() ->
            manager
                    .store()
                    .state()
                    .tasks()
                    .filter(task -> task.status().container() != null)
                    .count()
                == 2);
  }

  private Task taskOn(Id node) {
    return manager.store().state().tasksOnNode(node).findFirst().orElseThrow();
  }

  @Test
  void reportsUsageAndListsUnreachableNodes() {
    startGlobalService();
    UsageView usage = client.get("/usage", UsageView.class);

    assertThat(usage.nodes()).hasSize(1);
    UsageView.Node node = usage.nodes().getFirst();
    assertThat(node.name()).isEqualTo("node-1");
    assertThat(node.cores()).isEqualTo(4);
    assertThat(node.cpu()).isEqualTo(1);
    assertThat(node.disks()).extracting(DiskUsageView.Disk::usedPercent).containsExactly(40);
    assertThat(node.tasks())
        .containsExactly(
            new UsageView.Task(
                taskOn(InMemoryManager.SELF).id().toString(), 0.25, 10_000_000, null, 1000, 0));
    assertThat(usage.missing())
        .containsExactly(
            new UsageView.UnresponsiveNode(
                InMemoryManager.OTHER.toString(), "node-2", "node node-2 is unreachable"));
  }

  @Test
  void reportsDiskUsageOrWhyItIsMissing() {
    startGlobalService();
    assertThat(client.get("/nodes/node-1/disk", DiskUsageView.class).largest())
        .containsExactly(new DiskUsageView.Item("volume", "uploads", 3L << 30, "it holds data"));
    assertThat(client.get("/nodes/node-2/disk", DiskUsageView.class))
        .isEqualTo(DiskUsageView.unavailable("node node-2 is unreachable"));
    assertError("/nodes/x/disk", ErrorResponse.NOT_FOUND);
  }

  @Test
  void timesOutNodeThatStallsMidResponse() {
    startGlobalService();
    UnixListener.listen(
            vertx,
            hangingSocket,
            request -> {
              request.response().setChunked(true).write("{");
              // Trickle data so that an idle timeout never fires.
              vertx.setPeriodic(500, _ -> request.response().write(" "));
            })
        .await();
    hangs = true;
    UsageView usage = client.get("/usage", UsageView.class);
    assertThat(usage.nodes()).extracting(UsageView.Node::name).containsExactly("node-1");
    assertThat(usage.missing())
        .extracting(UsageView.UnresponsiveNode::reason)
        .containsExactly("the node did not report its resource usage within 5 s");
  }

  @Test
  void cachesNodeUsageAcrossRequests() {
    startGlobalService();
    for (int i = 0; i < 10; i++) {
      client.get("/usage", UsageView.class);
    }
    assertThat(requestCount).hasValue(2);
    now = now.plusSeconds(5);
    client.get("/usage", UsageView.class);
    assertThat(requestCount).hasValue(4);
  }

  @Test
  void fetchesTaskHistoryFromItsNode() {
    startGlobalService();
    client.get("/usage", UsageView.class);
    String localTask = taskOn(InMemoryManager.SELF).id().toString();
    TaskUsageView usage = client.get("/tasks/" + localTask + "/usage", TaskUsageView.class);
    assertThat(usage.task()).isEqualTo(localTask);
    assertThat(usage.intervalSeconds()).isEqualTo(10);
    assertThat(usage.samples()).extracting(TaskUsageView.Sample::cpu).containsOnly(0.25);

    assertError(
        "/tasks/" + taskOn(InMemoryManager.OTHER).id() + "/usage", ErrorResponse.NODE_UNREACHABLE);
    assertError("/tasks/x/usage", ErrorResponse.NOT_FOUND);
  }

  private String startServiceWithHistory() {
    startGlobalService();
    String name = manager.store().state().services().findFirst().orElseThrow().meta().name();
    SyntheticHistory.write(
        socket.resolveSibling("history"), List.of(name), "a.test", Duration.ofMinutes(30), now);
    manager.serveHistory(socket.resolveSibling("history"));
    return name;
  }

  private void assertHistoryLacksOtherNode(String service, String reason) {
    MetricHistoryView history =
        client.get("/services/" + service + "/metric-history?range=1h", MetricHistoryView.class);
    assertThat(history.points()).hasSizeBetween(30, 31);
    assertThat(history.missing())
        .containsExactly(
            new UsageView.UnresponsiveNode(InMemoryManager.OTHER.toString(), "node-2", reason));
  }

  @Test
  void metricHistoryNamesUnreachableOldHangingAndDownNodes() {
    String service = startServiceWithHistory();
    assertHistoryLacksOtherNode(service, "node node-2 is unreachable");
    AtomicBoolean responds = new AtomicBoolean(true);
    UnixListener.listen(
            vertx,
            hangingSocket,
            request -> {
              if (responds.getAndSet(false)) {
                request.response().setStatusCode(404).end("{\"code\":\"no-such-route\"}");
              }
            })
        .await();
    hangs = true;
    assertHistoryLacksOtherNode(service, "the node runs an older version of skep; upgrade it");
    assertHistoryLacksOtherNode(service, "the node did not report its metric history within 2 s");
    manager.failNodeUntilDown(InMemoryManager.OTHER);
    assertHistoryLacksOtherNode(service, "the node is down");
  }

  @Test
  void metricHistoryRejectsInvalidRangesAndForeignRoutes() {
    String path = "/services/" + startServiceWithHistory() + "/metric-history";
    for (String range : List.of("x", "59s", "-1h", "169h")) {
      assertThatThrownBy(() -> client.get(path + "?range=" + range))
          .hasMessageContaining("from 1m to 168h");
    }
    assertError(path + "?route=a.test", ErrorResponse.NOT_FOUND);
  }

  @Test
  void damagedHistoryIsReportedWithTheGraphAndInTheStatus() throws IOException {
    startServiceWithHistory();
    Path files = socket.resolveSibling("history");
    Files.writeString(files.resolve("7_" + now.getEpochSecond() + ".samples"), "damaged");
    manager.serveHistory(files);
    MetricHistoryView history = client.get("/nodes/node-1/metric-history", MetricHistoryView.class);
    assertThat(history.points()).isNotEmpty();
    assertThat(history.warnings().getFirst()).contains("node node-1", "is damaged");
    assertThat(client.get("/status", StatusView.class).warnings())
        .extracting(StatusView.Warning::message)
        .contains(history.warnings().getFirst());
  }

  @Test
  void deployerReadsTheHistoryOfOtherStacks() throws IOException {
    String foreign = startServiceWithHistory();
    UsageOperations usage =
        operations()
            .forPrincipal(new Principal("ci", Access.deployer(List.of("shop")), ""))
            .usage();
    assertThat(
            usage
                .serviceHistory(foreign, "", Duration.ofHours(1))
                .toCompletableFuture()
                .join()
                .points())
        .isNotEmpty();
  }

  private void assertError(String path, String code) {
    assertThatThrownBy(() -> client.get(path))
        .isInstanceOfSatisfying(
            DaemonException.class, failure -> assertThat(failure.error().code()).isEqualTo(code));
  }

  @Test
  void rejectsUsageRequestsWhenNodeIsNotInCluster() {
    assertError("/usage", ErrorResponse.NOT_MANAGER);
    assertError("/node/usage", ErrorResponse.NOT_MANAGER);
  }
}
