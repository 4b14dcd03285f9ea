package dev.skep.controllers.network;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A mutable set of CIDR blocks that do not overlap. */
final class CidrSet {
  /** The blocks, keyed by their last address. */
  private final TreeMap<Ipv4, Cidr> blocks = new TreeMap<>();

  /** Returns a set that covers all the given blocks, which may contain each other. */
  static CidrSet covering(Stream<Cidr> blocks) {
    CidrSet set = new CidrSet();
    blocks.sorted(Comparator.comparingInt(Cidr::prefix)).forEachOrdered(set::addIfFree);
    return set;
  }

  /** Adds a block, unless it overlaps one in the set. */
  void addIfFree(Cidr block) {
    if (findOverlap(block).isEmpty()) {
      blocks.put(block.last(), block);
    }
  }

  /** Returns the lowest block in the set that overlaps the given one, or empty if there is none. */
  Optional<Cidr> findOverlap(Cidr block) {
    return Optional.ofNullable(blocks.ceilingEntry(block.first()))
        .map(Map.Entry::getValue)
        .filter(block::overlaps);
  }
}
