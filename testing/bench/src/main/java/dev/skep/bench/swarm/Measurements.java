package dev.skep.bench.swarm;

import dev.skep.testbed.measurement.MeasurementLog;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Measurements from several rounds, grouped by operation and by orchestrator. */
final class Measurements {
  private final Map<String, Map<String, List<Integer>>> all = new LinkedHashMap<>();

  /** Adds one measurement. */
  void add(String operation, String orchestrator, int value) {
    all.computeIfAbsent(operation, ignored -> new LinkedHashMap<>())
        .computeIfAbsent(orchestrator, ignored -> new ArrayList<>())
        .add(value);
  }

  /**
   * Records the cost ratio of two orchestrators for each benchmark round in which both were
   * measured.
   */
  void recordRatios(String subject, String baseline) {
    all.forEach((operation, values) -> {
      List<Integer> subjectValues = values.getOrDefault(subject, List.of());
      List<Integer> baselineValues = values.getOrDefault(baseline, List.of());
      for (int round = 0; round < Math.min(subjectValues.size(), baselineValues.size()); round++) {
        MeasurementLog.cost(
            "containers: " + operation + " / " + baseline,
            (double) subjectValues.get(round) / baselineValues.get(round));
      }
    });
  }

  /** Returns the median, or -1 if the list is empty. */
  private static int median(List<Integer> values) {
    return values.isEmpty() ? -1 : values.stream().sorted().toList().get(values.size() / 2);
  }

  /**
   * Formats a table with one row per operation. It shows the median for each named orchestrator and
   * the ratio of the last one to each of the others.
   */
  String table(List<String> names) {
    StringBuilder text = new StringBuilder("%-30s".formatted("seconds"));
    names.forEach(name -> text.append("%8s".formatted(name)));
    String last = names.getLast();
    names
        .subList(0, names.size() - 1)
        .forEach(name -> text.append("%14s".formatted(last + " ÷ " + name)));
    all.forEach((operation, values) -> {
      text.append("%n%-30s".formatted(operation));
      List<Integer> medians =
          names.stream().map(name -> median(values.getOrDefault(name, List.of()))).toList();
      medians.forEach(
          median -> text.append(median < 0 ? " ".repeat(8) : "%8.2f".formatted(median / 1e3)));
      int subject = medians.getLast();
      medians
          .subList(0, medians.size() - 1)
          .forEach(other ->
              text.append(
                  other < 0 || subject < 0
                      ? " ".repeat(14)
                      : "%14.2f".formatted((double) subject / other)));
    });
    return text.toString();
  }
}
