package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static dev.skep.agent.docker.EngineModel.orZero;

import com.github.dockerjava.api.command.HealthState;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.command.InspectContainerResponse.ContainerState;
import com.github.dockerjava.api.model.ContainerConfig;
import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.NetworkSettings;
import com.github.dockerjava.api.model.Ports.Binding;
import dev.skep.agent.docker.EngineModel.InspectedConfig;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.value.Protocol;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Interprets the engine's container inspect response. */
final class ContainerInspection {
  private static final String DEFAULT_STOP_SIGNAL = "SIGTERM";

  /**
   * Maximum expected delay between a container's actual start and the start time that the engine
   * records.
   */
  private static final Duration MAX_START_TIME_LAG = Duration.ofSeconds(5);

  private ContainerInspection() {}

  /** Returns the observed state of the inspected container. */
  static ObservedContainer observed(InspectContainerResponse inspection) {
    ContainerState state = inspection.getState();
    String id = inspection.getId();
    return switch (orEmpty(state.getStatus())) {
      case "created" -> new ObservedContainer.Created(id, startError(state));
      // The engine is removing the container, and the removal cannot be canceled.
      case "removing" -> new ObservedContainer.Absent();
      case "exited", "dead" ->
          new ObservedContainer.Exited(
              id,
              (int) orZero(state.getExitCodeLong()),
              HealthChecks.hasExhaustedRetries(inspection) ? Health.UNHEALTHY : Health.NONE,
              exitCause(state),
              runDuration(state),
              wasKilledForMemory(state),
              imageVolumes(inspection));
      default -> running(inspection);
    };
  }

  private static ObservedContainer running(InspectContainerResponse inspection) {
    ContainerState state = inspection.getState();
    boolean paused = "paused".equals(state.getStatus());
    Health health = health(state.getHealth());
    if (health == Health.UNHEALTHY && !HealthChecks.hasExhaustedRetries(inspection)) {
      // A pause sets this status until the next successful check, although no check has failed.
      health = Health.STARTING;
    }
    boolean pending = health == Health.STARTING && !paused;
    return new ObservedContainer.Running(
        inspection.getId(),
        (int) orZero(state.getPidLong()),
        health,
        ports(inspection.getNetworkSettings()),
        pending ? HealthChecks.of(inspection).orElse(null) : null,
        pending ? HealthChecks.lastExitCode(state.getHealth()) : 0,
        paused,
        imageVolumes(inspection));
  }

  /** Returns the paths that the container's image declares with {@code VOLUME}, sorted. */
  static List<String> imageVolumes(InspectContainerResponse inspection) {
    return Optional.ofNullable(inspection.getConfig()).map(ContainerConfig::getVolumes).stream()
        .flatMap(volumes -> volumes.keySet().stream())
        .sorted()
        .toList();
  }

  /** Returns the container's stop signal. */
  static String stopSignal(InspectContainerResponse inspection) {
    String signal =
        inspection.getConfig() instanceof InspectedConfig config ? orEmpty(config.stopSignal) : "";
    return signal.isEmpty() ? DEFAULT_STOP_SIGNAL : signal;
  }

  /**
   * Returns how long the container ran, or null if that is unknown. Engines before version 25
   * record the start time only after the process is running, so a container that exits immediately
   * can appear to finish before it started. A larger negative difference means that the clock was
   * set back.
   */
  private static @Nullable Duration runDuration(ContainerState state) {
    try {
      Duration duration =
          Duration.between(
              Instant.parse(orEmpty(state.getStartedAt())),
              Instant.parse(orEmpty(state.getFinishedAt())));
      if (duration.isNegative()) {
        return duration.plus(MAX_START_TIME_LAG).isNegative() ? null : Duration.ZERO;
      }
      return duration;
    } catch (DateTimeParseException _) {
      return null;
    }
  }

  /** The engine's flag stays set after the kernel has killed any process of the container. */
  private static boolean wasKilledForMemory(ContainerState state) {
    return Boolean.TRUE.equals(state.getOOMKilled())
        && orZero(state.getExitCodeLong()) == ObservedContainer.SIGKILL_EXIT_CODE;
  }

  private static String exitCause(ContainerState state) {
    if (Boolean.TRUE.equals(state.getOOMKilled())) {
      return wasKilledForMemory(state)
          ? ObservedContainer.OUT_OF_MEMORY
          : "the kernel killed one of its processes earlier for lack of memory";
    }
    return error(state);
  }

  /**
   * The engine cancels a start if its client disconnects, as when the daemon restarts. Such a
   * container can be started again.
   */
  private static String startError(ContainerState state) {
    String error = error(state);
    return error.contains("context canceled") ? "" : error;
  }

  private static String error(ContainerState state) {
    return EngineErrors.explain(orEmpty(state.getError()));
  }

  private static Health health(@Nullable HealthState state) {
    String status = state == null ? "" : orEmpty(state.getStatus());
    return switch (status) {
      case "starting" -> Health.STARTING;
      case "healthy" -> Health.HEALTHY;
      case "unhealthy" -> Health.UNHEALTHY;
      default -> Health.NONE;
    };
  }

  private static List<HostPort> ports(@Nullable NetworkSettings settings) {
    List<HostPort> ports = new ArrayList<>();
    if (settings != null && settings.getPorts() != null) {
      settings
          .getPorts()
          .getBindings()
          .forEach((exposed, bindings) -> ports.addAll(ports(exposed, orEmpty(bindings))));
    }
    ports.sort(Comparator.comparingInt(HostPort::target).thenComparingInt(HostPort::published));
    return ports;
  }

  /**
   * Returns the host ports of one exposed port. The engine may assign a different dynamic port for
   * IPv6, so IPv4 bindings take precedence.
   */
  private static List<HostPort> ports(ExposedPort exposed, List<Binding> bindings) {
    List<Binding> ipv4 =
        bindings.stream().filter(binding -> !orEmpty(binding.getHostIp()).contains(":")).toList();
    return (ipv4.isEmpty() ? bindings : ipv4)
        .stream()
            .map(binding -> Integer.parseInt(binding.getHostPortSpec()))
            .distinct()
            .map(published -> new HostPort(protocol(exposed), published, exposed.getPort()))
            .toList();
  }

  private static Protocol protocol(ExposedPort exposed) {
    return switch (exposed.getProtocol()) {
      case TCP -> Protocol.TCP;
      case UDP -> Protocol.UDP;
      case SCTP -> Protocol.SCTP;
    };
  }
}
