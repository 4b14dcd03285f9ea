package dev.skep.api.value;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The reference of an image that the nodes store without a registry, in the form {@code
 * skep.invalid/PATH:ARCHITECTURE-DIGEST}. The reference determines the content, so a push can never
 * replace another image.
 *
 * @param path the repository path, which only helps users to recognize the image
 * @param architecture the image's CPU architecture, such as {@code amd64}
 * @param digest the hexadecimal SHA-256 of the image configuration, which lists the digests of all
 *     layers. Unlike the image ID, it is the same in the classic and containerd image stores.
 */
public record PushedImage(String path, String architecture, String digest) {
  /** The start of every reference. The host name never resolves (RFC 6761, section 6.4). */
  public static final String PREFIX = "skep.invalid/";

  /**
   * The placeholder for the image of a service that has only a {@code build} section. It is never
   * stored.
   */
  public static final String NOT_BUILT = PREFIX + "not-built:latest";

  private static final Pattern FORMAT =
      Pattern.compile(
          Pattern.quote(PREFIX) + "([a-z0-9._/-]{1,242}):([a-z0-9]{1,16})-([a-f0-9]{64})");

  private static final int SHORT_DIGEST_LENGTH = 12;

  /** Parses an image reference. Returns empty if it does not refer to a pushed image. */
  public static Optional<PushedImage> parse(String reference) {
    Matcher parts = FORMAT.matcher(reference);
    if (!parts.matches()) {
      return Optional.empty();
    }
    try {
      ImageName.parse(reference);
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
    return Optional.of(new PushedImage(parts.group(1), parts.group(2), parts.group(3)));
  }

  /** Returns whether a reference refers to a pushed image. */
  public static boolean matches(String reference) {
    return parse(reference).isPresent();
  }

  /** Returns the digest of the configuration in the form {@code sha256:HEX}. */
  public String configDigest() {
    return "sha256:" + digest;
  }

  /** Returns the reference with an abbreviated digest, for lists and messages. */
  public String displayName() {
    return new PushedImage(path, architecture, digest.substring(0, SHORT_DIGEST_LENGTH)).toString();
  }

  @Override
  public String toString() {
    return PREFIX + path + ":" + architecture + "-" + digest;
  }
}
