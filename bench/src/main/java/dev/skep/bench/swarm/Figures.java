package dev.skep.bench.swarm;

import dev.skep.testbed.figures.FigureLog;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Figures of several rounds, by what was measured and of whom. */
final class Figures {
  private final Map<String, Map<String, List<Integer>>> all = new LinkedHashMap<>();

  /** Notes one figure. */
  void add(String measured, String of, int figure) {
    all.computeIfAbsent(measured, ignored -> new LinkedHashMap<>())
        .computeIfAbsent(of, ignored -> new ArrayList<>())
        .add(figure);
  }

  /** Keeps the ratio of one to another for each round in which both were measured. */
  void log(String own, String peer) {
    all.forEach((measured, figures) -> {
      List<Integer> ours = figures.getOrDefault(own, List.of());
      List<Integer> theirs = figures.getOrDefault(peer, List.of());
      for (int round = 0; round < Math.min(ours.size(), theirs.size()); round++) {
        FigureLog.cost(
            "containers: " + measured + " / " + peer, (double) ours.get(round) / theirs.get(round));
      }
    });
  }

  /** The median; -1 if there is none. */
  private static int median(List<Integer> figures) {
    return figures.isEmpty() ? -1 : figures.stream().sorted().toList().get(figures.size() / 2);
  }

  /**
   * A table with a line for each thing that was measured: the medians of those named, and the
   * ratios of the last one to each other.
   */
  String table(List<String> names) {
    StringBuilder text = new StringBuilder("%-30s".formatted("seconds"));
    names.forEach(name -> text.append("%8s".formatted(name)));
    String last = names.getLast();
    names
        .subList(0, names.size() - 1)
        .forEach(name -> text.append("%14s".formatted(last + " ÷ " + name)));
    all.forEach((measured, figures) -> {
      text.append("%n%-30s".formatted(measured));
      List<Integer> medians =
          names.stream().map(name -> median(figures.getOrDefault(name, List.of()))).toList();
      medians.forEach(
          median -> text.append(median < 0 ? " ".repeat(8) : "%8.2f".formatted(median / 1e3)));
      int own = medians.getLast();
      medians
          .subList(0, medians.size() - 1)
          .forEach(other ->
              text.append(
                  other < 0 || own < 0
                      ? " ".repeat(14)
                      : "%14.2f".formatted((double) own / other)));
    });
    return text.toString();
  }
}
