package dev.skep.agent.proxy;

import dev.skep.api.Id;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The failures of requests that no task has recently answered successfully, as one worker process
 * has counted them. They separate a client that repeats a broken URL from a broken release.
 *
 * @param byTask the number of failures, by task ID and a hash of the client, method and URL. Errors
 *     of a client without any success are also counted by client.
 */
record BrokenRequests(Map<Id, Map<String, Long>> byTask) {
  static final BrokenRequests NONE = new BrokenRequests(Map.of());

  /** The command that lists the counts. */
  static final String COMMAND = "show table broken_requests";

  /**
   * The stick tables, which drop their least recent entries first. A reload passes on the
   * successes, but the failures start at zero like all other counters of a worker process.
   */
  static final String TABLES =
      """

      backend working_requests
        stick-table type integer size 50k expire 10m peers %s store gpc0

      backend broken_requests
        stick-table type string len 48 size 1k expire 10m store gpc0
      """
          .formatted(BackendSection.PEERS);

  /**
   * The rules of a backend, which must follow those of {@link BackendCounters}. They include the
   * errors that the proxy sends on behalf of a task.
   */
  static final String RULES =
      """
        http-request set-var(txn.visitor) be_name,concat(/,txn.client),xxh32
        http-after-response set-var(txn.count) var(txn.request),table_inc_gpc0(working_requests) \
      if { srv_name -m found } { status 200:499 }
        http-after-response set-var(txn.count) \
      srv_name,concat(/,txn.request),table_inc_gpc0(broken_requests) \
      if { status 500:599 } !{ var(txn.request),in_table(working_requests) }
        http-after-response set-var(txn.count) var(txn.visitor),table_inc_gpc0(working_requests) \
      if { srv_name -m found } succeeded
        http-after-response set-var(txn.count) \
      srv_name,concat(/client,txn.visitor),table_inc_gpc0(broken_requests) \
      if failed !{ var(txn.visitor),in_table(working_requests) } \
      !{ var(txn.request),in_table(working_requests) }
      """;

  private static final Pattern ENTRY =
      Pattern.compile(" key=([0-9a-z]{1,32})/((?:client)?[0-9]{1,10}) .{0,80}gpc0=([0-9]{1,10})");

  /** Parses the response to {@link #COMMAND}. A worker process without the table has no counts. */
  static BrokenRequests parse(String response) {
    Map<Id, Map<String, Long>> byTask = new HashMap<>();
    Matcher entry = ENTRY.matcher(response);
    while (entry.find()) {
      Id.tryParse(entry.group(1))
          .ifPresent(task ->
              byTask
                  .computeIfAbsent(task, _ -> new HashMap<>())
                  .put(entry.group(2), Long.valueOf(entry.group(3))));
    }
    return new BrokenRequests(byTask);
  }

  /** Returns a task's failures since an earlier sample. A dropped entry has restarted at zero. */
  Map<String, Long> since(BrokenRequests earlier, Id task) {
    Map<String, Long> before = earlier.byTask.getOrDefault(task, Map.of());
    Map<String, Long> added = new HashMap<>(byTask.getOrDefault(task, Map.of()));
    added.replaceAll((hash, count) -> {
      long known = before.getOrDefault(hash, 0L);
      return count < known ? count : count - known;
    });
    added.values().removeIf(count -> count == 0);
    return added;
  }
}
