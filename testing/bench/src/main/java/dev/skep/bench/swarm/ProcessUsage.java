package dev.skep.bench.swarm;

import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Reads the resource usage of a process from proc(5). */
record ProcessUsage(long pid) {
  /**
   * Length of a clock tick in {@code stat}. Every Linux platform that Java supports has 100 ticks
   * per second.
   */
  private static final int MILLIS_PER_TICK = 10;

  private static final int USER_TIME = 11;
  private static final int SYSTEM_TIME = 12;
  private static final int CHILD_USER_TIME = 13;
  private static final int CHILD_SYSTEM_TIME = 14;

  /**
   * Returns the total CPU time of all of this process's descendants, including exited ones, in
   * milliseconds.
   */
  static int descendantCpuMillis() {
    ProcessHandle self = ProcessHandle.current();
    return new ProcessUsage(self.pid()).stat().map(ProcessUsage::childCpuMillis).orElse(0)
        + self.descendants()
            .flatMap(process -> new ProcessUsage(process.pid()).stat().stream())
            .mapToInt(stat -> ownCpuMillis(stat) + childCpuMillis(stat))
            .sum();
  }

  /** Returns the CPU time that the process has used since it started, in milliseconds. */
  int cpuMillis() {
    return ownCpuMillis(stat().orElseThrow(this::exitedError));
  }

  /**
   * Returns the {@code stat} fields starting with the process state, or empty if the process has
   * exited.
   */
  private Optional<String[]> stat() {
    // The command name is in parentheses and may contain any character.
    return read("stat").map(stat -> stat.substring(stat.lastIndexOf(')') + 2).split(" "));
  }

  private static int ownCpuMillis(String[] stat) {
    return sum(stat, USER_TIME, SYSTEM_TIME);
  }

  private static int childCpuMillis(String[] stat) {
    return sum(stat, CHILD_USER_TIME, CHILD_SYSTEM_TIME);
  }

  private static int sum(String[] stat, int userField, int systemField) {
    return (Integer.parseInt(stat[userField]) + Integer.parseInt(stat[systemField]))
        * MILLIS_PER_TICK;
  }

  /** Returns the resident set size in MiB. */
  int residentMebibytes() {
    return read("status")
        .orElseThrow(this::exitedError)
        .lines()
        .filter(line -> line.startsWith("VmRSS:"))
        .mapToInt(line -> Integer.parseInt(line.replaceAll("\\D", "")) / 1024)
        .findFirst()
        .orElseThrow();
  }

  private Optional<String> read(String file) {
    try {
      return Optional.of(Files.readString(Path.of("/proc", Long.toString(pid), file)));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private TestBedException exitedError() {
    return new TestBedException("process " + pid + " has exited");
  }
}
