package dev.skep.server.e2e;

import static dev.skep.server.e2e.GuestCluster.FAST;
import static dev.skep.server.e2e.GuestCluster.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.e2e.GuestCluster.Container;
import dev.skep.testbed.GuestHost;
import dev.skep.testbed.ReservedPorts;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.net.DatagramSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests the deb on Debian's kernel, with systemd, IPVS, WireGuard, cgroup v2 and AppArmor.
 *
 * <p>All tests use the same stacks, because an emulated guest needs up to a minute for each new
 * task. No test depends on another one, but those that disrupt the guest run last.
 */
@Tag("scenario")
@TestMethodOrder(OrderAnnotation.class)
class GuestHostIT {
  private static final int DISRUPTIVE = Order.DEFAULT + 1;

  private static final List<String> NODES = List.of(GuestHost.NAME, "node-1", "node-2");

  /** The number of requests that reach the task on each node twice. */
  private static final int TWO_ROUNDS = 2 * NODES.size();

  private static final int MESH_PORT = 8080;
  private static final int CLIENT_IP_PORT = 8081;
  private static final String SECRET = "correct horse";
  private static final String WIREGUARD = "nsenter --net=/run/skep/networks/wireguard wg show all ";

  /** Timeout for a request that is repeated if it fails. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  /** Timeout for a request that must not fail, however busy the guest is. */
  private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(30);

  /** A lease that an emulated daemon can renew in time. */
  private static final Duration LEASE = Duration.ofSeconds(60);

  /** After the first success, the health check does not run again, because it is slow. */
  private static final String APP =
      """
      name: app
      services:
        web:
          image: ${PROBE_IMAGE}
          hostname: "v%d-{{.Node.Hostname}}"
          ports:
            - 8080:80
            - 8080:80/udp
            - {published: 8081, target: 80, x-skep: {preserve_client_ip: true}}
          networks: {default: {aliases: [plain]}, secure: {aliases: [encrypted]}}
          secrets: [{source: password, uid: "1000", mode: 0400}]
          healthcheck:
            test: [CMD, nc, 127.0.0.1, "80", -e, "true"]
            start_interval: 10s
            interval: 2h
            timeout: 2m
          deploy:
            mode: global
            update_config: {order: start-first, parallelism: 0, monitor: 1s}
            restart_policy: {delay: 0s}
          x-skep: {routes: ["app.internal:80"]}
        client:
          image: ${PROBE_IMAGE}
          command: skep-pause
          networks: [default, secure]
          deploy:
            placement: {constraints: [node.hostname == guest]}
            resources: {limits: {cpus: "0.2", memory: 32M, pids: 50}}
      networks:
        secure: {driver_opts: {encrypted: ""}}
      secrets:
        password: {file: ./password}
      """;

  private static final String OTHER =
      """
      name: other
      services:
        web:
          image: ${PROBE_IMAGE}
          hostname: other
          deploy: {placement: {constraints: [node.hostname == guest]}}
      """;

  private static GuestCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster = GuestCluster.start(directory);
    cluster.write("password", SECRET);
    cluster.applyIngress();
    cluster.apply(APP.formatted(1));
    cluster.apply(OTHER);
    awaitStacks();
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void installedDaemonLoadsIpvsAndWireGuardModules() {
    assertThat(cluster.root("systemctl is-enabled skepd; systemctl is-active skepd"))
        .isEqualTo("enabled\nactive");
    assertThat(cluster.root("ls /sys/module").lines()).contains("ip_vs", "wireguard");
    assertThat(cluster.root("journalctl --unit skepd --grep 'load balancer'"))
        .contains("service load balancer: IPVS");
  }

