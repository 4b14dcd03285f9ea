package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.Skep;
import dev.skep.server.InProcessCli;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.Wait;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the prompt of {@code skep swarm unlock} in a tmux terminal against a real daemon. */
class UnlockPromptIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** Runs the command three times, and reports whether it has restored the terminal settings. */
  private static final String SCRIPT =
      """
      trap : INT
      before=$(stty -g)
      for attempt in 1 2 3; do
        echo "attempt $attempt"
        %s -cp "%s" -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED \\
          %s swarm unlock --socket %s
        code=$?
        [ "$(stty -g)" = "$before" ] && echo "exited with $code" || echo "terminal was changed"
      done
      echo finished
      exec sleep 600
      """;

  private final Path directory;
  private final InProcessCli cli;

  UnlockPromptIT(@TempDir Path directory) {
    this.directory = directory;
    this.cli =
        new InProcessCli(directory, Map.of("SKEP_SOCKET", directory.resolve("s").toString()));
  }

  @AfterEach
  void closeTerminal() {
    Command.of("tmux", "-S", directory + "/tmux", "kill-server").run();
  }

  @Test
  void hidesTheKeyAndRestoresTheTerminal() throws IOException {
    Prerequisites.ensureForTerminals();
    try (SkepdProcess daemon = SkepdProcess.launch(directory)) {
      String key = lock(daemon);
      openTerminal();

      typeAtPrompt(1, "SWMKEY-1-", "C-c");
      typeAtPrompt(2, "SWMKEY-1-" + "A".repeat(43), "Enter");
      typeAtPrompt(3, key, "Enter");

      assertThat(awaitOnScreen("finished"))
          .containsSubsequence("exited with 130", "invalid key provided", "\nexited with 0")
          .doesNotContain("SWMKEY", "terminal was changed");
      assertThat(skep("info").stdout()).doesNotContain("Swarm: locked");
      assertThat(skep("swarm ca --recover").stdout()).contains("for 10 minutes");
    }
  }

  /** Restarts a new manager with autolock, and returns its unlock key. */
  private String lock(SkepdProcess daemon) throws IOException {
    assertThat(Wait.until(TIMEOUT, daemon::isReady)).isTrue();
    daemon.init();
    skep("swarm update --autolock");
    String key = skep("swarm unlock-key -q").text();
    daemon.kill();
    daemon.restart();
    assertThat(Wait.until(TIMEOUT, daemon::isReady)).isTrue();
    return key;
  }

  private void openTerminal() throws IOException {
    Path script = directory.resolve("run.sh");
    Files.writeString(
        script,
        SCRIPT.formatted(
            Path.of(System.getProperty("java.home"), "bin", "java"),
            System.getProperty("java.class.path"),
            Skep.class.getName(),
            directory.resolve("s")));
    tmux("-f", "/dev/null", "new-session", "-d", "-x", "200", "-y", "50", "sh", script.toString());
  }

  private void typeAtPrompt(int attempt, String text, String lastKey) {
    awaitOnScreen("attempt " + attempt + "\nEnter unlock key:");
    tmux("send-keys", text, lastKey);
  }

  private String awaitOnScreen(String text) {
    boolean shown = Wait.until(TIMEOUT, () -> tmux("capture-pane", "-p").contains(text));
    String screen = tmux("capture-pane", "-p");
    assertThat(shown).as("'%s' on the screen:\n%s", text, screen).isTrue();
    return screen;
  }

  private String tmux(String... arguments) {
    return Command.of(List.of("tmux", "-S", directory + "/tmux"), arguments)
        .run()
        .orThrow()
        .stdout();
  }

  private ExecResult skep(String command) {
    return cli.run(new ByteArrayInputStream(new byte[0]), command.split(" ")).orThrow();
  }
}
