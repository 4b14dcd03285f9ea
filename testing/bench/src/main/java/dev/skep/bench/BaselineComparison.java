package dev.skep.bench;

import dev.skep.testbed.measurement.Measurement;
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
 * Compares the measurements of a run with the recorded baseline. Both map measurement names to
 * costs, where lower is better.
 *
 * @param recorded the baseline measurements
 * @param measured the measurements of this run, which may omit some benchmarks
 */
public record BaselineComparison(
    SortedMap<String, Double> recorded, SortedMap<String, Double> measured) {
  /**
   * A measurement is reported as a regression if its cost exceeds the baseline by more than this
   * factor.
   */
  private static final double REGRESSION_THRESHOLD = 1.1;

  /**
   * Prints the comparison.
   *
   * @param arguments the baseline file, the file with this run's measurements and, optionally,
   *     {@code --record} to update the baseline
   */
  public static void main(String[] arguments) throws IOException {
    Path recorded = Path.of(arguments[0]);
    BaselineComparison comparison =
        of(Files.readAllLines(recorded), Files.readAllLines(Path.of(arguments[1])));
    comparison.report().forEach(System.out::println);
    if (List.of(arguments).contains("--record")) {
      Files.write(recorded, comparison.merged());
      System.out.println("updated the baseline in " + recorded);
    }
  }

  /**
   * Creates a comparison from measurement lines. If a name occurs several times, the median is
   * used.
   */
  static BaselineComparison of(List<String> recorded, List<String> measured) {
    return new BaselineComparison(medians(recorded), medians(measured));
  }

  private static SortedMap<String, Double> medians(List<String> lines) {
    return lines.stream()
        .map(Measurement::parse)
        .collect(
            Collectors.groupingBy(
                Measurement::name,
                TreeMap::new,
                Collectors.collectingAndThen(Collectors.toList(), BaselineComparison::median)));
  }

  private static double median(List<Measurement> measurements) {
    return measurements.stream()
        .mapToDouble(Measurement::cost)
        .sorted()
        .toArray()[measurements.size() / 2];
  }

  /** Returns one line per measurement, followed by a list of regressions. */
  List<String> report() {
    List<String> lines = new ArrayList<>(List.of("  baseline    current  change"));
    List<String> regressions = new ArrayList<>();
    measured.forEach((name, current) -> {
      @Nullable Double baseline = recorded.get(name);
      if (baseline == null) {
        lines.add(String.format(Locale.ROOT, "%21.4g     new  %s", current, name));
        return;
      }
      String change =
          String.format(Locale.ROOT, "%+5.0f %%  %s", 100 * (current / baseline - 1), name);
      lines.add(String.format(Locale.ROOT, "%10.4g %10.4g %s", baseline, current, change));
      if (current > REGRESSION_THRESHOLD * baseline) {
        regressions.add(change);
      }
    });
    long skipped = recorded.keySet().stream().filter(name -> !measured.containsKey(name)).count();
    if (skipped > 0) {
      lines.add("baseline measurements skipped in this run: " + skipped);
    }
    lines.add(regressions.isEmpty() ? "no regressions above 10%" : "regressions above 10%:");
    lines.addAll(regressions);
    return lines;
  }

  /**
   * Returns the lines of the updated baseline. Measurements that this run skipped keep their
   * previous values.
   */
  List<String> merged() {
    SortedMap<String, Double> all = new TreeMap<>(recorded);
    all.putAll(measured);
    return all.entrySet().stream()
        .map(entry -> new Measurement(entry.getKey(), entry.getValue()).toLine())
        .toList();
  }
}
