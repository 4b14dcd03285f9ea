package dev.skep.server.e2e.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * A file outside the cluster, to which containers append lines that begin with the machine's
 * uptime.
 */
final class SharedLog {
  private final Instant boot = Instant.now().minus(uptime(read(Path.of("/proc/uptime"))));
  private final Path file;
  private int collected;

  /** Creates an empty file. */
  SharedLog(Path file) {
    this.file = ChaosCluster.write(file, "");
  }

  long countLines() {
    return read(file).lines().count();
  }

  /** Passes on the time and the remaining fields of each complete line since the previous call. */
  void collect(BiConsumer<Instant, List<String>> consumer) {
    String log = read(file);
    List<String> lines = log.substring(0, log.lastIndexOf('\n') + 1).lines().toList();
    for (String line : lines.subList(collected, lines.size())) {
      consumer.accept(boot.plus(uptime(line)), Stream.of(line.split(" ", -1)).skip(1).toList());
    }
    collected = lines.size();
  }

  /** Parses the seconds at the start of a line. */
  private static Duration uptime(String line) {
    return Duration.parse("PT" + line.substring(0, line.indexOf(' ')) + "S");
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
