package dev.skep.runner;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Test classes of one module that run in order in one JUnit execution, so that they can share a
 * cluster.
 *
 * @param tags a JUnit tag expression that selects the tests
 * @param methods a regular expression that selects the test methods by name
 */
record Job(List<TestClass> classes, String tags, String methods) {
  /** Selects the tests that need no files from outside the repository. */
  static final String ALL = "!corpus";

  /** Selects the tests that run for every commit. */
  static final String FAST = "!corpus & !slow";

  /** Selects the tests that {@link #FAST} leaves out. */
  static final String SLOW = "!corpus & slow";

  static Job of(TestClass test, String tags) {
    return new Job(List.of(test), tags, ".*");
  }

  String module() {
    return classes.getFirst().module();
  }

  /** Returns whether the job needs the packaged JARs, and a separate JVM. */
  boolean isIntegration() {
    return classes.getFirst().isIntegration();
  }

  String title() {
    return classes.stream().map(TestClass::simpleName).collect(Collectors.joining("+"));
  }
}
