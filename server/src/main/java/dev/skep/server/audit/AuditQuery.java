package dev.skep.server.audit;

import dev.skep.api.access.Tokens;
import dev.skep.api.wire.rest.AuditRecord;
import io.netty.handler.codec.http.QueryStringEncoder;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Selects audit records. Empty filters match every record.
 *
 * @param since the earliest time, inclusive
 * @param until the latest time, exclusive
 * @param user the client's name, in which {@code token:} is optional
 * @param outcomes the outcomes to include
 * @param search text that the address, the request or the details must contain
 * @param limit the maximum number of records
 */
public record AuditQuery(
    Optional<Instant> since,
    Optional<Instant> until,
    String user,
    List<String> outcomes,
    String search,
    int limit) {
  /** The highest limit, which keeps the response of a node to a few megabytes. */
  public static final int MAX_LIMIT = 10_000;

  /** Selects as many records as possible. */
  public static final AuditQuery ALL =
      new AuditQuery(Optional.empty(), Optional.empty(), "", List.of(), "", MAX_LIMIT);

  public AuditQuery {
    outcomes = List.copyOf(outcomes);
  }

  /** Returns whether a record passes all filters. Lost records could have matched any client. */
  public boolean matches(AuditRecord record) {
    return since.filter(record.at()::isBefore).isEmpty()
        && until.map(record.at()::isBefore).orElse(true)
        && (record.outcome().equals(AuditRecord.LOST) || matchesRequest(record));
  }

  private boolean matchesRequest(AuditRecord record) {
    return (user.isEmpty() || Tokens.isUser(record.user(), user))
        && (outcomes.isEmpty() || outcomes.contains(record.outcome()))
        && Stream.of(record.address(), record.request(), record.details())
            .anyMatch(text -> text.contains(search));
  }

  /** Returns the latest matching records, oldest first. */
  public List<AuditRecord> select(Stream<AuditRecord> records) {
    List<AuditRecord> sorted =
        records.filter(this::matches).sorted(Comparator.comparing(AuditRecord::at)).toList();
    return sorted.subList(Math.max(0, sorted.size() - limit), sorted.size());
  }

  /** Appends this query to an API path. */
  public String toUri(String path) {
    QueryStringEncoder uri = new QueryStringEncoder(path);
    since.ifPresent(time -> uri.addParam("since", time.toString()));
    until.ifPresent(time -> uri.addParam("until", time.toString()));
    uri.addParam("user", user);
    uri.addParam("outcome", String.join(",", outcomes));
    uri.addParam("search", search);
    uri.addParam("limit", String.valueOf(limit));
    return uri.toString();
  }
}
