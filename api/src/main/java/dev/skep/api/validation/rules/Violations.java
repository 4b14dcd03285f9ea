package dev.skep.api.validation.rules;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Collects rule violations in the order in which they are found. */
final class Violations {
  private final List<Violation> violations = new ArrayList<>();

  List<Violation> toList() {
    return List.copyOf(violations);
  }

  void add(String path, Rule rule, Object... values) {
    violations.add(new Violation(path, rule, List.of(values), ""));
  }

  void require(boolean condition, String path, Rule rule, Object... values) {
    if (!condition) {
      add(path, rule, values);
    }
  }

  /** Reports a violation when the same key is added twice. */
  final class DuplicateDetector {
    private final Map<Object, String> paths = new HashMap<>();

    void add(Object key, String path, Rule rule, Object... values) {
      String firstPath = paths.putIfAbsent(key, path);
      if (firstPath != null) {
        violations.add(new Violation(path, rule, List.of(values), firstPath));
      }
    }
  }
}
