package dev.skep.testbed.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A process that can outlive its parent. It runs in its own session, so it does not receive
 * terminal signals.
 *
 * <p>The test bed's scripts first print their own /proc/self/stat line, so the actual process can
 * be identified even if it was started through several launchers.
 *
 * @param process the process that printed the line
 * @param launcher the outermost launcher process, which exits last
 * @param outer the launcher as a child process of this JVM; its standard input stays open while
 *     this reference is held
 */
public record DetachedProcess(ProcessIdentity process, ProcessIdentity launcher, Process outer) {
  /** The standard input of the launched process. */
  public enum Input {
    NONE,
    /** A pipe from this JVM, which closes when this JVM exits. */
    PARENT_PIPE
  }

  /**
   * Starts a command and waits for it to print its /proc/self/stat line.
   *
   * @param log the file to which its standard error is appended
   * @throws TestBedException if the command exits before identifying itself; the message includes
   *     the last lines of the log
   */
  public static DetachedProcess start(
      List<String> command, Map<String, String> environment, Input input, Path log) {
    List<String> commandLine = new ArrayList<>(List.of("setsid"));
    commandLine.addAll(command);
    ProcessBuilder builder = Command.of(commandLine).withEnvironment(environment).processBuilder();
    try {
      Files.createDirectories(log.toAbsolutePath().getParent());
      builder.redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
      Process outer = builder.start();
      ProcessIdentity launcher =
          ProcessIdentity.of(outer.pid())
              .orElseThrow(() -> new TestBedException(failure(command, log)));
      if (input == Input.NONE) {
        outer.getOutputStream().close();
      }
      try (BufferedReader lines = reader(outer.getInputStream())) {
        String line = lines.readLine();
        if (line == null) {
          throw new TestBedException(failure(command, log));
        }
        return new DetachedProcess(
            ProcessIdentity.ofStat(line, launcher.bootId()), launcher, outer);
      }
    } catch (IOException e) {
      throw new TestBedException(
          "cannot start `%s`: %s".formatted(command.getFirst(), e.getMessage()), e);
    }
  }

  private static BufferedReader reader(InputStream stream) {
    return new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8));
  }

  private static String failure(List<String> command, Path log) {
    return "`%s` exited immediately; last lines of %s: %s"
        .formatted(command.getFirst(), log, LogTail.of(log, 5));
  }
}
