package dev.skep.testbed;

import dev.skep.testbed.process.TestBedException;
import java.net.Inet4Address;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Objects;

/**
 * The names and addresses of a test bed. They are all derived from its number, which is unique
 * among running test beds.
 *
 * @param number the test bed's number, from 0 to {@link #MAX_NUMBER}
 */
record TestBedAddresses(int number) {
  static final int MAX_NUMBER = 255;
  private static final int LAST_HOST = 200;
  private static final int GUEST = 240;
  private static final int HYPERVISOR = 241;
  private static final int REGISTRY = 250;
  private static final int GATEWAY = 254;

  /**
   * Returns the name of the test bed, which is also used for its cgroups and for its network
   * interface in the outer namespace. It must not start with "skep", because a daemon in that
   * namespace manages such devices.
   */
  String name() {
    return "testbed" + number;
  }

  String host(int index) {
    return address(index);
  }

  String spare(int index) {
    return address(LAST_HOST + 1 + Objects.checkIndex(index - 1, GUEST - LAST_HOST - 1));
  }

  String guest() {
    return address(GUEST);
  }

  /** Returns the address of the host on which the {@link GuestHost} runs. */
  String hypervisor() {
    return address(HYPERVISOR);
  }

  String registry() {
    return address(REGISTRY);
  }

  /** Returns the gateway address, which the hosts use to connect to this machine. */
  String gateway() {
    return address(GATEWAY);
  }

  /**
   * Returns whether any of the given CIDR ranges, such as "10.0.0.0/8", overlaps the test bed's
   * subnet.
   */
  boolean overlaps(List<String> networks) {
    return networks.stream().anyMatch(this::overlaps);
  }

  private boolean overlaps(String network) {
    String[] parts = network.split("/");
    int length = Math.min(24, Integer.parseInt(parts[1]));
    int mask = length == 0 ? 0 : -1 << (32 - length);
    return (bits(parts[0]) & mask) == (bits(gateway()) & mask);
  }

  /** Returns the CIDR ranges of the networks that this machine is attached to. */
  static List<String> attachedNetworks() {
    try {
      return NetworkInterface.networkInterfaces()
          .flatMap(entry -> entry.getInterfaceAddresses().stream())
          .filter(entry -> entry.getAddress() instanceof Inet4Address)
          .map(TestBedAddresses::network)
          .toList();
    } catch (SocketException e) {
      throw new TestBedException("cannot list this machine's addresses: " + e.getMessage(), e);
    }
  }

  private static String network(InterfaceAddress address) {
    return Objects.requireNonNull(address.getAddress()).getHostAddress()
        + "/"
        + address.getNetworkPrefixLength();
  }

  private String address(int last) {
    return "10.87." + number + "." + last;
  }

  private static int bits(String address) {
    int bits = 0;
    for (String part : address.split("\\.")) {
      bits = bits << 8 | Integer.parseInt(part);
    }
    return bits;
  }
}
