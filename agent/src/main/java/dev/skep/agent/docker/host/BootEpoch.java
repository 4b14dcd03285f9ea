package dev.skep.agent.docker.host;

import dev.skep.agent.fencing.BootClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.UUID;

/**
 * Identifies the current boot of the host. The identifier combines the kernel's boot ID with a
 * marker file in a directory that is cleared at boot. The marker covers hosts that reboot without
 * restarting the kernel, such as system containers.
 */
public final class BootEpoch {
  private BootEpoch() {}

  /**
   * Returns the current boot epoch. The first agent to start after a boot creates the marker file.
   *
   * @param socket the absolute path of the daemon's socket, next to which the marker is stored
   * @throws UncheckedIOException if the socket's directory cannot be used
   */
  public static String of(Path socket) {
    Path markerFile = socket.resolveSibling(socket.getFileName() + ".boot");
    Path directory = Objects.requireNonNull(socket.getParent());
    try {
      Files.createDirectories(directory);
      try {
        Files.writeString(markerFile, UUID.randomUUID().toString(), StandardOpenOption.CREATE_NEW);
      } catch (FileAlreadyExistsException e) {
        // A previous agent process already created the marker during this boot.
      }
      return BootClock.bootId() + ":" + Files.readString(markerFile);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot use runtime directory " + directory + "; it should be under /run", e);
    }
  }
}
