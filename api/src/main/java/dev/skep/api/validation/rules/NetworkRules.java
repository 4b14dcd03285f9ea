package dev.skep.api.validation.rules;

import dev.skep.api.engine.OverlayOptions;
import dev.skep.api.model.Network;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Validates a network spec or address pool on its own, without regard to other networks. */
public final class NetworkRules {
  /** Name of the driver for cluster-wide networks. */
  public static final String OVERLAY = "overlay";

  /**
   * Maximum subnet prefix length. A smaller subnet does not have enough addresses for a service
   * with one task and a load balancer.
   */
  public static final int MAX_PREFIX_LENGTH = 29;

  /** Maximum number of address pools. Each subnet allocation can search all of them. */
  static final int MAX_POOLS = 64;

  private NetworkRules() {}

  /** Returns all violations in the spec of a new network. */
  public static List<Violation> check(Network.Spec spec) {
    Violations violations = new Violations();

    if (spec.driver().equals(OVERLAY)) {
      spec.options().entrySet().stream()
          .sorted(Map.Entry.comparingByKey())
          .forEach(option -> checkOption(violations, option.getKey(), option.getValue()));
    } else {
      violations.add("driver", Rule.NETWORK_DRIVER, spec.driver());
    }
    violations.require(
        spec.subnets().size() <= 1,
        "subnets",
        Rule.MULTIPLE_SUBNETS,
        String.join(", ", spec.subnets()));
    for (int i = 0; i < spec.subnets().size(); i++) {
      String text = spec.subnets().get(i);
      Optional<Cidr> block = Cidr.tryParse(text);
      if (block.isEmpty()) {
        violations.add("subnets[" + i + "]", Rule.SUBNET, text);
      } else if (block.get().prefix() > MAX_PREFIX_LENGTH) {
        violations.add("subnets[" + i + "]", Rule.SUBNET_TOO_SMALL, text, MAX_PREFIX_LENGTH);
      }
    }
    List<Cidr> blocks =
        spec.subnets().stream().flatMap(text -> Cidr.tryParse(text).stream()).toList();
    checkGateways(violations, spec.gateways(), blocks);
    checkRanges(violations, spec.ranges(), blocks);
    return violations.toList();
  }

  private static void checkGateways(
      Violations violations, List<String> gateways, List<Cidr> blocks) {
    Set<Cidr> seen = new HashSet<>();
    for (int i = 0; i < gateways.size(); i++) {
      String path = "gateways[" + i + "]";
      Optional<Ipv4> gateway = Ipv4.tryParse(gateways.get(i));
      Optional<Cidr> block =
          gateway.flatMap(
              address -> blocks.stream().filter(it -> it.contains(address)).findFirst());
      if (block.isEmpty()) {
        violations.add(path, Rule.GATEWAY_WITHOUT_SUBNET, gateways.get(i));
      } else if (!seen.add(block.get())) {
        violations.add(path, Rule.MULTIPLE_GATEWAYS, block.get());
      } else if (List.of(block.get().first(), block.get().last()).contains(gateway.get())) {
        violations.add(path, Rule.GATEWAY_RESERVED, gateways.get(i), block.get());
      }
    }
  }

  private static void checkRanges(Violations violations, List<String> ranges, List<Cidr> blocks) {
    Set<Cidr> seen = new HashSet<>();
    for (int i = 0; i < ranges.size(); i++) {
      String path = "ranges[" + i + "]";
      Optional<Cidr> block =
          Cidr.tryParse(ranges.get(i))
              .flatMap(range -> blocks.stream().filter(it -> it.contains(range)).findFirst());
      if (block.isEmpty()) {
        violations.add(path, Rule.RANGE_WITHOUT_SUBNET, ranges.get(i));
      } else if (!seen.add(block.get())) {
        violations.add(path, Rule.MULTIPLE_RANGES, block.get());
      }
    }
  }

  private static void checkOption(Violations violations, String name, String value) {
    OverlayOptions.validateOption(name, value)
        .ifPresent(
            problem -> violations.add("options[" + name + "]", Rule.NETWORK_OPTION, problem));
  }

  /**
   * Returns all violations in the cluster's address pool settings.
   *
   * @param pools the address pools in CIDR notation
   * @param size the prefix length of the subnets allocated from the pools
   */
  public static List<Violation> checkPools(List<String> pools, int size) {
    Violations violations = new Violations();
    if (pools.isEmpty() || pools.size() > MAX_POOLS) {
      violations.add("addressPools", Rule.ADDRESS_POOL_COUNT, pools.size());
      return violations.toList();
    }
    List<Cidr> earlier = new ArrayList<>();
    for (String pool : pools) {
      Optional<Cidr> parsed = Cidr.tryParse(pool);
      if (parsed.isEmpty()) {
        violations.add("addressPools", Rule.ADDRESS_POOL, pool);
        continue;
      }
      Cidr block = parsed.get();
      if (size < block.prefix() || size > MAX_PREFIX_LENGTH) {
        violations.add(
            "subnetSize", Rule.SUBNET_SIZE, block, block.prefix(), MAX_PREFIX_LENGTH, size);
      }
      earlier.stream()
          .filter(block::overlaps)
          .forEach(
              other -> violations.add("addressPools", Rule.ADDRESS_POOL_OVERLAP, other, block));
      earlier.add(block);
    }
    return violations.toList();
  }
}
