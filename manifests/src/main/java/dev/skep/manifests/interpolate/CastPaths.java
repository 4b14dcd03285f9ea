package dev.skep.manifests.interpolate;

import dev.skep.manifests.tree.PathTrie;
import java.util.Optional;

/**
 * The paths in a Compose file at which an interpolated string is converted to a number or a
 * boolean. The paths match the Docker CLI's, including its omissions ({@code init}, {@code
 * tmpfs.size}, {@code limits.pids}).
 */
final class CastPaths {
  /** The node for the top level of a file. */
  static final PathTrie<Cast> ROOT =
      new PathTrie<Cast>()
          .put(
              Cast.INTEGER,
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
          .put(Cast.FILE_MODE, "services.*.configs.*.mode", "services.*.secrets.*.mode")
          .put(
              Cast.FLOAT,
              "services.*.deploy.update_config.max_failure_ratio",
              "services.*.deploy.rollback_config.max_failure_ratio")
          .put(
              Cast.BOOLEAN,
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

  private CastPaths() {}

  /**
   * Returns the child node for a mapping key. List items match a wildcard node, so any key works
   * for them.
   */
  static Optional<PathTrie<Cast>> descend(PathTrie<Cast> node, String key) {
    // The Docker CLI treats a key with dots as several levels, so nothing under a key such as "a.b"
    // is converted.
    int dot = key.indexOf('.');
    return dot < 0
        ? node.child(key)
        : node.child(key.substring(0, dot)).flatMap(next -> descend(next, key.substring(dot + 1)));
  }
}
