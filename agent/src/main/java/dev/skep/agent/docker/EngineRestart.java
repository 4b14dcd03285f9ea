package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static dev.skep.agent.docker.EngineModel.orZero;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.github.dockerjava.api.command.InspectContainerResponse;
import dev.skep.agent.runtime.RuntimeFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Determines whether a container ended because its engine stopped. The engine records such an exit
 * like any other, so the only evidence is that the exit precedes the start of the current engine.
 */
final class EngineRestart {
  /** The exit code that the engine assigns to a container whose process it could not find. */
  private static final int PROCESS_LOST = 255;

  private EngineRestart() {}

  record Bridge(@JsonProperty("Created") @Nullable String created) {}

  /**
   * Returns whether an exited container may have been stopped by an earlier engine process.
   *
   * @throws RuntimeFailure if the engine does not accept a new connection at its address
   */
  static boolean hasStopped(DockerEngine engine, String address, InspectContainerResponse container)
      throws RuntimeFailure {
    // While Engine 20.10 stops its containers, it still serves the connections that are open.
    DockerEngine reconnected = new DockerEngine(address, DockerEngine.Timeouts.defaults());
    try {
      reconnected.ping();
    } finally {
      reconnected.close();
    }
    Optional<Instant> started = startedAt(engine);
    return started.isPresent()
        && exitedBefore(container, started.get(), Instant.now())
        && !(reliesOnLiveRestore(container) && hasLiveRestore(engine));
  }

  /** A start in the future means that the clock was set back, so the times cannot be compared. */
  static boolean exitedBefore(
      InspectContainerResponse container, Instant engineStart, Instant now) {
    return !engineStart.isAfter(now)
        && parse(container.getState().getFinishedAt()).filter(engineStart::isAfter).isPresent();
  }

  /** The label is needed because the restart itself can have enabled live restore. */
  static boolean reliesOnLiveRestore(InspectContainerResponse container) {
    return orEmpty(container.getConfig().getLabels()).containsKey(Labels.LIVE_RESTORE)
        && orZero(container.getState().getExitCodeLong()) != PROCESS_LOST;
  }

  /** Returns whether containers keep running while the engine is stopped. */
  static boolean hasLiveRestore(DockerEngine engine) throws RuntimeFailure {
    return Boolean.TRUE.equals(EngineInfo.query(engine).liveRestore);
  }

  /**
   * Returns when the engine started, which the API does not report. The engine creates its default
   * bridge network again after it has loaded its containers, unless it has restored a running one.
   * An engine without that network still creates its directory of runtimes at each start.
   */
  private static Optional<Instant> startedAt(DockerEngine engine) throws RuntimeFailure {
    Optional<Bridge> bridge = engine.find("/networks/bridge", Bridge.class);
    if (bridge.isPresent()) {
      return parse(bridge.get().created());
    }
    Path runtimes = Path.of(orEmpty(EngineInfo.query(engine).getDockerRootDir()), "runtimes");
    try {
      return Optional.of(Files.getLastModifiedTime(runtimes).toInstant());
    } catch (IOException _) {
      // The engine's files are not visible to this process.
      return Optional.empty();
    }
  }

  private static Optional<Instant> parse(@Nullable String time) {
    try {
      return Optional.of(OffsetDateTime.parse(orEmpty(time)).toInstant());
    } catch (DateTimeParseException _) {
      return Optional.empty();
    }
  }
}
