package dev.skep.server.http;

import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.server.audit.AuditRules;
import dev.skep.server.ops.Operations;
import dev.skep.server.ops.access.OperationException;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.RoutingContext;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Records the outcome of one API request in the audit log. Both APIs report the outcome when the
 * operation ends, so a client cannot avoid the record by disconnecting.
 */
public final class RequestAuditor {
  private static final String KEY = RequestAuditor.class.getName();

  private final RoutingContext context;
  private final Operations operations;

  private RequestAuditor(RoutingContext context, Operations operations) {
    this.context = context;
    this.operations = operations;
  }

  /** Returns the auditor of a request, and creates it on first use. */
  public static RequestAuditor of(RoutingContext context, Operations.Factory factory) {
    @Nullable RequestAuditor auditor = context.get(KEY);
    if (auditor == null) {
      auditor =
          new RequestAuditor(
              context, factory.forPrincipal(Authentication.principalOf(context.request())));
      context.put(KEY, auditor);
    }
    return auditor;
  }

  /** Returns the operations for the request. The record describes what they did. */
  public Operations operations() {
    return operations;
  }

  /** Reports that the request was handled, with the status code of the response. */
  public void completed(int status) {
    record(false, record -> status < 400 ? record : record.rejectedWith(status));
  }

  /** Reports that the request was authorized, and that a stream will determine its result. */
  public void relayed() {
    record(false, record -> record.withOutcome(AuditRecord.RELAYED));
  }

  /** Reports that the request failed, with the status code of the response. */
  public void failed(int status, Throwable failure) {
    OperationException.denialOf(failure).ifPresent(operations.audit()::noteDenial);
    record(
        status == 403 || status == 429,
        record ->
            OperationException.mayHaveTakenEffect(failure)
                ? record.withOutcome(AuditRecord.UNKNOWN)
                : record.rejectedWith(status));
  }

  private void record(boolean isDenied, UnaryOperator<AuditRecord> outcome) {
    HttpServerRequest request = context.request();
    String method = request.method().name();
    String path = routedPath();
    if (isDenied || AuditRules.isAudited(method, request.uri(), path)) {
      // Records are truncated, so padding in the path as it was sent could hide the target.
      String uri = request.query() == null ? path : path + "?" + request.query();
      operations.audit().record(AuditRules.describeRequest(method, uri), outcome);
    }
  }

  private String routedPath() {
    try {
      return context.normalizedPath();
    } catch (IllegalArgumentException e) {
      return String.valueOf(context.request().path()); // It is malformed, and matched no route.
    }
  }
}
