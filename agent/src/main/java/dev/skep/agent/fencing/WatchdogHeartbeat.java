package dev.skep.agent.fencing;

import dev.skep.api.util.AtomicFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The watchdog's heartbeat file, which contains its process ID and the time of the last write. */
final class WatchdogHeartbeat {
  private final Path file;

  /**
   * A heartbeat written by the watchdog.
   *
   * @param pid the watchdog's process ID
   * @param timestamp the time of the heartbeat on the boot clock, in milliseconds
   * @param version the version of the file protocol that the watchdog implements
   */
  record Heartbeat(long pid, long timestamp, int version) {}

  /**
   * Creates a handle for the heartbeat file.
   *
   * @param directory the directory of the file, which must exist
   */
  WatchdogHeartbeat(Path directory) {
    this.file = directory.resolve("watchdog.heartbeat");
  }

  void write(Heartbeat heartbeat) throws IOException {
    String line = heartbeat.pid() + " " + heartbeat.timestamp() + " " + heartbeat.version() + "\n";
    AtomicFile.writeWithoutSync(file, line.getBytes(StandardCharsets.US_ASCII));
  }

  /** Returns the latest heartbeat, or empty if the file is missing or unreadable. */
  Optional<Heartbeat> read() {
    try {
      String[] fields = Files.readString(file).strip().split(" ", -1);
      return Optional.of(
          new Heartbeat(
              Long.parseLong(fields[0]), Long.parseLong(fields[1]), Integer.parseInt(fields[2])));
    } catch (IOException | NumberFormatException | IndexOutOfBoundsException e) {
      return Optional.empty();
    }
  }
}
