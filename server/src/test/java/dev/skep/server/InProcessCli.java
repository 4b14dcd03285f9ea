package dev.skep.server;

import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import dev.skep.testbed.process.ExecResult;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Runs the CLI in the test's own process. Starting a separate process costs about a second of CPU
 * time, which is too slow for tests that poll for a condition. Commands run {@linkplain #detached
 * detached}.
 *
 * @param directory the working directory
 * @param environment the complete set of environment variables
 * @param clock the CLI's source of the current time
 * @param sleeper the function with which the CLI waits between polls
 */
public record InProcessCli(
    Path directory,
    Map<String, String> environment,
    InstantSource clock,
    Invocation.Sleeper sleeper) {
  /** Creates a CLI that waits in real time. */
  public InProcessCli(Path directory, Map<String, String> environment) {
    this(directory, environment, InstantSource.system(), Thread::sleep);
  }

  /**
   * Adds {@code --detach} to the commands that also have {@code --wait}. Most tests act while a
   * change is in progress, or wait for a different condition.
   */
  public static String[] detached(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    Stream.of("apply", "stack rollback", "rollback stack", "job run", "backup run")
        .map(command -> List.of(command.split(" ")))
        .filter(command -> Collections.indexOfSubList(all, command) == 0)
        .findFirst()
        .ifPresent(command -> all.add(command.size(), "--detach"));
    return all.toArray(String[]::new);
  }

  /** Runs a command and returns its output and exit code. */
  public ExecResult run(String... arguments) {
    return run(InputStream.nullInputStream(), arguments);
  }

  /** Runs a command with the given standard input and returns its output and exit code. */
  public ExecResult run(InputStream input, String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int code =
        RootCommand.run(
            new Invocation(
                input,
                new PrintStream(out, false, StandardCharsets.UTF_8),
                new PrintStream(err, false, StandardCharsets.UTF_8),
                false,
                environment,
                directory.toAbsolutePath(),
                clock,
                sleeper,
                action -> () -> {}),
            detached(arguments));
    return new ExecResult(
        List.of(arguments),
        code,
        out.toString(StandardCharsets.UTF_8),
        err.toString(StandardCharsets.UTF_8));
  }
}
