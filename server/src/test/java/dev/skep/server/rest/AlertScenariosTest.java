package dev.skep.server.rest;

import static dev.skep.server.rest.InMemoryManager.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.DashboardSpec;
import dev.skep.api.model.Event;
import dev.skep.api.model.Node;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.Standbys;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.alert.AlertTask;
import dev.skep.server.leader.alert.ProblemSource;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.LeaderTaskRunner;
import dev.skep.server.leader.runtime.TermContext;
import dev.skep.server.leader.runtime.TestLeader;
import dev.skep.server.leader.volume.FailoverTask;
import dev.skep.server.leader.volume.FakeVolumeStore;
import dev.skep.server.leader.volume.StandbyCopies;
import dev.skep.server.leader.webhook.NotificationTask;
import dev.skep.server.ops.access.Principal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests alerts from the manifest to a receiver, with the real controllers and status, in virtual
 * time.
 */
class AlertScenariosTest {
  private static final String NOTIFICATION =
      """
      apiVersion: skep.dev/v1
      kind: Notification
      metadata: {name: chat}
      spec: {alerts: true, kinds: [node, service, volume], names: ["*"], url: "http://127.0.0.1:%d/"}
      """;
  private static final String SHOP =
      """
      name: shop
      volumes: {data: {name: data}}
      services:
        db:
          image: "db:1"
          volumes: ["data:/data"]
          x-skep: {standby: {every: 10s}, routes: [{host: shop.example, port: 80, tls: none}]}
      """;

  private final CliFixture cli;
  private final InMemoryManager manager;
  private final HttpServer receiver;
  private final NotificationTask delivery;
  private final AlertTask alerts;
  private final List<String> received = new CopyOnWriteArrayList<>();
  private volatile Predicate<String> accepts = _ -> true;

  AlertScenariosTest(@TempDir Path directory) throws IOException {
    cli = new CliFixture(directory);
    manager = cli.manager();
    ProblemSource status = manager.operations(cli.vertx()).forPrincipal(Principal.METRICS).status();
    alerts = new AlertTask(() -> status, manager.clock());
    delivery = new NotificationTask(cli.vertx(), HttpProxySettings.NONE, manager.clock());
    receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    receiver.createContext("/", this::receive);
    receiver.start();
    cli.write("chat.yml", NOTIFICATION.formatted(receiver.getAddress().getPort()));
  }

