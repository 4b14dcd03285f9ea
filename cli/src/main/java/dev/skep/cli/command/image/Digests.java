package dev.skep.cli.command.image;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** Computes and parses content digests, which have the form {@code sha256:HEX}. */
final class Digests {
  static final String PREFIX = "sha256:";

  private static final Pattern FORMAT = Pattern.compile(PREFIX + "[a-f0-9]{64}");
  private static final int SHORT_LENGTH = 12;

  private Digests() {}

  static boolean isValid(String digest) {
    return FORMAT.matcher(digest).matches();
  }

  static String hex(String digest) {
    return digest.substring(PREFIX.length());
  }

  /** Returns the first digits, as Docker shows them. */
  static String abbreviate(String digest) {
    return hex(digest).substring(0, SHORT_LENGTH);
  }

  static String of(byte[] content) {
    return PREFIX + HexFormat.of().formatHex(sha256().digest(content));
  }

  /** Reads a stream to its end, and returns its digest. */
  static String of(InputStream content) throws IOException {
    MessageDigest hash = sha256();
    content.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), hash));
    return PREFIX + HexFormat.of().formatHex(hash.digest());
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java runtime has SHA-256", e);
    }
  }
}
