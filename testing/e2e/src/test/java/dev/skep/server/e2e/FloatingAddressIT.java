package dev.skep.server.e2e;

import static dev.skep.server.e2e.AddressFixture.PORT;
import static dev.skep.server.e2e.RealCluster.skep;
import static dev.skep.server.e2e.RouteFixture.SHOP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ProxyService;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.Repository;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a floating address on three managers with ufw, from a client outside the cluster. No node
 * is marked as down for missing its heartbeats, so no move depends on that.
 */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class FloatingAddressIT {
  /** The limit of a failover on a busy machine. {@link FloatingAddressBenchmark} measures it. */
  private static final Duration MAX_OUTAGE = Duration.ofSeconds(20);

  private static RealCluster cluster;
  private static TestBed bed;
  private static Host outside;
  private static Map<String, String> systemd;
  private static RouteFixture routes;
  private static RouteClient https;
  private static AddressFixture address;

  /** The holder at the start of the test. */
  private Host holder;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    Prerequisites.ensureForFloatingAddresses();
    bed =
        TestBed.builder(directory.resolve("b"))
            .engines(Engines.configuredOr(Engines.MIXED))
            .registry(true)
            .start();
    outside = bed.registry().orElseThrow().host();
    systemd = SimulatedSystemd.install(bed);
    bed.hosts().parallelStream().forEach(RealCluster::enableUfw);
    bed.hosts().forEach(host -> host.setEnvironment(systemd));
    cluster = RealCluster.on(bed);
    bed.hosts().forEach(host -> host.setEnvironment(Map.of()));
    address = new AddressFixture(cluster, "public", bed.spareAddress(1));
    routes = new RouteFixture(cluster, Repository.PACKAGES, Duration.ofDays(90), address.ip());
    https = new RouteClient(routes.vertx(), address.ip(), HttpVersion.HTTP_1_1, routes.roots());
    address.apply().orThrow();
    address.awaitStandbys(2);
    routes.apply("shop", AddressFixture.STACK, "--wait", "--timeout=3m").orThrow();
  }

  @AfterAll
  static void stop() {
    try (TestBed _ = bed) {
      if (routes != null) {
        routes.close();
      }
    }
  }

  @BeforeEach
  void findHolder() {
    holder = recover();
  }

  /** Undoes all faults, waits until every node can serve, and returns the holder. */
  private static Host recover() {
    bed.healAll();
    for (Host host : bed.hosts()) {
      if (!host.isUp()) {
        host.boot();
      } else if (!host.isEngineUp()) {
        host.restartEngine();
      }
      if (!cluster.daemon(host).isAlive()) {
        // The engine must not inherit these variables.
        host.setEnvironment(systemd);
        RealCluster.launchDaemon(host);
        host.setEnvironment(Map.of());
      }
    }
    cluster.await(
        "all managers",
        () -> bed.hosts().stream().allMatch(host -> RealCluster.countNodes(host, "Ready") == 3));
    routes.awaitOnAllNodes(SHOP, _ -> true);
    skep(bed.host(1), "wait", "service", "shop_web", "--timeout=2m").orThrow();
    return address.awaitStandbys(2);
  }

  @Test
  @Order(1)
  void servesPublishedPortAndRouteWithCertificateOrderedThroughIt() throws IOException {
    assertThat(https.get(SHOP).body()).containsIgnoringCase("x-forwarded-for: " + bed.gateway());
    assertThat(routes.acme().orders()).isOne();
    try (Socket socket = AddressClient.connect(address.ip(), PORT)) {
      assertThat(AddressClient.get(socket)).isEqualTo(200);
    }
    assertThat(routes.skep("status").stdout()).contains(address.ip());
    assertThat(holder.exec("ip", "route", "get", outside.address()).text())
        .contains("src " + holder.address() + " ");
  }

  @Test
  @Order(2)
  void furtherIpv4AndIpv6AddressesAreSpreadOverTheOtherNodes() {
    List<Host> hosts = List.of(outside, bed.host(1), bed.host(2), bed.host(3));
    for (Host host : hosts) {
      host.exec(
              "ip",
              "address",
              "add",
              "fd87::1%d/64".formatted(hosts.indexOf(host)),
              "dev",
              "eth0",
              "nodad")
          .orThrow();
    }
    AddressFixture ipv4 = new AddressFixture(cluster, "second", bed.spareAddress(2));
    AddressFixture ipv6 = new AddressFixture(cluster, "third", "fd87::201");
    try {
      ipv4.apply().orThrow();
      ipv6.apply().orThrow();

      assertThat(List.of(holder, ipv4.awaitStandbys(2), ipv6.awaitStandbys(2)))
          .doesNotHaveDuplicates();
      assertThat(address.holders()).containsExactly(holder);
      Host server = ipv6.holders().getFirst();
      assertThat(server.exec("ip", "route", "get", "fd87::10").text()).doesNotContain(ipv6.ip());
      // A process relays IPv6 clients, so the host's firewall applies to them.
      server.exec("ufw", "allow", "443/tcp").orThrow();
      String roots = routes.write("roots.pem", routes.roots()).toString();
      outside
          .exec(
              "curl",
              "-fsS",
              "-m20",
              "--noproxy",
              "*",
              "--cacert",
              roots,
              "--connect-to",
              "::[fd87::201]:",
              SHOP)
          .orThrow();
    } finally {
      ipv4.delete();
      ipv6.delete();
    }
  }

  @Test
  @Order(3)
  void addressOfAnotherMachineOrNodeIsReportedAndTakenOnlyOnceItIsFree() throws IOException {
    checkConflict(outside, 3);
    checkConflict(bed.host(2), 2);
  }

  private static void checkConflict(Host owner, int otherNodes) throws IOException {
    AddressFixture used = new AddressFixture(cluster, "used", bed.spareAddress(otherNodes + 1));
    owner.exec("ip", "address", "add", used.ip() + "/32", "dev", "eth0").orThrow();
    try (AddressMonitor monitor = new AddressMonitor(bed, used.ip())) {
      used.apply().orThrow();

      cluster.await(
          "every other node to report the conflict",
          () ->
              used.view()
                      .findPath("nodes")
                      .valueStream()
                      .filter(node -> node.toString().contains("another machine"))
                      .count()
                  == otherNodes);
      assertThat(routes.skep("status").stdout()).contains("AddressConflict");
      assertThat(monitor.changes()).isEmpty();

      owner.exec("ip", "address", "del", used.ip() + "/32", "dev", "eth0").orThrow();
      used.awaitStandbys(2);
      assertThat(monitor.changes()).isNotEmpty();
    } finally {
      used.delete();
    }
  }

  @Test
  @Order(4)
  void staysDuringRestartOfItsDaemonAndAnElection() throws IOException {
    try (AddressMonitor monitor = new AddressMonitor(bed, address.ip())) {
      assertNoRequestFails(
          "a restart and an election",
          () -> {
            Host leader = cluster.leader(holder);
            cluster.daemon(holder).terminate();
            cluster.daemon(holder).waitFor(RealCluster.TIMEOUT);
            cluster.daemon(leader).kill();
            recover();
          });

      assertThat(monitor.changes()).isEmpty();
    }
  }

  @Test
  @Order(5)
  void leavesBeforeADrainAndDoesNotMoveBack() throws IOException {
    // The connections reach different tasks, so at least one of those keeps running.
    try (Socket first = AddressClient.connect(address.ip(), PORT);
        Socket second = AddressClient.connect(address.ip(), PORT)) {
      assertNoRequestFails(
          "a drain",
          () -> {
            routes.skep("node", "drain", "--timeout=2m", holder.name()).orThrow();
            assertThat(address.holders()).hasSize(1).doesNotContain(holder);
          });
      printOutcome(first);
      printOutcome(second);
    } finally {
      routes.skep("node", "update", "--availability=active", holder.name()).orThrow();
    }
    assertThat(recover()).isNotEqualTo(holder);
  }

  private static void printOutcome(Socket open) {
    long start = System.nanoTime();
    String outcome;
    try {
      outcome = "status " + AddressClient.get(open);
    } catch (IOException e) {
      outcome = e.toString();
    }
    System.out.printf(
        "a request on a connection from before the move: %s after %d ms%n",
        outcome, (System.nanoTime() - start) / 1_000_000);
  }

  @Test
  @Order(6)
  void partitionEndsWithOneHolderThatTheNeighborsKnow() {
    Host second = cluster.otherThan(holder);
    bed.partition(Set.of(holder), Set.of(second, cluster.otherThan(holder, second)));
    cluster.await("a holder on each side", () -> address.holders().size() == 2);
    // The client sends to another machine until the remaining holder announces the address.
    Command.of(
            "ip",
            "neighbor",
            "replace",
            address.ip(),
            "dev",
            bed.name(),
            "lladdr",
            hardwareAddress(outside),
            "nud",
            "reachable")
        .run()
        .orThrow();

    bed.healPartitions();

    cluster.await("one holder", MAX_OUTAGE, () -> address.holders().size() == 1);
    cluster.await(
        "the announcement",
        MAX_OUTAGE,
        () ->
            AddressClient.arpEntry(address.ip())
                .equals(
                    address.holders().stream()
                        .findFirst()
                        .map(FloatingAddressIT::hardwareAddress)));
    cluster.await("the route", () -> https.tryGet(SHOP).isPresent());
  }

  private static String hardwareAddress(Host host) {
    return host.exec("ip", "-brief", "link", "show", "eth0").text().split(" +", -1)[2];
  }

  @Test
  @Order(7)
  void leavesNodeWithoutLink() {
    assertFailover("a link loss", holder::cutLink);

    assertThat(recover()).isNotEqualTo(holder);
  }

  @Test
  @Order(8)
  void leavesNodeWhoseProxyWasKilled() {
    String proxy = RealCluster.containers(holder, ProxyService.NAME).getFirst();

    assertFailover("a killed proxy", () -> holder.docker("kill", proxy).orThrow());
  }

  @Test
  @Order(9)
  void leavesNodeWhoseEngineWasKilled() {
    assertFailover("a killed engine", holder::killEngine);
  }

  @Test
  @Order(10)
  void expiresOnNodeWhoseDaemonAndKeepalivedAreFrozen() {
    try {
      assertFailover(
          "a freeze",
          () -> {
            cluster.daemon(holder).pause();
            holder.signal("keepalived", "STOP");
          });
    } finally {
      holder.signal("keepalived", "CONT");
      cluster.daemon(holder).resume();
    }
  }

  @Test
  @Order(11)
  void leavesBeforeAReboot() {
    assertNoRequestFails(
        "a reboot",
        () -> {
          SimulatedSystemd.shutDown(holder, true);
          assertThat(recover()).isNotEqualTo(holder);
        });
  }

  @Test
  @Order(12)
  void survivesPowerLossWithAndThenWithoutQuorum() {
    Host next = assertFailover("a power loss", holder::killHard);
    cluster.daemon(next).kill();
    Host last = cluster.otherThan(holder, next);
    cluster.await(
        "the loss of the quorum", () -> skep(last, "status").stdout().contains("NoQuorum"));
    assertThat(address.holders()).containsExactly(next);

    holder = next;
    assertFailover("a power loss without a quorum", next::killHard);

    assertThat(recover()).isEqualTo(last);
  }

  @Test
  @Order(13)
  void staysDuringAnUpdateOfTheProxy() throws IOException {
    try (AddressMonitor monitor = new AddressMonitor(bed, address.ip())) {
      assertNoRequestFails(
          "an update of the proxy",
          () -> routes.skep("service", "update", "--force", ProxyService.NAME).orThrow());
      assertThat(monitor.changes()).isEmpty();
    }
  }

  @Test
  @Order(14)
  void leavesBeforeSystemdStopsTheDaemon() {
    assertNoRequestFails(
        "systemctl stop",
        () -> {
          SimulatedSystemd.stopDaemon(holder);
          assertThat(address.holders()).hasSize(1).doesNotContain(holder);
        });
  }

  @Test
  @Order(15)
  void staysOnLockedManagersUntilTheProxyFreezesOrTheNodeIsMarkedDown() throws IOException {
    String proxy = RealCluster.containers(holder, ProxyService.NAME).getFirst();
    String pid = holder.docker("inspect", "-f", "{{.State.Pid}}", proxy).orThrow().text();
    routes.skep("swarm", "update", "--autolock").orThrow();
    String key = routes.skep("swarm", "unlock-key", "-q").orThrow().text();
    Host second = cluster.otherThan(holder);
    List<Host> locked = List.of(holder, second, cluster.otherThan(holder, second));
    try {
      try (AddressMonitor monitor = new AddressMonitor(bed, address.ip())) {
        assertNoRequestFails(
            "a restart without a quorum",
            () -> {
              locked.forEach(host -> cluster.daemon(host).kill());
              cluster.startDaemons();
              cluster.await(
                  "the checks of the new daemons",
                  () ->
                      locked.stream()
                          .allMatch(host ->
                              cluster
                                  .daemon(host)
                                  .logTail(10)
                                  .matches("(?s).*no manager responded.*this node is ready.*")));
            });
        assertThat(monitor.changes()).isEmpty();
      }
      holder.exec("kill", "-STOP", pid).orThrow();
      Host next = address.awaitMoveFrom(holder);
      holder.exec("kill", "-CONT", pid).orThrow();

      List<Host> majority = locked.stream().filter(host -> !host.equals(next)).toList();
      majority.parallelStream()
          .forEach(host -> RealCluster.skepWithInput(key, host, "swarm", "unlock").orThrow());
      cluster.setMissedHeartbeats(majority.getFirst(), RealCluster.DEFAULT_MISSED_HEARTBEATS);
      address.awaitMoveFrom(next);
    } finally {
      holder.exec("kill", "-CONT", pid);
      locked.parallelStream()
          .forEach(host -> RealCluster.skepWithInput(key, host, "swarm", "unlock"));
      cluster.await(
          "autolock to be disabled",
          () -> routes.skep("swarm", "update", "--autolock=false").succeeded());
      cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    }
  }

  @Test
  @Order(16)
  void staysWhenTheLastRouteIsRemovedAndTheFirstIsAdded() throws IOException {
    try (AddressMonitor monitor = new AddressMonitor(bed, address.ip());
        AddressClient port = AddressClient.ofPort(address.ip(), PORT)) {
      try {
        routes.apply("shop", AddressFixture.STACK.replaceAll(" *x-skep.*", "")).orThrow();
        routes
            .skep("delete", "-f", bed.host(1).directory().resolve("ingress.yml").toString())
            .orThrow();
        cluster.await(
            "the proxy's removal",
            () ->
                !routes.skep("service", "inspect", ProxyService.NAME).succeeded()
                    && RealCluster.containers(holder, ProxyService.NAME).isEmpty());
      } finally {
        routes.setPersistConfig(false);
        routes.apply("shop", AddressFixture.STACK).orThrow();
      }
      recover();
      port.assertNoFailures("the published port while the routes change");
      assertThat(monitor.changes()).isEmpty();
    }
  }

  @Test
  @Order(17)
  void forcedRemovalAndSwarmLeaveRemoveAddressAndKeepalived() {
    assertThat(holder.runningProcesses("keepalived")).isNotEmpty();
    Host manager = cluster.otherThan(holder);
    skep(manager, "node", "demote", holder.name()).orThrow();

    Host next =
        assertFailover(
            "a forced removal",
            () ->
                cluster.await(
                    "the removal",
                    () -> skep(manager, "node", "rm", "--force", holder.name()).succeeded()));
    awaitCleanup();

    holder = next;
    assertFailover("swarm leave", () -> skep(holder, "swarm", "leave", "--force").orThrow());
    awaitCleanup();
  }

  private void awaitCleanup() {
    cluster.await("keepalived to exit", () -> holder.runningProcesses("keepalived").isEmpty());
    cluster.await(
        "the removal of its device",
        () -> !holder.exec("ip", "link", "show", "skep-vrrp").succeeded());
  }

  /** Checks that only another node has the address after a fault, and serves. Returns that node. */
  private Host assertFailover(String description, Runnable fault) {
    try (AddressClient route = AddressClient.ofRoute(address.ip(), routes, SHOP);
        AddressClient port = AddressClient.ofPort(address.ip(), PORT)) {
      fault.run();
      Instant start = Instant.now();
      Host next = address.awaitMoveFrom(holder);
      Instant moved = Instant.now();
      route.awaitSuccessAfter(moved);
      port.awaitSuccessAfter(moved);
      System.out.printf(
          "%s: first response after %d ms, only %s had the address after %d ms%n",
          description,
          route.awaitSuccessAfter(start).toMillis(),
          next,
          Duration.between(start, moved).toMillis());
      assertThat(Duration.between(start, Instant.now())).isLessThan(MAX_OUTAGE);
      return next;
    }
  }

  private static void assertNoRequestFails(String description, Runnable operation) {
    try (AddressClient route = AddressClient.ofRoute(address.ip(), routes, SHOP);
        AddressClient port = AddressClient.ofPort(address.ip(), PORT)) {
      operation.run();
      route.assertNoFailures("the route during " + description);
      port.assertNoFailures("the published port during " + description);
    }
  }
}
