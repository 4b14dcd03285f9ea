package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.github.dockerjava.api.command.InspectContainerResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads whether a client has signaled a container since its start. The engine stores this for the
 * restart policy {@code unless-stopped}, but its API does not report it. The event history does not
 * suffice, because health checks can replace its 256 entries within seconds.
 */
final class SignalRecord {
  private SignalRecord() {}

  record Config(@JsonProperty("HasBeenManuallyStopped") @Nullable Boolean signaled) {}

  /**
   * Returns whether a container may have received a signal of any kind. That is possible for each
   * started container, unless its record is readable and denies it. The format is private to the
   * engine, and a change to it must not turn a stopped job into a completed one.
   */
  static boolean exists(InspectContainerResponse container) {
    // The hostname file can belong to another container, whose network this one shares.
    @Nullable Path directory = Path.of(orEmpty(container.getHostnamePath())).getParent();
    if (directory == null) {
      return false;
    }
    Path own = directory.resolveSibling(container.getId());
    try {
      byte[] config = Files.readAllBytes(own.resolve("config.v2.json"));
      return !Boolean.FALSE.equals(EngineModel.MAPPER.readValue(config, Config.class).signaled());
    } catch (IOException _) {
      return true;
    }
  }
}
