package dev.skep.agent.proxy;

import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Adds up each backend's response times in a stick table. HAProxy's own statistics have only an
 * average over 1,024 requests, which spans hours on a quiet site.
 */
final class ResponseTimes {
  /** The command that lists the sums. */
  static final String COMMAND = "show table response_times";

  /** The sums have 32 bits. An overflow loses the times of one sample. */
  static final String TABLE =
      """

      backend response_times
        stick-table type string len 80 size 100k store gpc(1)
      """;

  private static final Pattern ENTRY =
      Pattern.compile(" key=([0-9a-z_]{1,80}) .{0,80}gpc0=([0-9]{1,10})");

  private ResponseTimes() {}

  /** Returns the rules of a backend. HAProxy does not measure a request that times out. */
  static String rules(Duration timeout) {
    return """
      http-request track-sc1 be_name table response_times
      http-response sc-add-gpc(0,1) res.timer.hdr if { status ge 200 } { res.timer.hdr gt 0 }
      http-after-response sc-add-gpc(0,1) %s if { status 504 } !{ res.timer.hdr ge 0 }
    """
        .formatted(timeout.toMillis());
  }

  /**
   * Parses the response to {@link #COMMAND} into milliseconds by backend name. A worker process
   * without the table has no sums.
   */
  static Map<String, Long> parse(String response) {
    return ENTRY
        .matcher(response)
        .results()
        .collect(Collectors.toMap(it -> it.group(1), it -> Long.valueOf(it.group(2)), Math::max));
  }
}
