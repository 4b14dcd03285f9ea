package dev.skep.net.host;

import static dev.skep.net.overlay.Lan.shell;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.net.host.HostInterfaces.Problem;
import dev.skep.net.host.HostInterfaces.Selection;
import dev.skep.net.netlink.KernelEvent;
import dev.skep.net.netlink.KernelMonitor;
import dev.skep.net.netlink.NamespaceDirectory;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.testbed.process.Prerequisites;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests interface selection and probes on a node whose only neighbor is its gateway. */
class HostInterfacesIT {
  private static final String NODE_MAC = "02:00:00:00:00:01";
  private static final String GATEWAY_MAC = "02:00:00:00:00:02";
  private static final Selection ETH0 = new Selection("eth0", null);
  private static final String HOLD =
      """
      ip address replace 10.99.0.100/32 dev eth0 scope host valid_lft 600 preferred_lft 600
      ip address replace fd99::100/128 dev eth0 nodad noprefixroute valid_lft 600 preferred_lft 0
      """;

  @TempDir Path directory;
  private NamespaceDirectory namespaces;
  private NetworkNamespace node;
  private NetworkNamespace gateway;

  @BeforeAll
  static void requireRoot() {
    Prerequisites.requireRoot("a network namespace");
  }

  @BeforeEach
  void connect() throws Exception {
    namespaces = new NamespaceDirectory(directory.resolve("ns"));
    node = namespaces.create("node");
    gateway = namespaces.create("gateway");
    shell(node, "ip link add eth0 type veth peer name eth0 netns " + gateway.path());
    configure(node, 1);
    configure(gateway, 2);
    shell(node, "ip route add default via 10.99.0.2; ip route add default via fd99::2");
    for (NetworkNamespace host : List.of(node, gateway)) {
      await().until(() -> shell(host, "ip -6 address show -tentative").contains("fe80"));
    }
  }

  private static void configure(NetworkNamespace host, int number) throws Exception {
    shell(
        host,
        """
        echo 0 > /proc/sys/net/ipv6/conf/eth0/accept_dad
        ip link set lo up
        ip link set eth0 address 02:00:00:00:00:0%1$s up
        ip address add 10.99.0.%1$s/24 dev eth0
        ip address add fd99::%1$s/64 dev eth0
        """
            .formatted(number));
  }

  @AfterEach
  void remove() {
    namespaces.names().forEach(namespaces::remove);
  }

  private Selection select(String address, String device, boolean routed) {
    return HostInterfaces.read(node).select(InetAddress.ofLiteral(address), device, routed);
  }

  private Set<String> probe(String address, boolean routed) throws InterruptedException {
    return AddressProbe.run(node, "eth0", InetAddress.ofLiteral(address), routed);
  }

  @Test
  void selectsTheInterfaceOnTheNetworkOfTheAddress() throws Exception {
    shell(
        node,
        """
        ip link add docker0 up type bridge
        ip address add 172.17.0.1/16 dev docker0
        ip route add fd98::/64 dev eth0
        """);

    for (String address : List.of("10.99.0.100", "fd99::100", "fd98::100")) {
      assertThat(select(address, "", false)).as(address).isEqualTo(ETH0);
    }
    for (String address :
        List.of("10.98.0.1", "fd97::1", "172.17.0.9", "10.99.0.0", "10.99.0.255")) {
      assertThat(select(address, "", false).problem())
          .as(address)
          .isEqualTo(Problem.NOT_ON_NETWORK);
    }
    assertThat(select("10.98.0.1", "eth0", false).problem()).isEqualTo(Problem.NOT_ON_NETWORK);
    assertThat(select("10.98.0.1", "", true)).isEqualTo(ETH0);
    assertThat(select("fd97::1", "", true)).isEqualTo(ETH0);
    assertThat(select("10.99.0.100", "eth9", true).problem()).isEqualTo(Problem.NO_SUCH_INTERFACE);
    assertThat(HostInterfaces.read(node).hardwareAddresses()).containsExactly(NODE_MAC);
  }

  @Test
  void routedAddressNeedsAnInterfaceOnWhichIpv6IsEnabled() throws Exception {
    assertThat(select("fd97::1", "eth0", true)).isEqualTo(ETH0);

    shell(node, "echo 1 > /proc/sys/net/ipv6/conf/eth0/disable_ipv6");

    assertThat(select("fd97::1", "eth0", true).problem()).isEqualTo(Problem.NOT_ON_NETWORK);
  }

