package dev.skep.net.dns;

import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import java.util.Optional;

/**
 * A name in the {@code in-addr.arpa} domain, used for reverse lookups (RFC 1035 §3.5).
 *
 * @param block the addresses that the name covers: a single address for {@code
 *     5.0.0.10.in-addr.arpa}, or a range for {@code 0.10.in-addr.arpa}
 * @param exact whether the name has no additional labels. Clients also query subdomains for service
 *     discovery, such as {@code b._dns-sd._udp.0.0.0.10.in-addr.arpa} (RFC 6763 §11).
 */
record ReverseName(Cidr block, boolean exact) {
  private static final String ZONE = ".in-addr.arpa";
  private static final int MAX_OCTETS = 4;

  /** Parses a lowercase name. Returns empty if it is not a reverse lookup name. */
  static Optional<ReverseName> parse(String name) {
    if (!name.endsWith(ZONE)) {
      return Optional.empty();
    }
    String[] labels = name.substring(0, name.length() - ZONE.length()).split("\\.", -1);
    int bits = 0;
    int octets = 0;
    while (octets < Math.min(MAX_OCTETS, labels.length)) {
      int octet = parseOctet(labels[labels.length - 1 - octets]);
      if (octet < 0) {
        break;
      }
      octets++;
      bits |= octet << Integer.SIZE - octets * Byte.SIZE;
    }
    return octets == 0
        ? Optional.empty()
        : Optional.of(
            new ReverseName(new Cidr(new Ipv4(bits), octets * Byte.SIZE), octets == labels.length));
  }

  /** Parses a label as an IPv4 octet. Returns -1 if it is not a valid octet. */
  private static int parseOctet(String label) {
    return label.matches("\\d|[1-9]\\d|1\\d\\d|2[0-4]\\d|25[0-5]") ? Integer.parseInt(label) : -1;
  }
}
