package dev.skep.server.daemon;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Resource usage of a process since it started, as reported by the kernel.
 *
 * @param cpuSeconds the CPU time across all cores, in seconds
 * @param writtenBytes the number of bytes written to disk
 * @param peakBytes the peak resident set size, in bytes
 */
public record ProcessStats(double cpuSeconds, long writtenBytes, long peakBytes) {
  private static final double TICKS_PER_SECOND = 100;

  /**
   * Index of the user time among the {@code stat} fields that follow the process name. The system
   * time follows, and then both times of the children that have exited.
   */
  private static final int USER_TIME_FIELD = 11;

  static ProcessStats of(long pid) throws IOException {
    Path process = Path.of("/proc", String.valueOf(pid));
    return new ProcessStats(
        readSeconds(pid, 2),
        readField(process.resolve("io"), "write_bytes:"),
        readField(process.resolve("status"), "VmHWM:") << 10);
  }

  static double residentMebibytes(long pid) throws IOException {
    return readField(Path.of("/proc", String.valueOf(pid), "status"), "VmRSS:") / 1024.0;
  }

  /** Returns the resident memory of a process that no file backs. */
  public static double anonymousMebibytes(long pid) throws IOException {
    return readField(Path.of("/proc", String.valueOf(pid), "status"), "RssAnon:") / 1024.0;
  }

  /** Returns the CPU time of a process and its descendants, including those that have exited. */
  public static double treeCpuSeconds(ProcessHandle root) {
    double seconds = 0;
    for (ProcessHandle process : Stream.concat(root.descendants(), Stream.of(root)).toList()) {
      try {
        seconds += readSeconds(process.pid(), 4);
      } catch (IOException _) {
        // The process has exited, so its time counts toward its parent.
      }
    }
    return seconds;
  }

  private static double readSeconds(long pid, int fields) throws IOException {
    String stat = Files.readString(Path.of("/proc", String.valueOf(pid), "stat"));
    return Stream.of(stat.substring(stat.lastIndexOf(')') + 2).split(" "))
            .skip(USER_TIME_FIELD)
            .limit(fields)
            .mapToLong(Long::parseLong)
            .sum()
        / TICKS_PER_SECOND;
  }

  private static long readField(Path file, String name) throws IOException {
    List<String> lines = Files.readAllLines(file);
    String line = lines.stream().filter(each -> each.startsWith(name)).findFirst().orElseThrow();
    return Long.parseLong(line.substring(name.length()).replace("kB", "").strip());
  }

  /**
   * Returns the resources consumed since an earlier sample. The peak memory still covers the whole
   * lifetime of the process.
   */
  ProcessStats since(ProcessStats before) {
    return new ProcessStats(
        cpuSeconds - before.cpuSeconds, writtenBytes - before.writtenBytes, peakBytes);
  }
}
