package dev.skep.agent.transfer;

import dev.skep.agent.runtime.ControlGroup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * A frozen child of a container's cgroup, into which the container's processes move for a pause.
 *
 * <p>The container's own cgroup is never frozen, because runc would reject each exec and health
 * check. It also stays free for {@code docker pause}. The child is frozen only once, while it is
 * empty, so nothing can freeze a process after another process has thawed it.
 *
 * @param directory the child's directory in the cgroup file system, which may not exist
 */
record PauseGroup(Path directory) {
  private static final Path CGROUPS = Path.of("/sys/fs/cgroup");
  private static final String FREEZER = "freezer";
  private static final String PROCESSES = "cgroup.procs";
  private static final String V1_STATE = "freezer.state";
  private static final String V2_STATE = "cgroup.freeze";

  /** Limits the cgroups that a container with its own init system can make a pause handle. */
  private static final int MAX_NESTED_GROUPS = 256;

  /** A process that is exiting cannot move, and keeps its cgroup busy for a moment. */
  private static final int MAX_REMOVAL_ATTEMPTS = 100;

  private static final Duration REMOVAL_DELAY = Duration.ofMillis(10);

  /**
   * Returns a group for each cgroup of a container that has processes, or none if it has exited.
   *
   * @throws IOException if the container cannot be frozen safely
   */
  static List<PauseGroup> of(VolumeWriter writer) throws IOException {
    Path membership = Path.of("/proc/" + writer.pid() + "/cgroup");
    List<String> lines;
    try {
      lines = Files.readAllLines(membership);
    } catch (IOException _) {
      return List.of();
    }
    List<ControlGroup> groups = ControlGroup.of(writer.id(), lines);
    Optional<Path> root =
        groups.stream()
            .filter(group -> group.hasController(FREEZER))
            .map(group -> group.directory(CGROUPS, FREEZER))
            .findFirst()
            .or(() ->
                groups.stream()
                    .filter(ControlGroup::isUnified)
                    .map(group -> group.directory(unifiedRoot(), ""))
                    .findFirst())
            .map(Path::normalize)
            .filter(it -> Files.exists(it.resolve(V1_STATE)) || Files.exists(it.resolve(V2_STATE)));
    if (root.isEmpty() && !Files.exists(membership)) {
      return List.of();
    } else if (root.isEmpty()) {
      throw new IOException(
          "container %s has no cgroup with a freezer; cgroup v2 needs Linux 5.2 or later"
              .formatted(writer.name()));
    } else if (Files.readString(Path.of("/proc/self/cgroup")).contains(writer.id())) {
      throw new IOException(
          "skepd itself runs in container %s; remove the volume from that container"
              .formatted(writer.name()));
    }
    return below(root.get());
  }

  /** On a host with cgroup v1, systemd mounts the unified hierarchy in a subdirectory. */
  private static Path unifiedRoot() {
    return Files.exists(CGROUPS.resolve(PROCESSES)) ? CGROUPS : CGROUPS.resolve("unified");
  }

