package dev.skep.net.dns;

import io.netty.handler.codec.dns.DnsRecordType;
import java.util.Locale;

/**
 * The question section of a DNS query. Names are case-insensitive (RFC 4343).
 *
 * @param name the queried name in lower case, without the trailing dot; empty for the root
 * @param type the requested record type
 */
public record Question(String name, DnsRecordType type) {
  public Question {
    name = canonicalize(name);
  }

  /** Returns the canonical form of a name: lower case, without the trailing dot. */
  static String canonicalize(String name) {
    String lower = name.toLowerCase(Locale.ROOT);
    return lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower;
  }
}
