package dev.skep.server.audit;

import dev.skep.api.wire.rest.AuditRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Limits how many rejected requests of each client are recorded individually, and counts the rest.
 * One client therefore cannot quickly displace the rejections of others. Not thread-safe.
 */
final class RejectionLimiter {
  /** The period to which the limits apply. */
  static final Duration PERIOD = Duration.ofMinutes(1);

  /** Maximum number of individual records per client and period. */
  static final int MAX_RECORDS = 30;

  /** Maximum number of anonymous clients per period. All further ones share one limit. */
  static final int MAX_CLIENTS = 20;

  private final Map<String, Integer> recorded = new HashMap<>();
  private final Map<String, AuditRecord> summaries = new HashMap<>();

  /** Returns whether no request was rejected in this period. */
  boolean isIdle() {
    return recorded.isEmpty();
  }

  /** Returns whether to record a rejection now. Otherwise, it is added to a summary. */
  boolean admit(AuditRecord record) {
    String client = clientOf(record);
    int count = recorded.getOrDefault(client, 0);
    if (count < MAX_RECORDS) {
      recorded.put(client, count + 1);
      return true;
    }
    summaries.merge(client, record, (earlier, latest) -> latest.withCount(earlier.count() + 1));
    return false;
  }

  /** Returns the summaries so far, which are not stored yet. */
  List<AuditRecord> summaries() {
    return List.copyOf(summaries.values());
  }

  /** Starts a new period, and returns the summaries of the previous one. */
  List<AuditRecord> reset() {
    List<AuditRecord> result = summaries();
    recorded.clear();
    summaries.clear();
    return result;
  }

  /** Names are bounded by the number of tokens and users, but an attacker has many addresses. */
  private String clientOf(AuditRecord record) {
    if (!record.user().equals(AuditRecord.ANONYMOUS)) {
      return "user " + record.user();
    }
    String client = "address " + record.address();
    return recorded.containsKey(client) || recorded.size() < MAX_CLIENTS ? client : "others";
  }
}
