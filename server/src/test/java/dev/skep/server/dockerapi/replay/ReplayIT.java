package dev.skep.server.dockerapi.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.skep.server.SkepdCommand;
import dev.skep.testbed.Engines;
import dev.skep.testbed.process.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the real docker CLI against skep and checks that the results match those captured from a
 * real engine. By default, only the fast captures of the first part are replayed. {@code
 * -Dskep.replay.all=true} replays all of them.
 */
class ReplayIT {
  private static final boolean ALL = Boolean.getBoolean("skep.replay.all");

  /** Timeout for retrying each capture. It expires only if the replay differs from the capture. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * Maximum percentage of captures with an accepted difference. Each one is listed with its reason
   * in {@code accepted.txt}.
   */
  private static final int MAX_ACCEPTED_PERCENT = 3;

  /**
   * The replay is split into parts, and this list names the first capture of each. Each part runs
   * on its own three hosts.
   */
  private static final List<String> PARTS =
      List.of("noswarm-info", "network-create-overlay", "node-demote-again");

  private static final int PARALLEL_PARTS = ALL ? 2 : 1;
  private static final int HOSTS = 3;

  @TempDir static Path directory;

  private static List<Capture> captures = List.of();
  private static Optional<ReplayTestBed> bed = Optional.empty();

  @BeforeAll
  static void start() throws IOException {
    // The captures include encrypted networks, which need WireGuard.
    Prerequisites.ensureForNetworks();
    assumeTrue(
        Engines.configuredOr(Engines.NEWEST) == Engines.NEWEST,
        "older versions of the docker CLI do not print what the captures contain");
    Prerequisites.requireRoot("a test bed");
    captures = Capture.readAll();
    bed =
        Optional.of(
            ReplayTestBed.start(
                directory.resolve("b"), PARALLEL_PARTS * HOSTS, SkepdCommand.commandLine()));
  }

  @AfterAll
  static void stop() throws IOException {
    if (bed.isPresent()) {
      bed.get().close();
    }
  }

  @Test
  void responsesMatchDockerEngineCaptures() throws Exception {
    List<ReplayRunner> completed = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<ReplayRunner>> parts = new ArrayList<>();
      for (int part = 0; part < PARALLEL_PARTS; part++) {
        parts.add(threads.submit(part(part, part * HOSTS)));
      }
      for (Future<ReplayRunner> part : parts) {
        completed.add(part.get());
      }
    }
    if (ALL) {
      completed.add(part(2, HOSTS).call());
    }
    Report report = Report.of(completed, ReplaySetup.readTable("accepted.txt"));
    System.out.println(report.text());

    assertThat(report.unexpected()).as(report.text()).isEmpty();
    assertThat(report.accepted().size() * 100)
        .as("accepted differences")
        .isLessThanOrEqualTo(MAX_ACCEPTED_PERCENT * captures.size());
  }

  private static Callable<ReplayRunner> part(int number, int hostOffset) {
    return () -> {
      Path files = Files.createDirectories(directory.resolve("files-" + number));
      ReplayRunner.writeFiles(files);
      Replay replay = new Replay(bed.orElseThrow(), hostOffset, files, captures);
      ReplayRunner runner = new ReplayRunner(replay, new CaptureComparator(captures), ALL, TIMEOUT);
      for (Capture capture : capturesOfPart(number)) {
        runner.play(capture);
      }
      return runner;
    };
  }

  private static List<Capture> capturesOfPart(int part) {
    List<String> names = captures.stream().map(Capture::name).toList();
    int end = part + 1 < PARTS.size() ? names.indexOf(PARTS.get(part + 1)) : names.size();
    return captures.subList(part == 0 ? 0 : names.indexOf(PARTS.get(part)), end);
  }

  /**
   * The results of a replay.
   *
   * @param matched the number of captures that matched
   * @param accepted the reasons for accepted differences that occurred, by capture name
   * @param unexpected all other differences, by capture name
   * @param excluded the reasons why captures were not compared, by capture name
   */
  private record Report(
      int matched,
      Map<String, String> accepted,
      Map<String, List<String>> unexpected,
      Map<String, String> excluded) {
    static Report of(List<ReplayRunner> runners, Map<String, String> reasons) {
      Map<String, String> accepted = new java.util.TreeMap<>();
      Map<String, List<String>> unexpected = new java.util.TreeMap<>();
      Map<String, String> excluded = new java.util.TreeMap<>();
      for (ReplayRunner runner : runners) {
        excluded.putAll(runner.excluded());
        runner
            .differences()
            .forEach((name, found) -> {
              if (reasons.containsKey(name)) {
                accepted.put(name, reasons.get(name));
              } else {
                unexpected.put(name, found);
              }
            });
      }
      return new Report(
          runners.stream().mapToInt(runner -> runner.matched().size()).sum(),
          accepted,
          unexpected,
          excluded);
    }

    String text() {
      StringBuilder text = new StringBuilder();
      unexpected.forEach((name, found) -> {
        text.append("\n── ").append(name);
        found.forEach(line -> text.append("\n   ").append(line));
      });
      accepted.forEach((name, reason) ->
          text.append("\naccepted difference: ").append(name).append(": ").append(reason));
      return text.append(
              ("\nDocker Engine captures: %d matched, %d with an accepted"
                      + " difference, %d different, %d excluded")
                  .formatted(matched, accepted.size(), unexpected.size(), excluded.size()))
          .toString();
    }
  }
}
