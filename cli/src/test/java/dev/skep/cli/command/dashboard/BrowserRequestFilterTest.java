package dev.skep.cli.command.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.cli.command.dashboard.BrowserRequestFilter.Decision;
import io.vertx.core.MultiMap;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which browser requests are forwarded to the daemon and which are rejected. */
class BrowserRequestFilterTest {
  private static final AccessToken TOKEN = new AccessToken("0".repeat(50), "1".repeat(25));
  private static final String LOCAL_HOST_HEADER = "Host: localhost:2370\r\n";

  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final SessionStore sessions = new SessionStore(() -> now, new SplittableRandom(1));
  private final BrowserRequestFilter filter =
      new BrowserRequestFilter(sessions, "skep-1", "session");

  private Decision decide(String line, String headerLines) {
    MultiMap headers = MultiMap.caseInsensitiveMultiMap();
    headerLines.lines().map(it -> it.split(": ", 2)).forEach(it -> headers.add(it[0], it[1]));
    String[] parts = line.split(" ", 2);
    return filter.decide(parts[0], parts[1], headers);
  }

  private int status(String line, String headers) {
    return switch (decide(line, headers)) {
      case Decision.Respond response -> response.status();
      case Decision.Forward _, Decision.VerifyToken _ -> 0;
    };
  }

