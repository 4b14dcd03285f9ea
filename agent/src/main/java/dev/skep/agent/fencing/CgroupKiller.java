package dev.skep.agent.fencing;

import dev.skep.agent.runtime.ControlGroup;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Kills all processes of a container without using the engine, which may be unresponsive. The
 * processes are identified by their membership in the container's {@link ControlGroup}s.
 */
final class CgroupKiller {
  /**
   * The cgroup v2 file that kills every process in a group; see admin-guide/cgroup-v2 in the kernel
   * documentation.
   */
  private static final String KILL_FILE = "cgroup.kill";

  /**
   * The cgroup v1 file that freezes a group, so that its processes cannot fork while they are being
   * killed.
   */
  private static final String FREEZER_STATE_FILE = "freezer.state";

  private static final String FREEZER = "freezer";

  /**
   * Matches a full container ID. A shorter string could also match an unrelated cgroup, whose
   * processes would then be killed.
   */
  private static final Pattern CONTAINER_ID = Pattern.compile("[0-9a-f]{64}");

  private final Path proc;
  private final Path groups;

  /** Creates an instance that uses the host's standard /proc and cgroup mount points. */
  CgroupKiller() {
    this(Path.of("/proc"), Path.of("/sys/fs/cgroup"));
  }

  /** Creates an instance that uses the given proc and cgroup mount points. */
  CgroupKiller(Path proc, Path groups) {
    this.proc = proc;
    this.groups = groups;
  }

  /**
   * Kills all processes of a container.
   *
   * @return true if any process was running; always false if the argument is not a full container
   *     ID
   */
  boolean kill(String container) {
    if (!CONTAINER_ID.matcher(container).matches()) {
      return false;
    }
    List<ContainerProcess> found = processes(container);
    for (ContainerProcess member : found) {
      member.groups().forEach(this::killOrFreeze);
    }
    for (ContainerProcess member : found) {
      // A ProcessHandle is bound to one process. Checking the cgroup again after obtaining the
      // handle protects against PID reuse.
      ProcessHandle.of(member.pid())
          .filter(process -> !groupsOf(member.pid(), container).isEmpty())
          .ifPresent(ProcessHandle::destroyForcibly);
    }
    for (ContainerProcess member : found) {
      member.groups().forEach(this::thaw);
    }
    return !found.isEmpty();
  }

  /**
   * A process of the container.
   *
   * @param groups the process's cgroups that belong to the container
   */
  private record ContainerProcess(long pid, List<ControlGroup> groups) {}

  private List<ContainerProcess> processes(String container) {
    List<ContainerProcess> found = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(proc, "[0-9]*")) {
      for (Path process : all) {
        long pid = Long.parseLong(process.getFileName().toString());
        List<ControlGroup> containerGroups = groupsOf(pid, container);
        if (!containerGroups.isEmpty()) {
          found.add(new ContainerProcess(pid, containerGroups));
        }
      }
    } catch (IOException e) {
      System.err.println("cannot list processes: " + e);
    }
    return found;
  }

  private List<ControlGroup> groupsOf(long pid, String container) {
    try {
      return ControlGroup.of(container, Files.readAllLines(proc.resolve(pid + "/cgroup")));
    } catch (IOException e) {
      // The process has exited in the meantime.
      return List.of();
    }
  }

  private void killOrFreeze(ControlGroup group) {
    if (group.isUnified()) {
      write(group.directory(groups, "").resolve(KILL_FILE), "1");
    } else if (group.hasController(FREEZER)) {
      write(group.directory(groups, FREEZER).resolve(FREEZER_STATE_FILE), "FROZEN");
    }
  }

  private void thaw(ControlGroup group) {
    if (group.hasController(FREEZER)) {
      Path directory = group.directory(groups, FREEZER);
      write(directory.resolve(FREEZER_STATE_FILE), "THAWED");
      // With cgroup v1, a process that a capture has frozen would not die before the pause ends.
      write(directory.resolve(ControlGroup.PAUSE_GROUP).resolve(FREEZER_STATE_FILE), "THAWED");
    }
  }

  /**
   * Writes to a cgroup file on a best-effort basis. Failure is tolerated because every process is
   * also killed individually.
   */
  private static void write(Path file, String value) {
    try {
      if (Files.exists(file)) {
        Files.writeString(file, value);
      }
    } catch (IOException e) {
      System.err.println("cannot write " + file + ": " + e);
    }
  }
}
