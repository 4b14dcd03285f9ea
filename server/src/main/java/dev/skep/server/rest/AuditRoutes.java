package dev.skep.server.rest;

import static io.vertx.core.http.HttpMethod.GET;

import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.server.audit.AuditQuery;
import dev.skep.server.rest.ApiRoute.Command;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;

/** API routes for the audit log. */
final class AuditRoutes {
  private static final String DEFAULT_LIMIT = "100";

  private AuditRoutes() {}

  static List<ApiRoute> all() {
    return List.of(
        new Command(
            GET,
            "/audit",
            context -> context.ops().audit().ofCluster(query(context), context.queryParam("node"))),
        new Command(
            GET, "/node/audit", context -> context.ops().audit().ofLocalNode(query(context))));
  }

  private static AuditQuery query(RequestContext context) {
    return new AuditQuery(
        time(context, "since"),
        time(context, "until"),
        context.queryParam("user").orElse(""),
        context.queryParam("outcome").map(AuditRoutes::outcomes).orElse(List.of()),
        context.queryParam("search").orElse(""),
        limit(context.queryParam("limit").orElse(DEFAULT_LIMIT)));
  }

  private static Optional<Instant> time(RequestContext context, String name) {
    try {
      return context.queryParam(name).map(Instant::parse);
    } catch (DateTimeParseException e) {
      throw ApiException.invalid(
          "invalid %s '%s': must be a time such as 2026-01-31T12:00:00Z"
              .formatted(name, e.getParsedString()));
    }
  }

  private static List<String> outcomes(String text) {
    List<String> outcomes = List.of(text.split(",", -1));
    if (!AuditRecord.OUTCOMES.containsAll(outcomes)) {
      throw ApiException.invalid(
          "invalid outcome '%s': must be one or more of %s"
              .formatted(text, String.join(", ", AuditRecord.OUTCOMES)));
    }
    return outcomes;
  }

  private static int limit(String text) {
    int limit = text.matches("\\d{1,5}") ? Integer.parseInt(text) : 0;
    if (limit < 1 || limit > AuditQuery.MAX_LIMIT) {
      throw ApiException.invalid(
          "invalid limit '%s': must be a number from 1 to %d"
              .formatted(text, AuditQuery.MAX_LIMIT));
    }
    return limit;
  }
}
