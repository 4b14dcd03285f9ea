package dev.skep.server.ops.containers;

import java.util.Optional;

/**
 * A process as described by {@code /proc/PID/stat} (proc_pid_stat(5)).
 *
 * @param pid the process ID, which may later be reused by another process
 * @param group the process group ID
 * @param foregroundGroup the foreground process group of the controlling terminal; less than 1 if
 *     the process has no terminal
 * @param startTime the start time in clock ticks since boot, which distinguishes this process from
 *     a later one with the same ID
 */
record ContainerProcess(int pid, int group, int foregroundGroup, long startTime) {
  /**
   * Indexes of the fields in {@code /proc/PID/stat}. They are counted from the end of the command
   * name, because the name can contain any character.
   */
  private static final int GROUP_FIELD = 2;

  private static final int FOREGROUND_GROUP_FIELD = 5;
  private static final int START_TIME_FIELD = 19;

  /**
   * Parses the content of a stat file. Returns empty if it is malformed or the process is a zombie
   * or dead.
   */
  static Optional<ContainerProcess> parse(String stat) {
    int nameStart = stat.indexOf(" (");
    int nameEnd = stat.lastIndexOf(") ");
    String[] fields = nameEnd < 0 ? new String[0] : stat.substring(nameEnd + 2).strip().split(" ");
    if (nameStart < 0 || fields.length <= START_TIME_FIELD || fields[0].matches("[ZX]")) {
      return Optional.empty();
    }
    return Optional.of(
        new ContainerProcess(
            Integer.parseInt(stat.substring(0, nameStart)),
            Integer.parseInt(fields[GROUP_FIELD]),
            Integer.parseInt(fields[FOREGROUND_GROUP_FIELD]),
            Long.parseLong(fields[START_TIME_FIELD])));
  }
}
