package dev.skep.server.rest;

import dev.skep.api.wire.codec.ApiCodec;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The part of a request in which a route accepts {@code dryRun}. The API ignores unknown parameters
 * and fields, but ignoring this one, in any spelling, would make a change that the client only
 * wanted to preview.
 */
enum DryRunOption {
  NONE("this route does not support dry runs"),
  QUERY("to request a dry run on this route, use only the query parameter dryRun=true"),
  BODY("to request a dry run on this route, use only \"dryRun\": true in the request body");

  private static final String NAME = "dryRun";
  private static final Pattern SPELLINGS = Pattern.compile("(?i)dry[-_]?run");
  private static final List<HttpMethod> READS = List.of(HttpMethod.GET, HttpMethod.HEAD);

  private final String advice;

  DryRunOption(String advice) {
    this.advice = advice;
  }

  /**
   * Checks that the route would not ignore a request for a dry run.
   *
   * @throws ApiException if it would
   */
  void check(RequestContext context) {
    if (!READS.contains(context.routing().request().method())
        && (isIgnoredInQuery(context) || isIgnoredInBody(context))) {
      throw ApiException.invalid("nothing was changed: " + advice);
    }
  }

  private boolean isIgnoredInQuery(RequestContext context) {
    MultiMap query = context.routing().queryParams();
    return query.names().stream()
        .filter(SPELLINGS.asMatchPredicate())
        .anyMatch(name -> {
          List<String> values = query.getAll(name);
          boolean supported = this == QUERY && name.equalsIgnoreCase(NAME);
          return !values.stream().allMatch("false"::equalsIgnoreCase)
              && !(supported && values.stream().allMatch("true"::equalsIgnoreCase));
        });
  }

  /** A body that mentions a dry run must be JSON, even if the route does not read it. */
  private boolean isIgnoredInBody(RequestContext context) {
    @Nullable String text = context.routing().body().asString();
    try {
      return text != null
          && SPELLINGS.matcher(text).find()
          && ApiCodec.setsFlag(
              text,
              name -> SPELLINGS.matcher(name).matches() && !(this == BODY && name.equals(NAME)));
    } catch (IllegalArgumentException e) {
      throw ApiException.invalid(
          "nothing was changed: request body is not a JSON object: " + e.getMessage());
    }
  }
}
