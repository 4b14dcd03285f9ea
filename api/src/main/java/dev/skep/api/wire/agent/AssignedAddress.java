package dev.skep.api.wire.agent;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * A floating address, from the perspective of one node. It contains no secrets.
 *
 * @param id the ID of the floating address
 * @param name its name
 * @param version identifies the spec and the hook's secrets; the node's report repeats it
 * @param routerId the VRRP virtual router ID
 * @param address the IP address, or empty if the holder only runs the hook
 * @param interfaceName the interface that gets the address, or empty if the node selects one
 * @param hasHook whether the holder runs an {@code onMove} hook
 * @param needsProxy whether the cluster has a proxy, so that a node is not ready without one
 * @param leaving whether the node must hand the address over to any node that is ready
 * @param rank the preference among equally ready nodes that do not hold the address; 0 is first
 * @param candidates the nodes in the election, including those that are down, sorted by ID. A node
 *     that is not listed only reports whether its host is suitable.
 * @param hardwareAddresses the sorted MAC addresses of the candidates. Any other machine that
 *     responds for the address is a foreign one.
 */
@Withers
public record AssignedAddress(
    Id id,
    String name,
    long version,
    int routerId,
    String address,
    String interfaceName,
    boolean hasHook,
    boolean needsProxy,
    boolean leaving,
    int rank,
    List<Id> candidates,
    List<String> hardwareAddresses)
    implements NetworkStateLine, AssignedAddressBuilder.With {
  public AssignedAddress {
    address = Immutable.string(address);
    interfaceName = Immutable.string(interfaceName);
    candidates = Immutable.list(candidates);
    hardwareAddresses = Immutable.list(hardwareAddresses);
  }
}
