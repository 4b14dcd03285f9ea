package dev.skep.server.rest;

import io.vertx.core.http.HttpMethod;
import java.util.List;

/**
 * The part of a request in which a route accepts {@code dryRun}. The API ignores unknown parameters
 * and fields, but ignoring this one would make a change that the client only wanted to preview.
 */
enum DryRunOption {
  NONE("this route does not support dry runs"),
  QUERY("to request a dry run on this route, use only the query parameter dryRun=true"),
  BODY("to request a dry run on this route, use only \"dryRun\": true in the request body");

  private static final List<HttpMethod> READS = List.of(HttpMethod.GET, HttpMethod.HEAD);

  private final String advice;

  DryRunOption(String advice) {
    this.advice = advice;
  }

  /** The field that any request body may contain. */
  record Field(boolean dryRun) {}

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
    List<String> values = context.routing().queryParam("dryRun");
    return !values.stream().allMatch("false"::equalsIgnoreCase)
        && !(this == QUERY && values.stream().allMatch("true"::equalsIgnoreCase));
  }

  private boolean isIgnoredInBody(RequestContext context) {
    if (this == BODY) {
      return false;
    }
    // Not every body is a JSON object, so only one that mentions the field is decoded.
    String text = context.routing().body().asString();
    return text != null && text.contains("\"dryRun\"") && context.body(Field.class).dryRun();
  }
}
