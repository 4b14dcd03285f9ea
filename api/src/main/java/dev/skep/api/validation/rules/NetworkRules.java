package dev.skep.api.validation.rules;

import dev.skep.api.model.Network;
import dev.skep.api.validation.engine.OverlayOptions;
import dev.skep.api.value.Cidr;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
    return violations.toList();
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
