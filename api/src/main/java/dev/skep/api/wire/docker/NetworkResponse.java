package dev.skep.api.wire.docker;

import dev.skep.api.model.Network;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.NetworkView;
import java.util.HashMap;
import java.util.Map;

/**
 * Builds the Docker API representations of a cluster network: the response of {@code networks/ID},
 * and the different form that is embedded in a task's network attachments.
 */
public final class NetworkResponse {
  private static final String VXLAN_ID = "com.docker.network.driver.overlay.vxlanid_list";

  private NetworkResponse() {}

  /** Returns the response body for a network. */
  public static Mapping of(NetworkView network) {
    return new JsonObjectBuilder()
        .put("Name", Tree.of(network.name()))
        .put("Id", Tree.of(network.id()))
        // Format templates can use either "Id" or "ID".
        .putHidden("ID", Tree.of(network.id()))
        .put("Created", Tree.of(network.createdAt().toString()))
        .put("Scope", Tree.of("swarm"))
        .put("Driver", Tree.of(network.driver()))
        .put("EnableIPv4", Tree.of(true))
        .put("EnableIPv6", Tree.of(network.ipv6()))
        .put("IPAM.Driver", Tree.of("default"))
        .put("IPAM.Options", Scalar.NULL_VALUE)
        .put("IPAM.Config", pools(network))
        .put("Internal", Tree.of(network.internal()))
        .put("Attachable", Tree.of(network.attachable()))
        .put("Ingress", Tree.of(isIngress(network)))
        .put("ConfigFrom.Network", Tree.of(""))
        .put("ConfigOnly", Tree.of(false))
        .put("Containers", Scalar.NULL_VALUE)
        .put("Options", Tree.ofSortedStringMap(options(network)))
        .put("Labels", Tree.ofSortedStringMap(network.labels()))
        .build();
  }

  /** Returns the form of a network that is embedded in a task response. */
  static Mapping forAttachment(NetworkView network) {
    return ObjectResponse.of(
            network.id(), network.version(), network.createdAt(), network.updatedAt())
        .put("Spec.Name", Tree.of(network.name()))
        .put("Spec.Labels", Tree.ofSortedStringMap(network.labels()))
        .put("Spec.DriverConfiguration.Name", Tree.of(network.driver()))
        .putIfNotEmpty(
            "Spec.DriverConfiguration.Options", Tree.ofSortedStringMap(network.options()))
        .putIfNotEmpty("Spec.Internal", Tree.of(network.internal()))
        .putIfNotEmpty("Spec.IPv6Enabled", Tree.of(network.ipv6()))
        .putIfNotEmpty("Spec.Attachable", Tree.of(network.attachable()))
        .putIfNotEmpty("Spec.Ingress", Tree.of(isIngress(network)))
        .put("Spec.Scope", Tree.of("swarm"))
        .put("DriverState.Name", Tree.of(network.driver()))
        .putIfNotEmpty("DriverState.Options", Tree.ofSortedStringMap(options(network)))
        .put("IPAMOptions.Driver.Name", Tree.of("default"))
        .putIfNotEmpty("IPAMOptions.Configs", pools(network))
        .build();
  }

  private static boolean isIngress(NetworkView network) {
    return network.name().equals(Network.INGRESS);
  }

  private static Map<String, String> options(NetworkView network) {
    Map<String, String> options = new HashMap<>(network.options());
    if (network.vni() != 0) {
      options.put(VXLAN_ID, String.valueOf(network.vni()));
    }
    return options;
  }

  private static Tree pools(NetworkView network) {
    return Tree.of(network.pools().stream().map(NetworkResponse::pool).toList());
  }

  private static Mapping pool(NetworkView.Pool pool) {
    return new JsonObjectBuilder()
        .put("Subnet", Tree.of(pool.subnet()))
        .putIfNotEmpty("IPRange", Tree.of(pool.range()))
        .put("Gateway", Tree.of(pool.gateway()))
        .build();
  }
}
