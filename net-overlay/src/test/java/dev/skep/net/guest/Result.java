package dev.skep.net.guest;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;

/**
 * The result of a test in the guest, transmitted as a single line of the guest's output.
 *
 * @param test the test's name
 * @param failure the failure and its stack trace, or an empty string if the test passed
 */
record Result(String test, String failure) {
  private static final String PREFIX = "skep-result ";

  String toLine() {
    return PREFIX + encode(test) + "." + encode(failure);
  }

  /** Parses an output line. Returns empty if the line is not a result. */
  static Optional<Result> read(String line) {
    int start = line.indexOf(PREFIX);
    if (start < 0) {
      return Optional.empty();
    }
    String[] fields = line.substring(start + PREFIX.length()).strip().split("\\.", -1);
    return Optional.of(new Result(decode(fields[0]), decode(fields[1])));
  }

  private static String encode(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String decode(String field) {
    return new String(Base64.getDecoder().decode(field), StandardCharsets.UTF_8);
  }
}
