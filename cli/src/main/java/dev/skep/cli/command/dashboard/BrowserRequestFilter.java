package dev.skep.cli.command.dashboard;

import dev.skep.api.access.Tokens;
import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.cli.command.dashboard.SessionStore.Session;
import io.vertx.core.MultiMap;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Decides which browser requests are forwarded to the daemon. A valid session is not enough,
 * because any open page can make the browser send requests. The request must also be addressed to
 * this host (to prevent DNS rebinding) and come from the same origin.
 *
 * @param subdomain the subdomain of {@code localhost} in sign-in links. Browsers send a host's
 *     cookies to all of its ports, including those published by services, so a random hostname
 *     keeps the cookie private. No response may reveal it
 * @param cookieName distinguishes the sessions of two dashboards on plain {@code localhost}
 */
record BrowserRequestFilter(SessionStore sessions, String subdomain, String cookieName) {
  static final String SIGN_IN = "/sign-in?link=";

  /**
   * Matches the port of a Host header. Any port is accepted, because the browser may connect
   * through a tunnel.
   */
  private static final Pattern PORT = Pattern.compile("(:\\d{1,5})?$");

  /** Fallback hostnames for browsers that do not resolve subdomains of {@code localhost}. */
  private static final List<String> FALLBACK_HOSTS = List.of("localhost", "127.0.0.1", "[::1]");

  /** Matches paths with dot segments, which the daemon would normalize to a different path. */
  private static final Pattern DOT_SEGMENT =
      Pattern.compile("(.*/)?(\\.|%2e){1,2}(/.*)?", Pattern.CASE_INSENSITIVE);

  private static final List<String> ALLOWED_PREFIXES = List.of("/dashboard/", "/skep/v1/");

  private static final String SIGNED_OUT = "You are not signed in, or your session has expired.";

  /** The result of filtering a browser request: forward it to the daemon or respond directly. */
  sealed interface Decision {
    /** Forwards the request to the daemon, and closes the connection when the session expires. */
    record Forward(Session session) implements Decision {}

    /** Reads an access token from the submitted form, and verifies it with the daemon. */
    record VerifyToken() implements Decision {}

    /** Responds directly and closes the connection. */
    record Respond(int status, String type, String cookie, String body) implements Decision {}
  }

  private record RequestHead(String method, String target, MultiMap headers) {
    /** Returns the value of a header, or empty if it is missing or repeated. */
    Optional<String> header(String name) {
      List<String> values = headers.getAll(name);
      return values.size() == 1 ? Optional.of(values.getFirst()) : Optional.empty();
    }

    /** Ignores all other cookies, which other applications set and which can be malformed. */
    Optional<String> cookie(String name) {
      return header("cookie").stream()
          .flatMap(cookies -> Stream.of(cookies.split(";", -1)))
          .map(String::strip)
          .filter(cookie -> cookie.startsWith(name + "="))
          .map(cookie -> cookie.substring(name.length() + 1))
          .findFirst();
    }

    boolean isWebSocket() {
      return method.equals("GET")
          && header("upgrade").filter("websocket"::equalsIgnoreCase).isPresent();
    }

    String path() {
      return target.split("\\?", 2)[0];
    }
  }

  /** Returns the hostname used in sign-in links. */
  String host() {
    return subdomain + ".localhost";
  }

  private boolean isAllowedHost(String host) {
    String hostname = PORT.matcher(host).replaceFirst("");
    return hostname.equals(host()) || FALLBACK_HOSTS.contains(hostname);
  }

