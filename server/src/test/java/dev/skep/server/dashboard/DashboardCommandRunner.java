package dev.skep.server.dashboard;

import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

/**
 * Runs {@code skep dashboard} inside the test process. As in normal use, the command runs until the
 * process exits.
 */
public final class DashboardCommandRunner {
  private final PipedOutputStream stdin = new PipedOutputStream();
  private final BufferedReader links;

  /**
   * Starts the command.
   *
   * @param socket the manager's API socket
   */
  public DashboardCommandRunner(Path socket) throws IOException {
    this(Map.of("SKEP_SOCKET", socket.toString()));
  }

  /** Starts the command with the environment variables that select its daemon. */
  public DashboardCommandRunner(Map<String, String> environment) throws IOException {
    PipedInputStream input = new PipedInputStream(stdin);
    PipedOutputStream output = new PipedOutputStream();
    links =
        new BufferedReader(
            new InputStreamReader(new PipedInputStream(output), StandardCharsets.UTF_8));
    Invocation invocation =
        new Invocation(
            input,
            new PrintStream(output, false, StandardCharsets.UTF_8),
            System.err,
            false,
            environment,
            Path.of("").toAbsolutePath(),
            InstantSource.system(),
            Thread::sleep,
            _ -> () -> {});
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          // If the command fails, a test that waits for a link must not hang.
          try (PrintStream _ = invocation.out()) {
            RootCommand.run(invocation, "dashboard", "--port", "0");
          }
        });
  }

  /** Returns the next dashboard URL that {@code skep dashboard} printed. */
  public String link() throws IOException {
    return links.readLine();
  }

  /** Sends Enter to {@code skep dashboard} to generate a new dashboard URL, and returns the URL. */
  String newLink() throws IOException {
    stdin.write('\n');
    stdin.flush();
    return links.readLine();
  }
}
