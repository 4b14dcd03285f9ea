package dev.skep.runner;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Collects the outcome and the duration of a run's phases and classes. This class is thread-safe.
 */
final class Report {
  private static final int SLOWEST_CLASSES = 20;

  /** Classes that pass faster than this print no line of progress. */
  private static final long PROGRESS_MILLIS = 3_000;

  private final Map<String, Long> phaseMillis = new LinkedHashMap<>();
  private final List<ClassResult> classes = new ArrayList<>();
  private final List<String> failedPhases = new ArrayList<>();

  /** A step of a run. */
  @FunctionalInterface
  interface Phase {
    /** Returns whether the step succeeded. */
    boolean run() throws IOException, InterruptedException;
  }

  /** Runs and measures a phase, and returns whether it succeeded. */
  boolean phase(String name, Phase phase) throws IOException, InterruptedException {
    System.out.println("── " + name);
    long start = System.nanoTime();
    boolean succeeded = phase.run();
    synchronized (this) {
      phaseMillis.put(name, (System.nanoTime() - start) / 1_000_000);
      if (!succeeded) {
        failedPhases.add(name);
      }
    }
    return succeeded;
  }

  synchronized void add(ClassResult result) {
    classes.add(result);
    if (result.failed() > 0 || result.millis() >= PROGRESS_MILLIS) {
      System.out.printf(
          "%-6s %s (%s)%n",
          result.failed() > 0 ? "FAILED" : "ok", result.name(), seconds(result.millis()));
    }
  }

  /** Returns the number of tests that have passed, failed or skipped themselves. */
  synchronized int tests() {
    return classes.stream().mapToInt(it -> it.passed() + it.failed() + it.skipped()).sum();
  }

  synchronized boolean succeeded() {
    return failedPhases.isEmpty() && classes.stream().allMatch(result -> result.failed() == 0);
  }

  /** Returns one line per class, in the format of {@link ClassResult#toLine}. */
  synchronized List<String> lines() {
    return classes.stream().map(ClassResult::toLine).toList();
  }

  /** Returns the slowest classes, the time per phase, the failures and the totals. */
  synchronized String summary() {
    StringBuilder text = new StringBuilder();
    if (!classes.isEmpty()) {
      text.append("%n%-44s %9s %9s%n".formatted("SLOWEST CLASSES", "TIME", "CPU"));
    }
    classes.stream()
        .sorted(Comparator.comparingLong(ClassResult::millis).reversed())
        .limit(SLOWEST_CLASSES)
        .forEach(it ->
            text.append(
                "%-44s %9s %9s%n"
                    .formatted(it.name(), seconds(it.millis()), seconds(it.cpuMillis()))));
    text.append("%n%-44s %9s%n".formatted("PHASE", "TIME"));
    phaseMillis.forEach((name, time) -> text.append("%-44s %9s%n".formatted(name, seconds(time))));
    long total = phaseMillis.values().stream().mapToLong(Long::longValue).sum();
    text.append("%-44s %9s%n%n".formatted("total", seconds(total)));
    String failures =
        classes.stream()
            .filter(result -> result.failed() > 0)
            .map(ClassResult::name)
            .collect(Collectors.joining(","));
    if (!failures.isEmpty()) {
      text.append("To repeat the failed classes, run: make test-one TEST=" + failures + "\n");
    }
    text.append(
        "%d passed, %d failed, %d skipped"
            .formatted(
                classes.stream().mapToInt(ClassResult::passed).sum(),
                classes.stream().mapToInt(ClassResult::failed).sum(),
                classes.stream().mapToInt(ClassResult::skipped).sum()));
    failedPhases.forEach(name -> text.append("\nFailed phase: " + name));
    return text.toString();
  }

  private static String seconds(long millis) {
    return String.format(Locale.ROOT, "%.1f s", millis / 1000.0);
  }
}
