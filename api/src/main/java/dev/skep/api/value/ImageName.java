package dev.skep.api.value;

import java.util.List;

/**
 * An image reference, such as {@code app:1}, {@code app@sha256:…}, or {@code app:1@sha256:…}. A
 * digest always identifies the same image, whereas a tag can move. If both are present, the digest
 * takes precedence and the tag records what the user specified.
 *
 * @param tagged the part before the digest: registry, repository, and tag
 * @param digest the digest, for example {@code sha256:…}, or empty if there is none
 */
public record ImageName(String tagged, String digest) {
  /**
   * Docker Hub prefixes that engines omit from image names, in the order in which they are
   * stripped.
   */
  private static final List<String> DOCKER_HUB_PREFIXES =
      List.of("index.docker.io/", "docker.io/", "library/");

  /**
   * Splits an image reference into its parts. This method accepts any string and does not validate
   * it.
   */
  public static ImageName of(String text) {
    int at = text.indexOf('@');
    return at < 0
        ? new ImageName(text, "")
        : new ImageName(text.substring(0, at), text.substring(at + 1));
  }

  /** Returns whether the reference is pinned to a digest. */
  public boolean isPinned() {
    return !digest.isEmpty();
  }

  /**
   * Returns whether the reference has a tag. A reference with neither a tag nor a digest is an
   * image ID.
   */
  public boolean hasTag() {
    return tagSeparatorIndex() >= 0;
  }

  private int tagSeparatorIndex() {
    return tagged.indexOf(':', tagged.lastIndexOf('/') + 1);
  }

  /** Returns the reference without its tag and digest. */
  public String repository() {
    return hasTag() ? tagged.substring(0, tagSeparatorIndex()) : tagged;
  }

  /** Returns a copy that is pinned to the given digest. */
  public ImageName withDigest(String newDigest) {
    return new ImageName(tagged, newDigest);
  }

  /**
   * Returns the registry host, or an empty string if the reference does not specify one (which
   * means Docker Hub). Following the distribution reference grammar, the part before the first
   * slash is a registry if it cannot be a repository name.
   */
  public String registry() {
    int slash = tagged.indexOf('/');
    String first = slash < 0 ? "" : tagged.substring(0, slash);
    return first.contains(".") || first.contains(":") || first.equals("localhost") ? first : "";
  }

  /**
   * Returns the reference with the default tag {@code latest} added if it has neither a tag nor a
   * digest.
   */
  public String withDefaultTag() {
    return hasTag() || isPinned() ? toString() : tagged + ":latest";
  }

  /**
   * Returns the reference in the normalized form used in the Docker Engine's image list. Docker Hub
   * prefixes are removed. The tag is also removed if there is a digest, because one digest can have
   * several tags.
   */
  public String normalized() {
    ImageName familiar = new ImageName(familiar(tagged), digest);
    return isPinned() ? familiar.repository() + "@" + digest : familiar.withDefaultTag();
  }

  private static String familiar(String name) {
    String rest = name;
    for (String prefix : DOCKER_HUB_PREFIXES) {
      rest = rest.startsWith(prefix) ? rest.substring(prefix.length()) : rest;
    }
    return rest;
  }

  /**
   * Returns the reference as Docker shows it in lists. The digest is omitted unless there is no
   * tag.
   */
  public String displayName() {
    return hasTag() ? tagged : toString();
  }

  /** Returns the full reference as it appears in a service spec. */
  @Override
  public String toString() {
    return isPinned() ? tagged + "@" + digest : tagged;
  }
}
