package dev.skep.testbed.image;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Computes the content digests that registries and engines use as identifiers. */
final class Digest {
  private Digest() {}

  /** Returns the digest of the content in the form "sha256:…". */
  static String of(byte[] content) {
    return "sha256:" + hex(content);
  }

  static String hex(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(
          "SHA-256 is unavailable, although every Java platform must support it", e);
    }
  }
}
