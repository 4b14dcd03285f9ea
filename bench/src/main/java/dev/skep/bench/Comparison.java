package dev.skep.bench;

import dev.skep.testbed.figures.Figure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The figures of a run beside the recorded ones; costs by their names, less is better.
 *
 * @param recorded as they were last written down
 * @param measured of this run, which may have left benchmarks out
 */
public record Comparison(SortedMap<String, Double> recorded, SortedMap<String, Double> measured) {
  /** What costs more than so many times as much as it did is named. */
  private static final double TOLERATED = 1.1;

  /**
   * Prints the comparison.
   *
   * @param arguments the file of recorded figures, that of this run, and {@code --record} to let
   *     these replace those
   */
  public static void main(String[] arguments) throws IOException {
    Path recorded = Path.of(arguments[0]);
    Comparison comparison =
        of(Files.readAllLines(recorded), Files.readAllLines(Path.of(arguments[1])));
    comparison.report().forEach(System.out::println);
    if (List.of(arguments).contains("--record")) {
      Files.write(recorded, comparison.merged());
      System.out.println("recorded in " + recorded);
    }
  }

  /** Compares lines of figures; of several with one name the median counts. */
  static Comparison of(List<String> recorded, List<String> measured) {
    return new Comparison(medians(recorded), medians(measured));
  }

  private static SortedMap<String, Double> medians(List<String> lines) {
    return lines.stream()
        .map(Figure::parse)
        .collect(
            Collectors.groupingBy(
                Figure::name,
                TreeMap::new,
                Collectors.collectingAndThen(Collectors.toList(), Comparison::median)));
  }

  private static double median(List<Figure> figures) {
    return figures.stream().mapToDouble(Figure::cost).sorted().toArray()[figures.size() / 2];
  }

  /** A line for each measured figure, then those that became worse. */
  List<String> report() {
    List<String> lines = new ArrayList<>(List.of("  recorded        now  change"));
    List<String> worse = new ArrayList<>();
    measured.forEach((name, now) -> {
      @Nullable Double before = recorded.get(name);
      if (before == null) {
        lines.add(String.format(Locale.ROOT, "%21.4g     new  %s", now, name));
        return;
      }
      String change = String.format(Locale.ROOT, "%+5.0f %%  %s", 100 * (now / before - 1), name);
      lines.add(String.format(Locale.ROOT, "%10.4g %10.4g %s", before, now, change));
      if (now > TOLERATED * before) {
        worse.add(change);
      }
    });
    long skipped = recorded.keySet().stream().filter(name -> !measured.containsKey(name)).count();
    if (skipped > 0) {
      lines.add("recorded, but not measured in this run: " + skipped);
    }
    lines.add(
        worse.isEmpty()
            ? "nothing is slower or larger by more than 10 %"
            : "slower or larger by more than 10 %:");
    lines.addAll(worse);
    return lines;
  }

  /** The lines to record: what this run has left out stays as it was. */
  List<String> merged() {
    SortedMap<String, Double> all = new TreeMap<>(recorded);
    all.putAll(measured);
    return all.entrySet().stream()
        .map(each -> new Figure(each.getKey(), each.getValue()).line())
        .toList();
  }
}
