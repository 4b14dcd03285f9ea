package dev.skep.server.cluster.store;

import dev.skep.api.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Reads a secret as text, such as a password, a token or a key. */
public final class SecretText {
  private SecretText() {}

  /**
   * Returns the text without the whitespace around it, such as the line break that most editors
   * add. restic reads a password file in the same way.
   *
   * @return empty if the content is not valid UTF-8 or contains a NUL character
   */
  public static Optional<String> of(Bytes content) {
    String text = new String(content.toArray(), StandardCharsets.UTF_8);
    return text.indexOf(0) < 0 && Bytes.utf8(text).equals(content)
        ? Optional.of(text.strip())
        : Optional.empty();
  }

  /** Returns the error message for a secret that is not text. */
  public static String describeInvalid(String name) {
    return "secret " + name + " must contain text in UTF-8";
  }
}
