package dev.skep.server.http;

import static io.netty.handler.codec.http.HttpResponseStatus.SERVICE_UNAVAILABLE;
import static io.netty.handler.codec.http.HttpResponseStatus.TOO_MANY_REQUESTS;
import static io.netty.handler.codec.http.HttpResponseStatus.UNAUTHORIZED;

import dev.skep.api.access.Tokens;
import dev.skep.api.model.Token;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import dev.skep.api.store.StoreException;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.server.audit.AuditLog;
import dev.skep.server.audit.AuditRules;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.pki.UserCredential;
import dev.skep.server.cluster.pki.UserCredential.Invalid;
import dev.skep.server.cluster.pki.UserCredential.Valid;
import dev.skep.server.cluster.pki.UserCredential.Verdict;
import dev.skep.server.cluster.pki.UserRequests;
import dev.skep.server.cluster.tunnel.ConnectionGuard;
import dev.skep.server.ops.access.OperationException;
import dev.skep.store.atomix.transport.RejectionLogger;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Verifies the bearer token or user certificate of each request that has one, before any route sees
 * the request. Other requests pass through. {@link Authentication#principalOf} returns the result.
 *
 * <p>Credentials are looked up in the cluster state for every request, and never cached.
 */
public final class TokenAuthenticator implements Handler<HttpServerRequest> {
  private final Supplier<Store> store;
  private final Handler<HttpServerRequest> next;
  private final RejectionLogger rejections;
  private final AuditLog auditLog;
  private final InstantSource clock;
  private final LongSupplier nanoTime;
  private final ConfirmedState confirmed;
  private final FailureLimiter failures = new FailureLimiter();
  private final TokenConnections connections =
      new TokenConnections(this::isStillValid, TokenConnections.MAX_PER_TOKEN);

  /**
   * Creates an authenticator, which all listeners of a daemon share.
   *
   * @param store returns this manager's store, or throws {@link LifecycleException} or {@link
   *     StoreException} if this node is not an active manager
   * @param next handles the requests that are not rejected
   * @param clock determines when tokens expire
   * @param nanoTime a monotonic clock, such as {@link System#nanoTime}
   */
  public TokenAuthenticator(
      Supplier<Store> store,
      Handler<HttpServerRequest> next,
      RejectionLogger rejections,
      AuditLog auditLog,
      InstantSource clock,
      LongSupplier nanoTime) {
    this.store = store;
    this.next = next;
    this.rejections = rejections;
    this.auditLog = auditLog;
    this.clock = clock;
    this.nanoTime = nanoTime;
    this.confirmed = new ConfirmedState(nanoTime);
  }

  @Override
  public void handle(HttpServerRequest request) {
    if (!ConnectionGuard.admits(request)) {
      return;
    }
    if (!UserRequests.hasCredential(request)) {
      connections.unbind(HttpExchanges.channel(request));
      next.handle(request);
      return;
    }
    verify(request, _ -> next.handle(request));
  }

  /**
   * Verifies the credential of a request that {@linkplain UserRequests#hasCredential has one}, and
   * rejects the request if it is invalid.
   *
   * @param onValid handles the request otherwise, on its event loop
   */
  public void verify(HttpServerRequest request, Consumer<UserCredential> onValid) {
    UserCredential credential;
    Store current;
    try {
      credential = UserRequests.credentialOf(request);
      current = store.get();
    } catch (IllegalArgumentException e) {
      String reason = String.valueOf(e.getMessage());
      rejectCredential(request, Client.UNKNOWN, reason, recordFailure(request));
      return;
    } catch (LifecycleException | StoreException e) {
      rejectUnverified(request, e);
      return;
    }
    authenticate(request, credential, current, () -> onValid.accept(credential));
  }

  /** Returns whether this node is a manager of a cluster that has an identity provider. */
  public boolean hasIdentityProviders() {
    try {
      return store.get().state().count(Kind.IDENTITYPROVIDER) > 0;
    } catch (LifecycleException | StoreException _) {
      return false;
    }
  }

  private void authenticate(
      HttpServerRequest request, UserCredential credential, Store current, Runnable onValid) {
    boolean recent = confirmed.isRecent(current);
    switch (credential.verify(current.state(), clock.instant())) {
      case Valid(Token token) when recent -> accept(request, token, onValid);
      case Invalid invalid when !recordFailure(request) ->
          rejectCredential(request, Client.of(invalid), invalid.reason(), false);
      // A token that this manager does not know may just have been created on another one.
      case Verdict _ -> authenticateWithLeader(request, credential, current, onValid);
    }
  }

  private void authenticateWithLeader(
      HttpServerRequest request, UserCredential credential, Store current, Runnable onValid) {
    request.pause();
    Future.fromCompletionStage(confirmed.latest(current), Vertx.currentContext())
        .map(state -> credential.verify(state, clock.instant()))
        .onComplete(result -> {
          if (!HttpExchanges.channel(request).isOpen()) {
            return;
          }
          request.resume();
          switch (result.result()) {
            case Valid(Token token) -> accept(request, token, onValid);
            case Invalid invalid ->
                rejectCredential(request, Client.of(invalid), invalid.reason(), true);
            case null -> rejectUnverified(request, result.cause());
          }
        });
  }

  private void accept(HttpServerRequest request, Token token, Runnable onValid) {
    if (!connections.bind(HttpExchanges.channel(request), token)) {
      reject(
          request,
          new Client(Tokens.userOf(token), ""),
          TOO_MANY_REQUESTS,
          ErrorResponse.RATE_LIMITED,
          "token %s has %d open connections to this manager; close some of them"
              .formatted(token.meta().name(), TokenConnections.MAX_PER_TOKEN));
      return;
    }
    UserRequests.markAuthenticated(request.connection());
    // Some routes relay the request to a worker, which must not learn the token.
    request.headers().remove(HttpHeaders.AUTHORIZATION);
    onValid.run();
  }

  /** A stream keeps the rights with which it started, so it must end when they change. */
  private boolean isStillValid(Token token) {
    try {
      Store current = store.get();
      ClusterState state = current.state();
      return confirmed.isRecent(current)
          && state
              .token(token.id())
              .filter(stored -> stored.access().equals(token.access()))
              .filter(stored -> Tokens.isValid(state, stored, clock.instant()))
              .isPresent();
    } catch (LifecycleException | StoreException e) {
      // This node is no longer a manager, so it would not notice a revocation.
      return false;
    }
  }

  private boolean recordFailure(HttpServerRequest request) {
    return failures.tryRecord(HttpExchanges.channel(request).remoteAddress(), nanoTime.getAsLong());
  }

  private void rejectCredential(
      HttpServerRequest request, Client client, String reason, boolean withinLimit) {
    if (withinLimit) {
      request.response().putHeader("WWW-Authenticate", "Bearer realm=\"skep\"");
      reject(request, client, UNAUTHORIZED, ErrorResponse.UNAUTHENTICATED, reason);
    } else {
      request.response().putHeader("Retry-After", "" + FailureLimiter.INTERVAL.toSeconds());
      String message = "too many failed authentication attempts from your address: " + reason;
      reject(request, client, TOO_MANY_REQUESTS, ErrorResponse.RATE_LIMITED, message);
    }
  }

  /** Rejects a request that another manager may accept, without revealing cluster details. */
  private void rejectUnverified(HttpServerRequest request, Throwable failure) {
    ErrorResponse error =
        switch (OperationException.of(failure).reason()) {
          case LOADING -> ErrorResponse.of(ErrorResponse.LOADING, "is loading the cluster state");
          case NO_QUORUM ->
              ErrorResponse.of(ErrorResponse.NO_QUORUM, "cannot reach a majority of the managers");
          case NOT_MANAGER ->
              ErrorResponse.of(ErrorResponse.NOT_MANAGER, "is not an active manager");
          default ->
              ErrorResponse.of(ErrorResponse.MANAGER_UNAVAILABLE, "is not an active manager");
        };
    String message =
        "this node cannot verify the token, because it "
            + error.message()
            + "; use another manager, or the local socket without a token";
    reject(request, Client.UNKNOWN, SERVICE_UNAVAILABLE, error.code(), message);
  }

  /** Sends an error that both APIs' clients can read, and closes the connection. */
  private void reject(
      HttpServerRequest request,
      Client client,
      HttpResponseStatus status,
      String code,
      String message) {
    rejections.record(String.valueOf(request.remoteAddress()), message);
    String address = Authentication.principalOf(request).address();
    auditLog.append(
        AuditRules.rejection(
            client.name(), address, request, status.code(), message + client.note()));
    ConnectionGuard.reject(
        request, status.code(), ApiCodec.encode(ErrorResponse.of(code, message)));
  }

  /**
   * Identifies a rejected client in the audit log.
   *
   * @param note text to append to the record's details, which the client does not see
   */
  private record Client(String name, String note) {
    static final Client UNKNOWN = new Client(AuditRecord.ANONYMOUS, "");

    static Client of(Invalid invalid) {
      Optional<String> name = invalid.user();
      String claim =
          name.filter(_ -> !invalid.isProven()).map(it -> "claims to be " + it + ", ").orElse("");
      return new Client(
          name.filter(_ -> invalid.isProven()).orElse(AuditRecord.ANONYMOUS),
          " (%stoken ID %s)".formatted(claim, invalid.token()));
    }
  }
}
