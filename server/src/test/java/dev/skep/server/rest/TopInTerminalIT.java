package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.Skep;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code skep top} in a tmux terminal against an in-memory manager. */
class TopInTerminalIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Path directory;

  private int sessionCount;
  private final CliFixture cli;

  TopInTerminalIT(@TempDir Path directory) {
    this.directory = directory;
    this.cli = new CliFixture(directory);
  }

  @BeforeEach
  void start() throws IOException {
    Prerequisites.ensureForTerminals();
    cli.write(
        "s.yml",
        """
        services:
          web: {image: 'web:1', deploy: {replicas: 2}}
          db: {image: 'db:1'}
        """);
    cli.runOk("apply", "-f", "s.yml", "-s", "shop", "--wait");
    // The script prints the exit code and saves the terminal settings before and after the run.
    cli.write(
        "run.sh",
        """
        cd %s
        stty -g >before
        sh -c 'echo $$ >pid; exec %s -cp "%s" -XX:TieredStopAtLevel=1 \\
          --enable-native-access=ALL-UNNAMED %s top --socket skep.sock 2>errors'
        echo "exited with $?"
        stty -g >ending
        mv ending after
        exec sleep 600
        """
            .formatted(
                directory,
                Path.of(System.getProperty("java.home"), "bin", "java"),
                System.getProperty("java.class.path"),
                Skep.class.getName()));
  }

  @AfterEach
  void stop() {
    Command.of("tmux", "-S", tmuxSocket(), "kill-server").run();
    cli.close();
  }

  /**
   * Returns the socket path of the current tmux server. Each server gets its own path, because an
   * old server may delete its socket after the next one has started.
   */
  private String tmuxSocket() {
    return directory + "/tmux-" + sessionCount;
  }

  private String tmux(String... arguments) {
    return Command.of(List.of("tmux", "-S", tmuxSocket()), arguments).run().orThrow().stdout();
  }

  private void open(int columns, int rows) {
    sessionCount++;
    tmux(
        "-f",
        "/dev/null",
        "new-session",
        "-d",
        "-x",
        "" + columns,
        "-y",
        "" + rows,
        "sh",
        directory + "/run.sh");
  }

  private String awaitOnScreen(String text) {
    boolean shown = Wait.until(TIMEOUT, () -> tmux("capture-pane", "-p").contains(text));
    String screen = tmux("capture-pane", "-p");
    assertThat(shown).as("'%s' on the screen:\n%s", text, screen).isTrue();
    return screen;
  }

  private void press(String... keys) {
    for (String key : keys) {
      tmux("send-keys", key);
    }
  }

  /**
   * Asserts that the main screen, the cursor, line wrapping and the terminal settings have been
   * restored.
   */
  private void assertTerminalRestored() throws IOException {
    assertThat(tmux("display-message", "-p", "#{alternate_on} #{cursor_flag} #{wrap_flag}").strip())
        .isEqualTo("0 1 1");
    assertThat(Wait.until(TIMEOUT, () -> Files.exists(directory.resolve("after")))).isTrue();
    assertThat(directory.resolve("after")).hasSameTextualContentAs(directory.resolve("before"));
    assertThat(directory.resolve("errors")).isEmptyFile();
  }

  @Test
  void showsUsageAndSupportsFilterLogsAndResize() throws IOException {
    open(80, 24);
    assertThat(awaitOnScreen("shop_web"))
        .contains("node-1", "cpu 1.00 of 4", "RESTARTS\n", "Enter logs  q quit");
    press("/", "d", "b", "Enter");
    assertThat(awaitOnScreen("filter: *db*")).contains("shop_db").doesNotContain("shop_web");
    press("l");
    awaitOnScreen("Logs of shop_db");
    press("Escape");
    awaitOnScreen("filter: *db*");
    press("Escape");
    awaitOnScreen("shop_web");

    tmux("resize-window", "-x", "200", "-y", "50");
    assertThat(Wait.until(TIMEOUT, () -> screenLines() == 50)).isTrue();

    press("q");
    awaitOnScreen("exited with 0");
    assertTerminalRestored();
  }

  /**
   * Returns the screen height, based on the position of the key hints, which are always on the last
   * line.
   */
  private long screenLines() {
    String[] lines = tmux("capture-pane", "-p").split("\n", -1);
    for (int i = 0; i < lines.length; i++) {
      if (lines[i].contains("q quit")) {
        return i + 1L;
      }
    }
    return 0;
  }

  @Test
  void restoresTerminalAfterCtrlCAndSigterm() throws IOException {
    open(200, 50);
    awaitOnScreen("shop_web");
    press("C-c");
    awaitOnScreen("exited with 0");
    assertTerminalRestored();
    tmux("kill-server");
    Files.delete(directory.resolve("after"));

    open(80, 24);
    awaitOnScreen("shop_web");
    Command.of("kill", Files.readString(directory.resolve("pid")).strip()).run().orThrow();
    awaitOnScreen("exited with 143");
    assertTerminalRestored();
  }
}
