package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;

/**
 * The address of a node's DNS server. Containers send their queries to port 53 of a network's
 * gateway, and the data plane redirects them here, so that skep does not need the host's port 53.
 */
public final class DnsEndpoint {
  /** A link-local address (RFC 3927) that the data plane assigns to the loopback device. */
  public static final Ipv4 ADDRESS = Ipv4.parse("169.254.117.53");

  /** The UDP and TCP port. */
  public static final int PORT = 9353;

  private DnsEndpoint() {}
}
