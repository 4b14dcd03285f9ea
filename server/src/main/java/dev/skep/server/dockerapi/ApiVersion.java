package dev.skep.server.dockerapi;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A Docker Engine API version, which clients send as a path prefix, as in {@code /v1.41/nodes}. */
record ApiVersion(int major, int minor) implements Comparable<ApiVersion> {
  /** The oldest supported version, as in Docker Engine 28. */
  static final ApiVersion MIN_SUPPORTED = new ApiVersion(1, 24);

  /** The latest version that is accepted regardless of the engine's version. */
  static final ApiVersion BASELINE = new ApiVersion(1, 51);

  /** The latest version that is accepted if the engine supports it too. */
  private static final ApiVersion MAX_SUPPORTED = new ApiVersion(1, 52);

  private static final Pattern PREFIX = Pattern.compile("/v(\\d{1,3})\\.(\\d{1,3})(?=/)");
  private static final Comparator<ApiVersion> ORDER =
      Comparator.comparingInt(ApiVersion::major).thenComparingInt(ApiVersion::minor);

  /**
   * Returns the version requested by a path. Returns empty if the path has no version prefix, which
   * selects the latest version.
   */
  static Optional<ApiVersion> of(String path) {
    Matcher prefix = PREFIX.matcher(path);
    return prefix.lookingAt()
        ? Optional.of(
            new ApiVersion(Integer.parseInt(prefix.group(1)), Integer.parseInt(prefix.group(2))))
        : Optional.empty();
  }

  /**
   * Returns the version to advertise to clients: the engine's version, capped at the latest version
   * that skep supports.
   *
   * @param engineVersion the engine's API version, such as {@code 1.41}
   */
  static ApiVersion advertised(String engineVersion) {
    return of("/v" + engineVersion + "/")
        .map(it -> it.compareTo(MAX_SUPPORTED) < 0 ? it : MAX_SUPPORTED)
        .orElse(BASELINE);
  }

  /**
   * Returns Docker's error message if this version is not supported, or empty if it is.
   *
   * @param advertised the version that this node advertises
   */
  Optional<String> unsupportedReason(ApiVersion advertised) {
    ApiVersion max = advertised.compareTo(BASELINE) > 0 ? advertised : BASELINE;
    if (compareTo(MIN_SUPPORTED) < 0) {
      return Optional.of(
          "client version "
              + this
              + " is too old. Minimum supported API version is "
              + MIN_SUPPORTED
              + ", please upgrade your client to a newer version");
    }
    return compareTo(max) > 0
        ? Optional.of(
            "client version " + this + " is too new. Maximum supported API version is " + max)
        : Optional.empty();
  }

  @Override
  public int compareTo(ApiVersion other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return major + "." + minor;
  }
}
