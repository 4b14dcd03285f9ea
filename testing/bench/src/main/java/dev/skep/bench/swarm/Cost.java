package dev.skep.bench.swarm;

/**
 * The time that an operation took.
 *
 * @param millis the wall-clock time in milliseconds
 * @param cpuMillis the CPU time in milliseconds of all descendant processes, including engines,
 *     daemons, containers and commands. It is far less sensitive to other load on the machine.
 */
record Cost(int millis, int cpuMillis) {
  /** A running measurement of wall-clock and CPU time. */
  record Stopwatch(long nanos, int cpuMillis) {
    /** Returns the cost since the measurement started. */
    Cost stop() {
      return new Cost(
          Math.toIntExact((System.nanoTime() - nanos) / 1_000_000),
          ProcessUsage.descendantCpuMillis() - cpuMillis);
    }
  }

  /** Receives measured costs. */
  interface Sink {
    /** Records the cost of the named operation. */
    void accept(String operation, Cost cost);
  }

  /** Starts a measurement. */
  static Stopwatch start() {
    int cpuMillis = ProcessUsage.descendantCpuMillis();
    return new Stopwatch(System.nanoTime(), cpuMillis);
  }
}
