package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.util.Optional;

/**
 * The Docker Engine API versions that a server accepts.
 *
 * @param min the oldest accepted version
 * @param max the newest accepted version
 */
public record ApiVersionRange(ApiVersion min, ApiVersion max) {
  /** The versions that skep's socket accepts while the engine's versions are unknown. */
  public static final ApiVersionRange DEFAULT =
      new ApiVersionRange(ApiVersion.MIN_SUPPORTED, ApiVersion.NEWEST_TESTED);

  /**
   * Parses the JSON body of an engine's response to {@code GET /version}. Returns empty if it is
   * malformed or has no {@code ApiVersion}.
   */
  public static Optional<ApiVersionRange> parse(String json) {
    try {
      return of(JsonReader.read(json));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  /** Like {@link #parse}, for a decoded body. */
  public static Optional<ApiVersionRange> of(Tree version) {
    ApiVersion min = field(version, "MinAPIVersion").orElse(ApiVersion.MIN_SUPPORTED);
    return field(version, "ApiVersion").map(max -> new ApiVersionRange(min, max));
  }

  private static Optional<ApiVersion> field(Tree version, String name) {
    return version.at(name) instanceof Scalar value
        ? ApiVersion.parse(value.text())
        : Optional.empty();
  }

  /** Returns the version in this range that is closest to a preferred one. */
  public ApiVersion negotiate(ApiVersion preferred) {
    return preferred.atLeast(min).atMost(max);
  }

  /**
   * Returns the versions that skep's socket advertises in front of an engine with this range. The
   * engine must accept each of them, because many requests are forwarded to it.
   */
  public ApiVersionRange advertised() {
    return new ApiVersionRange(
        negotiate(ApiVersion.MIN_SUPPORTED), negotiate(ApiVersion.MAX_SUPPORTED));
  }

  /** Returns Docker's error message if a version is outside this range, or empty if it is not. */
  public Optional<String> unsupportedReason(ApiVersion version) {
    if (version.compareTo(min) < 0) {
      return Optional.of(
          "client version "
              + version
              + " is too old. Minimum supported API version is "
              + min
              + ", please upgrade your client to a newer version");
    }
    return version.compareTo(max) > 0
        ? Optional.of(
            "client version " + version + " is too new. Maximum supported API version is " + max)
        : Optional.empty();
  }
}
