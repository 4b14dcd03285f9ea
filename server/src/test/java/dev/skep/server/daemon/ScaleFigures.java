package dev.skep.server.daemon;

import dev.skep.testbed.figures.FigureLog;

/**
 * What it took until so many tasks ran.
 *
 * @param followerSeconds processor time of both other managers
 * @param nodeSeconds processor time of the simulated nodes, and of the users
 * @param changeMillis the median time of a small change meanwhile
 */
record ScaleFigures(
    int tasks,
    int nodes,
    double seconds,
    long commits,
    ProcessFigures leader,
    double followerSeconds,
    double nodeSeconds,
    double changeMillis,
    double longestChangeMillis) {
  /** The names of the columns of {@link #line}. */
  static final String HEAD =
      "tasks | nodes | all run after | commits | written by the leader, for each task"
          + " | leader's memory | processor time of leader, others, nodes"
          + " | a small change beside it, longest";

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
            longestChangeMillis);
  }

  /** How many times as much each figure is as that of another size. */
  String growthFrom(ScaleFigures other) {
    return "from %,d to %,d tasks: time x %.1f, commits x %.1f, bytes x %.1f, memory x %.1f"
        .formatted(
            other.tasks,
            tasks,
            seconds / other.seconds,
            (double) commits / other.commits,
            (double) leader.writtenBytes() / other.leader.writtenBytes(),
            (double) leader.peakBytes() / other.leader.peakBytes());
  }

  /** Keeps what is compared with other runs. */
  void log() {
    String name = "scale: " + tasks + " tasks, ";
    FigureLog.time(name + "until all run", seconds * 1e9);
    FigureLog.cost(name + "bytes written for each", (double) leader.writtenBytes() / tasks);
    FigureLog.cost(name + "MiB of the leader", leader.peakBytes() / MIB);
  }
}
