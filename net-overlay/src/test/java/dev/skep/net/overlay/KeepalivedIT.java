package dev.skep.net.overlay;

import static dev.skep.net.overlay.Candidates.ELECTION;
import static dev.skep.net.overlay.Candidates.continually;
import static dev.skep.net.overlay.Candidates.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.value.Ipv4;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.net.overlay.Candidates.Node;
import dev.skep.net.vrrp.Keepalived;
import dev.skep.testbed.process.Prerequisites;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the election of holders with real keepalived processes in network namespaces. */
@Execution(ExecutionMode.CONCURRENT)
class KeepalivedIT {
  private static final String IPV4 = "10.99.0.100";
  private static final String IPV6 = "fd99::100";

  private Candidates nodes;
  private Node one;

  @BeforeAll
  static void installKeepalived() {
    Prerequisites.requireRoot("a network namespace");
    Prerequisites.ensureForFloatingAddresses();
  }

  @BeforeEach
  void createFirstNode(@TempDir Path directory) throws Exception {
    nodes = new Candidates(directory);
    one = nodes.add();
  }

  @AfterEach
  void removeNodes() throws Exception {
    nodes.close();
  }

  /** Adds a second node, and returns it when it is the backup of the first. */
  private Node startPair(String address) throws Exception {
    Node two = nodes.add();
    nodes.addresses.add(address);
    nodes.awaitElection();
    nodes.awaitHolder(address, one);
    return two;
  }

  private void startAlone() {
    nodes.addresses.add(IPV4);
    nodes.awaitHolder(IPV4, one);
  }

  @ParameterizedTest
  @ValueSource(strings = {IPV4, IPV6})
  void failsOverAfterAPowerLoss(String address) throws Exception {
    Node two = startPair(address);
    assertThat(nodes.responds(address)).isTrue();
    one.stopDaemon();

    one.setPort("nomaster");
    one.shell("kill -KILL " + one.pids());

    nodes.awaitNeighbor(address, two);
    assertThat(nodes.responds(address)).isTrue();
    assertThat(two.shell("ip route get 10.99.0.9; ip route get fd99::101")).doesNotContain(address);
    assertThat(two.shell("ip -4 address show label eth0")).contains("/24").doesNotContain(address);
  }

  @Test
  void leavesANodeThatLosesItsLinkAndDoesNotMoveBack() throws Exception {
    Node two = startPair(IPV4);

    one.setPort("down");
    nodes.awaitHolder(IPV4, two);
    one.setPort("up");
    continually(ELECTION.multipliedBy(2), () -> nodes.assertHolder(IPV4, two));

    two.readiness = Readiness.UNABLE;
    nodes.awaitHolder(IPV4, one);
  }

  @Test
  void handsOverWithoutAGapAndOnlyToAMoreReadyNode() throws Exception {
    Node two = startPair(IPV4);
    two.readiness = Readiness.DEGRADED;
    one.readiness = Readiness.LEAVING;
    continually(ELECTION, () -> nodes.assertHolder(IPV4, one));

    two.readiness = Readiness.READY;
    // The old holder releases the address in response to the new holder's first advertisement.
    eventually(() ->
        assertThat(one.read("keepalived.log")).contains("from 240.0.0.2 with higher priority"));
    nodes.awaitHolder(IPV4, two);

    one.readiness = Readiness.READY;
    continually(ELECTION, () -> nodes.assertHolder(IPV4, two));
    assertThat(one.changes).hasValue(2);
    assertThat(two.changes).hasValue(1);
  }

  @Test
  void spreadsNewAddressesAndFailsOverToTheNodeWithTheFewest() throws Exception {
    Node two = nodes.add();
    Node three = nodes.add();
    nodes.addresses.addAll(List.of(IPV4, IPV6));
    nodes.awaitElection();
    nodes.awaitHolder(IPV4, one);
    nodes.awaitHolder(IPV6, two);

    one.readiness = Readiness.DEGRADED;

    nodes.awaitHolder(IPV4, three);
    nodes.assertHolder(IPV6, two);
  }

  @Test
  void aSingleCandidateKeepsItsAddressWhilePeersAndAddressesChange() throws Exception {
    startAlone();
    String pids = one.pids();
    // The kernel deletes this route if the address disappears even for a moment.
    one.shell("ip route add 10.98.0.0/24 dev eth0 src " + IPV4);

    Node two = nodes.add();
    nodes.awaitElection();
    nodes.addresses.add(IPV6);
    nodes.awaitElection();
    nodes.awaitHolder(IPV6, two);
    assertThat(nodes.responds(IPV6)).isTrue();
    two.readiness = Readiness.LEAVING;
    nodes.awaitNeighbor(IPV6, one);
    nodes.addresses.remove(IPV6);
    eventually(() -> assertThat(one.has(IPV6)).isFalse());

    continually(ELECTION, () -> nodes.assertHolder(IPV4, one));
    assertThat(one.shell("ip address show dynamic")).contains(IPV4);
    assertThat(one.shell("ip route")).contains("10.98.0.0/24");
    assertThat(two.read("keepalived.log")).doesNotContain("(address-1) Entering MASTER");
    assertThat(one.pids()).isEqualTo(pids);
  }

