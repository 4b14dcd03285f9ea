package dev.skep.server.cluster.dispatcher;

import java.net.InetAddress;

/**
 * A network address consisting of a hostname or IP address and a port.
 *
 * @param host the hostname or IP address, without brackets
 * @param port the port, from 0 to 65535; 0 lets the system choose one
 */
public record HostPort(String host, int port) {
  private static final int MAX_PORT = 65_535;

  public HostPort {
    if (port < 0 || port > MAX_PORT) {
      throw new IllegalArgumentException("invalid port: " + port);
    }
  }

  /**
   * Parses {@code host}, {@code host:port}, {@code [ipv6]:port} or a bare IPv6 address.
   *
   * @throws IllegalArgumentException if the string has none of these forms; the message includes
   *     the string
   */
  public static HostPort parse(String text, int defaultPort) {
    String host = text.strip();
    String port = "";
    int colon = host.indexOf(':');
    try {
      if (host.startsWith("[")) {
        int end = host.indexOf(']');
        port = host.substring(end + 1);
        host = requireIpLiteral(host.substring(1, end));
      } else if (colon >= 0 && colon == host.lastIndexOf(':')) {
        port = host.substring(colon);
        host = host.substring(0, colon);
      } else if (colon >= 0) {
        host = requireIpLiteral(host);
      }
      if (host.isEmpty() || (!port.isEmpty() && port.charAt(0) != ':')) {
        throw new IllegalArgumentException("missing host");
      }
      int number = port.isEmpty() ? defaultPort : Integer.parseInt(port.substring(1));
      return new HostPort(host, number);
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new IllegalArgumentException("invalid address: " + text, e);
    }
  }

  /** Checks that the string is an IP address literal, without a DNS lookup. */
  private static String requireIpLiteral(String address) {
    InetAddress.ofLiteral(address);
    return address;
  }

  /** Returns the address in the format accepted by {@link #parse}. */
  @Override
  public String toString() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }
}
