package dev.skep.cli.text;

import java.util.Map;

/** Builds a string line by line. */
final class LineBuilder {
  private final StringBuilder out = new StringBuilder();

  void add(String line) {
    out.append(line).append('\n');
  }

  void addIf(boolean condition, String line) {
    if (condition) {
      add(line);
    }
  }

  /** Adds a title followed by the labels, or nothing if there are no labels. */
  void addLabels(String title, Map<String, String> labels) {
    addIf(!labels.isEmpty(), title);
    labels.forEach((key, value) -> add(" - " + key + "=" + value));
  }

  String text() {
    return out.toString();
  }
}
