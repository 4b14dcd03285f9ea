package dev.skep.server.ops.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.Bytes;
import dev.skep.api.wire.json.Tree;
import java.math.BigDecimal;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Decrypts the values of one SOPS file and computes its MAC. Callers pass every value in document
 * order, and must call {@link #verify} before they release any plain text.
 *
 * <p>A value counts as encrypted if it has the form of one, so the rules in the metadata that
 * select values, such as {@code encrypted_regex}, are not evaluated.
 */
final class SopsCipher {
  /** The top-level key of the metadata. */
  static final String METADATA_KEY = "sops";

  /** Maximum length of a value's path, which is authenticated again for each value below it. */
  private static final int MAX_PATH_LENGTH = 4096;

  private static final int DATA_KEY_BYTES = 32;
  private static final int TAG_BITS = 128;
  private static final Pattern ENCRYPTED =
      Pattern.compile(
          "ENC\\[AES256_GCM,data:([^,]*+),iv:([^,]++),tag:([^,]++),type:(str|bytes|int|float|bool|time|comment)]");
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9][0-9]*+)(\\.[0-9]++)?([eE][-+]?[0-9]++)?");

  /**
   * A decrypted value.
   *
   * @param type the name of the value's type in SOPS, such as {@code str} or {@code comment}
   */
  record Value(String type, Bytes content) {
    String text() {
      return new String(content.toArray(), UTF_8);
    }

    boolean isComment() {
      return type.equals("comment");
    }
  }

  private final Tree metadata;
  private final SecretKeySpec dataKey;
  private final boolean macOnlyEncrypted;
  private final MessageDigest mac = digest("SHA-512");

  SopsCipher(Tree metadata, List<AgeKey> keys) {
    this.metadata = metadata;
    this.dataKey = dataKey(metadata, keys);
    this.macOnlyEncrypted = metadata.at("mac_only_encrypted").text().equals("true");
    if (macOnlyEncrypted) {
      // SOPS adds this prefix so that the setting cannot be changed without changing the MAC.
      mac.update(digest("SHA-256").digest("sops".getBytes(UTF_8)));
    }
  }

  private static SecretKeySpec dataKey(Tree metadata, List<AgeKey> keys) {
    if (metadata.at("key_groups").isPresent()) {
      throw new DecryptionException(
          "SOPS key groups (Shamir's secret sharing) are not supported; encrypt the file with a single list of age recipients");
    } else if (metadata.at("mac").text().isEmpty()) {
      throw DecryptionException.damaged();
    }
    for (Tree entry : metadata.at("age").items()) {
      String recipient = entry.at("recipient").text().strip();
      List<AgeKey> matching =
          keys.stream().filter(key -> key.recipient().equals(recipient)).toList();
      if (!matching.isEmpty()) {
        byte[] key = AgeFile.decrypt(AgeFile.removeArmor(entry.at("enc").text()), matching);
        if (key.length != DATA_KEY_BYTES) {
          throw DecryptionException.damaged();
        }
        return new SecretKeySpec(key, "AES");
      }
    }
    throw DecryptionException.wrongKeys(keys);
  }

  /** Returns the path of a mapping's value. The root's path is empty, and items add nothing. */
  static String path(String parent, String key) {
    if (parent.length() + key.length() >= MAX_PATH_LENGTH) {
      throw new DecryptionException(
          "the path of a value has more than %d characters; use shorter keys"
              .formatted(MAX_PATH_LENGTH));
    }
    return parent + key + ":";
  }

  /** Decrypts a value and adds it to the MAC. Returns empty if the text is not encrypted. */
  Optional<Value> decrypt(String text, String path) {
    Optional<Value> value = open(text, path);
    if (value.isPresent() && !value.get().isComment()) {
      mac.update(value.get().content().toArray());
    }
    return value;
  }

  /** Decrypts a comment outside of all mappings. The MAC does not cover comments. */
  String decryptComment(String text) {
    return open(text, ":").map(Value::text).orElse(text);
  }

  /** Adds an unencrypted string to the MAC. */
  void addText(String text) {
    addBytes(text.getBytes(UTF_8));
  }

  /** Adds unencrypted binary data to the MAC. */
  void addBytes(byte[] data) {
    if (!macOnlyEncrypted) {
      mac.update(data);
    }
  }

  /** Adds an unencrypted boolean to the MAC. */
  void addBoolean(boolean value) {
    addText(value ? "True" : "False");
  }

  /** Adds an unencrypted number to the MAC, which has no exponent and no trailing zeros there. */
  void addNumber(String number) {
    boolean integral = number.chars().allMatch(c -> c == '-' || Character.isDigit(c));
    double value = integral ? Double.NaN : Double.parseDouble(number);
    addText(
        Double.isFinite(value)
            ? BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()
            : number);
  }

  /** Returns whether a string is a number in JSON syntax, which is how SOPS writes numbers. */
  static boolean isNumber(String text) {
    return NUMBER.matcher(text).matches();
  }

  /** Checks that no value was added, removed, moved, or changed. */
  void verify() {
    Value expected =
        open(metadata.at("mac").text(), metadata.at("lastmodified").text())
            .orElseThrow(DecryptionException::damaged);
    byte[] actual = HexFormat.of().withUpperCase().formatHex(mac.digest()).getBytes(UTF_8);
    if (!MessageDigest.isEqual(expected.content().toArray(), actual)) {
      throw modified();
    }
  }

  private Optional<Value> open(String text, String additionalData) {
    Matcher parts = ENCRYPTED.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    try {
      Base64.Decoder base64 = Base64.getDecoder();
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      cipher.init(
          Cipher.DECRYPT_MODE,
          dataKey,
          new GCMParameterSpec(TAG_BITS, base64.decode(parts.group(2))));
      cipher.updateAAD(additionalData.getBytes(UTF_8));
      byte[] data = base64.decode(parts.group(1));
      byte[] tag = base64.decode(parts.group(3));
      byte[] sealed = Arrays.copyOf(data, data.length + tag.length);
      System.arraycopy(tag, 0, sealed, data.length, tag.length);
      return Optional.of(new Value(parts.group(4), Bytes.of(cipher.doFinal(sealed))));
    } catch (GeneralSecurityException | IllegalArgumentException _) {
      throw modified();
    }
  }

  private static DecryptionException modified() {
    return new DecryptionException(
        "MAC mismatch: the file is damaged, or it was edited or merged without SOPS; restore it and make the change with 'sops edit'");
  }

  private static MessageDigest digest(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
