package dev.skep.api.state.index;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import io.vavr.collection.HashMap;
import io.vavr.collection.Map;
import java.util.Optional;

/**
 * A persistent set of IPv4 addresses, stored as a sparse bitmap of 64-bit words. A full network
 * takes about one byte per address, and an update copies very little data.
 *
 * @param words the non-zero bitmap words, each covering 64 addresses and keyed by their common
 *     upper bits
 * @param size the number of addresses in the set
 */
public record AddressSet(Map<Integer, Long> words, int size) {
  public static final AddressSet EMPTY = new AddressSet(HashMap.empty(), 0);

  private static final int WORD_BITS = 6;

  private static int word(Ipv4 address) {
    return address.bits() >>> WORD_BITS;
  }

  private static long bit(Ipv4 address) {
    return 1L << (address.bits() & Long.SIZE - 1);
  }

  boolean contains(Ipv4 address) {
    return (words.getOrElse(word(address), 0L) & bit(address)) != 0;
  }

  /** Returns whether the set contains any address in the given CIDR block. */
  boolean containsAnyOf(Cidr block) {
    long all = block.size() >= Long.SIZE ? -1 : (1L << block.size()) - 1;
    long mask = all << (block.first().bits() & Long.SIZE - 1);
    for (int word = word(block.first()); word <= word(block.last()); word++) {
      if ((words.getOrElse(word, 0L) & mask) != 0) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the lowest address in the inclusive range that is not in the set, or empty if there is
   * none.
   */
  public Optional<Ipv4> firstAbsent(Ipv4 from, Ipv4 last) {
    long below = bit(from) - 1;
    for (int word = word(from); word <= word(last); word++) {
      long absent = ~(words.getOrElse(word, 0L) | below);
      below = 0;
      if (absent != 0) {
        Ipv4 found = new Ipv4(word << WORD_BITS | Long.numberOfTrailingZeros(absent));
        return found.compareTo(last) <= 0 ? Optional.of(found) : Optional.empty();
      }
    }
    return Optional.empty();
  }

  public AddressSet with(Ipv4 address) {
    long current = words.getOrElse(word(address), 0L);
    long updated = current | bit(address);
    return updated == current ? this : new AddressSet(words.put(word(address), updated), size + 1);
  }

  public AddressSet without(Ipv4 address) {
    long current = words.getOrElse(word(address), 0L);
    long updated = current & ~bit(address);
    if (updated == current) {
      return this;
    }
    return new AddressSet(
        updated == 0 ? words.remove(word(address)) : words.put(word(address), updated), size - 1);
  }
}