  private static List<PauseGroup> below(Path root) throws IOException {
    List<Path> parents;
    try (Stream<Path> tree = Files.find(root, Integer.MAX_VALUE, (_, it) -> it.isDirectory())) {
      parents = tree.limit(MAX_NESTED_GROUPS + 1L).sorted(Comparator.reverseOrder()).toList();
    } catch (NoSuchFileException _) {
      return List.of();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    if (parents.size() > MAX_NESTED_GROUPS) {
      throw new IOException("%s has more than %d cgroups".formatted(root, MAX_NESTED_GROUPS));
    }
    List<PauseGroup> found = new ArrayList<>();
    for (Path parent : parents) {
      if (parent.endsWith(ControlGroup.PAUSE_GROUP)) {
        new PauseGroup(parent).remove();
      } else if (!read(parent.resolve(PROCESSES)).isEmpty()) {
        found.add(new PauseGroup(parent.resolve(ControlGroup.PAUSE_GROUP)));
      }
    }
    return found;
  }

  private Path parent() {
    return directory.resolveSibling("");
  }

  private boolean isUnified() {
    return !Files.exists(parent().resolve(V1_STATE));
  }

  /** The engine deletes the cgroup of a container that has exited, along with this child. */
  private boolean hasExited() {
    return !Files.exists(parent());
  }

  /** Creates the group, empty and frozen. */
  void create() throws IOException {
    try {
      Files.createDirectory(directory);
      setFrozen(true);
    } catch (IOException e) {
      if (!hasExited()) {
        throw new IOException("cannot create the frozen cgroup " + directory + ": " + e, e);
      }
    }
  }

  private void setFrozen(boolean frozen) throws IOException {
    if (isUnified()) {
      write(directory.resolve(V2_STATE), frozen ? "1" : "0");
    } else {
      write(directory.resolve(V1_STATE), frozen ? "FROZEN" : "THAWED");
    }
  }

  /** Moves the parent's processes into the group, and returns whether it had none. */
  boolean collect() throws IOException {
    return move(parent(), directory);
  }

  /** Returns whether all processes of the group have stopped running. */
  boolean isFrozen() throws IOException {
    return (isUnified()
            ? read(directory.resolve("cgroup.events")).contains("frozen 1")
            : read(directory.resolve(V1_STATE)).contains("FROZEN"))
        || hasExited();
  }

  /** Returns the IDs of the group's threads. */
  List<String> threads() throws IOException {
    return read(threadsOf(directory));
  }

  private Path threadsOf(Path group) {
    return group.resolve(isUnified() ? "cgroup.threads" : "tasks");
  }

  /**
   * Moves threads back to the parent, so that the next {@link #collect} freezes them again. The
   * freezer of cgroup v1 can fail to freeze a thread that waits in vfork(2) for a frozen child.
   *
   * @param frozen the threads that must stay frozen
   */
  void retry(Set<String> frozen) throws IOException {
    if (!isUnified()) {
      moveAll(threads().stream().filter(id -> !frozen.contains(id)).toList(), threadsOf(parent()));
    }
  }

  /** Returns whether nothing has thawed or removed the group since it was created. */
  boolean isIntact() throws IOException {
    return read(directory.resolve(isUnified() ? V2_STATE : "freezer.self_freezing")).contains("1")
        || hasExited();
  }

  /** Lets the processes run, without moving them. Does nothing if the group does not exist. */
  void thaw() throws IOException {
    try {
      setFrozen(false);
    } catch (IOException e) {
      if (Files.exists(directory)) {
        throw e;
      }
    }
  }

  /** Moves the processes back, which thaws them. Does nothing if the group does not exist. */
  void release() throws IOException {
    try {
      // A process that ran in the group could look there for its resource limits.
      move(directory, parent());
    } finally {
      thaw();
    }
  }

  /** Releases the processes, and deletes the group if it exists. This can take a second. */
  void remove() throws IOException {
    release();
    for (int attempt = 1; ; attempt++) {
      try {
        Files.deleteIfExists(directory);
        return;
      } catch (IOException e) {
        if (attempt == MAX_REMOVAL_ATTEMPTS) {
          throw e;
        }
        LockSupport.parkNanos(REMOVAL_DELAY.toNanos());
        move(directory, parent());
      }
    }
  }

  /** Returns whether there was nothing to move. The ID of any thread moves its whole process. */
  private boolean move(Path from, Path to) throws IOException {
    Path threads = threadsOf(from);
    if (read(threads).isEmpty()) {
      return true;
    }
    moveAll(read(from.resolve(PROCESSES)), to.resolve(PROCESSES));
    moveAll(read(threads), to.resolve(PROCESSES));
    return false;
  }

  /** Writes IDs to the list of processes or threads of a cgroup. */
  private static void moveAll(List<String> ids, Path to) throws IOException {
    for (String id : ids) {
      // The kernel lists a process of another PID namespace as 0, which would move this process.
      if (id.equals("0")) {
        throw new IOException("skepd must run in the PID namespace of the Docker Engine");
      }
      try {
        write(to, id);
      } catch (IOException e) {
        if (Files.exists(Path.of("/proc", id)) && Files.exists(to)) {
          throw new IOException("cannot move process %s to %s: %s".formatted(id, to, e), e);
        }
      }
    }
  }

  /** Returns the lines of a cgroup's file, or none if the cgroup has been deleted. */
  private static List<String> read(Path file) throws IOException {
    try {
      return Files.readAllLines(file);
    } catch (IOException e) {
      if (Files.exists(file)) {
        throw e;
      }
      return List.of();
    }
  }

  private static void write(Path file, String value) throws IOException {
    Files.writeString(file, value, StandardOpenOption.WRITE);
  }
}
