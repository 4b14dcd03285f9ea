package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.containers;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests service discovery and published ports on three hosts with different engine versions, as
 * during a cluster upgrade. The tests run in order on a shared cluster.
 */
@TestMethodOrder(OrderAnnotation.class)
class NetworksIT {
  private static final int REPLICAS = 6;
  private static final int HTTP_TIMEOUT_MILLIS = 5_000;

  @RegisterExtension static final RealClusterExtension CLUSTER = RealClusterExtension.shared();

  @TempDir static Path files;

  private static RealCluster cluster() {
    return CLUSTER.get();
  }

  private static Stream<Host> hosts() {
    return cluster().bed().hosts().stream();
  }

  /**
   * Writes the stack file. The "page" service is attached to both networks, and the database to
   * only one. No "page" task runs on the third host.
   */
  private static Path writeShopStack(String greeting) throws IOException {
    return Files.writeString(
        files.resolve("shop.yml"),
        """
        services:
          page:
            image: %1$s
            environment: {GREETING: %2$s}
            ports: ["8080:80"]
            networks: [front, back]
            stop_grace_period: 1s
            healthcheck:
              test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:80/"]
              interval: 1s
            deploy:
              replicas: %3$d
              placement: {constraints: [node.hostname != node-3]}
              update_config: {monitor: 1s, parallelism: 2}
          db:
            image: %1$s
            networks: {back: {aliases: [store]}}
            stop_grace_period: 1s
            deploy: {update_config: {monitor: 1s}}
          guest:
            image: %1$s
            networks: [front]
            stop_grace_period: 1s
            deploy: {update_config: {monitor: 1s}}
        networks: {front: , back: }
        """
            .formatted(cluster().image("skep/web:1"), greeting, REPLICAS));
  }

  private static void apply(String greeting) throws IOException {
    String file = writeShopStack(greeting).toString();
    skep(cluster().host(1), "apply", "-f", file, "--stack", "shop", "--wait").orThrow();
  }

