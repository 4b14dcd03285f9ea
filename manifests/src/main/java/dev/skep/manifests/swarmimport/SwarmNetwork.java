package dev.skep.manifests.swarmimport;

import dev.skep.api.engine.OverlayOptions;
import dev.skep.api.value.Cidr;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Tree;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The user-specified settings of a Swarm network, limited to those that skep supports.
 *
 * @param driver the network driver, or an empty string for the default
 * @param subnets the subnets that the user chose
 */
record SwarmNetwork(
    String driver,
    boolean internal,
    boolean attachable,
    Map<String, String> options,
    List<String> subnets,
    Map<String, String> labels) {
  private static final String OVERLAY = "overlay";

  /** Swarm's default address pool. */
  private static final String DEFAULT_POOL = "10.0.0.0/8";

  /**
   * Reads a network from an API response.
   *
   * @param cluster the swarm's settings, used to recognize automatically allocated subnets
   * @param report receives the settings that cannot be imported
   */
  static SwarmNetwork of(Tree network, Tree cluster, ImportReport report) {
    String name = "network " + network.at("Name").text();
    String driver = network.at("Driver").text();
    Map<String, String> options = new TreeMap<>(network.at("Options").stringMap());
    options.keySet().removeIf(option -> option.endsWith(".vxlanid_list"));
    if (driver.equals(OVERLAY)) {
      options
          .entrySet()
          .removeIf(option -> {
            Optional<String> problem =
                OverlayOptions.validateOption(option.getKey(), option.getValue());
            problem.ifPresent(message -> report.notImported(name, message));
            return problem.isPresent();
          });
    }
    if (network.at("EnableIPv6").isTrue()) {
      report.notImported(name, "IPv6 is disabled because skep networks do not support it yet");
    }
    for (Tree pool : network.at("IPAM").at("Config").items()) {
      reportAddressChanges(name, pool, cluster, report);
    }
    return new SwarmNetwork(
        driver.equals(OVERLAY) ? "" : driver,
        network.at("Internal").isTrue(),
        network.at("Attachable").isTrue(),
        options,
        network.at("IPAM").at("Config").items().stream()
            .map(pool -> pool.at("Subnet").text())
            .filter(subnet -> !isAutoAllocated(subnet, cluster))
            .toList(),
        SwarmSnapshot.labels(network));
  }

  /**
   * Reports the address settings that will differ after the import. The Swarm API does not indicate
   * whether the user chose a subnet or whether anything depends on it.
   */
  private static void reportAddressChanges(
      String network, Tree pool, Tree cluster, ImportReport report) {
    String subnet = pool.at("Subnet").text();
    if (isAutoAllocated(subnet, cluster)) {
      report.manualStep(
          "Networks that will get a new subnet; to keep a subnet that you chose, add it to the"
              + " file",
          network + " had " + subnet);
    }
    if (pool.at("IPRange").isPresent()) {
      report.notImported(
          network,
          "addresses are allocated from the whole subnet, not only from "
              + pool.at("IPRange").text()
              + "; use `skep network create --ip-range` to restrict the range");
    }
    if (pool.at("AuxiliaryAddresses").isPresent()) {
      report.notImported(
          network,
          "auxiliary addresses are not reserved: "
              + String.join(", ", pool.at("AuxiliaryAddresses").stringMap().values()));
    }
  }

  /**
   * Returns whether Swarm probably allocated a subnet automatically: it lies within a default
   * address pool and has the default size.
   */
  private static boolean isAutoAllocated(String subnet, Tree cluster) {
    List<String> pools = cluster.at("DefaultAddrPool").strings();
    Optional<Cidr> block = Cidr.tryParse(subnet);
    return block.isPresent()
        && block.get().prefix() == cluster.at("SubnetSize").number()
        && (pools.isEmpty() ? Stream.of(DEFAULT_POOL) : pools.stream())
            .flatMap(pool -> Cidr.tryParse(pool).stream())
            .anyMatch(pool -> pool.contains(block.get()));
  }

  /** Adds the settings to a network declaration in a Compose file. */
  void writeComposeSettings(JsonObjectBuilder network) {
    writeCommonSettings(network);
    network.putIfNotEmpty("driver_opts", Tree.ofSortedStringMap(options));
    network.putIfNotEmpty(
        "ipam.config",
        Tree.of(subnets.stream().map(it -> Tree.of(Map.of("subnet", Tree.of(it)))).toList()));
    network.putIfNotEmpty("labels", Tree.ofSortedStringMap(labels));
  }

  /** Returns the settings as the {@code spec} of a Network document. */
  Map<String, Tree> toDocumentSpec() {
    JsonObjectBuilder network = new JsonObjectBuilder();
    writeCommonSettings(network);
    network.putIfNotEmpty("options", Tree.ofSortedStringMap(options));
    network.putIfNotEmpty("subnets", Tree.ofStrings(subnets));
    return network.build().fields();
  }

  private void writeCommonSettings(JsonObjectBuilder network) {
    network.putIfNotEmpty("driver", Tree.of(driver));
    network.putIfNotEmpty("internal", Tree.of(internal));
    network.putIfNotEmpty("attachable", Tree.of(attachable));
  }
}
