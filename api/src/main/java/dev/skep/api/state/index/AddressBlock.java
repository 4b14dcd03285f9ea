package dev.skep.api.state.index;

import dev.skep.api.value.Cidr;

/**
 * An address block that belongs to a network.
 *
 * @param range the block in CIDR form
 * @param network the network name
 */
public record AddressBlock(Cidr range, String network) {
  /** Returns the error message for a requested subnet that overlaps another network's block. */
  public static String overlapMessage(String network, Cidr requested, AddressBlock other) {
    return "subnet %s of network %s overlaps with %s of network %s; choose a different subnet"
        .formatted(requested, network, other.range, other.network);
  }
}
