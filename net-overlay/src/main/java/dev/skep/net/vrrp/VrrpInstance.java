package dev.skep.net.vrrp;

import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.value.Ipv4;
import java.util.List;

/**
 * This node's part in the election for one floating address.
 *
 * @param routerId the VRRP router ID, from 1 to 255
 * @param address the IPv4 or IPv6 address, or empty if the holder configures none
 * @param interfaceName the device for the address; ignored without an address
 * @param readiness how well the node can serve. With {@code UNABLE}, it releases the address at
 *     once, and does not change it afterward.
 * @param hasLeader whether the node has a session with the leader
 * @param rank the node's rank among the candidates, where 0 is preferred
 * @param peers the tunnel addresses of the other candidates
 */
public record VrrpInstance(
    int routerId,
    String address,
    String interfaceName,
    Readiness readiness,
    boolean hasLeader,
    int rank,
    List<Ipv4> peers) {
  public VrrpInstance {
    peers = List.copyOf(peers);
  }
}
