package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;
import io.netty.handler.codec.dns.DnsRecordType;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Keeps the whole lookup of a cluster name local. If {@code db-3} has no address, the C library
 * next asks for that name in each search domain (resolv.conf(5)). An upstream server could delay
 * those queries, or answer them with another host. Not thread-safe.
 */
final class SearchFilter {
  /** How soon a query must follow the empty answer to count as part of the same lookup. */
  private static final Duration LOOKUP_TIME = Duration.ofSeconds(1);

  private static final int MAX_LOOKUPS = 1_024;

  private record Lookup(Ipv4 client, String name) {}

  private final Supplier<List<String>> domains;
  private final LongSupplier clock;

  /** The times of the recent empty answers, oldest first. */
  private final LinkedHashMap<Lookup, Long> emptyAnswers = new LinkedHashMap<>();

  /**
   * Creates a filter.
   *
   * @param domains returns the search domains of containers, in canonical form
   * @param clock a monotonic clock, such as {@link System#nanoTime}
   */
  SearchFilter(Supplier<List<String>> domains, LongSupplier clock) {
    this.domains = domains;
    this.clock = clock;
  }

  /** Returns the given answer, or an empty one if the question continues a local lookup. */
  DnsAnswer apply(Question question, Ipv4 client, DnsAnswer answer) {
    long now = clock.getAsLong();
    while (!emptyAnswers.isEmpty()
        && (emptyAnswers.size() >= MAX_LOOKUPS
            || now - emptyAnswers.firstEntry().getValue() > LOOKUP_TIME.toNanos())) {
      emptyAnswers.pollFirstEntry();
    }
    if (answer == DnsAnswer.NoRecords.NO_DATA && question.type().equals(DnsRecordType.A)) {
      emptyAnswers.putLast(new Lookup(client, question.name()), now);
    }
    return answer == DnsAnswer.NoRecords.FORWARD && continuesLookup(question.name(), client)
        ? DnsAnswer.NoRecords.NO_DATA
        : answer;
  }

  private boolean continuesLookup(String name, Ipv4 client) {
    return !emptyAnswers.isEmpty()
        && domains.get().stream()
            .filter(domain -> name.endsWith("." + domain))
            .map(domain -> name.substring(0, name.length() - domain.length() - 1))
            .anyMatch(original -> emptyAnswers.containsKey(new Lookup(client, original)));
  }
}
