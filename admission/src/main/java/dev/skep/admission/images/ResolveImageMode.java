package dev.skep.admission.images;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/**
 * Controls when image tags are resolved to digests. Corresponds to Docker's {@code --resolve-image}
 * option.
 */
public enum ResolveImageMode {
  /**
   * Resolves tags on every apply, so a tag that points to a new digest triggers a rolling update.
   */
  ALWAYS,

  /**
   * Resolves tags only for new services and changed tags. Other services keep their pinned digest.
   */
  CHANGED,

  /** Never resolves tags. A service whose tag is unchanged keeps its pinned digest. */
  NEVER,

  /** Never resolves tags, and uses each image reference exactly as written. */
  AS_WRITTEN;

  /**
   * Parses an option value. An empty string means {@code always}. Returns empty for an unknown
   * value.
   */
  public static Optional<ResolveImageMode> parse(String value) {
    return value.isEmpty()
        ? Optional.of(ALWAYS)
        : Arrays.stream(values())
            .filter(mode -> mode != AS_WRITTEN)
            .filter(mode -> mode.name().toLowerCase(Locale.ROOT).equals(value))
            .findFirst();
  }
}
