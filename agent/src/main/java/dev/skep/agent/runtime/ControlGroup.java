package dev.skep.agent.runtime;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * A cgroup that belongs to a container, identified by the container ID in its path. This works for
 * cgroup v1 and v2, for both of the engine's cgroup drivers, and for cgroups nested inside the
 * container.
 *
 * @param controllers the comma-separated cgroup v1 controllers, or an empty string for the unified
 *     v2 hierarchy
 * @param path the path relative to the root of the hierarchy
 */
public record ControlGroup(String controllers, String path) {
  /** The name of the child cgroup in which a container's processes are frozen for a capture. */
  public static final String PAUSE_GROUP = "skep-pause";

  private static final int FIELDS = 3;

  /**
   * Parses the cgroup membership of a process and returns the container's top-level cgroups,
   * ignoring any nested cgroups.
   *
   * @param container the full container ID
   * @param lines the lines of {@code /proc/PID/cgroup}; see cgroups(7)
   */
  public static List<ControlGroup> of(String container, List<String> lines) {
    return lines.stream()
        .map(line -> line.split(":", FIELDS))
        .filter(fields -> fields.length == FIELDS && fields[2].contains(container))
        .map(fields -> new ControlGroup(fields[1], truncateAfter(container, fields[2])))
        .toList();
  }

  private static String truncateAfter(String container, String path) {
    int end = path.indexOf('/', path.indexOf(container));
    return end < 0 ? path : path.substring(0, end);
  }

  /** Returns whether this cgroup is in the unified (v2) hierarchy, which covers all controllers. */
  public boolean isUnified() {
    return controllers.isEmpty();
  }

  /** Returns whether this is a cgroup v1 group with the given controller. */
  public boolean hasController(String controller) {
    return Arrays.asList(controllers.split(",")).contains(controller);
  }

  /**
   * Returns the group's directory in the cgroup file system.
   *
   * @param root the mount point of the cgroup file system
   * @param controller the cgroup v1 controller, or an empty string for a v2 group
   */
  public Path directory(Path root, String controller) {
    return root.resolve(controller).resolve("." + path);
  }
}
