package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.NotificationTestView;
import dev.skep.api.wire.rest.ServiceView;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests real skepd processes with the simulated runtime on the loopback interface. */
class SkepdIT {
  private static final String SIX_REPLICAS =
      """
      services:
        web:
          image: web:1
          deploy: {replicas: 6}
      """;
  private static final int SERVICE_COUNT = 2_000;

  /**
   * Maximum duration of a timed operation. The limit is generous, so that the tests also pass on a
   * busy machine.
   */
  private static final Duration MAX_DURATION = Duration.ofMinutes(2);

  private static final int SIGTERM_EXIT_CODE = 128 + 15;

  private final Path files;
  private final List<SkepdProcess> daemons = new ArrayList<>();

  SkepdIT(@TempDir Path files) {
    this.files = files;
  }

  /** Prints the daemon logs if a test fails. */
  @RegisterExtension
  final AfterTestExecutionCallback printLogsOnFailure =
      context ->
          context
              .getExecutionException()
              .ifPresent(failure -> daemons.forEach(d -> System.out.println(d.log())));

  @AfterEach
  void close() throws InterruptedException {
    for (SkepdProcess daemon : daemons) {
      daemon.close();
    }
  }

  @Test
  void singleNodeRecoversStateAfterKill() throws Exception {
    SkepdProcess daemon = launch("a");
    eventually().until(daemon::isReady);
    assertThat(daemon.info().state()).isEqualTo("inactive");
    daemon.init();
    daemon.apply("app", SIX_REPLICAS);
    eventually().until(() -> daemon.runningTasks() == 6);
    String token = daemon.token("worker");
    DaemonInfo before = daemon.info();
    String directoryInUse = daemon.runSecondInstance(daemon.data());
    Path other = files.resolve("other");
    String socketInUse = daemon.runSecondInstance(other);

    daemon.kill();
    daemon.restart();

    eventually().until(() -> daemon.isReady() && daemon.info().leader());
    assertThat(daemon.info().nodeId()).isEqualTo(before.nodeId());
    assertThat(daemon.info().clusterId()).isEqualTo(before.clusterId());
    assertThat(daemon.token("worker")).isEqualTo(token);
    eventually().until(() -> daemon.runningTasks() == 6);
    assertThat(daemon.terminate()).isEqualTo(SIGTERM_EXIT_CODE);
    assertThat(daemon.log()).doesNotContain("ERROR").doesNotContain("Exception");
    Path record = daemon.data().resolve("member/node.json");
    Files.writeString(record, "{");
    assertThat(daemon.runSecondInstance(daemon.data()))
        .startsWith("1 skepd: the data directory is corrupt: " + record + " is corrupt");
    assertThat(directoryInUse)
        .startsWith("1 skepd: another skepd (process ")
        .contains("is using the data directory " + daemon.data());
    assertThat(socketInUse)
        .startsWith("1 ")
        .contains("another process is listening on " + daemon.socket);
  }

  @Test
  void startsWithoutEngineAndReportsError() throws Exception {
    SkepdProcess daemon =
        SkepdProcess.launch(
            files.resolve("a"), "--runtime", "docker", "--engine", "unix:///nonexistent/sock");
    daemons.add(daemon);
    eventually().until(daemon::isReady);

    daemon.init();

    assertThat(daemon.info().engineError()).contains("/nonexistent/sock");
    assertThat(daemon.log())
        .contains("tasks cannot run on this node until the engine is reachable");
    eventually().until(() -> daemon.countNodes("disconnected") + daemon.countNodes("down") == 1);
    assertThat(daemon.countNodes("ready")).isZero();
  }

  @Test
  void threeManagersSurviveLeaderLossAndFullOutage() throws Exception {
    SkepdProcess first = launch("a");
    SkepdProcess second = launch("b");
    SkepdProcess third = launch("c");
    eventually().until(() -> first.isReady() && second.isReady() && third.isReady());
    first.init();
    assertThat(second.join(first, "manager")).isEqualTo("manager");
    assertThat(third.join(first, "manager")).isEqualTo("manager");
    second.apply("app", SIX_REPLICAS);
    eventually().until(() -> first.runningTasks() == 6);
    eventually().until(() -> first.countNodes("ready") == 3);

    long killed = System.nanoTime();
    first.kill();
    eventually().until(() -> acceptsWrite(second, "other"));
    System.out.printf(
        "leader killed → write accepted after %d ms%n", (System.nanoTime() - killed) / 1_000_000);
    first.restart();
    eventually().until(() -> first.isReady() && second.countNodes("ready") == 3);

    SkepdProcess leader = second.info().leader() ? second : third;
    SkepdProcess victim = leader == second ? third : second;
    long frozen = System.nanoTime();
    victim.freeze();
    eventually().until(() -> leader.countNodes("down") == 1);
    System.out.printf(
        "host frozen → node down after %d ms%n", (System.nanoTime() - frozen) / 1_000_000);
    eventually().until(() -> leader.runningTasks() >= 6);
    System.out.printf(
        "host frozen → replacements running after %d ms%n",
        (System.nanoTime() - frozen) / 1_000_000);

    for (SkepdProcess daemon : daemons) {
      daemon.kill();
    }
    for (SkepdProcess daemon : daemons) {
      daemon.restart();
    }
    eventually()
        .until(() ->
            daemons.stream().allMatch(SkepdProcess::isReady) && third.countNodes("ready") == 3);
    eventually().until(() -> third.runningTasks() >= 6);
  }

