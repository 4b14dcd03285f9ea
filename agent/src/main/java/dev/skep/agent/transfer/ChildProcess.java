package dev.skep.agent.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A running program of a transfer, with the first lines of its error output. */
final class ChildProcess implements AutoCloseable {
  private static final int MAX_ERROR_CHARACTERS = 600;

  /** After SIGTERM, rsync needs half a second to save a partial file. */
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  private final Process process;
  private final Thread errorReader;
  private volatile String errors = "";

  /**
   * Starts reading the error output.
   *
   * @param isError called for each line; returns whether to keep it for {@link #errors}
   */
  ChildProcess(Process process, Predicate<String> isError) {
    this.process = process;
    this.errorReader =
        Thread.ofPlatform().daemon().name("skep-transfer-log").start(() -> readErrors(isError));
  }

  private void readErrors(Predicate<String> isError) {
    try (BufferedReader reader =
        new BufferedReader(new InputStreamReader(process.getErrorStream(), UTF_8))) {
      StringJoiner kept = new StringJoiner("; ");
      // A compromised peer can make rsync print a line of any length.
      StringBuilder line = new StringBuilder();
      for (int next = reader.read(); next >= 0; next = reader.read()) {
        if (next != '\n' && next != '\r') {
          if (line.length() == 2 * MAX_ERROR_CHARACTERS) {
            line.delete(MAX_ERROR_CHARACTERS / 2, MAX_ERROR_CHARACTERS);
          }
          line.append((char) next);
        } else if (!line.isEmpty()) {
          if (isError.test(line.toString()) && errors.length() < MAX_ERROR_CHARACTERS) {
            kept.add(line);
            errors = kept.toString();
          }
          line.setLength(0);
        }
      }
    } catch (IOException _) {
      // The process was killed.
    }
  }

  Process process() {
    return process;
  }

  /** Waits for the program and its error output to end, and returns the exit code. */
  int await() throws InterruptedException {
    int code = process.waitFor();
    errorReader.join();
    return code;
  }

  /** Returns the error output, or an empty string. */
  String errors() {
    return errors;
  }

  /** Returns an exception that describes the failure of the program, which must have ended. */
  IOException failure(String action) {
    return new IOException(
        "cannot %s: %s"
            .formatted(action, errors.isEmpty() ? "exit code " + process.exitValue() : errors));
  }

  /** Stops the program and its descendants if it is still running. */
  @Override
  public void close() {
    if (!process.isAlive()) {
      return;
    }
    List<ProcessHandle> all =
        Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
    all.forEach(ProcessHandle::destroy);
    try {
      process.waitFor(STOP_TIMEOUT);
      all.forEach(ProcessHandle::destroyForcibly);
      process.waitFor(STOP_TIMEOUT);
    } catch (InterruptedException e) {
      all.forEach(ProcessHandle::destroyForcibly);
      Thread.currentThread().interrupt();
    }
  }
}
