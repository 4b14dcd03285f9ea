package dev.skep.controllers.placement;

import static dev.skep.api.engine.PluginNames.LOG;
import static dev.skep.api.engine.PluginNames.VOLUME;

import dev.skep.api.engine.PluginNames;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a node has the engine plugins that a task requires for its volume and log drivers.
 * Plugins are named {@code Type/name}, as nodes report them.
 */
final class PluginFilter {
  /** The built-in volume driver. Every engine has it, but older engines might not list it. */
  private static final String LOCAL = "local";

  /** The log driver that disables logging. */
  private static final String NO_LOG = "none";

  private PluginFilter() {}

  /**
   * Returns the plugins that the tasks of a spec require, in spec order. The list is usually empty.
   */
  static List<String> requiredBy(ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    Stream<String> volumes =
        container.mounts().stream()
            .filter(mount -> mount.type() == ContainerSpec.Mount.Type.VOLUME)
            .map(ContainerSpec.Mount::volumeDriver)
            .filter(driver -> !driver.isEmpty() && !driver.equals(LOCAL))
            .map(VOLUME::concat);

    ContainerSpec.@Nullable LogDriver log = container.log();
    Stream<String> logs =
        log == null || log.name().isEmpty() || log.name().equals(NO_LOG)
            ? Stream.empty()
            : Stream.of(LOG + log.name());
    return Stream.concat(volumes, logs).distinct().toList();
  }

  /**
   * Returns the first required plugin that is missing on a node, or null if none is missing. As in
   * Swarm, the check is skipped for a node that reports no plugins, and log drivers are not checked
   * if the engine is too old to report them.
   */
  static @Nullable String findMissing(Node node, List<String> required) {
    List<String> installed = node.description().plugins();
    if (required.isEmpty() || installed.isEmpty()) {
      return null;
    }
    for (String plugin : required) {
      boolean isInstalled = PluginNames.includes(installed, plugin);
      boolean notReported =
          plugin.startsWith(LOG) && installed.stream().noneMatch(name -> name.startsWith(LOG));
      if (!isInstalled && !notReported) {
        return plugin;
      }
    }
    return null;
  }
}
