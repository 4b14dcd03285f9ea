package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.agent.logs.LogArchive;
import dev.skep.api.Id;
import dev.skep.api.wire.rest.NodeLog;
import dev.skep.server.ops.logs.LogTime;
import dev.skep.server.rest.CliFixture.CliResult;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that read the logs of removed containers. */
class CliArchivedLogsTest {
  private static final Instant START = Instant.parse("2025-12-31T23:00:00Z");

  private CliFixture cli;
  private LogArchive archive;
  private Id service;
  private String running;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    cli = new CliFixture(directory);
    cli.write(
        "s.yml", "services: {queue: {image: 'queue:1', deploy: {update_config: {monitor: 1ms}}}}");
    cli.runOk("apply", "-f", "s.yml", "-s", "shop", "--wait");
    archive = cli.manager().logArchive().orElseThrow();
    var state = cli.manager().store().state();
    service = state.serviceByName("shop_queue").orElseThrow().id();
    running = state.tasksOfService(service).findFirst().orElseThrow().id().toString();
    cli.containers().write(running, 1, 1, "recovered");
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private static String task(int run) {
    return new Id(9, run).toString();
  }

  /** Archives a run that started a number of seconds after the first, with one line per second. */
  private void archive(int run, int exitCode, String... lines) throws Exception {
    archive(run, exitCode, false, lines);
  }

  private void archive(int run, int exitCode, boolean truncated, String... lines) throws Exception {
    Instant start = START.plusSeconds(run);
    Buffer frames = Buffer.buffer();
    for (int i = 0; i < lines.length; i++) {
      String text =
          LogTime.format((start.getEpochSecond() + i) * 1_000_000_000) + " " + lines[i] + "\n";
      frames.appendInt(1 << 24).appendInt(text.length()).appendString(text);
    }
    archive.add(
        new NodeLog(
            "c" + run,
            task(run),
            "shop_queue.1",
            "shop_queue",
            service.toString(),
            "shop",
            start,
            start.plusSeconds(lines.length),
            true,
            truncated,
            "task: non-zero exit (" + exitCode + ")",
            ""),
        out -> {
          out.write(frames.getBytes());
          return true;
        });
  }

