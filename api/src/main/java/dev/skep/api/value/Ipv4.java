package dev.skep.api.value;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An IPv4 address. Addresses are ordered as unsigned integers.
 *
 * @param bits the 32 address bits, with the first octet in the most significant byte
 */
public record Ipv4(int bits) implements Comparable<Ipv4> {
  private static final Pattern DOTTED =
      Pattern.compile("(\\d{1,3})\\.(\\d{1,3})\\.(\\d{1,3})\\.(\\d{1,3})");
  private static final int OCTETS = 4;
  private static final int MAX_OCTET = 255;

  /**
   * Parses an address in dotted-decimal notation.
   *
   * @throws IllegalArgumentException if the string is not a valid IPv4 address
   */
  @JsonCreator
  public static Ipv4 parse(String text) {
    Matcher parts = DOTTED.matcher(text);
    if (!parts.matches()) {
      throw invalidAddress(text);
    }
    int bits = 0;
    for (int i = 1; i <= OCTETS; i++) {
      int octet = Integer.parseInt(parts.group(i));
      if (octet > MAX_OCTET) {
        throw invalidAddress(text);
      }
      bits = bits << Byte.SIZE | octet;
    }
    return new Ipv4(bits);
  }

  /** Parses an address. Returns empty if the string is invalid. */
  public static Optional<Ipv4> tryParse(String text) {
    try {
      return Optional.of(parse(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  private static IllegalArgumentException invalidAddress(String text) {
    return new IllegalArgumentException("not an IPv4 address: " + text);
  }

  /** Returns the address at the given offset from this one. */
  public Ipv4 plus(int offset) {
    return new Ipv4(bits + offset);
  }

  // Without the optimizing compiler, the generated equals and hashCode are several times slower.
  @Override
  public boolean equals(Object other) {
    return other instanceof Ipv4 address && bits == address.bits;
  }

  @Override
  public int hashCode() {
    return bits;
  }

  @Override
  public int compareTo(Ipv4 other) {
    return Integer.compareUnsigned(bits, other.bits);
  }

  @Override
  @JsonValue
  public String toString() {
    return (bits >>> 24)
        + "."
        + (bits >>> 16 & MAX_OCTET)
        + "."
        + (bits >>> 8 & MAX_OCTET)
        + "."
        + (bits & MAX_OCTET);
  }
}
