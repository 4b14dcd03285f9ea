package dev.skep.server.rest;

import dev.skep.api.wire.codec.ApiCodec;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The part of a request in which a route accepts {@code dryRun}. A route ignores the parameters
 * that it does not read, but ignoring this one, in any spelling, would make a change that the
 * client only wanted to preview.
 */
enum DryRunOption {
  NONE("this route does not support dry runs"),
  QUERY(
      "to request a dry run on this route, use only the query parameter dryRun=true, and separate parameters with &"),
  BODY("to request a dry run on this route, use only \"dryRun\": true in the request body");

  private static final Pattern SPELLING = Pattern.compile("(?i)dry.?run");
  private static final Pattern APPENDED = Pattern.compile("\\?" + SPELLING.pattern());
  private static final List<HttpMethod> READS = List.of(HttpMethod.GET, HttpMethod.HEAD);

  private final String advice;

  DryRunOption(String advice) {
    this.advice = advice;
  }

  /**
   * Checks that the route would not ignore a request for a dry run. Any body could contain one, so
   * it must be a JSON object, even if the route does not read it.
   *
   * @throws ApiException if the check fails
   */
  void check(RequestContext context) {
    if (READS.contains(context.routing().request().method())) {
      return;
    }
    // A parameter that was appended with a second question mark becomes part of the previous value.
    var query =
        context.routing().queryParams().entries().stream()
            .filter(it -> isSpelling(it.getKey()) || APPENDED.matcher(it.getValue()).find())
            .toList();
    var body = context.parseBody(json -> ApiCodec.flags(json, DryRunOption::isSpelling));
    if (isIgnored(query, QUERY) || isIgnored(body, BODY)) {
      throw ApiException.invalid("nothing was changed: " + advice);
    }
  }

  private static boolean isSpelling(String name) {
    return SPELLING.matcher(name).find();
  }

  private boolean isIgnored(List<Map.Entry<String, String>> flags, DryRunOption location) {
    boolean off = flags.stream().allMatch(it -> it.getValue().equalsIgnoreCase("false"));
    boolean on =
        flags.stream()
            .allMatch(it ->
                it.getKey().equalsIgnoreCase("dryRun") && it.getValue().equalsIgnoreCase("true"));
    return !off && !(on && this == location);
  }
}
