package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.SkepLauncher;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.Wait;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Presses the Tab key in real shells that have loaded the output of {@code skep completion}. */
class ShellCompletionIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Path directory;
  private final CliFixture cli;

  ShellCompletionIT(@TempDir Path directory) {
    this.directory = directory;
    this.cli = new CliFixture(directory);
  }

  @AfterEach
  void stop() {
    Command.of("tmux", "-S", directory + "/tmux", "kill-server").run();
    cli.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '@',
      textBlock =
          """
          bash --norc @ source <(skep completion bash)
          zsh -f      @ autoload compinit; compinit -u -D; source <(skep completion zsh)
          fish -N     @ set -g fish_autosuggestion_enabled 0; skep completion fish | source
          """)
  void completesCommandsOptionsObjectNamesAndFiles(String shell, String setup) throws IOException {
    Prerequisites.ensureForShells();
    cli.write("production.yml", "services: {web: {image: 'web:1'}}");
    cli.write("my stack.yml", "");
    cli.runOk("apply", "-f", "production.yml", "-s", "shop");
    Path bin = SkepLauncher.install(directory, directory.resolve("skep.sock"));
    String start = "cd %s; HOME=$PWD PATH=%s:$PATH exec %s".formatted(directory, bin, shell);
    tmux("-f", "/dev/null", "new-session", "-d", "-x", "200", "sh", "-c", start);
    // The quotes keep the echoed command line from matching.
    tmux("send-keys", setup + "; echo loa''ded", "Enter");
    awaitOnScreen("loaded");

    assertCompletes("skep servi", "skep service ");
    assertCompletes("skep service ps sh", "skep service ps shop_web ");
    assertCompletes("skep service scale sh", "skep service scale shop_web=");
    assertCompletes("skep node update --availability=dr", "skep node update --availability=drain ");
    assertCompletes("skep apply -f prod", "skep apply -f production.yml ");
    assertCompletes("skep apply -f my\\ s", "skep apply -f my\\ stack.yml ");
    assertCompletes("skep service ps 'sh", "skep service ps 'shop_web' ");
    assertCompletes("~/bin/skep stac", "~/bin/skep stack ");
  }

  /** Types a marker after the Tab key, which shows whether the shell has appended a space. */
  private void assertCompletes(String typed, String expected) {
    tmux("send-keys", "C-u", typed, "Tab", "marker");
    awaitOnScreen(expected + "marker");
  }

  private void awaitOnScreen(String text) {
    Wait.until(TIMEOUT, () -> tmux("capture-pane", "-p").contains(text));
    assertThat(tmux("capture-pane", "-p")).contains(text);
  }

  private String tmux(String... arguments) {
    return Command.of(List.of("tmux", "-S", directory + "/tmux"), arguments)
        .run()
        .orThrow()
        .stdout();
  }
}
