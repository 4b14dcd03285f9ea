package dev.skep.api.validation.rules;

import java.math.BigInteger;
import java.net.InetAddress;
import java.util.Optional;

/**
 * An IP address range in CIDR notation. A single address is a range of size one.
 *
 * @param base any address in the range
 * @param prefix the prefix length in bits
 */
public record AddressRange(InetAddress base, int prefix) {

  /**
   * Parses an IP address or a CIDR range, or returns empty if the string is neither. No DNS lookup
   * is performed.
   */
  public static Optional<AddressRange> parse(String text) {
    int slash = text.indexOf('/');
    Optional<InetAddress> base = parseLiteral(slash < 0 ? text : text.substring(0, slash));
    if (base.isEmpty()) {
      return Optional.empty();
    }
    int bits = base.get().getAddress().length * Byte.SIZE;
    if (slash < 0) {
      return Optional.of(new AddressRange(base.get(), bits));
    }
    String digits = text.substring(slash + 1);
    if (!digits.matches("[0-9]{1,3}") || Integer.parseInt(digits) > bits) {
      return Optional.empty();
    }
    return Optional.of(new AddressRange(base.get(), Integer.parseInt(digits)));
  }

  /**
   * Returns whether the given address is in this range. Returns false if the string is not an IP
   * address.
   */
  public boolean contains(String address) {
    return parseLiteral(address).filter(this::contains).isPresent();
  }

  private boolean contains(InetAddress address) {
    byte[] baseBytes = base.getAddress();
    byte[] addressBytes = address.getAddress();
    int hostBits = baseBytes.length * Byte.SIZE - prefix;
    return baseBytes.length == addressBytes.length
        && new BigInteger(1, baseBytes)
            .shiftRight(hostBits)
            .equals(new BigInteger(1, addressBytes).shiftRight(hostBits));
  }

  private static Optional<InetAddress> parseLiteral(String text) {
    try {
      return Optional.of(InetAddress.ofLiteral(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
