package dev.skep.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.client.ScriptedDaemon;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.SimulatedWaits;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that {@code skep run} reports success only for a complete run, and always removes its
 * task.
 */
class RunCommandTest {
  private static void setTask(
      ScriptedDaemon daemon, String desired, String state, String container) {
    daemon.json(
        "GET /services/j/tasks",
        200,
        "[{'id':'t','desired':'%s','state':'%s','containerId':'%s'}]"
            .formatted(desired, state, container)
            .replace('\'', '"'));
  }

  @ParameterizedTest
  @CsvSource({"true, POST /tasks/t/kill", "false, GET /tasks/t/process"})
  void commandWithUnfinishedInputDoesNotOutliveATimeout(
      boolean ignoresSignal, String request, @TempDir Path directory) throws IOException {
    try (ScriptedDaemon daemon = new ScriptedDaemon(directory.resolve("s"));
        PipedOutputStream producer = new PipedOutputStream()) {
      daemon
          .json("POST /services/web/run", 200, "{\"changes\":[{\"id\":\"j\"}]}")
          .raw("POST /tasks/t/process/attach", "HTTP/1.1 200 OK\r\n\r\n")
          .json("POST /tasks/t/start", 200, "{}")
          .json("GET /tasks/t/process", 200, "{\"running\":" + ignoresSignal + "}")
          .json("POST /tasks/t/kill", 200, "{}")
          .json("DELETE /services/j", 200, "{}");
      setTask(daemon, "ready", "ready", "c");
      SimulatedWaits waits = new SimulatedWaits();
      Invocation base =
          waits.invocation(
              Map.of(Invocation.SOCKET_VARIABLE, daemon.socket().toString()), directory);
      Invocation invocation =
          new Invocation(
              new PipedInputStream(producer),
              base.out(),
              base.err(),
              false,
              base.environment(),
              directory,
              base.clock(),
              waits::advance,
              base.interrupts());

      assertThat(RootCommand.run(invocation, "run", "--timeout=1s", "web"))
          .as(waits::err)
          .isEqualTo(3);

      assertThat(daemon.requests())
          .containsSubsequence(
              "POST /tasks/t/process/attach?framed=true", "DELETE /services/j", request);
      assertThat(daemon.requests().contains("POST /tasks/t/kill")).isEqualTo(ignoresSignal);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "complete, complete, c, false, 0, ''",
    "complete, complete, c, true, 4, output may be incomplete",
    "complete, complete, recreated, false, 4, output may be incomplete",
    "complete, failed, c, false, 3, did not finish",
    "shutdown, running, c, false, 3, lost its node",
    "complete, running, c, true, 3, timed out"
  })
  void reportsTheOutcome(
      String desired,
      String state,
      String container,
      boolean outlivesStream,
      int exitCode,
      String message,
      @TempDir Path directory)
      throws IOException {
    try (ScriptedDaemon daemon = new ScriptedDaemon(directory.resolve("s"))) {
      daemon
          .json("POST /services/web/run", 200, "{\"changes\":[{\"id\":\"j\"}]}")
          .raw("POST /tasks/t/process/attach", "HTTP/1.1 200 OK\r\n\r\n")
          .json("POST /tasks/t/start", 200, "{}")
          .json("GET /tasks/t/process", 200, "{\"running\":" + outlivesStream + "}")
          .json("DELETE /services/j", 200, "{}");
      setTask(daemon, "ready", "ready", "c");
      SimulatedWaits waits = new SimulatedWaits();
      Invocation base =
          waits.invocation(
              Map.of(Invocation.SOCKET_VARIABLE, daemon.socket().toString()), directory);
      Invocation.Sleeper endsTask =
          delay -> {
            waits.advance(delay);
            setTask(daemon, desired, state, container);
          };
      Invocation invocation =
          new Invocation(
              base.in(),
              base.out(),
              base.err(),
              false,
              base.environment(),
              directory,
              base.clock(),
              endsTask,
              base.interrupts());

      assertThat(
              RootCommand.run(
                  invocation, "run --rm -T --interactive=false --timeout=1s web ls -l".split(" ")))
          .as(waits::err)
          .isEqualTo(exitCode);
      assertThat(waits.err()).contains(message);
      assertThat(daemon.requests())
          .anyMatch(request -> request.contains("[\"ls\",\"-l\"],\"input\":false"))
          .containsSubsequence(
              "POST /tasks/t/process/attach?framed=false",
              "POST /tasks/t/start",
              "DELETE /services/j");
    }
  }
}
