package dev.skep.testbed;

import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Removes the cgroup directories that a test bed's containers leave under /sys/fs/cgroup. Supports
 * cgroup v1 and v2.
 */
final class ControlGroups {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");

  /** Timeout for removing a cgroup, which stays busy briefly after its last process is killed. */
  private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(5);

  private ControlGroups() {}

  /**
   * Removes the named cgroup and its descendants, which must not contain any running processes.
   *
   * @param name the path relative to the root of each hierarchy, such as "testbed0" or
   *     "testbed0/node-1"
   */
  static void remove(String name) {
    for (Path tree : existing(name)) {
      if (!Wait.until(REMOVAL_TIMEOUT, () -> tryRemove(tree))) {
        throw new TestBedException(
            "cgroup %s is still in use; see its cgroup.procs file".formatted(tree));
      }
    }
  }

  /** Returns the directories of the named cgroup: one in cgroup v2, or one per controller in v1. */
  static List<Path> existing(String name) {
    try (Stream<Path> hierarchies = Files.list(ROOT)) {
      return Stream.concat(Stream.of(ROOT), hierarchies)
          .filter(path -> Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS))
          .map(path -> path.resolve(name))
          .filter(Files::isDirectory)
          .toList();
    } catch (IOException e) {
      return List.of(); // Without cgroups, there is nothing to clean up.
    }
  }

  private static boolean tryRemove(Path group) {
    try (Stream<Path> children = Files.list(group)) {
      for (Path child : children.toList()) {
        // The files in a cgroup belong to the kernel and are removed with the directory.
        if (Files.isDirectory(child, LinkOption.NOFOLLOW_LINKS) && !tryRemove(child)) {
          return false;
        }
      }
      Files.deleteIfExists(group);
      return true;
    } catch (IOException e) {
      return !Files.exists(group);
    }
  }
}
