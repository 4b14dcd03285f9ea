package dev.skep.net.netlink;

import dev.skep.api.value.Ipv4;
import java.util.HexFormat;

/**
 * The MAC address of an Ethernet device.
 *
 * @param bits the 48 bits of the address, with the first byte in the most significant position
 */
public record MacAddress(long bits) {
  static final int LENGTH = 6;
  private static final long DOCKER_PREFIX = 0x0242L << Integer.SIZE;

  /**
   * Returns the MAC address for an overlay IP address: {@code 02:42} followed by the four bytes of
   * the IP address. Every node can compute it, so no ARP lookup is needed.
   */
  public static MacAddress of(Ipv4 address) {
    return new MacAddress(DOCKER_PREFIX | Integer.toUnsignedLong(address.bits()));
  }

  static MacAddress of(byte[] bytes) {
    long bits = 0;
    for (byte octet : bytes) {
      bits = bits << Byte.SIZE | Byte.toUnsignedLong(octet);
    }
    return new MacAddress(bits);
  }

  byte[] toBytes() {
    byte[] bytes = new byte[LENGTH];
    for (int i = 0; i < LENGTH; i++) {
      bytes[i] = (byte) (bits >> Byte.SIZE * (LENGTH - 1 - i));
    }
    return bytes;
  }

  /** Returns the address in colon-separated notation, such as {@code 02:42:0a:00:00:05}. */
  @Override
  public String toString() {
    return HexFormat.ofDelimiter(":").formatHex(toBytes());
  }

  /** Returns an address for a bridge that is derived from an IP address but no container has. */
  public static MacAddress forBridge(Ipv4 address) {
    return new MacAddress(of(address).bits + (1L << Integer.SIZE));
  }
}