  /**
   * Requests the page through the host's published port. The response identifies the container that
   * served it.
   */
  private static String fetchPage(Host host) throws IOException {
    var connection = URI.create("http://" + host.address() + ":8080/").toURL().openConnection();
    connection.setConnectTimeout(HTTP_TIMEOUT_MILLIS);
    connection.setReadTimeout(HTTP_TIMEOUT_MILLIS);
    connection.setRequestProperty("Connection", "close");
    try (var page = connection.getInputStream()) {
      return new String(page.readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
    }
  }

  @Test
  @Order(1)
  void everyHostLoadBalancesPublishedPortRoundRobin() throws IOException {
    apply("one");
    for (Host host : hosts().toList()) {
      List<String> responses = new ArrayList<>();
      for (int i = 0; i < 2 * REPLICAS; i++) {
        responses.add(fetchPage(host));
      }
      assertThat(responses.subList(0, REPLICAS)).doesNotHaveDuplicates();
      assertThat(responses.subList(REPLICAS, 2 * REPLICAS))
          .isEqualTo(responses.subList(0, REPLICAS));
    }
  }

  /**
   * Runs a command in the host's network namespace, so that it sees the same ports as a host
   * process.
   */
  private static ExecResult onHost(Host host, String... command) {
    List<String> arguments =
        new ArrayList<>(List.of("run", "--rm", "--network", "host", cluster().image("skep/web:1")));
    arguments.addAll(List.of(command));
    return host.docker(arguments.toArray(String[]::new));
  }

  @Test
  @Order(2)
  void localhostRespondsOverIpv4AndIpv6OnHostWithoutTasks() {
    for (String url : List.of("http://127.0.0.1:8080/", "http://[::1]:8080/")) {
      assertThat(onHost(cluster().host(3), "wget", "-q", "-O", "-", url).orThrow().stdout())
          .as(url)
          .startsWith("web:1");
    }
  }

  private static String lookUp(String service, String name) {
    Host host =
        hosts()
            .filter(candidate -> !containers(candidate, service).isEmpty())
            .findFirst()
            .orElseThrow();
    String container = containers(host, service).getFirst();
    return host.docker("exec", container, "nslookup", name).stdout();
  }

  @Test
  @Order(3)
  void namesResolveOnlyOnSharedNetworks() {
    assertThat(lookUp("shop_page", "db")).containsPattern("Name:\\s+db\\s+Address: 10\\.");
    assertThat(lookUp("shop_page", "store")).contains("Name:\tstore");
    // Retry, because DNS omits the tasks of a host that is unresponsive for a few seconds, which
    // can happen on a busy machine.
    cluster()
        .await(
            "the addresses of all tasks",
            () ->
                lookUp("shop_db", "tasks.page").split("Name:\ttasks.page", -1).length
                    == REPLICAS + 1);
    assertThat(lookUp("shop_guest", "page")).contains("Name:\tpage");
    assertThat(lookUp("shop_guest", "db")).doesNotContain("Name:\tdb");
  }

  @Test
  @Order(4)
  void updateUnderLoadDropsNoRequests() throws Exception {
    AtomicBoolean finished = new AtomicBoolean();
    AtomicInteger requestCount = new AtomicInteger();
    List<String> failures = java.util.Collections.synchronizedList(new ArrayList<>());
    List<Thread> clients =
        Stream.of(1, 3)
            .map(number -> cluster().host(number))
            .map(host ->
                Thread.ofVirtual()
                    .start(() -> {
                      while (!finished.get()) {
                        try {
                          requestCount.incrementAndGet();
                          fetchPage(host);
                        } catch (IOException e) {
                          failures.add(host.name() + ": " + e);
                        }
                      }
                    }))
            .toList();
    apply("two");
    finished.set(true);
    for (Thread client : clients) {
      client.join();
    }
    assertThat(requestCount.get()).isGreaterThan(REPLICAS);
    assertThat(failures).isEmpty();
  }

  private static String containerAddress(Host host, String container) {
    return host.docker("inspect", "-f", "{{.NetworkSettings.Networks.yard.IPAddress}}", container)
        .orThrow()
        .text();
  }

  /** Changes the container's MAC address to simulate newer engines, which assign random ones. */
  private static void changeHardwareAddress(Host host, String container) {
    String process = host.docker("inspect", "-f", "{{.State.Pid}}", container).orThrow().text();
    String namespace = "--net=/proc/" + process + "/ns/net";
    host.exec("nsenter", namespace, "ip", "link", "set", "eth0", "address", "92:d0:c6:0a:29:33")
        .orThrow();
  }

  private static boolean responds(Host host, String container, String address) {
    return host.docker("exec", container, "wget", "-q", "-O", "-", "http://" + address)
        .stdout()
        .contains("web:1");
  }

  @Test
  @Order(5)
  void serviceReportsPortConflictAndTakesOverPortOnceFree() {
    Host busy = cluster().host(2);
    String image = cluster().image("skep/web:1");
    busy.docker(
            "run", "-d", "--name", "busy", "--network", "host", image, "httpd", "-f", "-p", "8081")
        .orThrow();
    skep(cluster().host(1), "service", "update", "--publish-add", "8081:80", "shop_page").orThrow();
    cluster()
        .await(
            "the service to report the port conflict",
            () ->
                skep(cluster().host(1), "service", "ls", "-o", "wide")
                    .stdout()
                    .contains("port 8081/tcp is unavailable on node-2"));
    busy.docker("rm", "-f", "busy").orThrow();
    cluster()
        .await(
            "the service to take over the port",
            () -> onHost(busy, "wget", "-q", "-O", "-", "http://127.0.0.1:8081/").succeeded());
  }

  @Test
  @Order(6)
  void publishingPort53DoesNotBreakContainerDns() {
    skep(
            cluster().host(1),
            "service",
            "update",
            "--publish-add",
            "53:80/tcp",
            "--publish-add",
            "53:80/udp",
            "shop_page")
        .orThrow();

    // Nodes open the port shortly after the update is committed.
    cluster()
        .await(
            "port 53 to respond",
            () ->
                onHost(cluster().host(1), "wget", "-q", "-O", "-", "http://127.0.0.1:53/")
                    .stdout()
                    .startsWith("web:1"));
    assertThat(lookUp("shop_page", "db")).containsPattern("Name:\\s+db\\s+Address: 10\\.");
  }

  @Test
  @Order(7)
  void standaloneContainerAndServiceReachEachOtherOnAttachableNetwork() {
    Host first = cluster().host(1);
    Host third = cluster().host(3);
    String image = cluster().image("skep/web:1");
    skep(first, "network", "create", "--attachable", "--subnet", "10.20.0.0/16", "yard").orThrow();
    skep(
            first,
            "service",
            "create",
            "--name",
            "web",
            "--network",
            "yard",
            "--constraint",
            "node.hostname==node-1",
            image)
        .orThrow();
    String[] run = {
      "run",
      "-d",
      "--name=plain",
      "--network=yard",
      "--network-alias=shed",
      "--dns=10.20.0.1",
      image
    };
    cluster()
        .await(
            "the network to be created on a host without tasks",
            () -> third.docker("network", "inspect", "yard").succeeded());
    third.docker(run).orThrow();
    changeHardwareAddress(third, "plain");
    cluster().await("a task", () -> !containers(first, "web").isEmpty());
    String names = third.docker("exec", "plain", "nslookup", "web").stdout();
    assertThat(names).containsPattern("Name:\\s+web\\s+Address: 10\\.20\\.");
    String virtualIp = names.replaceAll("(?s).*Name:\\s+web\\s+Address: ([0-9.]+).*", "$1");
    cluster().await("the service to respond", () -> responds(third, "plain", virtualIp));

    String task = containers(first, "web").getFirst();
    assertThat(responds(third, "plain", containerAddress(first, task))).isTrue();
    String address = containerAddress(third, "plain");
    assertThat(address).as("in one of the last three /23 blocks").matches("10.20.25[0-5]\\..*");
    cluster().await("the standalone container to respond", () -> responds(first, task, address));
    cluster().await("its alias to resolve on another node", () -> responds(first, task, "shed"));
    assertThat(responds(third, "plain", task.substring(0, 12))).isTrue();

    third.docker("rm", "-f", "plain").orThrow();
    skep(first, "service", "rm", "web").orThrow();
    cluster()
        .await("the network to be unused", () -> skep(first, "network", "rm", "yard").succeeded());
  }

  private static boolean fetches(Host host, String authority) {
    return onHost(host, "wget", "-q", "-O", "-", "http://" + authority + "/")
        .stdout()
        .startsWith("web:1");
  }

  @Test
  @Order(7)
  @Tag("scenario")
  void loopbackPortsStayClosedToOtherHosts() throws IOException {
    Host node = cluster().host(1);
    Host other = cluster().host(2);
    Path file =
        Files.writeString(
            files.resolve("private.yml"),
            """
            services:
              db:
                image: %s
                ports:
                  - 127.0.0.1:5432:80
                  - "[::1]:5433:80"
                  - {host_ip: 127.0.0.9, published: 5434, target: 80, mode: host}
                  - {host_ip: "::1", published: 5434, target: 80, mode: host}
                  - {host_ip: 127.0.0.9, published: 5435, target: 80}
                  - 5436:80
                stop_grace_period: 1s
                deploy:
                  placement: {constraints: [node.hostname == node-1]}
                  update_config: {monitor: 1s}
            """
                .formatted(cluster().image("skep/web:1")));
    skep(node, "apply", "-f", file.toString(), "--stack", "private", "--wait").orThrow();
    Path api = RealCluster.socket(node);
    node.docker(api, "service", "scale", "-d", "private_db=1").orThrow();
    node.docker(api, "service", "update", "-d", "--publish-add", "5437:80", "private_db").orThrow();
    node.docker(api, "service", "rollback", "-d", "private_db").orThrow();
    node.docker(api, "service", "update", "-d", "--publish-add", "5438:80", "private_db").orThrow();
    cluster().await("the last update", () -> fetches(other, node.address() + ":5438"));

    for (String open : List.of("127.0.0.1:5432", "[::1]:5433", "127.0.0.9:5434", "[::1]:5434")) {
      cluster().await(open, () -> fetches(node, open));
    }
    cluster().await("a node without a task", () -> fetches(other, "127.0.0.1:5432"));
    assertThat(skep(node, "service", "ps", "private_db").stdout())
        .contains("127.0.0.9:5434->80/tcp");
    assertThat(fetches(node, "[::1]:5432")).isFalse();
    assertThat(fetches(node, "127.0.0.1:5433")).isFalse();
    for (int port = 5432; port <= 5435; port++) {
      assertThat(fetches(other, node.address() + ":" + port)).as("port %s", port).isFalse();
    }

    // A namespace with its own routes acts as a neighbor that sends 127.0.0.9 to the node.
    String neighbor =
        """
        ip link add neighbor type veth peer name eth9 && ip addr add 192.0.2.1/24 dev neighbor
        ip link set neighbor up
        unshare --net sh -c '
          nsenter --net=/proc/$PPID/ns/net ip link set eth9 netns $$
          ip addr add 192.0.2.2/24 dev eth9 && ip link set eth9 up
          echo 1 > /proc/sys/net/ipv4/conf/all/route_localnet
          ip route add 127.0.0.0/8 via 192.0.2.1
          ip route get 127.0.0.9 | grep -q "via 192.0.2.1" || exit
          for target in 127.0.0.9/5434 127.0.0.9/5435 192.0.2.1/5436; do
            timeout 5 bash -c "</dev/tcp/$target" && echo $target
          done'
        ip link del neighbor || true
        """;
    assertThat(node.exec("sh", "-c", neighbor).orThrow().text()).isEqualTo("192.0.2.1/5436");
    skep(node, "delete", "private").orThrow();
  }

  private static ExecResult applySelfCheckingService(String greeting, int port) throws IOException {
    Path file =
        Files.writeString(
            files.resolve("self.yml"),
            """
            services:
              api:
                image: %1$s
                environment: {GREETING: %2$s, PORT: "%3$d"}
                networks: {default: {aliases: [backend]}}
                stop_grace_period: 1s
                healthcheck:
                  test: wget -q -O /dev/null http://api/ && wget -q -O /dev/null http://backend/
                  interval: 1s
                  retries: 8
                deploy:
                  replicas: 2
                  update_config: {monitor: 1s, order: start-first}
              script:
                image: %1$s
                stop_grace_period: 1s
                depends_on: {api: {condition: service_healthy}}
                healthcheck: {test: "wget -q -O /dev/null http://$$(echo script)/", interval: 1s}
                deploy: {update_config: {monitor: 1s}}
            """
                .formatted(cluster().image("skep/web:1"), greeting, port));
    return skep(cluster().host(1), "apply", "-f", file.toString(), "--stack", "self", "--wait");
  }

  @Test
  @Order(7)
  @Tag("scenario")
  void healthCheckThatCallsItsOwnServiceTestsItsOwnTask() throws IOException {
    applySelfCheckingService("one", 80).orThrow();
    applySelfCheckingService("two", 80).orThrow();

    // The new task does not listen on the checked port, but the healthy tasks do.
    assertThat(applySelfCheckingService("three", 81).succeeded()).isFalse();

    Host host =
        hosts()
            .filter(each -> !containers(each, "self_script").isEmpty())
            .findFirst()
            .orElseThrow();
    String client = containers(host, "self_script").getFirst();
    for (int i = 0; i < 4; i++) {
      assertThat(responds(host, client, "api")).isTrue();
    }
    skep(cluster().host(1), "delete", "self").orThrow();
  }

  @Test
  @Order(8)
  void leavingClusterRemovesClusterNetworksFromHost() {
    Host leaving = cluster().host(3);
    assertThat(networks(leaving)).contains("ingress");

    skep(leaving, "swarm", "leave", "--force").orThrow();

    assertThat(networks(leaving)).containsExactlyInAnyOrder("bridge", "host", "none");
    assertThat(leaving.exec("ip", "link").orThrow().stdout()).doesNotContain("skep");
  }

  private static List<String> networks(Host host) {
    return host.docker("network", "ls", "--format", "{{.Name}}")
        .orThrow()
        .stdout()
        .lines()
        .toList();
  }

  @Test
  @Order(9)
  void deletingStackRemovesItsNetworks() {
    skep(cluster().host(1), "delete", "shop").orThrow();
    cluster()
        .await(
            "the stack's networks to be removed",
            () ->
                hosts()
                    .noneMatch(host ->
                        host.docker("network", "ls", "--format", "{{.Name}}")
                            .orThrow()
                            .stdout()
                            .matches("(?s).*(shop_|yard).*")));
  }
}
