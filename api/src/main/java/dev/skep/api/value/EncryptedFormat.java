package dev.skep.api.value;

import dev.skep.api.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The formats of encrypted files that can be kept in Git (docs/guides/secrets.md). */
public enum EncryptedFormat {
  /** A binary age file (https://age-encryption.org/v1). */
  AGE,
  /** An age file in its ASCII armor. */
  ARMORED_AGE,
  /** A SOPS file in YAML format. */
  SOPS_YAML,
  /** A SOPS file in JSON format, which SOPS also uses for files that it cannot parse. */
  SOPS_JSON,
  /** A SOPS file in dotenv format. */
  SOPS_DOTENV,
  /** A SOPS file in INI format. */
  SOPS_INI;

  private static final String SOPS_VALUE = "ENC[AES256_GCM,";

  /** Matches the encrypted MAC, which every SOPS file has, and captures its key and separator. */
  private static final Pattern SOPS_MAC =
      Pattern.compile(
          "(sops_mac=|\"mac\": ?\"|mac: [\"']?|mac {1,200}= )" + Pattern.quote(SOPS_VALUE));

  /** Detects the format of a file by its content. Returns empty if it is not encrypted. */
  public static Optional<EncryptedFormat> of(Bytes content) {
    return of(new String(content.toArray(), StandardCharsets.ISO_8859_1));
  }

  /** Like {@link #of(Bytes)}, but for content that has been decoded. */
  public static Optional<EncryptedFormat> of(String text) {
    if (text.startsWith("age-encryption.org/v1")) {
      return Optional.of(AGE);
    } else if (isArmored(text)) {
      return Optional.of(ARMORED_AGE);
    } else if (!text.contains(SOPS_VALUE)) {
      return Optional.empty();
    }
    Matcher mac = SOPS_MAC.matcher(text);
    if (!mac.find()) {
      return Optional.empty();
    }
    String key = mac.group(1);
    return Optional.of(
        key.startsWith("sops_")
            ? SOPS_DOTENV
            : key.startsWith("\"") ? SOPS_JSON : key.startsWith("mac:") ? SOPS_YAML : SOPS_INI);
  }

  /**
   * Also recognizes a file to which an editor added a byte order mark or comments. Such a file is
   * invalid, and must not be mistaken for plain text.
   */
  private static boolean isArmored(String text) {
    return text.replaceFirst("^(\\uFEFF|\\u00EF\\u00BB\\u00BF)", "")
        .lines()
        .map(String::strip)
        .dropWhile(line -> line.isEmpty() || line.startsWith("#"))
        .limit(1)
        .anyMatch(line -> line.startsWith("-----BEGIN AGE ENCRYPTED FILE-----"));
  }
}