  @Test
  void replacesAChangedAddress() throws Exception {
    startAlone();

    nodes.addresses.set(0, IPV6);

    nodes.awaitHolder(IPV6, one);
    eventually(() -> assertThat(one.has(IPV4)).isFalse());
  }

  @Test
  void aNewDaemonAdoptsKeepalivedAndAFailedOneLosesTheAddress() throws Exception {
    Node two = startPair(IPV4);
    String pids = one.pids();

    one.stopDaemon();
    continually(Duration.ofSeconds(7), () -> nodes.assertHolder(IPV4, one));
    one.startDaemon();
    continually(ELECTION, () -> nodes.assertHolder(IPV4, one));
    assertThat(one.pids()).isEqualTo(pids);

    one.stopDaemon();
    Files.writeString(one.directory.resolve("heartbeat"), "-60\n");
    eventually(() -> assertThat(two.has(IPV4) && !one.has(IPV4)).isTrue());
  }

  @ParameterizedTest
  @CsvSource({"KILL," + IPV4, "STOP," + IPV6})
  void theAddressExpiresWithoutKeepalivedAndTheDaemonReplacesIt(String signal, String address)
      throws Exception {
    Node two = startPair(address);
    String pids = one.pids();
    one.stopDaemon();

    one.shell("kill -STOP %s; kill -%s %s".formatted(pids, signal, pids));
    eventually(() -> assertThat(two.has(address) && !one.has(address)).isTrue());

    one.startDaemon();
    nodes.awaitHolder(address, two);
    two.readiness = Readiness.LEAVING;
    nodes.awaitHolder(address, one);
    assertThat(one.pids()).isNotEqualTo(pids);
  }

  @ParameterizedTest
  @ValueSource(strings = {IPV4, IPV6})
  void theNodeWithALeaderWinsAfterAPartitionAndCorrectsTheNeighbors(String address)
      throws Exception {
    Node two = startPair(address);
    assertThat(nodes.responds(address)).isTrue();

    two.hasLeader = false;
    one.setPort("nomaster");
    nodes.awaitNeighbor(address, two);
    one.setPort("master br0");

    nodes.awaitHolder(address, one);
    nodes.awaitNeighbor(address, one);
    eventually(() -> assertThat(one.meetings).hasPositiveValue());
  }

  @Test
  void anIpv6AddressDoesNotWaitForItsDaemon() throws Exception {
    Node two = startPair(IPV6);

    one.stopDaemon();

    eventually(() -> assertThat(two.has(IPV6) && !one.has(IPV6)).isTrue());
  }

  @Test
  void aNodeWithoutItsDaemonKeepsOnlyTheAddressesThatItHad() throws Exception {
    Node two = startPair(IPV4);
    one.stopDaemon();
    two.stopDaemon();
    continually(Duration.ofSeconds(6), () -> nodes.assertHolder(IPV4, one));
    // A removed node also receives no advertisements.
    two.setPort("nomaster");
    continually(ELECTION.multipliedBy(2), () -> nodes.assertHolder(IPV4, one));

    for (Node node : List.of(one, two)) {
      Files.writeString(node.directory.resolve("heartbeat"), "-60\n");
    }

    continually(ELECTION.multipliedBy(2), () -> nodes.assertHolder(IPV4, one));
    two.setPort("master br0");
    two.startDaemon();
    eventually(() -> assertThat(two.has(IPV4) && !one.has(IPV4)).isTrue());
  }

  @Test
  void electsAHolderWithoutAnAddress() throws Exception {
    Node two = startPair("");

    one.readiness = Readiness.LEAVING;

    nodes.awaitHolder("", two);
  }

  /** skep cannot add rules to firewalld's table. The other firewall does not accept replies. */
  @ParameterizedTest
  @CsvSource({"firewalld, ct state established accept", "stateless, iifname lo accept"})
  void passesAHostFirewallThatDropsByDefaultAndIsReloaded(String table, String rule)
      throws Exception {
    String load =
        """
        nft -f - <<END
        flush ruleset
        table inet %s {
          chain input { type filter hook input priority 0; policy drop; udp dport 4789 accept; %s; }
        }
        END
        """
            .formatted(table, rule);
    Node two = nodes.add();
    one.shell(load);
    two.shell(load);
    nodes.addresses.add(IPV4);
    nodes.awaitElection();
    nodes.awaitHolder(IPV4, one);

    two.shell(load);

    continually(ELECTION, () -> nodes.assertHolder(IPV4, one));
    assertThat(two.read("keepalived.log")).doesNotContain("MASTER");
  }

  @Test
  void restoresAnAddressThatANetworkManagerHasFlushed() throws Exception {
    Node two = startPair(IPV4);

    one.shell("ip address flush dev eth0 to " + IPV4);

    nodes.awaitHolder(IPV4, one);
    continually(ELECTION, () -> nodes.assertHolder(IPV4, one));
    assertThat(two.changes).hasValue(0);
  }

