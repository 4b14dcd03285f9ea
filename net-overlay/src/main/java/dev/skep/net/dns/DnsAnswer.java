package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;
import java.util.List;

/** The result of resolving a DNS question against the cluster's records. */
public sealed interface DnsAnswer {
  /**
   * The A records of a name.
   *
   * @param addresses the IPv4 addresses; never empty
   */
  record Addresses(List<Ipv4> addresses) implements DnsAnswer {
    public Addresses {
      addresses = List.copyOf(addresses);
    }
  }

  /**
   * The PTR record of an address.
   *
   * @param name a slot's hostname, or a name that is qualified with the network name
   */
  record HostName(String name) implements DnsAnswer {}

  /** DNS lookup results that contain no records. */
  enum NoRecords implements DnsAnswer {
    /**
     * The name exists but has no record of the requested type (NODATA, RFC 2308 §2.2). A client
     * that queried for an IPv6 address falls back to IPv4, which it would not do after {@link
     * #NXDOMAIN}.
     */
    NO_DATA,
    /**
     * The address is not assigned (NXDOMAIN). Returned only for reverse lookups in the cluster's
     * subnets.
     */
    NXDOMAIN,
    /** The name is not a cluster name, so the query must be forwarded to the host's DNS servers. */
    FORWARD,
    /** The client is not on any of the networks, or is not allowed to resolve external names. */
    REFUSED
  }
}
