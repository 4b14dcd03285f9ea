package dev.skep.cli.command.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import dev.skep.cli.command.dashboard.BrowserRequestFilter.Decision;
import io.vertx.core.MultiMap;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;

/**
 * Fuzzes the requests that any local user or web page can send to the dashboard's proxy. The first
 * line of the input has the method and the target, and each further line has a header.
 */
class SignInFuzzTest implements FuzzTarget {
  private static final String HOST = "\nhost:skep-1.localhost:8080";

  @Override
  public List<byte[]> seeds() {
    SessionStore sessions = newStore();
    String link = sessions.newLink();
    String session = sessions.signIn(sessions.newLink()).orElseThrow();
    return FuzzTarget.utf8(
        "GET " + BrowserRequestFilter.SIGN_IN + link + HOST,
        "POST /sign-in" + HOST + "\norigin:http://skep-1.localhost:8080",
        "GET /skep/v1/nodes?a=b"
            + HOST
            + "\ncookie:a=\"b\"; skep-1="
            + session
            + "\nsec-fetch-site:none");
  }

  /** Returns a store that generates the same secrets for every input. */
  private static SessionStore newStore() {
    return new SessionStore(InstantSource.fixed(Instant.EPOCH), new Random(0));
  }

  @Override
  public boolean check(byte[] input) {
    SessionStore sessions = newStore();
    String link = sessions.newLink();
    String session = sessions.signIn(sessions.newLink()).orElseThrow();
    String request = new String(input, StandardCharsets.ISO_8859_1);
    return switch (decide(sessions, request.split("\n", -1))) {
      case Decision.Forward _ -> {
        assertThat(request).contains(session);
        yield true;
      }
      case Decision.VerifyToken _ -> true;
      case Decision.Respond response -> {
        assertThat(response.body()).doesNotContain(link, session);
        if (!response.cookie().isEmpty() && !response.cookie().startsWith("skep-1=;")) {
          assertThat(request).contains(link);
        }
        yield response.status() == 200;
      }
    };
  }

  private static Decision decide(SessionStore sessions, String[] lines) {
    MultiMap headers = MultiMap.caseInsensitiveMultiMap();
    for (int i = 1; i < lines.length; i++) {
      String[] header = lines[i].split(":", 2);
      headers.add(header[0], header[header.length - 1]);
    }
    String[] start = lines[0].split(" ", 2);
    return new BrowserRequestFilter(sessions, "skep-1", "skep-1")
        .decide(start[0], start[start.length - 1], headers);
  }
}
