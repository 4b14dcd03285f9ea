package dev.skep.agent.docker.host;

import dev.skep.agent.runtime.NodeStorage.Size;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures a directory with find(1). Unlike the engine and Java's file API, it reports the blocks
 * that a sparse file really uses, and handles paths of any length.
 */
public final class DirectorySize {
  /** Enough for several million files. */
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  static final int BLOCK_BYTES = 512;
  private static final Logger LOG = LoggerFactory.getLogger(DirectorySize.class);

  private DirectorySize() {}

  /** Returns the size of a directory's files on its own file system. Blocks. */
  public static Size of(Path directory) {
    DoubleAdder blocks = new DoubleAdder();
    DoubleAdder inodes = new DoubleAdder();
    boolean complete =
        find(
            List.of(directory.toString(), "-xdev", "-printf", "%y %n %b\\n"),
            TIMEOUT,
            fields -> {
              // A file with several hard links is listed once for each.
              double links = fields[0].equals("d") ? 1 : Math.max(1, Long.parseLong(fields[1]));
              blocks.add(Long.parseLong(fields[2]) / links);
              inodes.add(1 / links);
            });
    return new Size(Math.round(blocks.sum()) * BLOCK_BYTES, Math.round(inodes.sum()), complete);
  }

  /**
   * Runs find(1), which must print three fields on each line. Blocks.
   *
   * @return false if the command failed or timed out
   */
  static boolean find(List<String> arguments, Duration timeout, Consumer<String[]> consumer) {
    // The status is 1 whenever a file is deleted during the search, so it is ignored.
    ProcessBuilder command =
        new ProcessBuilder("find").redirectError(ProcessBuilder.Redirect.DISCARD);
    command.command().addAll(arguments);
    try {
      Process find = command.start();
      CompletableFuture<Boolean> timedOut =
          new CompletableFuture<Boolean>()
              .completeOnTimeout(true, timeout.toMillis(), TimeUnit.MILLISECONDS);
      var _ = timedOut.thenRun(find.toHandle()::destroyForcibly);
      try (BufferedReader lines = find.inputReader(StandardCharsets.US_ASCII)) {
        for (String line; (line = lines.readLine()) != null; ) {
          String[] fields = line.split(" ", -1);
          // The last line is incomplete after a timeout.
          if (fields.length == 3 && !fields[2].isEmpty()) {
            consumer.accept(fields);
          }
        }
        return !timedOut.isDone();
      } finally {
        timedOut.complete(false);
      }
    } catch (IOException | NumberFormatException e) {
      LOG.warn("cannot measure files with 'find {}': {}", arguments.getFirst(), e.getMessage());
      return false;
    }
  }
}
