package dev.skep.api.value;

import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Detects and redacts credentials in mount options, such as {@code username=ann,password=…} for
 * CIFS. Mount options are the only place where a stack file has to contain plaintext credentials,
 * and the Docker Engine includes them in error messages.
 */
public final class MountCredentials {
  private static final String NAMES = "(?:pass(?:word|wd|phrase)?|pw|secret|token|api_?key)[0-9]?";
  private static final Pattern NAME = Pattern.compile(NAMES, Pattern.CASE_INSENSITIVE);
  private static final Pattern ASSIGNMENT =
      Pattern.compile("\\b(" + NAMES + ")=([^,\\s]+)", Pattern.CASE_INSENSITIVE);

  private MountCredentials() {}

  /** Returns whether an option name indicates that its value is a credential. */
  public static boolean isCredentialName(String option) {
    return NAME.matcher(option).matches();
  }

  /**
   * Replaces each credential in a string with the result of the given function, for display and
   * logging.
   */
  public static String redact(String text, UnaryOperator<String> replacement) {
    return ASSIGNMENT
        .matcher(text)
        .replaceAll(match ->
            Matcher.quoteReplacement(match.group(1) + "=" + replacement.apply(match.group(2))));
  }

  /** Replaces each credential in a string with {@code ***}. */
  public static String redact(String text) {
    return redact(text, _ -> "***");
  }
}
