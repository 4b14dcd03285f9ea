package dev.skep.cli.command.token;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.fuzz.FuzzTarget;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Fuzzes the request line that any web page can send to the listener of {@code skep login}. */
class CallbackFuzzTest implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.utf8(
        "GET /callback/a?code=a%2Fb&state=expected&iss=https%3A%2F%2Fa HTTP/1.1",
        "http://127.0.0.1:1/callback/a?error=access_denied&x&state=expected");
  }

  @Override
  public boolean check(byte[] input) {
    Optional<Map<String, String>> callback =
        CallbackListener.parse(new String(input, UTF_8), "/callback/a", "expected");
    callback.ifPresent(it -> assertThat(it).containsEntry("state", "expected"));
    return callback.isPresent();
  }
}
