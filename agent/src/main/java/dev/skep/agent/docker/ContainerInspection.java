package dev.skep.agent.docker;

import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.ObservedContainer.Health;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.value.MountCredentials;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.json.Tree;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses the engine's container inspect response. */
final class ContainerInspection {
  private static final String DEFAULT_STOP_SIGNAL = "SIGTERM";

  /**
   * Maximum expected delay between a container's actual start and the start time that the engine
   * records.
   */
  private static final Duration MAX_START_TIME_LAG = Duration.ofSeconds(5);

  private ContainerInspection() {}

  /** Returns the observed state of the inspected container. */
  static ObservedContainer observed(Tree inspection) {
    Tree state = inspection.at("State");
    String id = inspection.at("Id").text();
    return switch (state.at("Status").text()) {
      case "created" -> new ObservedContainer.Created(id, error(state));
      // The engine is removing the container, and the removal cannot be canceled.
      case "removing" -> new ObservedContainer.Absent();
      case "exited", "dead" ->
          new ObservedContainer.Exited(
              id,
              (int) state.at("ExitCode").number(),
              health(state.at("Health")),
              exitCause(state),
              runDuration(state));
      default ->
          new ObservedContainer.Running(
              id,
              (int) state.at("Pid").number(),
              health(state.at("Health")),
              ports(inspection.at("NetworkSettings")));
    };
  }

  /** Returns the container's stop signal. */
  static String stopSignal(Tree inspection) {
    String signal = inspection.at("Config").at("StopSignal").text();
    return signal.isEmpty() ? DEFAULT_STOP_SIGNAL : signal;
  }

  /**
   * Returns how long the container ran, or null if that is unknown. Engines before version 25
   * record the start time only after the process is running, so a container that exits immediately
   * can appear to finish before it started. A larger negative difference means that the clock was
   * set back.
   */
  private static @Nullable Duration runDuration(Tree state) {
    try {
      Duration duration =
          Duration.between(
              Instant.parse(state.at("StartedAt").text()),
              Instant.parse(state.at("FinishedAt").text()));
      if (duration.isNegative()) {
        return duration.plus(MAX_START_TIME_LAG).isNegative() ? null : Duration.ZERO;
      }
      return duration;
    } catch (DateTimeParseException _) {
      return null;
    }
  }

  private static String exitCause(Tree state) {
    if (state.at("OOMKilled").isTrue()) {
      return "out of memory";
    }
    return error(state);
  }

  private static String error(Tree state) {
    return MountCredentials.redact(state.at("Error").text());
  }

  private static Health health(Tree state) {
    String status = state.at("Status").text();
    return switch (status) {
      case "starting" -> Health.STARTING;
      case "healthy" -> Health.HEALTHY;
      case "unhealthy" -> Health.UNHEALTHY;
      default -> Health.NONE;
    };
  }

  private static List<HostPort> ports(Tree settings) {
    List<HostPort> ports = new ArrayList<>();
    settings
        .at("Ports")
        .fields()
        .forEach((exposed, bindings) -> ports.addAll(ports(exposed, bindings.items())));
    ports.sort(Comparator.comparing(HostPort::target).thenComparing(HostPort::published));
    return ports;
  }

  /**
   * Returns the host ports of one exposed port. The engine may assign a different dynamic port for
   * IPv6, so IPv4 bindings take precedence.
   */
  private static List<HostPort> ports(String exposed, List<Tree> bindings) {
    List<Tree> ipv4 =
        bindings.stream().filter(binding -> !binding.at("HostIp").text().contains(":")).toList();
    return (ipv4.isEmpty() ? bindings : ipv4)
        .stream()
            .map(binding -> Integer.parseInt(binding.at("HostPort").text()))
            .distinct()
            .map(published ->
                new HostPort(protocol(exposed), published, Integer.parseInt(exposed.split("/")[0])))
            .toList();
  }

  private static Protocol protocol(String exposed) {
    return Arrays.stream(Protocol.values())
        .filter(known -> exposed.endsWith("/" + known.wireName()))
        .findFirst()
        .orElse(Protocol.TCP);
  }
}
