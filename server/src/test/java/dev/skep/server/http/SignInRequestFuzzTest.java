package dev.skep.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.decision.RejectedException;
import dev.skep.api.fuzz.FuzzTarget;
import java.util.List;
import java.util.Optional;

/** Fuzzes the body of a sign-in request. */
class SignInRequestFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.utf8(
        "{\"provider\":\"a\",\"redirectUri\":\"http://127.0.0.1:80/callback/a\",\"callback\":{\"code\":\"c\"}}",
        "{\"idToken\":\"a.b.c\",\"certificate\":true}");
  }

  @Override
  public boolean check(byte[] input) {
    try {
      String redirect =
          SignInEndpoint.parse(new String(input, UTF_8), Optional.empty()).redirectUri();
      assertThat(redirect).matches("(?s)|http://127\\.0\\.0\\.1:\\d+/callback/.*");
      return true;
    } catch (RejectedException _) {
      return false;
    }
  }
}
