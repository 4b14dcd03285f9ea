package dev.skep.runner;

/**
 * The outcome of one top-level test class.
 *
 * @param name the simple name of the class
 * @param millis the elapsed time
 * @param cpuMillis the processor time of the test JVM and its child processes
 * @param failed the number of failed tests, including failures of a class's setup or cleanup
 */
record ClassResult(String name, long millis, long cpuMillis, int passed, int failed, int skipped) {
  /** Returns the result for a class that JUnit could not finish. */
  static ClassResult aborted(String name, long millis) {
    return new ClassResult(name, millis, 0, 0, 1, 0);
  }

  /** Parses the output of {@link #toLine}. */
  static ClassResult parse(String line) {
    String[] fields = line.split("\t");
    return new ClassResult(
        fields[0],
        Long.parseLong(fields[1]),
        Long.parseLong(fields[2]),
        Integer.parseInt(fields[3]),
        Integer.parseInt(fields[4]),
        Integer.parseInt(fields[5]));
  }

  /** Returns the components, separated by tabs. */
  String toLine() {
    return name + "\t" + millis + "\t" + cpuMillis + "\t" + passed + "\t" + failed + "\t" + skipped;
  }
}
