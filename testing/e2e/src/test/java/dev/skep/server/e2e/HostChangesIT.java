package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Changes the names and addresses of running hosts. Each test continues with the same cluster. */
@Tag("scenario")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HostChangesIT {
  private static RealCluster cluster;
  private static int nextAddress = 100;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    Prerequisites.requireRoot("a test bed");
    cluster =
        RealCluster.uninitialized(
            TestBed.builder(directory.resolve("bed"))
                .hosts(3)
                .engines(Engines.configuredOr(Engines.INSTALLED))
                .registry(true)
                .start());
    Host manager = cluster.host(1);
    cluster.form(List.of(manager));
    cluster.setMissedHeartbeats(15);
    String token = run(manager, "swarm join-token -q worker");
    for (Host worker : List.of(cluster.host(2), cluster.host(3))) {
      cluster.startDaemon(worker);
      RealCluster.join(
          worker, "swarm", "join", "--advertise-addr", "eth0", "--token", token, manager.address());
    }
    cluster.await("all nodes", () -> countNodes(manager, "Ready") == 3);
    run(manager, "network create --driver overlay net");
    run(
        manager,
        "service create --name app --mode global --network net --stop-grace-period 0s --hostname task-{{.Node.Hostname}} "
            + cluster.image("skep/pause:1"));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  @Order(1)
  void renamedHostHasOneNameBeforeAndAfterTheNodeIsRenamed() {
    Host manager = cluster.host(1);
    Host worker = cluster.host(2);
    worker.exec("hostname", "shop-7").orThrow();

    awaitStatus(manager, "skep node rename node-2 shop-7");
    assertName(worker, "node-2");

    run(manager, "node rename node-2 shop-7");
    assertName(worker, "shop-7");
  }

  @Test
  @Order(2)
  void onlyManagerAndAWorkerGetNewAddresses() {
    Host manager = cluster.host(1);
    List<String> containers = RealCluster.containers(manager, "app");
    String address = readdress(manager);
    readdress(cluster.host(3));

    awaitStatus(manager, "no longer has its advertised address " + manager.address());
    cluster.await("a local session", () -> run(manager, "node inspect self").contains("127.0.0.1"));
    manager.exec("ip", "address", "add", manager.address() + "/24", "dev", "eth0").orThrow();
    cluster.await(
        "the restored address", () -> !run(manager, "node inspect self").contains("127.0.0.1"));
    manager.exec("ip", "address", "del", manager.address() + "/24", "dev", "eth0").orThrow();

    assertThat(
            skep(manager, "swarm", "reconnect", "--advertise-addr", cluster.host(2).address())
                .stderr())
        .contains("not an external address", address);
    assertThat(skep(manager, "swarm", "reconnect", "--advertise-addr", "eth0:1").stderr())
        .contains("cannot change the address");
    assertThat(run(manager, "swarm reconnect --advertise-addr eth0")).contains(address);
    run(cluster.host(2), "swarm reconnect " + address);
    run(cluster.host(3), "swarm reconnect --advertise-addr eth0 " + address);

    awaitRecovery(manager);
    assertThat(run(manager, "swarm join-token worker")).contains(address);
    assertThat(RealCluster.containers(manager, "app")).isEqualTo(containers);
  }

  @Test
  @Order(3)
  void leaderOfThreeManagersGetsANewAddress() {
    Host leader = cluster.host(1);
    Host other = cluster.host(3);
    run(leader, "node promote " + names(leader, " --filter role=worker"));
    cluster.await("three managers", () -> countNodes(other, "Reachable") == 2);

    String address = readdress(leader);
    awaitStatus(other, "no longer has its advertised address");
    run(leader, "swarm reconnect --advertise-addr " + address);

    cluster.await("three managers", () -> countNodes(leader, "Reachable") == 2);
    awaitRecovery(leader);
  }

  @Test
  @Order(4)
  void allManagersGetNewAddresses() {
    Host first = cluster.host(1);
    List<Host> others = List.of(cluster.host(2), cluster.host(3));
    String address = readdress(first);
    others.forEach(HostChangesIT::readdress);
    awaitStatus(first, "no longer has its advertised address");

    run(first, "swarm init --force-new-cluster --advertise-addr eth0");
    others.forEach(host -> run(host, "swarm reconnect --force --advertise-addr eth0 " + address));

    awaitRecovery(first);
  }

  private static void assertName(Host worker, String name) {
    Host manager = cluster.host(1);
    run(manager, "service update --force --update-parallelism 0 app");
    assertThat(
            worker
                .docker("exec", RealCluster.containers(worker, "app").getFirst(), "hostname")
                .text())
        .isEqualTo("task-" + name);
    assertThat(run(worker, "info")).contains("Name: " + name);
    assertThat(run(manager, "node ls")).contains(name);
    assertThat(manager.docker(RealCluster.socket(manager), "node", "ls").text()).contains(name);
  }

  /** Replaces the address of a host, as a new DHCP lease does, and returns the new one. */
  private static String readdress(Host host) {
    String address = host.address().replaceFirst("\\d+$", String.valueOf(nextAddress++));
    host.exec(
            "sh",
            "-ec",
            "ip -4 address flush dev eth0; ip address add $0/24 dev eth0; ip route replace default via $1",
            address,
            cluster.bed().gateway())
        .orThrow();
    return address;
  }

  private static void awaitStatus(Host manager, String text) {
    cluster.await(
        text,
        () -> {
          ExecResult status = skep(manager, "status");
          return (status.stdout() + status.stderr()).replaceAll("\\s+", " ").contains(text);
        });
  }

  /** Waits until all nodes are ready, and their containers reach each other. */
  private static void awaitRecovery(Host manager) {
    cluster.await("all nodes", () -> countNodes(manager, "Ready") == 3);
    String script =
        "for name in %s; do ping -c1 -W1 task-$name; done".formatted(names(manager, ""));
    for (Host host : cluster.bed().hosts()) {
      cluster.await(
          "container traffic from " + host,
          () ->
              RealCluster.containers(host, "app").stream()
                  .anyMatch(id -> host.docker("exec", id, "sh", "-ec", script).exitCode() == 0));
    }
  }

  private static String names(Host manager, String filter) {
    return run(manager, "node ls --format {{.Hostname}}" + filter).replace('\n', ' ');
  }

  private static String run(Host host, String line) {
    return skep(host, line.split(" ", -1)).orThrow().stdout().strip();
  }
}
