package dev.skep.server.dockerapi.replay;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * The setup steps that run between captures, so that each capture starts from the state in which it
 * was recorded. In {@code setup.txt}, steps are listed under the name of the capture that they
 * precede. Steps under the heading "instead of NAME" replace a capture that is skipped because it
 * is slow. The captures in {@code dependsOnSlow} depend on the result of a slow capture. The
 * captures in {@code alwaysCompared} are slow, but later captures need their effect.
 */
record ReplaySetup(
    Map<String, List<Step>> stepsBefore,
    Map<String, List<Step>> replacementSteps,
    Set<String> dependsOnSlow,
    Set<String> alwaysCompared) {
  private static final String DEPENDS_ON_SLOW_PREFIX = "only after long ones ";
  private static final String ALWAYS_COMPARED_PREFIX = "compare although slow ";

  /**
   * A single setup step from {@code setup.txt}.
   *
   * @param host the number of the host that runs the step
   * @param kind the kind of step: $ for a docker command, # for a shell command, and - for a power
   *     action
   */
  record Step(int host, char kind, String command) {
    /** Parses a line such as {@code 2$ node ls}, {@code 2# ip link}, or {@code 2- off}. */
    static Step read(String line) {
      return new Step(line.charAt(0) - '0', line.charAt(1), line.substring(2).strip());
    }
  }

  static ReplaySetup read() {
    Map<String, List<Step>> stepsBefore = new HashMap<>();
    Map<String, List<Step>> replacementSteps = new HashMap<>();
    Set<String> dependsOnSlow = new HashSet<>();
    Set<String> alwaysCompared = new HashSet<>();
    List<Step> steps = new ArrayList<>();
    for (String line : readResource("setup.txt").lines().toList()) {
      if (line.startsWith("  ")) {
        steps.add(Step.read(line.strip()));
      } else if (line.startsWith(DEPENDS_ON_SLOW_PREFIX)) {
        dependsOnSlow.addAll(List.of(line.substring(DEPENDS_ON_SLOW_PREFIX.length()).split(" ")));
      } else if (line.startsWith(ALWAYS_COMPARED_PREFIX)) {
        alwaysCompared.addAll(List.of(line.substring(ALWAYS_COMPARED_PREFIX.length()).split(" ")));
      } else if (!line.isBlank() && !line.startsWith("#")) {
        steps = new ArrayList<>();
        boolean replaces = line.startsWith("instead of ");
        (replaces ? replacementSteps : stepsBefore)
            .put(line.replace("instead of ", "").strip(), steps);
      }
    }
    return new ReplaySetup(stepsBefore, replacementSteps, dependsOnSlow, alwaysCompared);
  }

  /** Reads a resource file of {@code KEY: text} lines into a map. */
  static Map<String, String> readTable(String file) {
    Map<String, String> rows = new LinkedHashMap<>();
    readResource(file)
        .lines()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(line -> line.split(": ", 2))
        .forEach(row -> rows.put(row[0], row[1]));
    return rows;
  }

  static String readResource(String file) {
    try (InputStream in =
        Objects.requireNonNull(ReplaySetup.class.getResourceAsStream(file), file)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