  private void receive(HttpExchange request) throws IOException {
    try (request) {
      String body = new String(request.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
      request.sendResponseHeaders(accepts.test(body) && received.add(body) ? 204 : 400, -1);
    }
  }

  @AfterEach
  void stop() {
    delivery.close();
    receiver.stop(0);
    cli.close();
  }

  private ClusterState state() {
    return manager.store().state();
  }

  /** Runs new activities for some time, as a new leader does. */
  private void lead(int seconds) throws InterruptedException {
    TermContext context = TestLeader.contextOf(manager.cluster());
    List<LeaderTask.Activity> activities =
        Stream.<LeaderTask<Id>>of(alerts, delivery)
            .flatMap(task -> task.keys(state()).stream().map(key -> task.start(key, context)))
            .toList();
    for (int time = 0; time < seconds; time += 5) {
      manager.skipTime(Duration.ofSeconds(5));
      for (LeaderTask.Activity activity : activities) {
        activity.step();
      }
    }
  }

  @Test
  void lossOfAManagerWithADatabaseSendsThreeMessages() throws Exception {
    manager.joinManager("node-3", "10.0.0.3");
    Id lost = manager.joinManager("node-4", "10.0.0.4");
    deployDatabase(lost);
    cli.runOk("apply", "-f", "chat.yml");
    Cluster cluster = state().cluster().orElseThrow();
    manager.commit(
        new Mutation.Put(Samples.backup("nightly", "data")),
        new Mutation.Put(
            cluster.withSpec(
                cluster
                    .spec()
                    .withDashboard(new DashboardSpec(2443, List.of("skep.example"), "", "")))));
    cli.write("password", "hunter2");
    cli.runOk("secret", "create", "password", "password");

    manager.failNodeUntilDown(lost);
    setReachable(lost, false);
    for (int term = 0; term < 8; term++) {
      lead(10);
    }
    assertThat(received)
        .singleElement()
        .asString()
        .contains(
            "node node-4 is degraded (Down)",
            "QuorumAtRisk",
            "shop_db",
            "route shop.example",
            "nightly",
            "Remedy: run '",
            "https://skep.example:2443/#/node/" + lost);
    lead(300);
    try (LeaderTaskRunner _ =
        manager.run(new FailoverTask(manager::volumes, manager.standbyCopies()))) {
      cli.runOk("volume", "failover", "--force", "--detach", "data");
      Polling.until(() -> {
        manager.skipTime(Duration.ofMillis(200));
        return state()
            .tasksOnNode(SELF)
            .anyMatch(task -> VolumeUse.follows(state(), task, "data") && task.isServing());
      });
    }
    lead(600);
    manager.changeSession(lost, it -> it.withLeaseExpiry(state().time().plus(Duration.ofDays(1))));
    setReachable(lost, true);
    lead(30);
    for (int round = 0; round < 40; round++) {
      commitRound(InMemoryManager.OTHER);
      lead(10);
    }
    assertThat(received)
        .satisfiesExactly(
            it -> assertThat(it).contains("[FIRING]"),
            it -> assertThat(it).contains("[NOTICE] volume data", "later writes are missing"),
            it -> assertThat(it).contains("[RESOLVED] node node-4").doesNotContain("remain"));
  }

  private void setReachable(Id id, boolean reachable) {
    Node node = state().node(id).orElseThrow();
    manager.commit(
        new Mutation.Put(
            node.withManager(Objects.requireNonNull(node.manager()).withReachable(reachable))));
  }

  private void deployDatabase(Id node) throws IOException, RuntimeFailure {
    byte[] rows = FakeVolumeStore.archive("rows", _ -> {});
    manager.volumes(node).put("data", rows);
    Polling.until(() -> state().node(node).orElseThrow().description().hasLocalVolume("data"));
    cli.write("shop.yml", SHOP);
    cli.runOk("apply", "-f", "shop.yml");
    cli.runOk("wait", "stack", "shop");
    Standby.Round round = commitRound(SELF);
    manager
        .volumes(SELF)
        .createCopy(manager.volumes(node).inspect("data").orElseThrow(), round.copy().id());
    manager
        .volumes(SELF)
        .putRound("data", new StandbyCopies.Round(round.capture(), round.capturedAt()), rows);
  }

  private Standby.Round commitRound(Id node) {
    Volume volume = state().volumeByName("data").orElseThrow();
    Standby.Copy copy =
        Standbys.newCopy(volume, node, state().node(node).orElseThrow().meta().name(), node);
    Standby.Round round =
        new Standby.Round(copy, Samples.id("round"), manager.clock().instant(), Duration.ZERO, 0);
    manager.commit(
        new Mutation.Put(volume.withStandby(Standby.NONE.withTarget(copy).withLatest(round))));
    return round;
  }

  @Test
  void releaseThatFailsItsProbationSendsOneAlert() throws Exception {
    cli.runOk("apply", "-f", "chat.yml");
    for (int version = 1; version <= 2; version++) {
      cli.write(
          "app.yml",
          "name: app\nservices: {web: {image: 'web:%d', deploy: {update_config: {monitor: 10ms}}}}"
              .formatted(version));
      cli.runOk("apply", "-f", "app.yml");
      lead(20);
    }

    manager.crashImage("web:2");
    lead(900);

    assertThat(received)
        .singleElement()
        .asString()
        .contains("[FIRING] service app_web", "RolledBack", "during probation");
  }

  @Test
  void crashLoopHasEventsAndReachesALaterNotificationOnce() throws Exception {
    cli.runOk("service", "create", "--detach", "--name", "web", "web:1");
    lead(30);
    manager.crashImage("web:1");
    lead(120);
    cli.runOk("apply", "-f", "chat.yml");
    lead(600);
    assertThat(received).singleElement().asString().contains("service web is degraded (CrashLoop)");
    manager.repairImage("web:1");
    lead(900);
    assertThat(received).hasSize(2).last().asString().contains("[RESOLVED] service web");
    assertThat(state().events().map(Event::reason)).containsOnlyOnce("Degraded", "Recovered");
  }

  @Test
  void rejectedAlertIsKeptAndBlocksNoOther() throws Exception {
    accepts = body -> !body.contains("CrashLoop");
    cli.runOk("apply", "-f", "chat.yml");
    cli.runOk("service", "create", "--detach", "--name", "web", InMemoryManager.BROKEN_IMAGE);
    lead(300);
    assertThat(cli.runOk("describe", "notification", "chat")).contains("400");
    manager.failNodeUntilDown(manager.join("node-3"));
    lead(200);
    assertThat(received).singleElement().asString().contains("node-3");
    accepts = _ -> true;
    lead(70);
    assertThat(received).hasSize(2).last().asString().contains("CrashLoop");
  }
}
