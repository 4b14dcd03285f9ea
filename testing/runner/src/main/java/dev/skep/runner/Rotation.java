package dev.skep.runner;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The assignment of test classes to the core and the shares, as {@value #FILE} describes it.
 *
 * @param sections the rows of each section; the classes of a row run in one JVM
 */
record Rotation(Map<String, List<List<TestClass>>> sections) {
  static final String FILE = "testing/rotation.txt";
  static final int SHARES = 15;

  /**
   * Commits in the same period have the same share. A local run therefore predicts CI even if small
   * fixes follow it, and a push of many commits skips no share.
   */
  static final Duration PERIOD = Duration.ofHours(6);

  private static final String CORE = "core";

  /**
   * Reads the file.
   *
   * @throws IllegalArgumentException if it names a class that does not exist
   */
  static Rotation read(Project project) {
    List<TestClass> tests = project.tests();
    Map<String, List<List<TestClass>>> sections = new LinkedHashMap<>();
    List<List<TestClass>> rows = new ArrayList<>();
    for (String line : project.read(FILE).lines().map(String::strip).toList()) {
      if (line.startsWith("[")) {
        rows =
            sections.computeIfAbsent(line.substring(1, line.length() - 1), _ -> new ArrayList<>());
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        rows.add(Stream.of(line.split(" +")).map(name -> find(tests, name)).toList());
      }
    }
    return new Rotation(sections);
  }

  private static TestClass find(List<TestClass> tests, String name) {
    List<TestClass> found = tests.stream().filter(it -> it.simpleName().equals(name)).toList();
    if (found.size() != 1) {
      throw new IllegalArgumentException(
          "%s names %s, but %d test classes have that name".formatted(FILE, name, found.size()));
    }
    return found.getFirst();
  }

  /**
   * Returns the share of a branch's latest commit, from 1 to {@link #SHARES}.
   *
   * @param commitTimes the times of all commits of the branch, in seconds since the epoch
   */
  static int shareOf(List<Long> commitTimes) {
    long periods = commitTimes.stream().map(time -> time / PERIOD.toSeconds()).distinct().count();
    return (int) (periods % SHARES) + 1;
  }

  /**
   * Parses the number of a share.
   *
   * @throws IllegalArgumentException if there is no such share
   */
  static int parseShare(String text) {
    if (!text.matches("[1-9]\\d?") || Integer.parseInt(text) > SHARES) {
      throw new IllegalArgumentException("invalid share '" + text + "': use 1 to " + SHARES);
    }
    return Integer.parseInt(text);
  }

  /** Returns the share in which the linters check a file even if it has not changed. */
  static int shareOf(String file) {
    return Math.floorMod(file.hashCode(), SHARES) + 1;
  }

  /** Returns the jobs of the core without their slow tests, and without the classes of a share. */
  List<Job> core(List<Job> share) {
    List<TestClass> shared = share.stream().flatMap(job -> job.classes().stream()).toList();
    return rows(CORE).stream()
        .map(row -> row.stream().filter(test -> !shared.contains(test)).toList())
        .filter(row -> !row.isEmpty())
        .map(row -> new Job(row, Job.FAST, ".*"))
        .toList();
  }

  /**
   * Returns the jobs of a share. An integration class runs in full, because its tests can depend on
   * each other. Other classes run only their slow tests.
   */
  List<Job> share(int number) {
    return rows(String.valueOf(number)).stream()
        .map(row -> new Job(row, row.getFirst().isIntegration() ? Job.ALL : Job.SLOW, ".*"))
        .toList();
  }

  /** Returns whether every CI run has the tests of a class that are not tagged as slow. */
  boolean alwaysRuns(TestClass test) {
    return !test.isIntegration() || rows(CORE).stream().anyMatch(row -> row.contains(test));
  }

  private List<List<TestClass>> rows(String section) {
    return sections.getOrDefault(section, List.of());
  }
}
