package dev.skep.testbed;

import dev.skep.testbed.process.TestBedException;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Limits the CPU time and memory of hosts, and removes the cgroup directories that a test bed's
 * containers leave under /sys/fs/cgroup. Supports cgroup v1 and v2.
 */
final class ControlGroups {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");

  /** Timeout for removing a cgroup, which stays busy briefly after its last process is killed. */
  private static final Duration REMOVAL_TIMEOUT = Duration.ofSeconds(5);

  /** The kernel's default period for CPU limits. */
  private static final long CPU_PERIOD_MICROS = 100_000;

  private static final String LIMITED_LEAF = "system";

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

  /**
   * Resumes the paused containers in the named cgroup. In cgroup v1, a frozen process does not exit
   * on SIGKILL until it is thawed.
   */
  static void thaw(String name) {
    thaw(ROOT.resolve("freezer").resolve(name));
  }

  /** Returns whether the named cgroup exists, and is being frozen or is frozen. */
  static boolean isFrozen(String name) {
    String setting = isUnified() ? "cgroup.freeze" : "freezer.self_freezing";
    try {
      Path group = group("freezer", name);
      // A capture freezes an empty cgroup first, which stops no process.
      return Files.readString(group.resolve(setting)).startsWith("1")
          && !Files.readString(group.resolve("cgroup.procs")).isBlank();
    } catch (IOException _) {
      return false;
    }
  }

  private static void thaw(Path group) {
    try (Stream<Path> children = Files.list(group)) {
      children.filter(Files::isDirectory).forEach(ControlGroups::thaw);
      Files.writeString(group.resolve("freezer.state"), "THAWED");
    } catch (IOException | UncheckedIOException _) {
      // The cgroup does not exist, or the engine has just removed it.
    }
  }

  /**
   * Limits the CPU time of the named cgroup and its descendants, and creates it if necessary.
   *
   * @param cores the limit, as a number of cores
   * @return the file that moves a process into a child of the cgroup when its ID is written
   */
  static Path limitCpu(String name, double cores) throws IOException {
    String quota = Long.toString(Math.round(cores * CPU_PERIOD_MICROS));
    Path members = create("cpu", name);
    Path group = group("cpu", name);
    if (isUnified()) {
      Files.writeString(group.resolve("cpu.max"), quota + " " + CPU_PERIOD_MICROS);
    } else {
      Files.writeString(group.resolve("cpu.cfs_period_us"), Long.toString(CPU_PERIOD_MICROS));
      Files.writeString(group.resolve("cpu.cfs_quota_us"), quota);
    }
    return members;
  }

  /**
   * Limits the memory of the named cgroup and its descendants, and creates it if necessary.
   *
   * @param headroomBytes the amount by which the current usage may grow
   * @return the file that moves a process into a child of the cgroup when its ID is written
   */
  static Path limitMemory(String name, long headroomBytes) throws IOException {
    Path members = create("memory", name);
    Path usage =
        group("memory", name).resolve(isUnified() ? "memory.current" : "memory.usage_in_bytes");
    long limit = Long.parseLong(Files.readString(usage).strip()) + headroomBytes;
    Files.writeString(memoryLimit(name), Long.toString(limit));
    return members;
  }

  /** Removes the memory limit of the named cgroup, if the cgroup exists. */
  static void removeMemoryLimit(String name) throws IOException {
    if (Files.exists(memoryLimit(name))) {
      Files.writeString(memoryLimit(name), isUnified() ? "max" : "-1");
    }
  }

  private static Path memoryLimit(String name) {
    return group("memory", name).resolve(isUnified() ? "memory.max" : "memory.limit_in_bytes");
  }

  /** Creates a cgroup that has the given controller, and returns the member list of its leaf. */
  private static Path create(String controller, String name) throws IOException {
    // In cgroup v2, only a leaf can contain processes.
    Path leaf = Files.createDirectories(group(controller, name).resolve(LIMITED_LEAF));
    if (isUnified()) {
      Path parent = ROOT;
      for (Path child : Path.of(name)) {
        Files.writeString(parent.resolve("cgroup.subtree_control"), "+" + controller);
        parent = parent.resolve(child);
      }
    }
    return leaf.resolve("cgroup.procs");
  }

  /** Returns the file that {@link #limitCpu} returned, or empty if the cgroup has no limit. */
  static Optional<Path> limitedMembers(String name) {
    return Optional.of(group("cpu", name).resolve(LIMITED_LEAF, "cgroup.procs"))
        .filter(Files::exists);
  }

  private static Path group(String controller, String name) {
    return (isUnified() ? ROOT : ROOT.resolve(controller)).resolve(name);
  }

  private static boolean isUnified() {
    return Files.exists(ROOT.resolve("cgroup.controllers"));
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