  @ParameterizedTest
  @ValueSource(strings = {"app_client", "app_web"})
  void virtualIpIsRoundRobinFromContainer(String service) {
    Container container = cluster.container(service);

    awaitRoundRobin(() -> cluster.probe(container, "tcp %d 80 plain".formatted(TWO_ROUNDS)));
    awaitRoundRobin(() -> cluster.probe(container, "udp %d 80 plain".formatted(TWO_ROUNDS)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"tcp", "udp"})
  void publishedPortIsRoundRobinFromGuestAndItsContainers(String protocol) {
    Container client = cluster.container("app_client");
    Container web = cluster.container("app_web");
    String requests = "%s %d %d ".formatted(protocol, TWO_ROUNDS, MESH_PORT);

    awaitRoundRobin(() -> cluster.probeFromHost(web, requests + guestAddress()));
    awaitRoundRobin(() -> cluster.probeFromHost(web, requests + "127.0.0.1"));
    awaitRoundRobin(() -> cluster.probe(client, requests + guestAddress()));
    awaitRoundRobin(() -> cluster.probe(web, requests + guestAddress()));
  }

  @Test
  void publishedPortIsRoundRobinFromOutside() {
    awaitRoutingMesh();
  }

  @Test
  void publishedPortRespondsOnIpv6Loopback() {
    assertThat(cluster.root("curl -fsS -m 60 'http://[::1]:%d/'".formatted(MESH_PORT)))
        .matches("v\\d-.*");
  }

  /** By default, IPVS can drop the SYN of such a connection, which delays it by a second. */
  @Test
  void reusedSourcePortIsNotDelayed() throws IOException {
    int port = ReservedPorts.reserve();
    ProbeClient client = throughGuest(LOAD_TIMEOUT);

    cluster.eventually(
        FAST,
        () -> {
          for (int request = 0; request < TWO_ROUNDS; request++) {
            long begin = System.nanoTime();
            assertThat(client.tcpFrom(port)).doesNotStartWith(ProbeClient.FAILED);
            assertThat(Duration.ofNanos(System.nanoTime() - begin))
                .isLessThan(Duration.ofSeconds(1));
          }
        });
  }

  /** The first size fits the hosts' MTU but not the overlay's. The others arrive in fragments. */
  @ParameterizedTest
  @ValueSource(ints = {1_472, 1_473, 20_000})
  void largeDatagramReachesEveryTask(int bytes) {
    for (ProbeClient client : throughGuestAndManager(REQUEST_TIMEOUT)) {
      cluster.eventually(
          FAST,
          () -> {
            List<String> responses = twoRounds(() -> client.udp(bytes));
            assertRoundRobin(responses);
            assertThat(responses).allMatch(response -> response.endsWith(" " + bytes));
          });
    }
  }

  @Test
  void serviceNameResolvesToVirtualIpAndTasksNameToTasks() {
    Container client = cluster.container("app_client");

    cluster.eventually(
        FAST,
        () -> {
          List<String> tasks = cluster.probe(client, "resolve tasks.web");
          assertThat(nodes(cluster.probe(client, "tcp 1 80 " + String.join(" ", tasks))))
              .containsExactlyInAnyOrderElementsOf(NODES);
          assertThat(cluster.probe(client, "resolve web"))
              .hasSize(1)
              .doesNotContainAnyElementsOf(tasks);
        });
  }

  @Test
  void secretIsOnTmpfsWithItsOwnerAndMode() {
    assertSecret();
  }

  @Test
  void preserveClientIpAppliesOnlyToOutsideClients() {
    ProbeClient outside = new ProbeClient(guestAddress(), CLIENT_IP_PORT, LOAD_TIMEOUT);
    Container client = cluster.container("app_client");
    String requests = "tcp %d %d %s".formatted(TWO_ROUNDS, CLIENT_IP_PORT, guestAddress());

    assertThat(twoRounds(outside::tcp))
        .allMatch(response -> response.contains("-guest " + cluster.outsideAddress() + " "));
    awaitRoundRobin(() -> cluster.probeFromHost(client, requests));
    awaitRoundRobin(() -> cluster.probe(client, requests));
  }

  @Test
  void encryptedNetworkUsesKernelWireGuard() {
    assertEncryptedNetwork();
  }

  @Test
  void stacksCannotReachEachOther() {
    assertIsolation();
  }

  @Test
  void routeServesHttp2WithCertificateOfClusterCa() {
    awaitRoute(guestAddress());
  }

  @Test
  void limitsAreSetInCgroupAndTopShowsThrottledUsage() {
    String cgroup = cluster.container("app_client").cgroup();
    assertThat(cluster.root("cd %s; cat cpu.max memory.max pids.max".formatted(cgroup)).lines())
        .containsExactly("20000 100000", Integer.toString(32 << 20), "50");

    String loop =
        cluster.root(
            "(while :; do :; done) &> /dev/null & echo $! | tee %s/cgroup.procs".formatted(cgroup));
    try {
      cluster.eventually(
          FAST,
          () -> {
            JsonNode usage = new JsonMapper().readTree(cluster.skep("top", "-o", "json"));
            assertThat(usage.findParents("memoryLimitBytes"))
                .filteredOn(task -> task.path("memoryLimitBytes").asLong(0) == 32 << 20)
                .singleElement()
                .satisfies(task -> assertThat(task.path("cpu").asDouble()).isBetween(0.17, 0.23));
          });
    } finally {
      cluster.root("kill -9 " + loop);
    }
  }

  @Test
  void taskThatExceedsItsMemoryLimitReportsIt() {
    cluster.apply(
        """
        name: memory
        services:
          dd:
            image: ${PROBE_IMAGE}
            command: dd if=/dev/zero of=/dev/null bs=100M
            network_mode: none
            deploy:
              placement: {constraints: [node.hostname == guest]}
              resources: {limits: {memory: 32M}}
              restart_policy: {condition: none}
        """);
    try {
      cluster.eventually(
          SLOW,
          () ->
              assertThat(cluster.skep("service", "ps", "--no-trunc", "memory_dd"))
                  .contains("out of memory (limit: 32 MiB)"));
    } finally {
      cluster.skep("stack", "rm", "memory");
    }
  }

  @Test
  void tasksRunUnderAppArmorWithoutDenials() {
    assertThat(
            cluster.root("cat /proc/%d/attr/current".formatted(cluster.container("app_web").pid())))
        .isEqualTo("docker-default (enforce)");
    assertThat(cluster.root("journalctl --output cat _TRANSPORT=kernel _TRANSPORT=audit").lines())
        .anyMatch(line -> line.contains("apparmor=\"STATUS\""))
        .noneMatch(line -> line.contains("apparmor=\"DENIED\""));
  }

  /** udev replaces the random MAC address of each new device, possibly after skep has read it. */
  @Test
  void networkWorksWithDevicesThatUdevHasConfigured() {
    assertThat(
            cluster
                .root(
                    "udevadm info --query property --property ID_NET_LINK_FILE /sys/class/net/skep-{lb,in,vx}*")
                .lines()
                .filter(line -> !line.isEmpty()))
        .hasSizeGreaterThanOrEqualTo(3)
        .allMatch(line -> line.endsWith("/99-default.link"));
    awaitRoutingMesh();
  }

  @Test
  @Order(DISRUPTIVE)
  void startFirstUpdateFailsNoRequest() throws IOException {
    awaitRoutingMesh();
    Container old = cluster.container("app_web");
    List<Supplier<String>> requests = new ArrayList<>();
    for (ProbeClient client : throughGuestAndManager(LOAD_TIMEOUT)) {
      requests.addAll(List.of(client::tcp, () -> client.udp(1)));
    }
    ProbeClient client = throughGuest(REQUEST_TIMEOUT);
    try (DatagramSocket fixedPort = new DatagramSocket()) {
      assertThat(throughGuest(LOAD_TIMEOUT).udpFrom(fixedPort, 1)).startsWith("v1-");

      List<String> responses =
          ProbeClient.during(
              requests,
              () -> {
                cluster.apply(APP.formatted(2));
                awaitStacks();
                // The old tasks can still be draining.
                cluster.eventually(
                    SLOW, () -> assertThat(cluster.container("app_web")).isNotEqualTo(old));
              });

      assertNoFailures(responses);
      assertThat(twoRounds(throughGuest(LOAD_TIMEOUT)::tcp))
          .allMatch(each -> each.startsWith("v2-"));
      cluster.eventually(FAST, () -> assertThat(client.udpFrom(fixedPort, 1)).startsWith("v2-"));
    }
  }

  @Test
  @Order(DISRUPTIVE)
  void floatingAddressServesOnGuestAndMovesToAnotherNode() {
    AddressFixture address = cluster.floatingAddress();
    String show = "ip address show to " + address.ip();
    ProbeClient mesh = new ProbeClient(address.ip(), MESH_PORT, REQUEST_TIMEOUT);
    address.apply("node.hostname == guest").orThrow();
    try {
      cluster.eventually(SLOW, () -> assertThat(cluster.root(show)).isNotEmpty());

      awaitRoundRobin(() -> twoRounds(mesh::tcp));
      awaitRoundRobin(() -> twoRounds(() -> mesh.udp(1)));
      awaitRoute(address.ip());
      assertThat(new ProbeClient(address.ip(), CLIENT_IP_PORT, LOAD_TIMEOUT).tcp())
          .contains("-guest " + cluster.outsideAddress() + " ");

      address.apply("node.hostname == node-1").orThrow();

      cluster.eventually(FAST, () -> assertThat(cluster.root(show)).isEmpty());
      awaitRoundRobin(() -> twoRounds(mesh::tcp));
      assertThat(address.holders()).containsExactly(cluster.manager());
    } finally {
      address.delete();
    }
  }

  @Test
  @Order(DISRUPTIVE)
  void killedTaskIsReplaced() {
    Container killed = cluster.container("app_web");

    cluster.root("kill -9 " + killed.pid());

    cluster.eventually(SLOW, () -> assertRoundRobin(twoRounds(throughGuest(REQUEST_TIMEOUT)::tcp)));
    assertThat(cluster.container("app_web").id()).isNotEqualTo(killed.id());
    awaitStacks();
  }

  @ParameterizedTest
  @Order(DISRUPTIVE)
  @ValueSource(strings = {"ipvsadm --clear", "nft flush ruleset"})
  void loadBalancersAreRepaired(String command) {
    Container client = cluster.container("app_client");

    cluster.root(
        "for each in /run/skep/networks/[0-9]*; do nsenter --net=$each %s; done"
            .formatted(command));

    awaitRoutingMesh();
    awaitRoundRobin(() -> cluster.probe(client, "tcp %d 80 plain".formatted(TWO_ROUNDS)));
  }

  @Test
  @Order(DISRUPTIVE)
  void watchdogKillsSingletonWhileDaemonAndEngineAreFrozen() {
    cluster.apply(
        """
        name: fenced
        services:
          db:
            image: ${PROBE_IMAGE}
            command: skep-pause
            network_mode: none
            deploy: {placement: {constraints: [node.hostname == guest]}}
            x-skep: {singleton: true, singleton_lease: %ds}
        """
            .formatted(LEASE.toSeconds()));
    try {
      cluster.skep("wait", "stack", "fenced", "--timeout", SLOW.toSeconds() + "s");
      String seconds =
          cluster.root(
              """
              populated() { grep -qs 'populated 1' %s/cgroup.events; }
              populated
              daemons=$(systemctl show --value --property MainPID skepd docker)
              trap 'kill -CONT $daemons' EXIT
              kill -STOP $daemons
              SECONDS=0
              while populated && [ $SECONDS -lt %d ]; do sleep 1; done
              echo $SECONDS
              """
                  .formatted(cluster.container("fenced_db").cgroup(), 2 * LEASE.toSeconds()));

      // The managers start a replacement after the lease plus 10%, plus four seconds.
      assertThat(Long.parseLong(seconds)).isLessThanOrEqualTo(LEASE.toSeconds() * 11 / 10 + 4);
    } finally {
      cluster.skep("stack", "rm", "fenced");
    }
    cluster.eventually(SLOW, () -> assertThat(cluster.root("docker ps -qf name=fenced")).isEmpty());
    awaitStacks();
  }

  @Test
  @Order(DISRUPTIVE + 1)
  void daemonRestartKeepsContainersAndKeyAndFailsNoRequest() {
    awaitRoutingMesh();
    String state =
        "docker inspect -f '{{.Name}} {{.State.StartedAt}}' $(docker ps -q | sort); "
            + WIREGUARD
            + "public-key";
    String before = cluster.root(state);

    List<String> responses =
        ProbeClient.during(
            List.of(throughGuest(LOAD_TIMEOUT)::tcp),
            () -> {
              cluster.root("systemctl restart skepd");
              // A new port proves that the new daemon has configured the network.
              cluster.apply(
                  """
                  name: late
                  services:
                    web:
                      image: ${PROBE_IMAGE}
                      hostname: late
                      ports: ["8082:80"]
                      deploy: {placement: {constraints: [node.hostname == node-1]}}
                  """);
              ProbeClient late = new ProbeClient(guestAddress(), 8082, REQUEST_TIMEOUT);
              cluster.eventually(SLOW, () -> assertThat(late.tcp()).startsWith("late "));
            });

    cluster.skep("stack", "rm", "late");
    assertNoFailures(responses);
    assertThat(cluster.root(state))
        .as(() -> cluster.skep("node", "ps", "--no-trunc", "guest"))
        .isEqualTo(before);
  }

  /** This also deletes the engine's rules, which stay missing until the engine restarts. */
  @Test
  @Order(DISRUPTIVE + 2)
  void flushedHostRulesAreRepairedAndStillIsolateStacks() {
    cluster.root("nft flush ruleset");

    awaitRoutingMesh();
    assertIsolation();
  }

  @Test
  @Order(DISRUPTIVE + 3)
  void rebootRestoresTasksNetworksSecretAndRoute() {
    cluster.guest().reboot();

    cluster.eventually(SLOW, () -> assertRoundRobin(twoRounds(throughGuest(REQUEST_TIMEOUT)::tcp)));
    awaitStacks();
    awaitRoutingMesh();
    assertSecret();
    assertEncryptedNetwork();
    awaitRoute(guestAddress());
  }

  @Test
  @Order(DISRUPTIVE + 4)
  void purgeAfterDrainLeavesNothingBehind() {
    cluster.skep("node", "update", "--force", "--availability", "drain", GuestHost.NAME);
    cluster.eventually(
        SLOW, () -> assertThat(cluster.root("docker ps -qf name=app_ -f name=other_")).isEmpty());

    cluster.root("sh /test/install.sh --purge");

    assertThat(cluster.root("docker ps -aq")).isEmpty();
    assertThat(cluster.root("docker network ls --format '{{.Name}}'").lines())
        .containsExactlyInAnyOrder("bridge", "host", "none");
    assertThat(cluster.root("ls /sys/class/net").lines())
        .containsExactlyInAnyOrder("docker0", "eth0", "lo");
    // Idle kernel threads, the children of process 2, keep the name of the last device they served.
    assertThat(
            cluster.root("nft list ruleset; findmnt --raw; ps -o args --deselect --ppid 2").lines())
        .noneMatch(line -> line.contains("skep"));
    assertThat(cluster.root("find /etc /run /usr/lib /var/lib -maxdepth 1 -name skep")).isEmpty();
  }

  private static void assertSecret() {
    assertThat(
            cluster
                .root(
                    "cd /proc/%d/root/run/secrets; stat -c '%%u %%a' password; stat -fc %%T password; cat password"
                        .formatted(cluster.container("app_web").pid()))
                .lines())
        .containsExactly("1000 400", "tmpfs", SECRET);
  }

  /** Checks that the tasks on all nodes respond, and that WireGuard carries their responses. */
  private static void assertEncryptedNetwork() {
    Container client = cluster.container("app_client");
    awaitRoundRobin(() -> cluster.probe(client, "udp %d 80 encrypted".formatted(TWO_ROUNDS)));
    List<String> transferred = cluster.root(WIREGUARD + "transfer").lines().toList();

    awaitRoundRobin(() -> cluster.probe(client, "tcp %d 80 encrypted".formatted(TWO_ROUNDS)));

    assertThat(cluster.root(WIREGUARD + "transfer").lines())
        .hasSize(NODES.size() - 1)
        .doesNotContainAnyElementsOf(transferred);
    assertThat(
            cluster.root("nsenter --net=/run/skep/networks/wireguard ip link show type wireguard"))
        .isNotEmpty();
  }

  private static void assertIsolation() {
    Container app = cluster.container("app_client");
    Container other = cluster.container("other_web");
    assertReachableOnlyFrom(app, other);
    assertReachableOnlyFrom(other, app);
  }

  /** Checks the virtual IP and the tasks of the service "web" in the stack of a container. */
  private static void assertReachableOnlyFrom(Container member, Container outsider) {
    List<String> addresses = new ArrayList<>();
    cluster.eventually(
        FAST,
        () -> {
          addresses.clear();
          addresses.addAll(cluster.probe(member, "resolve web"));
          addresses.addAll(cluster.probe(member, "resolve tasks.web"));
          assertNoFailures(cluster.probe(member, "tcp 1 80 " + String.join(" ", addresses)));
        });
    assertThat(cluster.probe(outsider, "tcp 1 80 " + String.join(" ", addresses)))
        .hasSameSizeAs(addresses)
        .allMatch(response -> response.startsWith(ProbeClient.FAILED));
  }

  private static void awaitRoute(String address) {
    Path ca = cluster.write("ca.pem", cluster.skep("swarm", "ca"));
    Command request =
        Command.of(
            "curl",
            "-fsS",
            "--max-time",
            "30",
            "--cacert",
            ca.toString(),
            "--resolve",
            "app.internal:443:" + address,
            "--write-out",
            "HTTP/%{http_version}",
            "https://app.internal/");
    cluster.eventually(
        SLOW, () -> assertThat(request.run().orThrow().text()).matches("v\\d-.*\nHTTP/2"));
  }

  private static void awaitStacks() {
    cluster.eventually(
        SLOW, () -> cluster.skep("wait", "stack", "app", "other", "--timeout", "1m"));
  }

  /** Waits until the guest and a manager balance the requests of outside clients. */
  private static void awaitRoutingMesh() {
    for (ProbeClient client : throughGuestAndManager(REQUEST_TIMEOUT)) {
      awaitRoundRobin(() -> twoRounds(client::tcp));
      awaitRoundRobin(() -> twoRounds(() -> client.udp(1)));
    }
  }

  /** Retries, because a node stops using the tasks of a peer that stalls for a few seconds. */
  private static void awaitRoundRobin(Supplier<List<String>> requests) {
    cluster.eventually(FAST, () -> assertRoundRobin(requests.get()));
  }

  private static void assertRoundRobin(List<String> responses) {
    List<String> nodes = nodes(responses);
    List<String> firstRound = nodes.subList(0, NODES.size());
    assertThat(firstRound).containsExactlyInAnyOrderElementsOf(NODES);
    assertThat(nodes.subList(NODES.size(), TWO_ROUNDS)).isEqualTo(firstRound);
  }

  private static void assertNoFailures(List<String> responses) {
    assertThat(responses).isNotEmpty();
    assertThat(responses.stream().filter(response -> response.startsWith(ProbeClient.FAILED)))
        .as("the failures among %d requests", responses.size())
        .isEmpty();
  }

  /** Returns the node that sent each response. Failures are returned unchanged. */
  private static List<String> nodes(List<String> responses) {
    return responses.stream().map(each -> each.replaceFirst("^v\\d-(\\S+) .*", "$1")).toList();
  }

  private static List<String> twoRounds(Supplier<String> request) {
    return Stream.generate(request).limit(TWO_ROUNDS).toList();
  }

  private static String guestAddress() {
    return cluster.guest().address();
  }

  private static ProbeClient throughGuest(Duration timeout) {
    return new ProbeClient(guestAddress(), MESH_PORT, timeout);
  }

  private static List<ProbeClient> throughGuestAndManager(Duration timeout) {
    return List.of(
        throughGuest(timeout), new ProbeClient(cluster.manager().address(), MESH_PORT, timeout));
  }
}
