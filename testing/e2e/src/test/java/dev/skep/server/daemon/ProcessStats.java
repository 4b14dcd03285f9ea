package dev.skep.server.daemon;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Resource usage of a process since it started, as reported by the kernel.
 *
 * @param cpuSeconds the CPU time across all cores, in seconds
 * @param writtenBytes the number of bytes written to disk
 * @param peakBytes the peak resident set size, in bytes
 */
record ProcessStats(double cpuSeconds, long writtenBytes, long peakBytes) {
  private static final double TICKS_PER_SECOND = 100;

  /**
   * Index of the user time among the {@code stat} fields that follow the process name. The system
   * time is the next field.
   */
  private static final int USER_TIME_FIELD = 11;

  static ProcessStats of(long pid) throws IOException {
    Path process = Path.of("/proc", String.valueOf(pid));
    String stat = Files.readString(process.resolve("stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    double ticks =
        Double.parseDouble(fields[USER_TIME_FIELD])
            + Double.parseDouble(fields[USER_TIME_FIELD + 1]);
    return new ProcessStats(
        ticks / TICKS_PER_SECOND,
        readField(process.resolve("io"), "write_bytes:"),
        readField(process.resolve("status"), "VmHWM:") << 10);
  }

  static double residentMebibytes(long pid) throws IOException {
    return readField(Path.of("/proc", String.valueOf(pid), "status"), "VmRSS:") / 1024.0;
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