  /** Runs {@code skep logs}, and repeats it if a busy node did not list its archive in time. */
  private CliResult logs(String... arguments) {
    String[] command =
        Stream.concat(Stream.of("logs"), Stream.of(arguments)).toArray(String[]::new);
    return await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMinutes(2))
        .until(() -> cli.skep(command), result -> !result.err().contains("may be missing"));
  }

  private String logsOk(String... arguments) {
    CliResult result = logs(arguments);
    assertThat(result.code()).as(result.err()).isZero();
    return result.out();
  }

  private void removeStack(String... options) {
    cli.runOk(
        Stream.concat(Stream.of("stack", "rm", "shop"), Stream.of(options)).toArray(String[]::new));
    Polling.until(() -> cli.manager().store().state().stackByName("shop").isEmpty());
  }

  @Test
  void firstCrashIsFoundAfterFiftyRestartsAndTheRemovalOfTheStack() throws Exception {
    archive(0, 7, "cannot migrate");
    for (int run = 1; run <= 50; run++) {
      archive(run, 1, "stale lock " + run);
    }
    // The command omits the failures of a node that is slow to respond.
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(cli.runOk("describe", "service", "shop_queue"))
                .containsSubsequence(
                    "Earlier failure", "exit (7)", "cannot migrate", "exit (1)", "stale lock 1\n")
                .doesNotContain("stale lock 2"));
    assertThat(logsOk("--raw", "shop").lines())
        .hasSize(52)
        .startsWith("cannot migrate")
        .containsSequence(
            IntStream.rangeClosed(1, 50).mapToObj(run -> "stale lock " + run).toList())
        .endsWith("recovered");

    removeStack();

    assertThat(logsOk("--grep", "migr.te$", "shop"))
        .matches("shop_queue.1@node-. \\| cannot migrate\n");
    assertThat(cli.runOk("service", "logs", "--raw", task(0))).isEqualTo("cannot migrate\n");
  }

  @Test
  void timeRangeAndTailApplyToArchivedLogs() throws Exception {
    archive(0, 1, "a", "c", "e");
    archive(1, 1, "x");
    String second = START.plusSeconds(1).toString();

    assertThat(logsOk("--raw", "--tail=1", "shop")).isEqualTo("recovered\n");
    removeStack();
    assertThat(logsOk("--raw", "--since", second, "--until", second, "shop").lines())
        .containsExactlyInAnyOrder("c", "x");
    assertThat(logsOk("--raw", "--tail=1", "shop_queue")).isEqualTo("x\ne\n");
    assertThat(logsOk("--since=1s", "shop_queue")).isEmpty();
  }

  @Test
  void followedSearchReadsArchivedLogsFirst() throws Exception {
    archive(0, 1, "crashed", "other");
    String soon = Instant.now().plusSeconds(1).toString();

    assertThat(logsOk("-f", "--until", soon, "--raw", "--grep", "ed$", "shop").lines())
        .containsExactlyInAnyOrder("crashed", "recovered");
  }

  @Test
  void damagedLogIsReportedAndDoesNotAffectOthers() throws Exception {
    archive(0, 1, "lost");
    archive(1, 1, "intact");
    Path file = archive.find("c0").orElseThrow().file();
    byte[] content = Files.readAllBytes(file);
    Files.write(file, Arrays.copyOf(content, content.length / 2));

    CliResult result = logs("--raw", "shop");

    assertThat(result.out()).isEqualTo("intact\nrecovered\n");
    assertThat(result.code()).isEqualTo(1);
    assertThat(result.err())
        .contains("the archived log " + file + " is damaged", "the output is incomplete")
        .hasLineCount(2);

    CliResult search = logs("--raw", "--grep", "lost|intact", "shop");
    assertThat(search.code()).isEqualTo(1);
    assertThat(search.out()).isEqualTo("intact\n");
    assertThat(search.err()).contains("is damaged", "the search is incomplete");
  }

  @Test
  void truncatedLogIsNotAnError() throws Exception {
    archive(0, 1, true, "crashed");

    for (CliResult result :
        List.of(logs("--raw", "shop"), logs("--raw", "--grep", "crashed", "shop"))) {
      assertThat(result.out()).startsWith("crashed\n");
      assertThat(result.err()).contains("only the last lines").hasLineCount(1);
      assertThat(result.code()).isZero();
    }
  }

  @Test
  void deletedLogOfAnEndedTaskIsReportedAsMissing() {
    cli.runOk("service", "update", "--force", "shop_queue");
    Polling.until(() ->
        cli.manager()
            .store()
            .state()
            .tasksOfService(service)
            .anyMatch(it -> it.state().isTerminal()));
    cli.containers().remove(running);

    CliResult result = logs("shop");
    assertThat(result.code()).isZero();
    assertThat(result.err()).contains("(" + running + ") is missing");

    CliResult search = logs("--grep", "recovered", "shop");
    assertThat(search.code()).isEqualTo(1);
    assertThat(search.err()).contains("is missing", "the search is incomplete");
  }

  @Test
  void patternOverALimitIsAUsageError() {
    CliResult result = logs("--grep", "(a{999}){999}", "shop");

    assertThat(result.code()).isEqualTo(2);
    assertThat(result.err()).contains("--grep", "limit of 1000 instructions");
  }

  @Test
  void purgeDeletesTheLogs() throws Exception {
    archive(0, 1, "secret");

    removeStack("--purge");

    assertThat(archive.list()).isEmpty();
    assertThat(cli.skep("logs", "shop").err()).contains("no such stack");
  }

  @Test
  void nodeThatIsDownIsReported() throws Exception {
    removeStack();
    cli.manager().failNodeUntilDown(InMemoryManager.OTHER);

    assertThat(cli.skep("logs", "shop").err())
        .contains("archived logs on node-2 may be missing: the node is down");
  }

  @Test
  void archivedLogsAreReadWhileTheEnginesAreDown() throws Exception {
    cli.write(
        "s.yml",
        "services: {all: {image: 'all:1', deploy: {mode: global, update_config: {monitor: 1ms}}}}");
    cli.runOk("apply", "-f", "s.yml", "-s", "mon", "--wait");
    for (int run = 0; run < 20; run++) {
      archive(run, 1, "crash " + run);
    }
    cli.containers().stop();

    CliResult result = logs("--raw", "shop", "mon");

    assertThat(result.out().lines()).as(result.err()).hasSize(20);
    assertThat(result.err()).contains("the engine is down", "the output is incomplete");
    assertThat(result.code()).isEqualTo(1);
  }
}
