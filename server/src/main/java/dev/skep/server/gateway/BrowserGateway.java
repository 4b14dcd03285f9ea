package dev.skep.server.gateway;

import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.rest.AuditRecord;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.SignIn;
import dev.skep.server.audit.AuditLog;
import dev.skep.server.audit.AuditRules;
import dev.skep.server.cluster.pki.UserCredential;
import dev.skep.server.cluster.pki.UserRequests;
import dev.skep.server.cluster.tunnel.ConnectionGuard;
import dev.skep.server.dashboard.DashboardFiles;
import dev.skep.server.gateway.BrowserSessions.Session;
import dev.skep.server.http.Authentication;
import dev.skep.server.http.HttpExchanges;
import dev.skep.server.http.SignInEndpoint;
import dev.skep.server.http.TokenAuthenticator;
import io.netty.util.NetUtil;
import io.vertx.core.Handler;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Handles the requests on the dashboard's port. The dashboard's files are public. A request reaches
 * the API only with the cookie and the key of a session, and then carries that session's token.
 */
final class BrowserGateway implements Handler<HttpServerRequest> {
  /** The WebSocket subprotocol that the server selects, because it must not repeat the key. */
  static final String SUBPROTOCOL = "skep";

  private static final String SIGN_IN = "/sign-in";

  /** Matches the native API's paths, except with dot segments, which could lead out of it. */
  private static final Pattern API_PATH =
      Pattern.compile("/skep/v1(?!.*/(?i:\\.|%2e){2}(?:/|$))/.*");

  private final TokenAuthenticator api;
  private final Supplier<SignInEndpoint> providers;
  private final BrowserSessions sessions;
  private final AuditLog auditLog;
  private final DashboardFiles files = new DashboardFiles();
  private volatile List<String> hosts = List.of();

  BrowserGateway(
      TokenAuthenticator api,
      Supplier<SignInEndpoint> providers,
      BrowserSessions sessions,
      AuditLog auditLog) {
    this.api = api;
    this.providers = providers;
    this.sessions = sessions;
    this.auditLog = auditLog;
  }

  /** Sets the only names under which requests are served, which prevents DNS rebinding. */
  void setHosts(List<String> names) {
    hosts = names.stream().map(BrowserGateway::asInHostHeader).toList();
  }

  private static String asInHostHeader(String host) {
    return host.contains(":")
        ? "[" + NetUtil.toAddressString(InetAddress.ofLiteral(host)) + "]"
        : host.toLowerCase(Locale.ROOT);
  }

  @Override
  public void handle(HttpServerRequest request) {
    if (!ConnectionGuard.admits(request)) {
      return;
    }
    // There is no Strict-Transport-Security header, because it would apply to all ports.
    request
        .response()
        .putHeader("Cache-Control", "no-store")
        .putHeader("Content-Security-Policy", "sandbox")
        .putHeader("Cross-Origin-Opener-Policy", "same-origin")
        .putHeader("Cross-Origin-Resource-Policy", "same-origin")
        .putHeader("X-Content-Type-Options", "nosniff");
    BrowserRequest browser = BrowserRequest.of(request.headers());
    String path = String.valueOf(request.path());
    if (!hosts.contains(browser.host())) {
      String message =
          "the dashboard is not served under this name; an administrator can add it with 'skep"
              + " swarm update --dashboard-host NAME'";
      reject(request, 421, ErrorResponse.REJECTED, message);
    } else if (request.method().equals(HttpMethod.GET) && !API_PATH.matcher(path).matches()) {
      sendFile(request, path, browser);
    } else if (!browser.isSameOrigin()) {
      reject(request, 403, ErrorResponse.REJECTED, "cross-origin requests are not allowed");
    } else if (request.method().equals(HttpMethod.POST) && path.equals(SIGN_IN)) {
      signIn(request, browser);
    } else if (path.endsWith(SignIn.PROVIDERS) && !api.hasIdentityProviders()) {
      ConnectionGuard.respondAndClose(request, 200, ApiCodec.encode(Map.of("names", List.of())));
    } else if (SignIn.isPath(path)) {
      signInWithProvider(request, browser);
    } else {
      serveSession(request, path, browser);
    }
  }

  private void sendFile(HttpServerRequest request, String path, BrowserRequest browser) {
    Matcher asset = DashboardFiles.ASSET_PATH.matcher(path);
    if (asset.matches()) {
      files.send(request, asset.group("file"));
    } else if (path.equals(SIGN_IN) || path.startsWith(SIGN_IN + "/")) {
      files.send(request, "sign-in.html");
    } else if (!path.equals("/")) {
      request.response().setStatusCode(404).end();
    } else if (sessions.find(browser.cookie()).isPresent()) {
      files.send(request, "index.html");
    } else {
      request.response().setStatusCode(303).putHeader(HttpHeaders.LOCATION, SIGN_IN).end();
    }
  }

