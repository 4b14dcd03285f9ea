package dev.skep.agent.docker.host;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import java.net.Inet4Address;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The subnets that the host itself is attached to. The engine checks a new network for overlaps
 * only against its other networks. A network that overlaps a host subnet would disconnect the host
 * from that subnet.
 */
public record HostSubnets(List<Subnet> all) {
  /**
   * Matches engine bridges and container veth interfaces. They are skipped because the engine
   * checks its own networks for overlaps.
   */
  private static final Pattern ENGINE_INTERFACES =
      Pattern.compile("docker0|docker_gwbridge|br-.*|veth.*|skep.*");

  public HostSubnets {
    all = List.copyOf(all);
  }

  /**
   * A subnet of the host.
   *
   * @param device the name of the network interface
   * @param range the address range
   */
  record Subnet(String device, Cidr range) {}

  /** Returns the host's current subnets, or an empty list if they cannot be read. */
  public static HostSubnets current() {
    List<Subnet> found = new ArrayList<>();
    try {
      for (NetworkInterface device : Collections.list(NetworkInterface.getNetworkInterfaces())) {
        for (InterfaceAddress interfaceAddress : device.getInterfaceAddresses()) {
          if (interfaceAddress.getAddress() instanceof Inet4Address address) {
            Ipv4 parsed = Ipv4.parse(address.getHostAddress());
            found.add(
                new Subnet(
                    device.getName(),
                    Cidr.containing(parsed, interfaceAddress.getNetworkPrefixLength())));
          }
        }
      }
    } catch (SocketException e) {
      return new HostSubnets(List.of());
    }
    return new HostSubnets(found);
  }

  /** Returns an error message if the given range overlaps a host subnet, or empty otherwise. */
  public Optional<String> findOverlap(Cidr desired) {
    return all.stream()
        .filter(subnet -> !ENGINE_INTERFACES.matcher(subnet.device()).matches())
        .filter(subnet -> subnet.range().overlaps(desired))
        .findFirst()
        .map(subnet ->
            "subnet %s overlaps with host subnet %s on interface %s"
                .formatted(desired, subnet.range(), subnet.device()));
  }
}
