package dev.skep.api.value;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.Optional;
import java.util.regex.Pattern;

/** Parses and formats the host address of a published port, which is Compose's {@code host_ip}. */
public final class HostIp {
  /** The value for a port that is published on all addresses. */
  public static final String ALL = "";

  /** The canonical form of the IPv6 loopback address. */
  public static final String IPV6_LOOPBACK = "::1";

  /** The canonical form of the IPv6 wildcard address. */
  public static final String ALL_IPV6 = "::";

  /** Excludes the abbreviations that Java accepts and Docker does not, such as {@code 127.1}. */
  private static final Pattern NUMERIC =
      Pattern.compile("(?:[0-9]{1,3}\\.){3}[0-9]{1,3}|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*");

  private static final String LOOPBACK_BROADCAST = "127.255.255.255";

  private HostIp() {}

  /** Parses an IP address that may be enclosed in brackets. Returns empty for any other string. */
  public static Optional<InetAddress> parse(String text) {
    boolean bracketed = text.startsWith("[") && text.endsWith("]");
    String address = bracketed ? text.substring(1, text.length() - 1) : text;
    try {
      return NUMERIC.matcher(address).matches()
          ? Optional.of(InetAddress.ofLiteral(address))
          : Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns the form in which a spec stores an address. {@code 0.0.0.0} becomes {@link #ALL}. A
   * string that is neither a loopback nor a wildcard address is returned unchanged, so that
   * validation can reject it.
   */
  public static String canonical(String text) {
    return parse(text)
        .filter(address -> address.isLoopbackAddress() || address.isAnyLocalAddress())
        .map(address -> {
          if (address instanceof Inet4Address) {
            return address.isAnyLocalAddress() ? ALL : address.getHostAddress();
          }
          return address.isAnyLocalAddress() ? ALL_IPV6 : IPV6_LOOPBACK;
        })
        .orElse(text);
  }

  /** Formats an address without a zone. IPv6 has the shortest form (RFC 5952, section 4). */
  public static String format(InetAddress address) {
    String text = address.getHostAddress();
    for (int groups = 8; groups > 1; groups--) {
      String shortened = text.replaceFirst("(^|:)0" + ":0".repeat(groups - 1) + "(:|$)", "::");
      if (!shortened.equals(text)) {
        return shortened;
      }
    }
    return text;
  }

  /** Returns whether a string is a loopback address in canonical form that accepts connections. */
  public static boolean isLoopback(String text) {
    return parse(text).filter(InetAddress::isLoopbackAddress).isPresent()
        && canonical(text).equals(text)
        && !text.equals(LOOPBACK_BROADCAST);
  }

  /**
   * Returns the text that precedes a port number, such as {@code 127.0.0.1:} or {@code [::1]:}. The
   * result is empty for {@link #ALL}.
   */
  public static String prefix(String hostIp) {
    if (hostIp.isEmpty()) {
      return "";
    }
    return hostIp.contains(":") ? "[" + hostIp + "]:" : hostIp + ":";
  }
}
