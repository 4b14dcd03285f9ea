package dev.skep.api.value;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An IPv4 CIDR block (RFC 4632).
 *
 * @param first the lowest address, in which all bits after the prefix are zero
 * @param prefix the prefix length, from 0 to 32
 */
public record Cidr(Ipv4 first, int prefix) {
  public Cidr {
    if (prefix < 0 || prefix > Integer.SIZE) {
      throw new IllegalArgumentException("prefix length must be between 0 and 32, not " + prefix);
    }
    if ((first.bits() & ~mask(prefix)) != 0) {
      throw new IllegalArgumentException(
          first
              + "/"
              + prefix
              + " has host bits set; the network address is "
              + containing(first, prefix));
    }
  }

  /**
   * Parses {@code address/prefix}. The address can be any address in the block.
   *
   * @throws IllegalArgumentException if the string is not in IPv4 CIDR notation
   */
  @JsonCreator
  public static Cidr parse(String text) {
    int slash = text.indexOf('/');
    String bits = text.substring(slash + 1);
    if (slash < 0 || !bits.matches("\\d{1,2}") || Integer.parseInt(bits) > Integer.SIZE) {
      throw new IllegalArgumentException("invalid IPv4 CIDR block: " + text);
    }
    return containing(Ipv4.parse(text.substring(0, slash)), Integer.parseInt(bits));
  }

  /** Parses a CIDR block. Returns empty if the string is invalid. */
  public static Optional<Cidr> tryParse(String text) {
    try {
      return Optional.of(parse(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Returns the block with the given prefix length that contains the address. */
  public static Cidr containing(Ipv4 address, int prefix) {
    return new Cidr(new Ipv4(address.bits() & mask(prefix)), prefix);
  }

  private static int mask(int prefix) {
    return prefix == 0 ? 0 : -1 << Integer.SIZE - prefix;
  }

  /** Returns the highest address in the block. */
  public Ipv4 last() {
    return new Ipv4(first.bits() | ~mask(prefix));
  }

  /** Returns the number of addresses in the block. */
  public long size() {
    return 1L << Integer.SIZE - prefix;
  }

  /** Returns all addresses in ascending order. Use this method only for small blocks. */
  public List<Ipv4> addresses() {
    return IntStream.range(0, Math.toIntExact(size())).mapToObj(first::plus).toList();
  }

  /** Returns whether the block contains the address. */
  public boolean contains(Ipv4 address) {
    return (address.bits() & mask(prefix)) == first.bits();
  }

  /** Returns whether this block contains all addresses of the other block. */
  public boolean contains(Cidr other) {
    return other.prefix >= prefix && contains(other.first);
  }

  /** Returns whether the blocks have any address in common. */
  public boolean overlaps(Cidr other) {
    return contains(other.first) || other.contains(first);
  }

  @Override
  @JsonValue
  public String toString() {
    return first + "/" + prefix;
  }

  /** Returns whether an address is private (RFC 1918), or in the range that VPNs use (RFC 6598). */
  public static boolean isPrivate(Ipv4 address) {
    return Stream.of("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10")
        .anyMatch(range -> parse(range).contains(address));
  }
}