  /** Signs in and returns the {@code Cookie} header of the new session. */
  private String sessionCookie() {
    Decision.Respond response =
        (Decision.Respond)
            decide("GET " + BrowserRequestFilter.SIGN_IN + sessions.newLink(), LOCAL_HOST_HEADER);
    assertThat(response.status()).isEqualTo(200);
    assertThat(response.cookie()).endsWith("; HttpOnly; SameSite=Strict");
    return "Cookie: other=1; " + response.cookie().split(";", 2)[0] + "\r\n";
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/dashboard/app.js", "/skep/v1/nodes", "/sign-in?link=", "/sign-in"})
  void returns401WithoutSession(String path) {
    assertThat(status("GET " + path, LOCAL_HOST_HEADER)).isEqualTo(401);
    assertThat(status("GET " + path, LOCAL_HOST_HEADER + "Cookie: session=\r\n")).isEqualTo(401);
  }

  @Test
  void signInLinkIsSingleUseAndExpires() {
    String link = "GET " + BrowserRequestFilter.SIGN_IN + sessions.newLink();
    assertThat(status(link, LOCAL_HOST_HEADER)).isEqualTo(200);
    assertThat(status(link, LOCAL_HOST_HEADER)).isEqualTo(401);
    String expired = "GET " + BrowserRequestFilter.SIGN_IN + sessions.newLink();
    now = now.plus(SessionStore.LINK_TTL);
    assertThat(status(expired, LOCAL_HOST_HEADER)).isEqualTo(401);
  }

  @Test
  void cookiesOfOtherApplicationsDoNotHideTheSession() {
    String cookie = sessionCookie().replace("other=1", "flag; size=\"5");
    assertThat(status("GET /", LOCAL_HOST_HEADER + cookie)).isZero();
  }

  @Test
  void signingOutEndsTheSession() {
    String headers = LOCAL_HOST_HEADER + sessionCookie();
    assertThat(status("POST /sign-out", headers)).isEqualTo(200);
    assertThat(status("GET /", headers)).isEqualTo(401);
  }

  @Test
  void tokenGetsNoSessionUnlessTheDaemonVerifiedIt() {
    Decision.Respond rejected = filter.signIn(TOKEN, 401, JsonReader.read("{\"message\":\"<b>\"}"));
    Decision.Respond ignored = filter.signIn(TOKEN, 200, JsonReader.read("{\"name\":\"root\"}"));

    assertThat(rejected.cookie()).isEmpty();
    assertThat(rejected.body()).contains("&lt;b>");
    assertThat(ignored.cookie()).isEmpty();
  }

  @Test
  void tokenCannotEvictTheSessionsOfOthers() {
    String linked = sessionCookie();
    String other = sessions.signIn(new AccessToken("0".repeat(50), "2".repeat(25)));
    String first = sessions.signIn(TOKEN);

    for (int i = 0; i < 100; i++) {
      sessions.signIn(TOKEN);
    }

    assertThat(status("GET /", LOCAL_HOST_HEADER + linked)).isZero();
    assertThat(sessions.find(other)).isPresent();
    assertThat(sessions.find(first)).isEmpty();
  }

  /** A server on any other port of that hostname would receive the cookies. */
  @Test
  void responsesDoNotRevealTheRandomHostname() {
    String subdomain = filter.host().replace(".localhost", "");

    assertThat(
            List.of(
                decide("POST /sign-out", LOCAL_HOST_HEADER),
                decide("GET /", LOCAL_HOST_HEADER),
                filter.signIn(TOKEN, 200, JsonReader.read("{\"name\":\"token:ann\"}"))))
        .noneMatch(response -> response.toString().contains(subdomain));
  }

  @Test
  void upgradesOnlyToWebSocket() {
    String headers = LOCAL_HOST_HEADER + sessionCookie();

    assertThat(status("GET /skep/v1/watch", headers + "Upgrade: WebSocket\r\n")).isZero();
    assertThat(status("GET /skep/v1/watch", headers + "Upgrade: other\r\n")).isEqualTo(400);
    assertThat(status("POST /skep/v1/watch", headers + "Upgrade: websocket\r\n")).isEqualTo(400);
  }

  @Test
  void sessionExpiresAfterTtl() {
    String cookie = sessionCookie();
    assertThat(decide("GET /", LOCAL_HOST_HEADER + cookie))
        .extracting(decision -> ((Decision.Forward) decision).session().expiresAt())
        .isEqualTo(now.plus(SessionStore.SESSION_TTL));
    now = now.plus(SessionStore.SESSION_TTL).minus(Duration.ofSeconds(1));
    assertThat(status("GET /skep/v1/nodes", LOCAL_HOST_HEADER + cookie)).isZero();
    now = now.plus(Duration.ofSeconds(1));
    assertThat(status("GET /skep/v1/nodes", LOCAL_HOST_HEADER + cookie)).isEqualTo(401);
  }

  @ParameterizedTest
  @CsvSource({
    "skep-1.localhost:2370, 0",
    "skep-2.localhost:2370, 421",
    "localhost:2370, 0",
    "localhost, 0",
    "127.0.0.1:9999, 0",
    "[::1]:80, 0",
    "evil.example:2370, 421",
    "localhost.evil.example, 421",
    "127.0.0.1.evil.example:2370, 421"
  })
  void rejectsUnknownHostHeader(String host, int status) {
    assertThat(status("GET /", "Host: " + host + "\r\n" + sessionCookie())).isEqualTo(status);
  }

  @ParameterizedTest
  @CsvSource({
    "Origin: http://localhost:2370, 0",
    "Origin: http://localhost:3000, 403",
    "Origin: https://evil.example, 403",
    "Origin: null, 403",
    "Sec-Fetch-Site: same-origin, 0",
    "Sec-Fetch-Site: none, 0",
    "Sec-Fetch-Site: same-site, 403",
    "Sec-Fetch-Site: cross-site, 403"
  })
  void rejectsCrossOriginRequests(String header, int status) {
    String headers = LOCAL_HOST_HEADER + sessionCookie() + header + "\r\n";
    assertThat(status("POST /skep/v1/services/web/scale", headers)).isEqualTo(status);
    assertThat(status("GET /skep/v1/nodes", headers)).isEqualTo(status);
    assertThat(status("POST /sign-in", headers)).isEqualTo(status);
  }

  @Test
  void allowsCrossSiteNavigationOnlyToDashboardPage() {
    String visit = "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Dest: document\r\n";
    assertThat(status("GET /", LOCAL_HOST_HEADER + sessionCookie() + visit)).isZero();
    assertThat(status("GET /skep/v1/nodes", LOCAL_HOST_HEADER + sessionCookie() + visit))
        .isEqualTo(403);
  }

  @Test
  void doesNotExposeDockerEngineApi() {
    for (String path :
        List.of(
            "/containers/json",
            "/dashboard/../containers/json",
            "/skep/v1/%2E./.%2e/containers/json",
            "/dashboard/..")) {
      assertThat(status("GET " + path, LOCAL_HOST_HEADER + sessionCookie()))
          .as(path)
          .isEqualTo(404);
    }
    assertThat(status("GET /skep/v1/services/..web.", LOCAL_HOST_HEADER + sessionCookie()))
        .isZero();
  }

  /**
   * Browsers allow any page to open a WebSocket to any host, and they send cookies with the
   * request.
   */
  @Test
  void allowsTerminalWebSocketOnlyFromSameOrigin() {
    String line = "GET /skep/v1/tasks/t/exec/e/terminal?h=24&w=80";
    String upgrade =
        LOCAL_HOST_HEADER
            + sessionCookie()
            + "Connection: Upgrade\r\nUpgrade: websocket\r\nOrigin: ";
    assertThat(status(line, upgrade + "http://localhost:2370\r\n")).isZero();
    assertThat(status(line, upgrade + "http://localhost:8080\r\n")).isEqualTo(403);
    assertThat(status(line, upgrade + "http://evil.example\r\n")).isEqualTo(403);
  }
}