  @Test
  void reportsALinkThatHasNoCarrierOrIsDown() throws Exception {
    for (NetworkNamespace end : List.of(gateway, node)) {
      shell(end, "ip link set eth0 down");

      assertThat(select("10.99.0.100", "", false))
          .isEqualTo(new Selection("eth0", Problem.LINK_DOWN));
    }
  }

  @Test
  void distinguishesFloatingAddressesFromThoseOfTheAdministrator() throws Exception {
    shell(node, HOLD);
    assertThat(HostInterfaces.read(node).ownAddresses(""))
        .containsExactly(InetAddress.ofLiteral("10.99.0.1"), InetAddress.ofLiteral("fd99::1"));
    shell(
        node,
        """
        ip address add 10.99.0.7/32 dev eth0 valid_lft 600 preferred_lft 600
        ip address add 10.99.0.8/32 dev lo scope host
        ip address add 10.99.0.9/32 dev eth0 scope host
        ip address add fd99::7/128 dev eth0 nodad noprefixroute preferred_lft 0
        """);

    assertThat(HostInterfaces.read(node).floatingAddresses())
        .containsOnly(InetAddress.ofLiteral("10.99.0.100"), InetAddress.ofLiteral("fd99::100"));
    assertThat(select("10.99.0.100", "", false)).isEqualTo(ETH0);
    for (String address : List.of("10.99.0.1", "10.99.0.7", "10.99.0.8", "10.99.0.9", "fd99::7")) {
      assertThat(select(address, "", true).problem()).as(address).isEqualTo(Problem.CONFIGURED);
    }
  }

  @Test
  void recognizesAnAddressBeforeItsFirstRenewal() throws Exception {
    shell(
        node,
        """
        ip -batch - << END
        address add 127.112.0.1/32 dev eth0 scope host
        address add 10.99.0.100/32 dev eth0 scope host
        address add fd99::100/128 dev eth0 nodad noprefixroute preferred_lft 0
        END
        """);

    assertThat(HostInterfaces.read(node).floatingAddresses())
        .containsOnly(InetAddress.ofLiteral("10.99.0.100"), InetAddress.ofLiteral("fd99::100"));
  }

  @Test
  void floatingAddressIsNotASourceAfterTheHostsAddressWasAddedAgain() throws Exception {
    shell(node, HOLD);
    shell(
        node,
        """
        ip address del 10.99.0.1/24 dev eth0
        ip address add 10.99.0.1/32 dev eth0
        ip route replace default via 10.99.0.2 dev eth0 onlink
        """);

    assertThat(shell(node, "ip route get 10.98.0.1; ip route get fd99::101"))
        .contains("src 10.99.0.1 ", "src fd99::1 ");
  }

  @ParameterizedTest
  @CsvSource({"10.99.0.100,10.99.0.2", "fd99::100,fd99::2"})
  void probeFindsOtherMachinesButNoProxyOfARoutedAddress(String address, String router)
      throws Exception {
    shell(
        node, "ip neighbor replace %s lladdr %s dev eth0 nud stale".formatted(router, GATEWAY_MAC));
    shell(node, HOLD);
    assertThat(probe(address, false)).isEmpty();

    shell(gateway, HOLD);

    assertThat(probe(address, false)).containsExactly(GATEWAY_MAC);
    assertThat(probe(address, true)).isEmpty();
    assertThat(probe(router, true)).containsExactly(GATEWAY_MAC);
  }

  @Test
  void probeIgnoresAnAdvertisementThatARouterHasForwarded() throws Exception {
    shell(
        gateway,
        "nft 'add table ip6 t; add chain ip6 t c { type filter hook output priority 0; }; add rule ip6 t c ip6 hoplimit set 254'");

    assertThat(probe("fd99::2", false)).isEmpty();
  }

  @Test
  void renewalIsNotAConfigurationChange() throws Exception {
    shell(node, HOLD);
    List<KernelEvent> events = new CopyOnWriteArrayList<>();
    try (KernelMonitor _ = new KernelMonitor(node, events::add)) {
      shell(node, HOLD + "ip link set lo mtu 9000");

      await().until(() -> events.contains(new KernelEvent.LinkChanged("lo")));
      assertThat(events).doesNotContain(new KernelEvent.ConfigChanged());
    }
  }
}
