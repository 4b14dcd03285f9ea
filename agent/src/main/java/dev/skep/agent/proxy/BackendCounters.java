package dev.skep.agent.proxy;

import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The counters of a backend that HAProxy's statistics lack. A stick table keeps them in 32 bits,
 * and an overflow loses the increase of one sample.
 *
 * @param totalMillis the sum of the response times
 * @param isolatedErrors the errors of a single client while other clients succeed, for requests
 *     that have not worked before. They say nothing about the route's health.
 */
record BackendCounters(long totalMillis, long isolatedErrors) {
  static final BackendCounters ZERO = new BackendCounters(0, 0);

  /** The command that lists the counters. */
  static final String COMMAND = "show table backend_counters";

  /** A request's successes are remembered for as long as its client repeats it. */
  static final String TABLES =
      """

      backend backend_counters
        stick-table type string len 80 size 100k store gpt(2),gpc(2)

      backend request_successes
        stick-table type integer size 20k expire 10m store gpc(1)
      """;

  /**
   * Tag 1 is the client of the latest error, and tag 0 is the time until which its errors are
   * isolated. Another client's success sets that time. Every other error clears it, so the
   * detection of an outage is not delayed.
   */
  private static final String ISOLATION_RULES =
      """
        http-request set-var(txn.client_hash) var(txn.client),xxh32
        http-request set-var-fmt(txn.request) %[var(txn.client)]/%[method]/%[baseq]
        http-request set-var(txn.request) var(txn.request),xxh32
        http-request track-sc2 var(txn.request) table request_successes
        acl failed status 500:599
        acl succeeded status 200:399
        acl same_client sc_get_gpt(1,1),sub(txn.client_hash) eq 0
        http-after-response sc-inc-gpc(0,2) if succeeded
        http-after-response sc-set-gpt(0,1) date(300) if succeeded !same_client
        http-after-response sc-set-gpt(0,1) 0 if failed !same_client || failed { sc_get_gpc(0,2) gt 0 }
        http-after-response sc-set-gpt(1,1) var(txn.client_hash) if failed
        http-after-response set-var(txn.now) date if failed
        http-after-response sc-inc-gpc(1,1) if failed { sc_get_gpt(0,1),sub(txn.now) gt 0 }
      """;

  private static final Pattern ENTRY =
      Pattern.compile(" key=([0-9a-z_]{1,80}) .{0,120}gpc0=([0-9]{1,10}) gpc1=([0-9]{1,10})");

  /** Returns the rules of a backend. HAProxy does not measure a request that times out. */
  static String rules(Duration timeout) {
    return """
      http-request track-sc1 be_name table backend_counters
      http-response sc-add-gpc(0,1) res.timer.hdr if { status ge 200 } { res.timer.hdr gt 0 }
      http-after-response sc-add-gpc(0,1) %s if { status 504 } !{ res.timer.hdr ge 0 }
    """
            .formatted(timeout.toMillis())
        + ISOLATION_RULES;
  }

  /**
   * Parses the response to {@link #COMMAND} into counters by backend name. A worker process without
   * the table has none.
   */
  static Map<String, BackendCounters> parse(String response) {
    return ENTRY
        .matcher(response)
        .results()
        .collect(
            Collectors.toMap(
                it -> it.group(1),
                it -> new BackendCounters(Long.parseLong(it.group(2)), Long.parseLong(it.group(3))),
                (_, last) -> last));
  }
}
