package dev.skep.api.wire.docker;

import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A Docker Engine API version, which clients send as a path prefix, as in {@code /v1.41/nodes}. */
public record ApiVersion(int major, int minor) implements Comparable<ApiVersion> {
  /** The oldest version that skep serves, as in Docker Engine 28. */
  public static final ApiVersion MIN_SUPPORTED = new ApiVersion(1, 24);

  /** The version of the newest engine that skep is tested with, which is Docker Engine 28.5. */
  public static final ApiVersion NEWEST_TESTED = new ApiVersion(1, 51);

  /** The newest version whose Swarm objects skep can read and write. */
  public static final ApiVersion MAX_SUPPORTED = new ApiVersion(1, 52);

  private static final Pattern NUMBER = Pattern.compile("(\\d{1,3})\\.(\\d{1,3})");
  private static final Pattern PREFIX = Pattern.compile("/v(" + NUMBER + ")(?=/)");
  private static final Comparator<ApiVersion> ORDER =
      Comparator.comparingInt(ApiVersion::major).thenComparingInt(ApiVersion::minor);

  /**
   * Returns the version requested by a path. Returns empty if the path has no version prefix, which
   * selects the latest version.
   */
  public static Optional<ApiVersion> of(String path) {
    Matcher prefix = PREFIX.matcher(path);
    return prefix.lookingAt() ? parse(prefix.group(1)) : Optional.empty();
  }

  /** Parses a version such as {@code 1.41}. Returns empty if the string is null or malformed. */
  public static Optional<ApiVersion> parse(@Nullable String text) {
    Matcher number = NUMBER.matcher(text == null ? "" : text);
    return number.matches()
        ? Optional.of(
            new ApiVersion(Integer.parseInt(number.group(1)), Integer.parseInt(number.group(2))))
        : Optional.empty();
  }

  /** Returns the older of this version and another one. */
  public ApiVersion atMost(ApiVersion other) {
    return compareTo(other) <= 0 ? this : other;
  }

  /** Returns the newer of this version and another one. */
  public ApiVersion atLeast(ApiVersion other) {
    return compareTo(other) >= 0 ? this : other;
  }

  /** Returns the path prefix that selects this version, such as {@code /v1.41}. */
  public String prefix() {
    return "/v" + this;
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
