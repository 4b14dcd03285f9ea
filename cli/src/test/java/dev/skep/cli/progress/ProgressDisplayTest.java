package dev.skep.cli.progress;

import static dev.skep.cli.progress.ProgressSamples.service;
import static dev.skep.cli.progress.ProgressSamples.with;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.rest.ProgressView;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ProgressDisplayTest {
  private static final ProgressView RUNNING =
      service("web", ProgressView.DONE, "running", "node-1");
  private static final ProgressView STARTING =
      service("web", ProgressView.STARTING, "starting", "");

  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private final TerminalDisplay terminal =
      new TerminalDisplay(new PrintStream(output, false, StandardCharsets.UTF_8));

  private static List<String> lines(Map<String, Object> components) {
    return ProgressFormatter.format(with(STARTING, components), "", "", _ -> true);
  }

  private String output() {
    return output.toString(StandardCharsets.UTF_8);
  }

  @Test
  void showsRollbackAndItsReason() {
    assertThat(lines(Map.of("rollback", "manually requested rollback")))
        .containsExactly(
            "rollback: manually requested rollback",
            "overall progress: rolling back update: 0 out of 1 tasks",
            "1/1: starting");
  }

  @Test
  void showsWaitReasonInsteadOfSlots() {
    assertThat(lines(Map.of("waitingOn", "update: waiting for service db")))
        .containsExactly("overall progress: 0 out of 1 tasks", "update: waiting for service db");
  }

  @Test
  void showsCompletionsOfJob() {
    assertThat(lines(Map.of("job", true, "done", 3, "total", 4, "slots", List.of())))
        .containsExactly("job progress: 3 out of 4 complete");
  }

  @Test
  void showsMissingSlotAsEmpty() {
    assertThat(lines(Map.of("slots", List.of(new ProgressView.Slot("1/1", "", "")))))
        .endsWith("1/1:");
  }

  private static ProgressView inState(String name, String state, String detail) {
    return service(name, ProgressView.STARTING, state, detail);
  }

  @Test
  void pipeGetsOneLineForEachChange() {
    PlainDisplay pipe = new PlainDisplay(new PrintStream(output, false, StandardCharsets.UTF_8));
    ProgressView db = service("db", ProgressView.DONE, "running", "node-2");
    pipe.show(List.of(inState("db", "", ""), inState("web", "", "")), "");
    pipe.show(List.of(inState("db", "new", ""), inState("web", "pending", "no suitable node")), "");
    for (String state :
        List.of("pending", "assigned", "accepted", "preparing", "preparing", "ready")) {
      pipe.show(List.of(db, inState("web", state, "")), "");
    }
    for (int seconds = 5; seconds > 0; seconds--) {
      pipe.showVerifying(List.of(db, RUNNING), Duration.ofSeconds(seconds));
    }

    assertThat(output())
        .isEqualTo(
            """
            db: overall progress: 0 out of 1 tasks
            web: overall progress: 0 out of 1 tasks
            web: 1/1: pending   no suitable node
            db: overall progress: 1 out of 1 tasks
            db: 1/1: running   node-2
            web: 1/1: preparing
            web: overall progress: 1 out of 1 tasks
            web: 1/1: running   node-1
            verify: Waiting 5 seconds to verify that tasks are stable...
            """);
  }

  @Test
  void redrawsTerminalInPlace() {
    terminal.show(List.of(STARTING), "");
    output.reset();
    terminal.show(List.of(RUNNING), ProgressFormatter.verifying(Duration.ofSeconds(5)));
    assertThat(output())
        .isEqualTo(
            "\u001b[?7l\u001b[2A"
                + "\r\u001b[2Koverall progress: 1 out of 1 tasks\n"
                + "\r\u001b[2K1/1: running   node-1\n"
                + "\r\u001b[2Kverify: Waiting 5 seconds to verify that tasks are stable...\n"
                + "\u001b[?7h");
    output.reset();
    terminal.show(List.of(RUNNING), "");
    assertThat(output())
        .startsWith("\u001b[?7l\u001b[3A")
        .endsWith("\r\u001b[2K\n\u001b[1A\u001b[?7h");
  }

  @Test
  void doesNotOverwriteTextThatFollowsClosedOutput() {
    terminal.show(List.of(STARTING), "");
    terminal.close();
    output.reset();
    terminal.show(List.of(RUNNING), "");
    assertThat(output()).startsWith("\u001b[?7l\r");
  }
}
