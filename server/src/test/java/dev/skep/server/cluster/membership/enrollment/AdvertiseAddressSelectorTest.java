package dev.skep.server.cluster.membership.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.enrollment.AdvertiseAddressSelector.Interface;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AdvertiseAddressSelectorTest {
  private static final Interface LOOPBACK =
      new Interface("lo", true, List.of(InetAddress.ofLiteral("127.0.0.1")));
  private static final Interface ETH0 = networkInterface("eth0", "10.77.0.1", "fe80::1", "fd00::1");
  private static final Interface ETH1 = networkInterface("eth1", "10.88.0.1");

  @Test
  void neitherSelectsNorAcceptsAFloatingAddress() {
    AdvertiseAddressSelector selector =
        new AdvertiseAddressSelector(
            List.of(networkInterface("eth0", "10.77.0.100", "10.77.0.1")),
            Set.of(InetAddress.ofLiteral("10.77.0.100")));

    assertThat(selector.all()).containsExactly("10.77.0.1");
    assertThat(selector.advertiseAddress("", 2377)).hasToString("10.77.0.1:2377");
    assertThat(selector.dataPathAddress("eth0")).isEqualTo("10.77.0.1");
    assertThatThrownBy(() -> selector.advertiseAddress("10.77.0.100", 2377))
        .hasMessageContaining("is a floating address");
    assertThatThrownBy(() -> selector.dataPathAddress("10.77.0.100"))
        .hasMessageContaining("is a floating address");
    assertThatThrownBy(() -> selector.listenAddress("10.77.0.100", new HostPort("0.0.0.0", 2377)))
        .hasMessageContaining("is a floating address");
  }

  @Test
  void selectsAddressAutomaticallyWhenOnlyOneIsUsable() {
    AdvertiseAddressSelector selector =
        new AdvertiseAddressSelector(
            List.of(LOOPBACK, ETH0, networkInterface("docker0", "172.17.0.1")));

    assertThat(selector.advertiseAddress("", 2377)).hasToString("10.77.0.1:2377");
  }

  @Test
  void errorListsInterfacesWhenChoiceIsAmbiguous() {
    AdvertiseAddressSelector selector = new AdvertiseAddressSelector(List.of(LOOPBACK, ETH0, ETH1));

    assertThatThrownBy(() -> selector.advertiseAddress("", 2377))
        .hasMessage(
            "could not choose an IP address to advertise since this system has multiple addresses"
                + " on different interfaces (10.77.0.1 on eth0 and 10.88.0.1 on eth1) - specify one"
                + " with --advertise-addr");
  }

  @Test
  void errorListsAddressesWhenInterfaceHasSeveral() {
    AdvertiseAddressSelector selector =
        new AdvertiseAddressSelector(
            List.of(LOOPBACK, networkInterface("eth0", "10.77.0.1", "10.77.0.101")));

    assertThatThrownBy(() -> selector.advertiseAddress("", 2377))
        .hasMessageContaining("multiple addresses on interface eth0 (10.77.0.1 and 10.77.0.101)");
    assertThatThrownBy(() -> selector.advertiseAddress("eth0", 2377))
        .hasMessage("interface eth0 has more than one IPv4 address (10.77.0.1 and 10.77.0.101)");
  }

  @Test
  void failsWhenHostHasOnlyLoopback() {
    assertThatThrownBy(
            () -> new AdvertiseAddressSelector(List.of(LOOPBACK)).advertiseAddress("", 2377))
        .hasMessageStartingWith("could not find the system's IP address");
  }

  @Test
  void acceptsInterfaceAddressOrHostname() {
    AdvertiseAddressSelector selector = new AdvertiseAddressSelector(List.of(LOOPBACK, ETH0, ETH1));

    assertThat(selector.advertiseAddress("eth1", 2377)).hasToString("10.88.0.1:2377");
    assertThat(selector.advertiseAddress("eth1:99", 2377)).hasToString("10.88.0.1:99");
    assertThat(selector.advertiseAddress("10.77.0.1", 2377)).hasToString("10.77.0.1:2377");
    assertThat(selector.advertiseAddress("localhost", 2377)).hasToString("localhost:2377");
    assertThat(selector.advertiseAddress("[fd00::1]:5", 2377)).hasToString("[fd00::1]:5");
  }

  @Test
  void rejectsWildcardAsAdvertiseAddress() {
    AdvertiseAddressSelector selector = new AdvertiseAddressSelector(List.of(LOOPBACK, ETH0));

    assertThatThrownBy(() -> selector.advertiseAddress("0.0.0.0", 2377))
        .hasMessage(
            "advertise address must be a non-zero IP address or network interface (with optional"
                + " port number)");
  }

  @Test
  void rejectsUnresolvableHostname() {
    AdvertiseAddressSelector selector = new AdvertiseAddressSelector(List.of(LOOPBACK, ETH0));

    assertThatThrownBy(() -> selector.advertiseAddress("no-such-host.invalid", 2377))
        .hasMessageContaining("no-such-host.invalid cannot be resolved");
  }

  @Test
  void listenAddressMustBeIpAddressOrInterface() {
    AdvertiseAddressSelector selector = new AdvertiseAddressSelector(List.of(LOOPBACK, ETH0));
    HostPort fallback = new HostPort("0.0.0.0", 2377);

    assertThat(selector.listenAddress("", fallback)).isEqualTo(fallback);
    assertThat(selector.listenAddress("0.0.0.0:99", fallback)).hasToString("0.0.0.0:99");
    assertThat(selector.listenAddress("eth0", fallback)).hasToString("10.77.0.1:2377");
    assertThatThrownBy(() -> selector.listenAddress("foo", fallback))
        .hasMessage(
            "listen address must be an IP address or network interface (with optional port"
                + " number)");
  }

  @Test
  void dataPathAddressMustBeIpAddressOrInterface() {
    AdvertiseAddressSelector selector = new AdvertiseAddressSelector(List.of(LOOPBACK, ETH0, ETH1));

    assertThat(selector.dataPathAddress("")).isEmpty();
    assertThat(selector.dataPathAddress("eth1")).isEqualTo("10.88.0.1");
    assertThat(selector.dataPathAddress("10.88.0.1")).isEqualTo("10.88.0.1");
    assertThatThrownBy(() -> selector.dataPathAddress("eth7"))
        .hasMessage("data path address must be an IP address or network interface, not eth7");
  }

  private static Interface networkInterface(String name, String... addresses) {
    return new Interface(
        name, false, Arrays.stream(addresses).map(InetAddress::ofLiteral).toList());
  }
}
