package dev.skep.manifests.interpolate;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A tree of the paths in a Compose file at which an interpolated string is converted to a number or
 * a boolean. The paths match the Docker CLI's, including its omissions ({@code init}, {@code
 * tmpfs.size}, {@code limits.pids}).
 */
final class CastPaths {
  private static final String ANY = "*";

  private static final CastPaths ROOT =
      new CastPaths()
          .integers(
              "services.*.healthcheck.retries",
              "services.*.deploy.replicas",
              "services.*.deploy.update_config.parallelism",
              "services.*.deploy.rollback_config.parallelism",
              "services.*.deploy.restart_policy.max_attempts",
              "services.*.deploy.placement.max_replicas_per_node",
              "services.*.ports.*.target",
              "services.*.ports.*.published",
              "services.*.ulimits.*",
              "services.*.ulimits.*.soft",
              "services.*.ulimits.*.hard",
              "services.*.oom_score_adj")
          .register(Cast.FILE_MODE, "services.*.configs.*.mode", "services.*.secrets.*.mode")
          .floats(
              "services.*.deploy.update_config.max_failure_ratio",
              "services.*.deploy.rollback_config.max_failure_ratio")
          .booleans(
              "services.*.healthcheck.disable",
              "services.*.privileged",
              "services.*.read_only",
              "services.*.stdin_open",
              "services.*.tty",
              "services.*.volumes.*.read_only",
              "services.*.volumes.*.volume.nocopy",
              "networks.*.external",
              "networks.*.internal",
              "networks.*.attachable",
              "volumes.*.external",
              "secrets.*.external",
              "configs.*.external");

  private final Map<String, CastPaths> children = new HashMap<>();
  private @Nullable Cast cast;

  private CastPaths() {}

  /** Returns the node for the top level of a file. */
  static CastPaths root() {
    return ROOT;
  }

  /**
   * Returns the child node for a mapping key. List items match a wildcard node, so any key works
   * for them.
   */
  Optional<CastPaths> descend(String key) {
    if (children.isEmpty()) {
      return Optional.empty();
    }
    if (key.indexOf('.') < 0) {
      return Optional.ofNullable(child(key));
    }
    CastPaths node = this;
    // The Docker CLI treats a key with dots as several levels, so nothing under a key such as "a.b"
    // is converted.
    for (String part : key.split("\\.", -1)) {
      CastPaths next = node.child(part);
      if (next == null) {
        return Optional.empty();
      }
      node = next;
    }
    return Optional.of(node);
  }

  private @Nullable CastPaths child(String part) {
    CastPaths exact = children.get(part);
    return exact != null ? exact : children.get(ANY);
  }

  /** Returns the conversion that applies at this path, if any. */
  Optional<Cast> cast() {
    return Optional.ofNullable(cast);
  }

  private CastPaths integers(String... paths) {
    return register(Cast.INTEGER, paths);
  }

  private CastPaths floats(String... paths) {
    return register(Cast.FLOAT, paths);
  }

  private CastPaths booleans(String... paths) {
    return register(Cast.BOOLEAN, paths);
  }

  private CastPaths register(Cast target, String... paths) {
    for (String path : paths) {
      CastPaths node = this;
      for (String key : path.split("\\.")) {
        node = node.children.computeIfAbsent(key, _ -> new CastPaths());
      }
      node.cast = target;
    }
    return this;
  }
}
