package dev.skep.server.dockerapi.replay;

import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Compares a replay with its capture. The exit code, the output, the API calls with their status
 * codes, the error messages and the response schemas must all match.
 */
final class CaptureComparator {
  private static final int MIN_ERROR_STATUS = 400;

  /** Matches the API calls that the CLI makes to resolve IDs to names for its table output. */
  private static final Predicate<String> NAME_LOOKUP =
      Pattern.compile("get /v[0-9.]+/(services|nodes|tasks)/id.* -> 200").asMatchPredicate();

  private final Set<String> knownMissingLines =
      Set.copyOf(
          ReplaySetup.readResource("missing.txt")
              .lines()
              .filter(line -> !line.startsWith("#"))
              .toList());

  /** Names of the captures whose output is nondeterministic. */
  private final Set<String> nondeterministic =
      ReplaySetup.readTable("nondeterministic.txt").keySet();

  private final Map<String, ResponseSchema> schemas = new HashMap<>();
  private final Set<String> knownFields = new HashSet<>();

  CaptureComparator(List<Capture> captures) {
    captures.stream()
        .flatMap(capture -> capture.exchanges().stream())
        .filter(exchange -> exchange.status() < MIN_ERROR_STATUS)
        .forEach(exchange -> learn(exchange.route(), exchange.body()));
  }

  private void learn(String route, Tree response) {
    schemas.computeIfAbsent(route, _ -> new ResponseSchema(knownFields)).learn(route, response);
    // List items have the same schema as the objects returned by the inspect route.
    response.items().forEach(item -> learn(route + "/{ref}", item));
  }

  /** The result of replaying a capture against skep. */
  record Outcome(int exitCode, String stdout, String stderr, List<Exchange> exchanges) {}

  /** Returns the differences between a capture and its replay, one per line. */
  List<String> compare(Capture capture, Outcome actual) {
    List<String> differences = new ArrayList<>();
    if (!capture.isRawRequest()) {
      if (capture.exitCode() != actual.exitCode()) {
        differences.add("exit code " + actual.exitCode() + ", expected " + capture.exitCode());
      }
      List<String> printed = new ArrayList<>(OutputMasks.lines(capture.stdout()));
      printed.removeIf(line -> !line.isEmpty() && knownMissingLines.contains(line));
      if (!nondeterministic.contains(capture.name())) {
        diffLines(printed, OutputMasks.lines(actual.stdout()), differences);
      }
      diffLines(
          OutputMasks.lines(capture.stderr()), OutputMasks.lines(actual.stderr()), differences);
    }
    boolean includeLookups = !nondeterministic.contains(capture.name());
    diffLines(
        calls(capture.exchanges(), includeLookups),
        calls(actual.exchanges(), includeLookups),
        differences);
    Set<String> schemaDifferences = new TreeSet<>();
    for (Exchange exchange : actual.exchanges()) {
      ResponseSchema schema = schemas.get(exchange.route());
      if (schema != null && exchange.status() < MIN_ERROR_STATUS) {
        schema.compare(exchange.route(), exchange.body(), schemaDifferences::add);
      }
    }
    differences.addAll(schemaDifferences);
    return differences;
  }

  /** Returns the distinct API calls. A call that is repeated while polling counts only once. */
  private static List<String> calls(List<Exchange> exchanges, boolean includeLookups) {
    Set<String> calls = new LinkedHashSet<>();
    for (Exchange exchange : exchanges) {
      calls.add(OutputMasks.line(exchange.summary() + errorMessage(exchange)));
    }
    calls.removeIf(call -> !includeLookups && NAME_LOOKUP.test(call));
    return List.copyOf(calls);
  }

  private static String errorMessage(Exchange exchange) {
    Tree message = exchange.body().at("message");
    return exchange.status() < MIN_ERROR_STATUS
        ? ""
        : " " + (message.isPresent() ? message : exchange.body()).text().strip();
  }

  private static void diffLines(
      List<String> expected, List<String> actual, List<String> differences) {
    if (expected.equals(actual)) {
      return;
    }
    int before = differences.size();
    expected.stream()
        .filter(line -> !actual.contains(line))
        .forEach(line -> differences.add("- " + line));
    actual.stream()
        .filter(line -> !expected.contains(line))
        .forEach(line -> differences.add("+ " + line));
    // Table rows can be identical after masking, and the CLI processes stacks in arbitrary order,
    // so line counts are compared only for JSON output.
    if (differences.size() == before
        && (expected.getFirst().startsWith("[") || expected.getFirst().startsWith("{"))) {
      surplusLines(expected, actual)
          .forEach(line -> differences.add("more frequent in the capture: " + line));
      surplusLines(actual, expected)
          .forEach(line -> differences.add("more frequent in the replay: " + line));
    }
  }

  /**
   * Returns the lines that occur more often in the first list than in the second, ignoring lines
   * that contain only punctuation.
   */
  private static List<String> surplusLines(List<String> lines, List<String> other) {
    List<String> surplus = new ArrayList<>(lines);
    other.forEach(surplus::remove);
    return surplus.stream().filter(line -> line.matches(".*\\w.*")).toList();
  }
}
