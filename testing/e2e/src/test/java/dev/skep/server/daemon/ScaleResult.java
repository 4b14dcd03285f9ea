package dev.skep.server.daemon;

import dev.skep.testbed.measurement.MeasurementLog;

/**
 * Results of one benchmark run, measured until all tasks were running.
 *
 * @param followerSeconds the combined CPU time of both followers
 * @param nodeSeconds the CPU time of the simulated nodes and the CLI clients
 * @param changeMillis the median latency of a small change during the run
 */
record ScaleResult(
    int tasks,
    int nodes,
    double seconds,
    long commits,
    ProcessStats leader,
    double followerSeconds,
    double nodeSeconds,
    double changeMillis,
    double maxChangeMillis) {
  /** Column headings for {@link #line}. */
  static final String HEADER =
      "tasks | nodes | time to start all tasks | commits | leader disk writes (total, per task) |"
          + " leader memory | CPU time (leader, followers, nodes) | concurrent change latency"
          + " (median, max)";

  private static final double MIB = 1 << 20;

  String line() {
    return ("%,d | %,d | %.1f s | %,d | %.0f MiB, %,d bytes | %.0f MiB"
            + " | %.0f s, %.0f s, %.0f s | %.0f ms, %.0f ms")
        .formatted(
            tasks,
            nodes,
            seconds,
            commits,
            leader.writtenBytes() / MIB,
            leader.writtenBytes() / tasks,
            leader.peakBytes() / MIB,
            leader.cpuSeconds(),
            followerSeconds,
            nodeSeconds,
            changeMillis,
            maxChangeMillis);
  }

  /** Formats the growth factor of each measurement relative to a run of another size. */
  String growthFrom(ScaleResult other) {
    return "from %,d to %,d tasks: time x %.1f, commits x %.1f, bytes x %.1f, memory x %.1f"
        .formatted(
            other.tasks,
            tasks,
            seconds / other.seconds,
            (double) commits / other.commits,
            (double) leader.writtenBytes() / other.leader.writtenBytes(),
            (double) leader.peakBytes() / other.leader.peakBytes());
  }

  /** Records the measurements that are compared across runs. */
  void log() {
    String name = "scale: " + tasks + " tasks, ";
    MeasurementLog.recordTime(name + "time to start all tasks", seconds * 1e9);
    MeasurementLog.cost(name + "bytes written per task", (double) leader.writtenBytes() / tasks);
    MeasurementLog.cost(name + "leader memory in MiB", leader.peakBytes() / MIB);
  }
}