  @Test
  void stepsDownWhileItCannotConfigureTheAddress() throws Exception {
    Node two = startPair(IPV6);
    two.readiness = Readiness.DEGRADED;

    one.shell("echo 1 > /proc/sys/net/ipv6/conf/eth0/disable_ipv6");

    nodes.awaitHolder(IPV6, two);
    continually(ELECTION, () -> nodes.assertHolder(IPV6, two));
    assertThat(one.election.error(1).orElseThrow())
        .startsWith("cannot configure fd99::100 on interface eth0: ");

    Files.writeString(one.directory.resolve("error-1"), "-60 expired\n");
    eventually(() -> assertThat(one.changes).as("wins and steps down again").hasValue(4));

    one.shell("echo 0 > /proc/sys/net/ipv6/conf/eth0/disable_ipv6");
    two.readiness = Readiness.UNABLE;
    nodes.awaitHolder(IPV6, one);
    eventually(() -> assertThat(one.election.error(1)).isEmpty());
  }

  @Test
  void advertisementsOfContainersDoNotArrive(@TempDir Path directory) throws Exception {
    Node two = startPair(IPV4);
    NetworkNamespace container = two.host.startOnDefaultBridge(Ipv4.parse("172.17.0.2"));
    one.shell("echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter");
    Files.writeString(
        directory.resolve("config"),
        """
        vrrp_instance container {
          version 3
          interface eth0
          virtual_router_id 1
          priority 254
          advert_int 0.1
          unicast_peer {
            240.0.0.1
            240.0.0.2
            10.99.0.1
            172.17.0.1
          }
          virtual_ipaddress {
            127.112.0.1/32 scope host
          }
        }
        """);
    Process sender =
        new ProcessBuilder(
                "nsenter",
                "--net=" + container.path(),
                "sh",
                "-c",
                "exec keepalived -PnGl -f $0/config -p $0/parent -r $0/child",
                directory.toString())
            .redirectError(directory.resolve("log").toFile())
            .start();
    try {
      eventually(() -> assertThat(directory.resolve("log")).content().contains("MASTER"));

      continually(ELECTION, () -> nodes.assertHolder(IPV4, one));
      one.readiness = Readiness.LEAVING;
      nodes.awaitHolder(IPV4, two);
    } finally {
      sender.destroy();
      sender.waitFor();
    }
  }

  @Test
  void aNodeDoesNotTakeTheAddressWhileItsTransportIsMissing() throws Exception {
    startAlone();

    Node two = nodes.addWithoutTransport();
    eventually(() -> assertThat(two.failure).contains("skep-vrrp is not ready"));
    nodes.connect();
    nodes.awaitElection();

    continually(ELECTION, () -> nodes.assertHolder(IPV4, one));
    assertThat(two.changes).hasValue(0);
    assertThat(two.failure).isEmpty();
  }

  @Test
  void recoversFromADeletedTransport() throws Exception {
    Node two = startPair(IPV4);

    two.shell("ip link delete skep-vrrp");

    continually(ELECTION.multipliedBy(2), () -> nodes.assertHolder(IPV4, one));
    one.readiness = Readiness.LEAVING;
    nodes.awaitHolder(IPV4, two);
  }

  @Test
  void holdsNothingAndReportsAFailureIfTheScriptHasNoEffect() throws Exception {
    one.assign(List.of());
    nodes.addresses.add(IPV4);
    Path script = one.directory.resolve("track.sh");
    eventually(() -> assertThat(script).exists());
    Files.writeString(script, "exit 0\n");

    nodes.connect();

    eventually(() -> assertThat(one.failure).startsWith("keepalived is not working"));
    assertThat(one.changes).hasValue(0);
    Files.delete(script);
    nodes.awaitHolder(IPV4, one);
  }

  @Test
  void neverChangesAnAddressThatItIsUnableToHold() throws Exception {
    one.shell("ip address add " + IPV4 + "/32 dev eth0");
    one.readiness = Readiness.UNABLE;

    nodes.addresses.add(IPV4);

    continually(ELECTION, () -> assertThat(one.directory).doesNotExist());
    assertThat(one.has(IPV4)).isTrue();
  }

  @Test
  void rejectsAnInterfaceNameWithSpecialCharacters() {
    one.interfaceName = "lan#1";

    nodes.addresses.add(IPV4);

    eventually(() -> assertThat(one.failure).contains("on interface 'lan#1'"));
    assertThat(one.directory).doesNotExist();
  }

  @Test
  void limitsTheLogAndLeavesNothingAfterItsRemoval() throws Exception {
    startAlone();
    one.stopDaemon();
    Path log = one.directory.resolve("keepalived.log");
    Files.writeString(log, "line\n".repeat(100_000), StandardOpenOption.APPEND);
    eventually(() -> assertThat(Files.size(log)).isLessThan(10_000));
    one.shell("kill -STOP " + one.pids());

    Keepalived.remove(one.host.namespace, one.directory);
    one.assign(List.of());

    assertThat(one.directory).doesNotExist();
    assertThat(one.shell("ip address; nft list ruleset")).doesNotContain("skep", IPV4);
  }
}
