package dev.skep.api.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * A test of one decoder of untrusted input. It normally only replays its seeds. With the system
 * property {@code skep.fuzz.seconds}, it also runs Jazzer in a child process for that long. With
 * {@code skep.fuzz.input}, it also replays the file of a failure.
 */
public interface FuzzTarget {
  /** Returns valid inputs, from which the fuzzer derives others. */
  List<byte[]> seeds() throws Exception;

  /**
   * Decodes an input and checks the result. Catch only the exception that the decoder documents,
   * because any exception that escapes is reported as a failure.
   *
   * @return whether the decoder accepted the input
   */
  boolean check(byte[] input) throws Exception;

  @Test
  default void handlesUntrustedInput() throws Exception {
    for (byte[] seed : seeds()) {
      assertThat(check(seed)).as("seed %s is accepted", new String(seed, UTF_8)).isTrue();
      check(Arrays.copyOf(seed, seed.length / 2));
    }
    check(new byte[0]);
    String input = System.getProperty("skep.fuzz.input");
    if (input != null) {
      JazzerDriver.checkWithinLimits(this, Files.readAllBytes(Path.of(input)));
    }
    Integer seconds = Integer.getInteger("skep.fuzz.seconds");
    if (seconds != null) {
      JazzerProcess.run(getClass(), Duration.ofSeconds(seconds));
    }
  }

  /** Encodes each string as UTF-8. */
  static List<byte[]> utf8(String... texts) {
    return Stream.of(texts).map(text -> text.getBytes(UTF_8)).toList();
  }

  /** Asserts that an exception has a message, and that neither it nor a cause has the secret. */
  static void assertOmits(Throwable failure, String secret) {
    assertThat(failure.getMessage()).isNotBlank();
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      assertThat(cause.toString()).doesNotContain(secret);
    }
  }
}
