package dev.skep.server.http;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.SessionView;
import dev.skep.api.wire.rest.SignIn;
import dev.skep.server.audit.AuditLog;
import dev.skep.server.audit.AuditRules;
import dev.skep.server.cluster.tunnel.ConnectionGuard;
import dev.skep.server.leader.identity.ProviderException;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.identity.SignInService;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Serves the requests of {@link SignIn} on the cluster's port and the dashboard's port. It limits
 * their size, rate and number, and closes the connection after each.
 */
public final class SignInEndpoint {
  private static final int MAX_BODY_BYTES = 32 * 1024;

  /** Maximum number of requests in progress. Each can wait for a provider. */
  private static final int MAX_CONCURRENT = 32;

  /** The only redirect that a CLI can request, without the provider (RFC 8252, section 7.3). */
  private static final Pattern LOOPBACK =
      Pattern.compile("http://127\\.0\\.0\\.1:\\d{1,5}/callback/");

  private final SignInService service;
  private final AuditLog auditLog;
  private final FailureLimiter addresses = new FailureLimiter();
  private final Semaphore slots = new Semaphore(MAX_CONCURRENT);

  public SignInEndpoint(SignInService service, AuditLog auditLog) {
    this.service = service;
    this.auditLog = auditLog;
  }

  /** Serves a request of the CLI that has one of the {@linkplain SignIn#isPath paths}. */
  public void handle(HttpServerRequest request) {
    handle(request, Optional.empty(), result -> respond(request, result));
  }

  /**
   * Serves a request that has one of the {@linkplain SignIn#isPath paths}.
   *
   * @param page the dashboard's page to which the provider redirects, or empty for the CLI
   * @param onSession sends the response after a session has started, on the request's event loop
   */
  public void handle(
      HttpServerRequest request, Optional<String> page, Consumer<SignIn.Result> onSession) {
    if (!addresses.tryRecord(HttpExchanges.channel(request).remoteAddress(), System.nanoTime())) {
      reject(request, 429, ErrorResponse.RATE_LIMITED, "too many sign-ins from your address");
      return;
    }
    Buffer body = Buffer.buffer();
    request.handler(chunk -> {
      if (request.bytesRead() > MAX_BODY_BYTES) {
        ConnectionGuard.abort(HttpExchanges.channel(request));
      } else {
        body.appendBuffer(chunk);
      }
    });
    Context loop = Vertx.currentContext();
    request
        .end()
        .onSuccess(_ -> {
          if (!slots.tryAcquire()) {
            reject(request, 429, ErrorResponse.RATE_LIMITED, "too many sign-ins are in progress");
            return;
          }
          Thread.ofVirtual()
              .name("sign-in")
              .start(() -> {
                try {
                  Object result = serve(request.path(), body.toString(), page);
                  loop.runOnContext(_ -> succeed(request, result, onSession));
                } catch (ProviderException | InterruptedException | RuntimeException e) {
                  loop.runOnContext(_ -> fail(request, e));
                } finally {
                  slots.release();
                }
              });
        });
  }

  private Object serve(String path, String body, Optional<String> page)
      throws ProviderException, InterruptedException {
    SignIn.Parameters parameters = parse(body, page);
    if (path.endsWith(SignIn.PROVIDERS)) {
      return service.providers();
    } else if (path.endsWith(SignIn.DEVICE)) {
      return service.authorizeDevice(parameters);
    } else if (path.endsWith(SignIn.SESSION)) {
      return service.startSession(parameters);
    } else if (parameters.redirectUri().isEmpty()) {
      throw Rejection.invalid("'redirectUri' is required");
    }
    return service.authorize(parameters);
  }

  /**
   * Decodes a body. The result redirects only to the page, or to the client's own computer. Each
   * provider has its own path, so that one cannot obtain the code of another (RFC 9700, 4.4.2.2).
   */
  static SignIn.Parameters parse(String body, Optional<String> page) {
    SignIn.Parameters parameters;
    try {
      parameters = ApiCodec.decodeUntrusted(body, SignIn.Parameters.class);
    } catch (IllegalArgumentException _) {
      // The parser's message could quote a token.
      throw Rejection.invalid("the body is not a JSON object with the parameters of a sign-in");
    }
    String redirect = parameters.redirectUri();
    String base = redirect.substring(0, redirect.lastIndexOf('/') + 1);
    if (!redirect.isEmpty()
        && (page.isPresent()
            || !LOOPBACK.matcher(base).matches()
            || !redirect.equals(base + parameters.provider()))) {
      throw Rejection.invalid("'redirectUri' must not lead to another site");
    }
    return parameters.withRedirectUri(
        page.map(url -> url + "/" + parameters.provider()).orElse(redirect));
  }

  private void succeed(
      HttpServerRequest request, Object response, Consumer<SignIn.Result> onSession) {
    if (response instanceof SignIn.Result result && result.identity() != null) {
      SessionView session = Objects.requireNonNull(result.identity().session());
      auditLog.append(
          AuditRecord.of(result.identity().name(), addressOf(request), "POST " + request.path())
              .withDetails(
                  "issuer %s, subject %s, rule %s"
                      .formatted(session.issuer(), session.subject(), session.rule())));
      onSession.accept(result);
    } else {
      respond(request, response);
    }
  }

  private static void respond(HttpServerRequest request, Object response) {
    request.response().putHeader("Cache-Control", "no-store");
    ConnectionGuard.respondAndClose(request, 200, ApiCodec.encode(response));
  }

  private void fail(HttpServerRequest request, Exception failure) {
    if (failure instanceof ProviderException provider) {
      String message = provider.getMessage();
      switch (provider.type()) {
        case REJECTED, PENDING -> reject(request, 403, ErrorResponse.REJECTED, message);
        // The client continues with another flow, so the sign-in has not failed.
        case UNSUPPORTED ->
            ConnectionGuard.reject(
                request,
                501,
                ApiCodec.encode(ErrorResponse.of(ErrorResponse.UNSUPPORTED, message)));
        case SLOW_DOWN -> reject(request, 429, ErrorResponse.RATE_LIMITED, message);
        case UNAVAILABLE, INVALID_DISCOVERY ->
            reject(
                request,
                502,
                ErrorResponse.REJECTED,
                "cannot use the identity provider: " + message);
      }
      return;
    }
    OperationException error = OperationException.of(failure);
    String message = String.valueOf(error.getMessage());
    switch (error.reason()) {
      case INVALID, NOT_FOUND -> reject(request, 400, ErrorResponse.INVALID, message);
      case DENIED -> reject(request, 403, ErrorResponse.REJECTED, message);
      case FAILED_PRECONDITION, CONFLICT -> reject(request, 409, ErrorResponse.REJECTED, message);
      // The other messages can describe the cluster.
      default ->
          reject(
              request,
              503,
              ErrorResponse.NO_QUORUM,
              "this manager cannot start a session now; try again, or use another manager");
    }
  }

  private void reject(HttpServerRequest request, int status, String code, String message) {
    auditLog.append(
        AuditRules.rejection(AuditRecord.ANONYMOUS, addressOf(request), request, status, message));
    ConnectionGuard.reject(request, status, ApiCodec.encode(ErrorResponse.of(code, message)));
  }

  private static String addressOf(HttpServerRequest request) {
    return request.connection().remoteAddress().hostAddress();
  }
}
