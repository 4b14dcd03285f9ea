package dev.skep.agent.docker;

import dev.skep.agent.task.Observed;
import dev.skep.agent.task.Observed.Health;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.MountCredentials;
import dev.skep.api.value.Protocol;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads what the engine tells of one container. */
final class Inspection {
  private static final String DEFAULT_STOP_SIGNAL = "SIGTERM";

  /** By how much an engine may note the start of a container too late. */
  private static final Duration LATE_START = Duration.ofSeconds(5);

  private Inspection() {}

  /** The state of a container. */
  static Observed observed(Tree found) {
    Tree state = found.at("State");
    String id = found.at("Id").text();
    return switch (state.at("Status").text()) {
      case "created" -> new Observed.Created(id, error(state));
      // The engine is at it, and nobody can stop it.
      case "removing" -> new Observed.Absent();
      case "exited", "dead" ->
          new Observed.Ended(
              id,
              (int) state.at("ExitCode").number(),
              health(state.at("Health")),
              cause(state),
              ranFor(state));
      default ->
          new Observed.Running(
              id,
              (int) state.at("Pid").number(),
              health(state.at("Health")),
              ports(found.at("NetworkSettings")));
    };
  }

  /** The signal that asks this container to stop. */
  static String stopSignal(Tree found) {
    String signal = found.at("Config").at("StopSignal").text();
    return signal.isEmpty() ? DEFAULT_STOP_SIGNAL : signal;
  }

  /**
   * Engines before 25 note the start only once the program runs, so one that ends at once has ended
   * before it started. A clock that was set meanwhile may have gone back by more; then nobody
   * knows.
   */
  private static @Nullable Duration ranFor(Tree state) {
    try {
      Duration ran =
          Duration.between(
              Instant.parse(state.at("StartedAt").text()),
              Instant.parse(state.at("FinishedAt").text()));
      if (ran.isNegative()) {
        return ran.plus(LATE_START).isNegative() ? null : Duration.ZERO;
      }
      return ran;
    } catch (DateTimeParseException _) {
      return null;
    }
  }

  private static String cause(Tree state) {
    if (state.at("OOMKilled").isTrue()) {
      return "out of memory";
    }
    return error(state);
  }

  private static String error(Tree state) {
    return MountCredentials.hidden(state.at("Error").text());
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

  /** An engine that chooses a port may choose another one for IPv6; the first family counts. */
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
        .filter(known -> exposed.endsWith("/" + known.word()))
        .findFirst()
        .orElse(Protocol.TCP);
  }
}
