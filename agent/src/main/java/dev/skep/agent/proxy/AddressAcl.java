package dev.skep.agent.proxy;

import dev.skep.api.validation.rules.RouteRules;
import dev.skep.api.value.Cidr;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A list of client addresses. A connection from the ingress subnet comes from the routing mesh's
 * load balancer, which hides clients on the node and in containers. Such a connection matches only
 * if the list has exactly that subnet or all addresses.
 *
 * @param name the name of the ACL
 * @param ranges the IP addresses and CIDR ranges; invalid entries are dropped
 * @param mesh the subnets of the ingress network
 */
record AddressAcl(String name, List<String> ranges, List<Cidr> mesh) {
  AddressAcl {
    ranges = ranges.stream().filter(RouteRules::isAddressRange).toList();
  }

  /** Returns the ACL's declaration, with one line per range because line length is limited. */
  String declare(String sample) {
    if (ranges.isEmpty()) {
      return "  acl " + name + " always_false\n";
    }
    return ranges.stream()
        .map(range -> "  acl %s %s -m ip %s\n".formatted(name, sample, range))
        .collect(Collectors.joining());
  }

  /** Returns the condition that is true for the listed clients. */
  String condition() {
    return name
        + mesh.stream()
            .filter(subnet -> !ranges.contains(subnet.toString()) && !ranges.contains("0.0.0.0/0"))
            .map(subnet -> " !{ src " + subnet + " }")
            .collect(Collectors.joining());
  }
}
