package dev.skep.testbed.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Uniquely identifies a process. PIDs are reused, but never with the same start time during the
 * same boot.
 *
 * @param pid the process ID in the outer PID namespace
 * @param startTicks the start time in clock ticks since boot (field 22 of /proc/PID/stat; see
 *     proc(5))
 * @param bootId the ID of the boot during which the process started
 */
public record ProcessIdentity(long pid, long startTicks, String bootId) {
  private static final int STATE_FIELD =
      0; // Field indexes start after the command name, because the name may contain spaces.
  private static final int START_TIME_FIELD = 19;

  /** Parses an identity from the content of /proc/PID/stat. */
  static ProcessIdentity ofStat(String stat, String bootId) {
    long pid = Long.parseLong(stat.substring(0, stat.indexOf(' ')));
    return new ProcessIdentity(
        pid, Long.parseLong(fieldsAfterName(stat)[START_TIME_FIELD]), bootId);
  }

  /**
   * Returns the identity of the process that currently has the given PID, or empty if there is
   * none.
   */
  public static Optional<ProcessIdentity> of(long pid) {
    return stat(pid).map(stat -> ofStat(stat, currentBootId()));
  }

  public static ProcessIdentity self() {
    return of(ProcessHandle.current().pid()).orElseThrow();
  }

  /** Parses the output of {@link #toString()}. */
  public static ProcessIdentity parse(String text) {
    String[] parts = text.strip().split(":", 3);
    return new ProcessIdentity(Long.parseLong(parts[0]), Long.parseLong(parts[1]), parts[2]);
  }

  static String currentBootId() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
    } catch (IOException e) {
      throw new TestBedException(
          "cannot read the boot ID from /proc; a test bed requires Linux", e);
    }
  }

  /**
   * Returns whether this exact process is still running. A zombie process does not count as
   * running.
   */
  public boolean isAlive() {
    return bootId.equals(currentBootId())
        && stat(pid)
            .map(ProcessIdentity::fieldsAfterName)
            .filter(fields -> Long.parseLong(fields[START_TIME_FIELD]) == startTicks)
            .filter(fields -> !fields[STATE_FIELD].equals("Z") && !fields[STATE_FIELD].equals("X"))
            .isPresent();
  }

  /** Sends a signal, such as "KILL" or "STOP", if the process is running. */
  public void signal(String name) {
    if (isAlive()) {
      // Ignore the result, because the process may have exited in the meantime.
      Command.of("kill", "-" + name, Long.toString(pid)).run();
    }
  }

  /**
   * Returns a command prefix that runs a command in the given namespaces of this process.
   *
   * @param namespaces the namespace names as used by {@code nsenter}, such as "mount" or "net"
   * @return a modifiable list
   */
  public List<String> nsenterPrefix(String... namespaces) {
    List<String> command = new ArrayList<>(List.of("nsenter", "--target", Long.toString(pid)));
    for (String namespace : namespaces) {
      command.add("--" + namespace);
    }
    command.add("--");
    return command;
  }

  @Override
  public String toString() {
    return pid + ":" + startTicks + ":" + bootId;
  }

  private static Optional<String> stat(long pid) {
    try {
      return Optional.of(Files.readString(Path.of("/proc", Long.toString(pid), "stat")));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static String[] fieldsAfterName(String stat) {
    return stat.substring(stat.lastIndexOf(')') + 2).strip().split(" ");
  }
}
