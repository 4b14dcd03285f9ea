package dev.skep.agent.docker;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec.LogDriver;
import dev.skep.api.wire.agent.AssignedTask;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Limits the size of a container's log if neither its service nor the engine does. Only the {@code
 * json-file} driver is unlimited by default. This class is thread-safe.
 *
 * <p>The engine does not report its default log options, but it adds them to each container that it
 * creates. Unless the engine's configuration rules out a limit, the first container therefore shows
 * whether it has one.
 */
final class DefaultLogLimit {
  private static final String JSON_FILE = "json-file";
  private static final String MAX_SIZE = "max-size";

  /** A rotation discards the oldest file, so at least two thirds of the limit remain readable. */
  private static final int FILES = 3;

  private static final LogDriver UNSPECIFIED = new LogDriver("", Map.of());

  private final DockerEngine engine;

  /** Whether the engine sets no limit, by the name of the driver that a service requests. */
  private final Map<String, Boolean> unlimited = new ConcurrentHashMap<>();

  private record Inspection(@JsonProperty("HostConfig") @Nullable HostSettings host) {}

  private record HostSettings(@JsonProperty("LogConfig") @Nullable LogSettings log) {}

  private record LogSettings(
      @JsonProperty("Type") @Nullable String driver,
      @JsonProperty("Config") @Nullable Map<String, String> options) {}

  DefaultLogLimit(DockerEngine engine) {
    this.engine = engine;
  }

  /**
   * Records that the engine has no limit if its configuration shows that, so that the first
   * containers are created only once. A limit in the file may not have been applied yet.
   *
   * @param driver the default log driver that the engine reports
   */
  void readDefaults(String driver, EngineConfig config) {
    if (config.error().isEmpty()
        && config.values("log-opts", "--log-opt").stream().noneMatch(it -> it.contains(MAX_SIZE))) {
      unlimited.putIfAbsent(JSON_FILE, true);
      if (driver.equals(JSON_FILE)) {
        unlimited.putIfAbsent(UNSPECIFIED.name(), true);
      }
    }
  }

  /** Returns the task with the default limit if it is known to need one, or else the same task. */
  AssignedTask apply(AssignedTask task) {
    boolean needed = mayNeedLimit(task) && unlimited.getOrDefault(logOf(task).name(), false);
    return needed ? withLimit(task) : task;
  }

  /** Returns the task with the default limit. */
  static AssignedTask withLimit(AssignedTask task) {
    LogDriver log = logOf(task);
    Map<String, String> options = new HashMap<>(log.options());
    String files = options.computeIfAbsent("max-file", _ -> String.valueOf(FILES));
    // The engine rejects the container if the number is invalid.
    long divisor = files.matches("\\+?0*[1-9]\\d{0,17}") ? Long.parseLong(files) : FILES;
    options.put(MAX_SIZE, String.valueOf(Math.max(1, task.logLimitBytes() / divisor)));
    return task.withContainer(task.spec().container().withLog(new LogDriver(JSON_FILE, options)));
  }

  /**
   * Returns whether a container that was just created lacks a limit, and must be created again.
   *
   * @param task the result of {@link #apply} from which the container was created
   */
  boolean isMissingFrom(AssignedTask task) throws RuntimeFailure {
    if (!mayNeedLimit(task)) {
      return false;
    }
    String requested = logOf(task).name();
    if (!unlimited.containsKey(requested)) {
      engine
          .find("/containers/" + EnginePaths.segment(task.name()) + "/json", Inspection.class)
          .map(Inspection::host)
          .map(HostSettings::log)
          .ifPresent(log ->
              unlimited.put(
                  requested,
                  JSON_FILE.equals(log.driver())
                      && !EngineModel.orEmpty(log.options()).containsKey(MAX_SIZE)));
    }
    return unlimited.getOrDefault(requested, false);
  }

  /** Discards what is known about the engine, whose settings can change when it restarts. */
  void reset() {
    unlimited.clear();
  }

  private static boolean mayNeedLimit(AssignedTask task) {
    LogDriver log = logOf(task);
    return task.logLimitBytes() > 0
        && (log.name().isEmpty() || log.name().equals(JSON_FILE))
        && !log.options().containsKey(MAX_SIZE);
  }

  private static LogDriver logOf(AssignedTask task) {
    return Optional.ofNullable(task.spec().container().log()).orElse(UNSPECIFIED);
  }
}
