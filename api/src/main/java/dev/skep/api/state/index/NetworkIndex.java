package dev.skep.api.state.index;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.value.Cidr;
import io.vavr.collection.HashMap;
import io.vavr.collection.HashSet;
import io.vavr.collection.Map;
import io.vavr.collection.Set;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Indexes the subnets and VNIs of networks.
 *
 * @param owners the name of the owning network, by subnet; the subnets do not overlap
 * @param vnis the name of the owning network, by VNI
 * @param unallocated the IDs of the networks that are waiting for allocation
 */
public record NetworkIndex(
    Map<Cidr, String> owners, Map<Integer, String> vnis, Set<Id> unallocated) {
  static final NetworkIndex EMPTY =
      new NetworkIndex(HashMap.empty(), HashMap.empty(), HashSet.empty());

  NetworkIndex added(Network network) {
    String name = network.meta().name();
    Map<Cidr, String> claimed = owners;
    for (Cidr range : network.cidrs()) {
      claimed = claimed.put(range, name);
    }
    return network.status() == null
        ? new NetworkIndex(claimed, vnis, unallocated.add(network.id()))
        : new NetworkIndex(claimed, vnis.put(network.status().vni(), name), unallocated);
  }

  NetworkIndex removed(Network network) {
    return new NetworkIndex(
        owners.removeAll(network.cidrs()),
        network.status() == null ? vnis : vnis.remove(network.status().vni()),
        unallocated.remove(network.id()));
  }

  /**
   * Returns the index updated for a changed network. Most changes affect only load balancers and
   * leave this index unchanged.
   */
  NetworkIndex replaced(Network before, Network after) {
    boolean same =
        before.status() != null
            && after.status() != null
            && before.status().hasSameVniAndSubnets(after.status());
    return same ? this : removed(before).added(after);
  }

  /**
   * Returns another network's address block that overlaps the given range, if any. A full scan is
   * acceptable because networks are rarely created.
   */
  public Optional<AddressBlock> findOverlap(Cidr range, String excludedNetwork) {
    return blocks()
        .filter(block -> block.range().overlaps(range) && !block.network().equals(excludedNetwork))
        .min(Comparator.comparing(block -> block.range().first()));
  }

  /** Returns all address blocks, in no particular order. */
  public Stream<AddressBlock> blocks() {
    return PersistentIterators.stream(owners.iterator())
        .map(entry -> new AddressBlock(entry._1, entry._2));
  }
}
