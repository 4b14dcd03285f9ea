package dev.skep.server.dockerapi.replay;

import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Replays captures in sequence and collects the differences. */
final class ReplayRunner {
  /**
   * Duration in seconds above which a capture counts as slow. By default, slow captures are run
   * only for their side effects, and their output is not compared.
   */
  private static final double SLOW_THRESHOLD_SECONDS = 1.0;

  private static final Set<String> BLOCKING_COMMANDS =
      Set.of("service create", "service update", "service scale", "service rollback");
  private static final Set<String> MEMBERSHIP_COMMANDS = Set.of("swarm join", "swarm leave");
  private static final String EXPECT_REJECTION = "unsupported";

  private final ReplaySetup setup = ReplaySetup.read();
  private final Replay replay;
  private final CaptureComparator comparator;
  private final boolean includeSlow;
  private final Duration timeout;
  private final Map<String, String> exclusionReasons = ReplaySetup.readTable("excluded.txt");
  private final Set<String> accepted = ReplaySetup.readTable("accepted.txt").keySet();
  private final Map<String, String> excluded = new LinkedHashMap<>();
  private final Map<String, List<String>> differences = new LinkedHashMap<>();
  private final List<String> matched = new ArrayList<>();

  /**
   * Creates a runner.
   *
   * @param includeSlow whether slow captures are also compared
   * @param timeout how long read-only commands are retried until their result matches the capture
   */
  ReplayRunner(Replay replay, CaptureComparator comparator, boolean includeSlow, Duration timeout) {
    this.replay = replay;
    this.comparator = comparator;
    this.includeSlow = includeSlow;
    this.timeout = timeout;
  }

  /** Writes the files that the captured commands refer to. */
  static void writeFiles(Path directory) throws IOException {
    for (String name : List.of("wordpress", "voting", "full", "bad", "v2", "ign")) {
      String file = "files/" + name + ".yml";
      try (InputStream in = Objects.requireNonNull(ReplayRunner.class.getResourceAsStream(file))) {
        Files.write(directory.resolve(name + ".yml"), in.readAllBytes());
      }
    }
    Files.writeString(directory.resolve("sec1.txt"), "s3cret-file\n");
    Files.writeString(directory.resolve("cfg1.txt"), "hello cfg\n");
    Files.write(directory.resolve("big500"), new byte[511_999]);
    Files.write(directory.resolve("big501"), new byte[512_000]);
    Files.write(directory.resolve("big1000m1"), new byte[1_023_999]);
    Files.write(directory.resolve("big1000"), new byte[1_024_000]);
  }

  /** Runs the setup steps of a capture, and then replays it. */
  void play(Capture capture) throws IOException, InterruptedException {
    prepare(setup.stepsBefore().getOrDefault(capture.name(), List.of()));
    String reason = exclusionReasons.get(capture.name());
    if (reason != null) {
      exclude(capture, reason);
      return;
    }
    if (!includeSlow
        && !setup.alwaysCompared().contains(capture.name())
        && (capture.seconds() > SLOW_THRESHOLD_SECONDS
            || setup.dependsOnSlow().contains(capture.name())
            || (capture.exitCode() < 0 && !capture.isRawRequest()))) {
      applyEffectOnly(capture);
      return;
    }
    List<String> found = compare(capture);
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!found.isEmpty() && isRetryable(capture, found) && System.nanoTime() < deadline) {
      found = compare(capture);
    }
    if (found.isEmpty()) {
      matched.add(capture.name());
    } else {
      differences.put(capture.name(), found);
    }
  }

  private void exclude(Capture capture, String reason) throws IOException, InterruptedException {
    excluded.put(capture.name(), reason);
    if (reason.equals(EXPECT_REJECTION)) {
      CaptureComparator.Outcome rejection = replay.run(capture);
      long deadline = System.nanoTime() + timeout.toNanos();
      while (!rejection.stderr().contains(" yet") && System.nanoTime() < deadline) {
        rejection = replay.run(capture);
      }
      if (rejection.exitCode() == 0 || !rejection.stderr().contains(" yet")) {
        differences.put(
            capture.name(),
            List.of("expected a 'not supported yet' error, but got: " + rejection.stderr()));
      }
    }
  }

  /**
   * Runs a slow capture only for its side effects. Many are slow because they wait for convergence,
   * so they are run in detached mode.
   */
  private void applyEffectOnly(Capture capture) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(capture.command());
    if (setup.replacementSteps().containsKey(capture.name())) {
      prepare(setup.replacementSteps().get(capture.name()));
      return;
    }
    String subcommand = String.join(" ", arguments.subList(1, Math.min(3, arguments.size())));
    if (BLOCKING_COMMANDS.contains(subcommand)) {
      arguments.add(3, "-d");
    }
    if (capture.exitCode() == 0
        && (MEMBERSHIP_COMMANDS.contains(subcommand) || BLOCKING_COMMANDS.contains(subcommand))) {
      replay.docker(capture.host(), arguments, capture.stdin());
    }
  }

  private List<String> compare(Capture capture) throws IOException, InterruptedException {
    try {
      return comparator.compare(capture, replay.run(capture));
    } catch (TestBedException e) {
      return List.of(String.valueOf(e.getMessage()));
    }
  }

  private boolean isRetryable(Capture capture, List<String> found) {
    // The object changed after the command read it. A user would also retry in this case.
    boolean staleVersion = found.stream().anyMatch(line -> line.endsWith("update out of sequence"));
    return (staleVersion || isReadOnly(capture)) && !accepted.contains(capture.name());
  }

  private static boolean isReadOnly(Capture capture) {
    return capture.exchanges().stream()
        .allMatch(exchange -> List.of("GET", "HEAD").contains(exchange.method()));
  }

  private void prepare(List<ReplaySetup.Step> steps) throws IOException, InterruptedException {
    for (ReplaySetup.Step step : steps) {
      if (step.kind() == '-') {
        if (step.command().equals("restart")) {
          replay.restartDaemon(step.host());
        } else {
          replay.host(step.host()).killHard();
        }
        continue;
      }
      String command = step.command().replace("FILES", replay.files().toString());
      ExecResult result =
          step.kind() == '$'
              ? replay.docker(step.host(), parseArguments(command), "")
              : replay.host(step.host()).exec("sh", "-c", command);
      if (!result.succeeded()) {
        System.err.printf(
            "setup step failed: %s%n", result.command() + " " + result.stdout() + result.stderr());
      }
    }
  }

  /**
   * Splits a command into docker arguments. An argument that contains spaces must be in double
   * quotes.
   */
  static List<String> parseArguments(String command) {
    List<String> arguments = new ArrayList<>(List.of("docker"));
    String[] parts = command.split("\"");
    for (int i = 0; i < parts.length; i++) {
      arguments.addAll(
          i % 2 == 1 ? List.of(parts[i]) : Arrays.asList(parts[i].strip().split(" +")));
    }
    return arguments;
  }

  Map<String, List<String>> differences() {
    return differences;
  }

  /** Returns the reasons why captures were not compared, by capture name. */
  Map<String, String> excluded() {
    return excluded;
  }

  List<String> matched() {
    return matched;
  }
}
