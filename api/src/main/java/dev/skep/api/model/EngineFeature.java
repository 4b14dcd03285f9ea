package dev.skep.api.model;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A container setting that older Docker Engines accept but silently ignore. The scheduler keeps
 * tasks that use such a setting away from those engines, and agents reject them.
 */
public enum EngineFeature {
  VOLUME_SUBPATH("volume.subpath", 26),
  ANNOTATIONS("annotations", 24);

  private static final Pattern MAJOR_VERSION = Pattern.compile("([1-9][0-9]{0,3})\\.");

  private final String composeKey;
  private final int minVersion;

  EngineFeature(String composeKey, int minVersion) {
    this.composeKey = composeKey;
    this.minVersion = minVersion;
  }

  /** Returns the features that a container uses, starting with the most recent one. */
  public static List<EngineFeature> usedBy(ContainerSpec container) {
    return Arrays.stream(values()).filter(feature -> feature.isUsedBy(container)).toList();
  }

  private boolean isUsedBy(ContainerSpec container) {
    return switch (this) {
      case VOLUME_SUBPATH ->
          container.mounts().stream()
              .anyMatch(
                  mount -> !mount.subpath().isEmpty() && !WritableFiles.includes(container, mount));
      case ANNOTATIONS -> !container.engine().annotations().isEmpty();
    };
  }

  /**
   * Returns whether an engine supports this feature.
   *
   * @param engineVersion a version such as {@code 28.5.2}; a version that is not a release, such as
   *     that of a development build or the simulated runtime, supports all features
   */
  public boolean isSupportedBy(String engineVersion) {
    Matcher major = MAJOR_VERSION.matcher(engineVersion);
    return !major.lookingAt() || Integer.parseInt(major.group(1)) >= minVersion;
  }

  /** Returns the requirement, as in {@code Docker Engine 24 or later for annotations}. */
  public String requirement() {
    return "Docker Engine " + minVersion + " or later for " + composeKey;
  }
}
