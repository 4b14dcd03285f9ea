package dev.skep.controllers.placement;

import dev.skep.api.model.Node;
import dev.skep.api.value.Architectures;
import java.util.List;
import java.util.Locale;

/** Checks whether an image supports a node's platform. */
final class PlatformFilter {
  private PlatformFilter() {}

  /**
   * Returns whether the node matches one of the platforms.
   *
   * @param platforms the platforms as {@code os/architecture}; an empty list or an empty part
   *     matches any node
   */
  static boolean supports(Node node, List<String> platforms) {
    if (platforms.isEmpty()) {
      return true;
    }
    String os = node.description().os().toLowerCase(Locale.ROOT);
    String architecture = Architectures.normalize(node.description().architecture());
    return platforms.stream().anyMatch(platform -> matches(platform, os, architecture));
  }

  private static boolean matches(String platform, String os, String architecture) {
    int slash = platform.indexOf('/');
    String requiredOs = slash < 0 ? platform : platform.substring(0, slash);
    String requiredArchitecture =
        slash < 0 ? "" : Architectures.normalize(platform.substring(slash + 1));
    return (requiredOs.isEmpty() || requiredOs.equalsIgnoreCase(os))
        && (requiredArchitecture.isEmpty() || requiredArchitecture.equals(architecture));
  }
}
