package dev.skep.agent.transfer;

import static org.awaitility.Awaitility.await;

import dev.skep.agent.runtime.ControlGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** A script in a real cgroup that has the name of a container. */
final class TestContainer {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final String id = (UUID.randomUUID() + "" + UUID.randomUUID()).replace("-", "");
  private final Path group;
  private final Process process;
  private final Instant startedAt = Instant.now();

  /** Starts a script, in which {@code $0} is the directory of its cgroup. */
  TestContainer(Path hierarchy, Path directory, String script) throws IOException {
    group = Files.createDirectory(hierarchy.resolve(id));
    process =
        new ProcessBuilder(
                "sh", "-c", "echo $$ > $0/cgroup.procs; echo; " + script, group.toString())
            .directory(directory.toFile())
            .start();
    if (process.getInputStream().read() != '\n') {
      throw new IOException("the script has not started");
    }
  }

  /** Returns the roots of the host's hierarchies that have a freezer. */
  static Stream<Path> hierarchies() {
    return Stream.of("/sys/fs/cgroup", "/sys/fs/cgroup/freezer", "/sys/fs/cgroup/unified")
        .map(Path::of)
        .filter(root -> Files.exists(root.resolve("cgroup.procs")));
  }

  VolumeWriter writer() {
    return new VolumeWriter(id, "db", process.pid(), startedAt, Optional.empty());
  }

  Path group() {
    return group;
  }

  Path pauseGroup() {
    return group.resolve(ControlGroup.PAUSE_GROUP);
  }

  /** Freezes or thaws the container's own cgroup, as {@code docker pause} does. */
  void setPaused(boolean paused) throws IOException {
    if (Files.exists(group.resolve("cgroup.freeze"))) {
      Files.writeString(group.resolve("cgroup.freeze"), paused ? "1" : "0");
    } else {
      Files.writeString(group.resolve("freezer.state"), paused ? "FROZEN" : "THAWED");
    }
  }

  /** Returns whether runc would consider the container paused. */
  boolean isPaused() throws IOException {
    return Files.exists(group.resolve("cgroup.freeze"))
        ? Files.readString(group.resolve("cgroup.freeze")).startsWith("1")
        : !Files.readString(group.resolve("freezer.state")).startsWith("THAWED");
  }

  /** Waits until no pause has left anything behind. */
  void awaitReleased() {
    await().atMost(TIMEOUT).until(() -> !Files.exists(pauseGroup()));
  }

  /** Kills the processes, and deletes the cgroups. */
  void remove() throws IOException {
    setPaused(false);
    List<Path> groups;
    try (Stream<Path> tree = Files.find(group, 5, (_, it) -> it.isDirectory())) {
      groups = tree.toList().reversed();
    }
    for (Path each : groups) {
      new PauseGroup(each.resolve(ControlGroup.PAUSE_GROUP)).thaw();
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() -> {
            if (Files.exists(each)) {
              for (String pid : Files.readAllLines(each.resolve("cgroup.procs"))) {
                ProcessHandle.of(Long.parseLong(pid)).ifPresent(ProcessHandle::destroyForcibly);
              }
              Files.delete(each);
            }
            return true;
          });
    }
  }
}
