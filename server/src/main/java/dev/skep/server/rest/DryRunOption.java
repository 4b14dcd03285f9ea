package dev.skep.server.rest;

import dev.skep.api.wire.codec.ApiCodec;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The part of a request in which a route accepts {@code dryRun}. Ignoring it in another part or
 * spelling would make a change that the client only wanted to preview.
 */
enum DryRunOption {
  NONE("this route does not support dry runs"),
  QUERY("to request a dry run on this route, use only the query parameter dryRun=true"),
  BODY("to request a dry run on this route, use only \"dryRun\": true in the request body");

  private static final Pattern SPELLING = Pattern.compile("(?i)dry.?run");

  private final String advice;

  DryRunOption(String advice) {
    this.advice = advice;
  }

  /** Returns how to request a dry run, as part of an error message. */
  String advice() {
    return advice;
  }

  /**
   * Checks that the route would not ignore a dry run in the body. Any body could contain one, so it
   * must be a JSON object, even if the route does not read it.
   *
   * @throws ApiException if the check fails
   */
  void checkBody(RequestContext context) {
    List<Map.Entry<String, String>> flags =
        context.parseBody(json -> ApiCodec.flags(json, DryRunOption::isSpelling));
    boolean off = flags.stream().allMatch(it -> it.getValue().equalsIgnoreCase("false"));
    boolean on =
        flags.stream()
            .allMatch(it ->
                it.getKey().equalsIgnoreCase("dryRun") && it.getValue().equalsIgnoreCase("true"));
    if (!off && !(on && this == BODY)) {
      throw ApiException.invalid("nothing was changed: " + advice);
    }
  }

  static boolean isSpelling(String name) {
    return SPELLING.matcher(name).find();
  }
}