  @Test
  void heartbeatsContinueWhileAReceiverHangsAndEndWithTheQuorum() throws Exception {
    AtomicInteger heartbeats = new AtomicInteger();
    HttpServer monitor =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    monitor.createContext(
        "/",
        request -> {
          heartbeats.incrementAndGet();
          request.sendResponseHeaders(204, -1);
          request.close();
        });
    monitor.start();
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      SkepdProcess leader = launch("a");
      SkepdProcess follower = launch("b");
      eventually().until(() -> leader.isReady() && follower.isReady());
      leader.init();
      follower.join(leader, "manager");
      eventually().until(() -> leader.countNodes("ready") == 2);
      follower.applyAt(
          "/sets/alerts",
          """
          apiVersion: skep.dev/v1
          kind: Notification
          metadata: {name: mail}
          spec:
            email: {host: 127.0.0.1, port: %d, from: a@b, to: [a@b]}
            heartbeat: {url: "http://127.0.0.1:%d/", interval: 5s}
          """
              .formatted(silent.getLocalPort(), monitor.getAddress().getPort()));

      NotificationTestView test =
          RecordMapper.read(
              follower.api.post("/notifications/mail/test"), NotificationTestView.class);

      assertThat(test.results().getFirst().problem()).contains("did not respond within 20 s");
      assertThat(test.results().getLast().problem()).isEmpty();
      assertThat(heartbeats).hasValueGreaterThan(3);
      assertThat(leader.log()).doesNotContain("ERROR");

      follower.kill();
      eventually().until(() -> !leader.info().leader());
      int last = heartbeats.get();
      eventually().during(Duration.ofSeconds(6)).until(() -> heartbeats.get() == last);
      follower.restart();
      eventually().until(() -> heartbeats.get() > last);
    } finally {
      monitor.stop(0);
    }
  }

  private static String largeStack(int services, int version) {
    StringBuilder text = new StringBuilder("services:\n");
    for (int i = 0; i < services; i++) {
      text.append(
          """
            s%1$d:
              image: registry.example/team/app-%1$d:%2$d
              environment: {URL: "http://s%1$d.example.test/path"}
              ports: [{target: 80, mode: host}]
              deploy: {replicas: %3$d, labels: [team=blue]}
          """
              .formatted(i, version, i % 2));
    }
    // Each service needs a virtual IP, and a default-sized network has only 253 addresses.
    return text.append("networks: {default: {ipam: {config: [{subnet: 10.64.0.0/16}]}}}\n")
        .toString();
  }

  private static long countServiceChanges(ChangeReport changes, String action) {
    return changes.changes().stream()
        .filter(change -> change.kind().equals("service") && change.action().equals(action))
        .count();
  }

  @Test
  void appliesThousandsOfServicesInOneRequest() throws Exception {
    SkepdProcess daemon = launch("a");
    eventually().until(daemon::isReady);
    daemon.init();
    long start = System.nanoTime();

    ChangeReport created = daemon.apply("app", largeStack(SERVICE_COUNT, 1));
    assertThat(countServiceChanges(created, "created")).isEqualTo(SERVICE_COUNT);
    ChangeReport again = daemon.apply("app", largeStack(SERVICE_COUNT, 1));
    assertThat(countServiceChanges(again, "unchanged")).isEqualTo(SERVICE_COUNT);
    ChangeReport updated = daemon.apply("app", largeStack(SERVICE_COUNT, 2));
    assertThat(countServiceChanges(updated, "updated")).isEqualTo(SERVICE_COUNT);

    Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
    System.out.printf(
        "%d services created, reapplied unchanged and updated in %d ms%n",
        SERVICE_COUNT, elapsed.toMillis());
    assertThat(elapsed).isLessThan(MAX_DURATION);
    assertThat(daemon.api.list("/services", ServiceView.class)).hasSize(SERVICE_COUNT);
    eventually().until(() -> daemon.runningTasks() >= SERVICE_COUNT / 2);
  }

  private static boolean acceptsWrite(SkepdProcess daemon, String stack) {
    try {
      daemon.apply(stack, SIX_REPLICAS.replace("6", "1"));
      return true;
    } catch (RuntimeException e) {
      return false;
    }
  }

  private SkepdProcess launch(String name) throws IOException {
    SkepdProcess daemon = SkepdProcess.launch(files.resolve(name));
    daemons.add(daemon);
    return daemon;
  }

  private static ConditionFactory eventually() {
    // A daemon that has just started may briefly reject requests.
    return await()
        .ignoreExceptions()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(50));
  }
}
