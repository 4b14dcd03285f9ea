package dev.skep.api.util;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Hides credentials in the output of a program, whose errors can quote its requests. */
public final class SecretRedactor {
  /** Maximum number of characters that are searched for secrets and then returned. */
  public static final int MAX_LENGTH = 2_000;

  /** The length from which a part of a secret is hidden, for example if an error truncates it. */
  private static final int MIN_FRAGMENT_LENGTH = 8;

  /**
   * Matches where an encoded or derived credential can be: the query or user of a URL, or a long
   * word that is not the name of a variable.
   */
  private static final Pattern OPAQUE =
      Pattern.compile(
          "(?<=\\?)[^\\s\"]+|(?<=://)[^\\s/]+(?=@)|(?![A-Z0-9]+_[A-Z0-9_]+\\b)(?<![\\w+=-])[\\w+=-]{24,}");

  private static final Pattern PERCENT_ESCAPE = Pattern.compile("%..");

  private SecretRedactor() {}

  /**
   * Returns the start of the output, with {@code (hidden)} in place of each possible credential.
   */
  public static String redact(String output, Collection<String> secrets) {
    String text = output.substring(0, Math.min(output.length(), MAX_LENGTH));
    BitSet hidden = new BitSet();
    OPAQUE.matcher(text).results().forEach(match -> hidden.set(match.start(), match.end()));
    for (String secret : secrets) {
      for (String form : encodings(secret)) {
        int length = Math.min(form.length(), MIN_FRAGMENT_LENGTH);
        for (int i = 0; i + length <= text.length(); i++) {
          if (form.contains(text.substring(i, i + length))) {
            hidden.set(i, i + length);
          }
        }
      }
    }
    StringBuilder result = new StringBuilder();
    for (int i = 0; i < text.length(); i = hidden.get(i) ? hidden.nextClearBit(i) : i + 1) {
      result.append(hidden.get(i) ? "(hidden)" : text.substring(i, i + 1));
    }
    return result.toString();
  }

  /** In basic authentication, the Base64 form of a password depends on its offset modulo 3. */
  private static List<String> encodings(String secret) {
    String encoded = URLEncoder.encode(secret, StandardCharsets.UTF_8);
    String lowercase =
        PERCENT_ESCAPE.matcher(encoded).replaceAll(it -> it.group().toLowerCase(Locale.ROOT));
    // Some JSON encoders escape slashes.
    List<String> forms =
        new ArrayList<>(List.of(secret, encoded, lowercase, secret.replace("/", "\\/")));
    byte[] bytes = secret.getBytes(StandardCharsets.UTF_8);
    for (int offset = 0; offset < 3 && offset < bytes.length; offset++) {
      forms.add(
          Base64.getEncoder().encodeToString(Arrays.copyOfRange(bytes, offset, bytes.length)));
    }
    return forms;
  }
}