  /**
   * Decides how to handle a request.
   *
   * @param target the path and query, exactly as received
   */
  Decision decide(String method, String target, MultiMap headers) {
    RequestHead request = new RequestHead(method, target, headers);
    Optional<String> host = request.header("host").filter(this::isAllowedHost);
    if (host.isEmpty()) {
      return page(421, "The dashboard is not served under this hostname.");
    }
    Optional<Session> session = request.cookie(cookieName).flatMap(sessions::find);
    if (method.equals("GET") && request.path().equals("/sign-in")) {
      return redeemLink(request, session.isPresent());
    }
    if (!isSameOrigin(request, host.get())) {
      return errorResponse(403, "rejected", "Cross-origin requests are not allowed.");
    }
    if (method.equals("POST") && request.path().equals("/sign-in")) {
      return new Decision.VerifyToken();
    }
    if (method.equals("POST") && request.path().equals("/sign-out")) {
      request.cookie(cookieName).ifPresent(sessions::signOut);
      return new Decision.Respond(200, "application/json", cookie("", Duration.ZERO), "{}");
    }
    // After an upgrade, the proxy relays raw bytes, so the protocol must not carry new requests.
    if (headers.contains("upgrade") && !request.isWebSocket()) {
      return errorResponse(400, "invalid", "Only WebSocket upgrades are allowed.");
    }
    boolean isPage = request.path().equals("/");
    if (session.isEmpty()) {
      return isPage ? signInForm(401, "") : errorResponse(401, "signed-out", SIGNED_OUT);
    }
    boolean isAllowedPath =
        ALLOWED_PREFIXES.stream().anyMatch(request.path()::startsWith)
            && !DOT_SEGMENT.matcher(request.path()).matches();
    return isPage || isAllowedPath
        ? new Decision.Forward(session.get())
        : page(404, "Page not found. The dashboard is at /.");
  }

  /**
   * Returns whether the request is same-origin. Browsers send Origin or Sec-Fetch-Site. Requests
   * without either header come from other clients, which are not subject to cross-site request
   * forgery.
   */
  private static boolean isSameOrigin(RequestHead request, String host) {
    boolean sameOrigin =
        !request.headers().contains("origin")
            || request.header("origin").filter(("http://" + host)::equals).isPresent();
    boolean sameSite =
        !request.headers().contains("sec-fetch-site")
            || request
                .header("sec-fetch-site")
                .filter(List.of("same-origin", "none")::contains)
                .isPresent();
    // Navigating to the page from another site is safe, because it only displays the page.
    boolean isNavigation =
        request.path().equals("/")
            && request.method().equals("GET")
            && request.header("sec-fetch-dest").filter("document"::equals).isPresent();
    return sameOrigin && (sameSite || isNavigation);
  }

  /**
   * Handles a sign-in link. A link that has already been used still opens the dashboard for a
   * browser that is signed in.
   */
  private Decision redeemLink(RequestHead request, boolean isSignedIn) {
    if (!request.target().startsWith(SIGN_IN)) {
      return signInForm(401, "");
    }
    Optional<String> session = sessions.signIn(request.target().substring(SIGN_IN.length()));
    if (session.isEmpty() && !isSignedIn) {
      return signInForm(401, "This link has expired or was already used.");
    }
    return signedIn(session.map(secret -> cookie(secret, SessionStore.SESSION_TTL)).orElse(""));
  }

  /**
   * Completes a sign-in with a token.
   *
   * @param status the status of the daemon's response to {@code GET whoami} with the token
   * @param body the JSON body of that response
   */
  Decision.Respond signIn(AccessToken token, int status, Tree body) {
    if (status != 200) {
      return signInForm(status, "Cannot sign in: " + body.at("message").text());
    }
    // A daemon that ignored the token would give the session the rights of the CLI's user.
    return Stream.of(Tokens.TOKEN_PREFIX, Tokens.SESSION_PREFIX)
            .anyMatch(body.at("name").text()::startsWith)
        ? signedIn(cookie(sessions.signIn(token), SessionStore.SESSION_TTL))
        : signInForm(401, "Cannot sign in: the daemon did not verify the token");
  }

  private String cookie(String secret, Duration maxAge) {
    return "%s=%s; Path=/; Max-Age=%d; HttpOnly; SameSite=Strict"
        .formatted(cookieName, secret, maxAge.toSeconds());
  }

  private static Decision.Respond signedIn(String cookie) {
    return new Decision.Respond(200, "text/html", cookie, SignInPage.signedIn());
  }

  /** Returns the sign-in form, with an error unless it is empty. */
  static Decision.Respond signInForm(int status, String error) {
    return new Decision.Respond(status, "text/html", "", SignInPage.form(error));
  }

  private static Decision page(int status, String message) {
    return new Decision.Respond(status, "text/html", "", SignInPage.message(message));
  }

  /** Creates an error response in the daemon's JSON error format. */
  static Decision.Respond errorResponse(int status, String code, String message) {
    Tree body = RecordMapper.write(ErrorResponse.of(code, message));
    return new Decision.Respond(status, "application/json", "", JsonWriter.compact(body));
  }
}
