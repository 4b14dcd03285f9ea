package dev.skep.testbed;

import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.ProcessIdentity;
import dev.skep.testbed.process.TestBedException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The bridge that connects the hosts, with one port per host.
 *
 * <p>It lives in the test bed's own network namespace. In the outer namespace, the machine's
 * firewall would drop traffic between hosts, because a Docker Engine there sets the FORWARD policy
 * to DROP and enables bridge-nf-call-iptables.
 *
 * @param init the test bed's init process, which owns the network namespace
 */
record VirtualSwitch(ProcessIdentity init) {
  private static final String BRIDGE = "br0";
  private static final String UPLINK = "uplink";
  private static final String RULES = "bridge faults dropped";

  /**
   * Connects this machine to the bridge. The kernel rejects duplicate link names, which ensures
   * that test beds that start concurrently get different numbers.
   *
   * @return the addresses assigned to the test bed
   */
  TestBedAddresses connectOutside() {
    List<String> usedNetworks = TestBedAddresses.attachedNetworks();
    for (int number = 0; number <= TestBedAddresses.MAX_NUMBER; number++) {
      TestBedAddresses addresses = new TestBedAddresses(number);
      if (!addresses.overlaps(usedNetworks) && tryCreateLink(addresses.name())) {
        ipInside("link set %s master %s up".formatted(UPLINK, BRIDGE));
        ip(
            List.of(),
            "addr add %s/24 dev %s".formatted(addresses.gateway(), addresses.name()),
            "link set %s up".formatted(addresses.name()));
        return addresses;
      }
    }
    throw new TestBedException(
        "no free subnet between 10.87.0.0/24 and 10.87.255.0/24; stop other test beds or disconnect"
            + " this machine from networks in that range");
  }

  private boolean tryCreateLink(String name) {
    String link = "ip link add name %s type veth peer name %s netns %d";
    ExecResult result = Command.of(link.formatted(name, UPLINK, init.pid()).split(" ")).run();
    if (!result.succeeded() && !result.stderr().contains("File exists")) {
      result.orThrow();
    }
    return result.succeeded();
  }

  /**
   * Deletes the network interface that connects this machine to the bridge, without waiting for the
   * kernel to clean it up.
   */
  static void disconnectOutside(TestBedAddresses addresses) {
    Command.of("ip", "link", "delete", addresses.name()).run();
  }

  /**
   * Connects a host's eth0 to the port named after the host. The MAC address is derived from the IP
   * address, so that neighbor entries remain valid after a reboot.
   */
  void plug(String port, ProcessIdentity host, String address, String gateway) {
    ipInside(
        "link add name %s type veth peer name eth0 address %s netns %d"
            .formatted(port, hardwareAddress(address), host.pid()),
        "link set %s master %s up".formatted(port, BRIDGE));
    ip(
        host.nsenterPrefix("net"),
        "addr add %s/24 dev eth0".formatted(address),
        "link set eth0 up",
        "route add default via " + gateway);
  }

  /** Deletes a host's virtual network interface, if it exists. */
  void unplug(String port) {
    Command.of(init.nsenterPrefix("net"), "ip", "link", "delete", port).run();
  }

  void setLink(String port, boolean up) {
    ipInside("link set %s %s".formatted(port, up ? "up" : "down"));
  }

  /** Returns whether the bridge port exists and is up. */
  boolean isUp(String port) {
    ExecResult result =
        Command.of(init.nsenterPrefix("net"), "ip", "-o", "link", "show", "dev", port).run();
    return result.succeeded() && result.stdout().matches("(?s)[^<]*<[^>]*\\bUP\\b.*");
  }

  /**
   * Drops all traffic from the source port to the destination port of each pair of bridge ports.
   */
  void drop(List<PortPair> pairs) {
    if (!pairs.isEmpty()) {
      String elements = pairs.stream().map(PortPair::element).collect(Collectors.joining(", "));
      nft("add element %s { %s }".formatted(RULES, elements));
    }
  }

  void clearDropRules() {
    nft("flush set " + RULES);
  }

  private void nft(String rule) {
    Command.of(init.nsenterPrefix("net"), "nft", "-f", "-").withInput(rule + "\n").run().orThrow();
  }

  private void ipInside(String... lines) {
    ip(init.nsenterPrefix("net"), lines);
  }

  private static void ip(List<String> prefix, String... lines) {
    Command.of(prefix, "ip", "-batch", "-")
        .withInput(String.join("\n", lines) + "\n")
        .run()
        .orThrow();
  }

  /**
   * Derives a MAC address from an IP address. The prefix 02 marks it as locally administered (IEEE
   * 802), and 53:6b distinguishes it from the 02:42 prefix of containers.
   */
  static String hardwareAddress(String address) {
    String[] parts = address.split("\\.");
    return "02:53:6b:%02x:%02x:%02x"
        .formatted(
            Integer.parseInt(parts[1]), Integer.parseInt(parts[2]), Integer.parseInt(parts[3]));
  }

  /** A source and destination bridge port, which together identify one direction of traffic. */
  record PortPair(String from, String to) {
    String element() {
      return "\"%s\" . \"%s\"".formatted(from, to);
    }
  }
}