  /** The authenticator rejects a wrong token, limits the rate of failures, and audits them. */
  private void signIn(HttpServerRequest request, BrowserRequest browser) {
    if (!UserRequests.hasCredential(request)) {
      String message =
          "enter an access token; an administrator creates one with 'skep token create'";
      reject(request, 401, ErrorResponse.UNAUTHENTICATED, message);
      return;
    }
    api.verify(
        request,
        credential -> {
          // This port requests no client certificates.
          AccessToken token = ((UserCredential.Bearer) credential).token();
          Session session =
              start(request, browser, token, Authentication.principalOf(request).name());
          audit(request, session);
          respond(request, session);
        });
  }

  /** The session's token stays on the manager, as a pasted one does. */
  private void signInWithProvider(HttpServerRequest request, BrowserRequest browser) {
    String page = "https://" + request.getHeader(HttpHeaders.HOST) + SIGN_IN;
    providers
        .get()
        .handle(
            request,
            Optional.of(page),
            result -> {
              String token = Objects.requireNonNull(result.credentials()).token();
              String user = Objects.requireNonNull(result.identity()).name();
              respond(request, start(request, browser, AccessToken.parse(token), user));
            });
  }

  /** The new cookie replaces that of the browser's previous session. */
  private Session start(
      HttpServerRequest request, BrowserRequest browser, AccessToken token, String user) {
    sessionOf(browser).ifPresent(previous -> end(previous, request));
    return sessions.start(token, user);
  }

  private static void respond(HttpServerRequest request, Session session) {
    respond(request, session.cookie(), BrowserSessions.TTL, Map.of("key", session.key()));
  }

  private Optional<Session> sessionOf(BrowserRequest browser) {
    return sessions.find(browser.cookie()).filter(session -> session.hasKey(browser.key()));
  }

  private void serveSession(HttpServerRequest request, String path, BrowserRequest browser) {
    Session session = sessionOf(browser).orElse(null);
    if (session == null || !sessions.attach(session, HttpExchanges.channel(request))) {
      String message = "You are not signed in, or your session has ended.";
      reject(request, 401, ErrorResponse.UNAUTHENTICATED, message);
    } else if (request.method().equals(HttpMethod.POST) && path.equals("/sign-out")) {
      // The token is not verified, so signing out needs no quorum.
      end(session, request);
      audit(request, session);
      respond(request, "", Duration.ZERO, Map.of());
    } else if (API_PATH.matcher(path).matches()) {
      forward(request, session);
    } else {
      reject(request, 404, ErrorResponse.NO_SUCH_ROUTE, "the dashboard has no such route");
    }
  }

  /** Ends a session, but leaves a request's connection open for the response. */
  private void end(Session session, HttpServerRequest request) {
    session.connections().remove(HttpExchanges.channel(request));
    sessions.end(session);
  }

  private void forward(HttpServerRequest request, Session session) {
    // Some routes relay the headers to a worker. The authenticator removes the token again.
    MultiMap headers =
        request
            .headers()
            .remove(HttpHeaders.COOKIE)
            .remove(BrowserRequest.KEY_HEADER)
            .set(HttpHeaders.AUTHORIZATION, "Bearer " + session.token().text());
    if (headers.contains(BrowserRequest.SUBPROTOCOL_HEADER)) {
      headers.set(BrowserRequest.SUBPROTOCOL_HEADER, SUBPROTOCOL);
    }
    // This header makes the page offer to sign out.
    request.response().putHeader("Skep-Dashboard-Session", "true");
    api.handle(request);
  }

  /** Sets the cookie, and closes the connection, which belongs to no session. */
  private static void respond(
      HttpServerRequest request, String cookie, Duration maxAge, Map<String, String> body) {
    request
        .response()
        .putHeader(
            HttpHeaders.SET_COOKIE,
            "%s=%s; Path=/; Max-Age=%d; Secure; HttpOnly; SameSite=Strict"
                .formatted(BrowserRequest.COOKIE, cookie, maxAge.toSeconds()));
    ConnectionGuard.respondAndClose(request, 200, ApiCodec.encode(body));
  }

  private void audit(HttpServerRequest request, Session session) {
    auditLog.append(AuditRecord.of(session.user(), addressOf(request), "POST " + request.path()));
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
