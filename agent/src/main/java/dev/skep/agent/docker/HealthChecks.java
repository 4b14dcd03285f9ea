package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static dev.skep.agent.docker.EngineModel.orZero;

import com.github.dockerjava.api.command.HealthState;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.HealthCheck;
import dev.skep.agent.docker.EngineModel.InspectedConfig;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.PendingHealthCheck;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads a container's health check and runs it in the same way as the engine. */
final class HealthChecks {
  // The engine's defaults, which the Dockerfile reference documents under HEALTHCHECK and SHELL.
  private static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(30);
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);
  private static final int DEFAULT_RETRIES = 3;
  private static final List<String> DEFAULT_SHELL = List.of("/bin/sh", "-c");

  private HealthChecks() {}

  /**
   * Returns the health check of a started container, or empty if it has none. The engine has
   * already merged the image's health check into the container's configuration.
   */
  static Optional<PendingHealthCheck> of(InspectContainerResponse inspection) {
    if (!(inspection.getConfig() instanceof InspectedConfig config)
        || config.getHealthcheck() == null) {
      return Optional.empty();
    }
    HealthCheck check = config.getHealthcheck();
    List<String> command = command(orEmpty(check.getTest()), orEmpty(config.shell));
    if (command.isEmpty()) {
      return Optional.empty();
    }
    return startedAt(inspection)
        .map(startedAt ->
            new PendingHealthCheck(
                command,
                duration(check.getInterval()).orElse(DEFAULT_INTERVAL),
                duration(check.getTimeout()).orElse(DEFAULT_TIMEOUT),
                retries(check),
                duration(check.getStartPeriod()).orElse(Duration.ZERO),
                duration(check.getStartInterval()).orElse(null),
                startedAt));
  }

  /**
   * Returns whether enough consecutive checks have failed to make a container unhealthy. The health
   * status cannot show this after an exit, when the engine always sets it to {@code unhealthy}.
   */
  static boolean hasExhaustedRetries(InspectContainerResponse inspection) {
    HealthState state = inspection.getState().getHealth();
    HealthCheck check =
        inspection.getConfig() == null ? null : inspection.getConfig().getHealthcheck();
    return state != null && orZero(state.getFailingStreak()) >= retries(check);
  }

  /** Returns the exit code of the engine's last check, or 0 if it has not run one. */
  static int lastExitCode(@Nullable HealthState state) {
    return state == null || orEmpty(state.getLog()).isEmpty()
        ? 0
        : (int) orZero(state.getLog().getLast().getExitCodeLong());
  }

  /**
   * Runs a command in a container and returns its exit code, or -1 if it has none. An exec inherits
   * the container's user, environment and working directory, as the engine's own checks do.
   */
  static int run(DockerEngine engine, String container, List<String> command)
      throws RuntimeFailure, InterruptedException {
    // The output is attached only so that the response ends when the command exits.
    String exec =
        engine
            .create(docker ->
                docker
                    .execCreateCmd(container)
                    .withCmd(command.toArray(String[]::new))
                    .withAttachStdout(true)
                    .withAttachStderr(true))
            .getId();
    engine.stream(
        docker -> docker.execStartCmd(exec), DockerEngine.NO_IDLE_TIMEOUT, () -> {}, _ -> {});
    return Objects.requireNonNullElse(
            engine.query(docker -> docker.inspectExecCmd(exec)).getExitCodeLong(), -1L)
        .intValue();
  }

  private static int retries(@Nullable HealthCheck check) {
    return check != null && orZero(check.getRetries()) > 0 ? check.getRetries() : DEFAULT_RETRIES;
  }

  private static List<String> command(List<String> test, List<String> shell) {
    if (test.size() < 2) {
      return List.of();
    }
    List<String> arguments = test.subList(1, test.size());
    return switch (test.getFirst()) {
      case "CMD" -> arguments;
      case "CMD-SHELL" ->
          Stream.concat((shell.isEmpty() ? DEFAULT_SHELL : shell).stream(), arguments.stream())
              .toList();
      default -> List.of();
    };
  }

  private static Optional<Duration> duration(@Nullable Long nanos) {
    return Optional.ofNullable(nanos).filter(value -> value > 0).map(Duration::ofNanos);
  }

  private static Optional<Instant> startedAt(InspectContainerResponse inspection) {
    try {
      return Optional.of(Instant.parse(orEmpty(inspection.getState().getStartedAt())));
    } catch (DateTimeParseException _) {
      return Optional.empty();
    }
  }
}
