package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.skep.agent.docker.EngineModel.SystemInfo;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.engine.PluginNames;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the drivers that an engine can use. Its {@code /info} response omits managed plugins, and
 * the legacy plugins that it has not used yet.
 */
final class EnginePlugins {
  private static final Logger LOG = LoggerFactory.getLogger(EnginePlugins.class);

  /** The types under which Swarm reports managed plugins, by interface. */
  private static final Map<String, String> TYPES =
      Map.of(
          "docker.volumedriver/1.0", PluginNames.VOLUME,
          "docker.logdriver/1.0", PluginNames.LOG,
          "docker.networkdriver/1.0", "Network/");

  private record Plugin(
      @JsonProperty("Name") @Nullable String name,
      @JsonProperty("Enabled") boolean enabled,
      @JsonProperty("Config") @Nullable Config config) {}

  private record Config(@JsonProperty("Interface") @Nullable Interface provided) {}

  private record Interface(@JsonProperty("Types") @Nullable List<String> types) {}

  private EnginePlugins() {}

  /**
   * Returns the sorted plugins as {@code Type/name}.
   *
   * @param root the root directory of the engine's host
   */
  static List<String> list(DockerEngine engine, SystemInfo info, Path root) throws RuntimeFailure {
    Set<String> plugins = new TreeSet<>(legacy(root));
    orEmpty(info.getPlugins())
        .forEach((type, names) -> orEmpty(names).forEach(name -> plugins.add(type + "/" + name)));
    try {
      for (Plugin plugin : engine.get("/plugins", Plugin[].class)) {
        Optional.ofNullable(plugin.config()).map(Config::provided).map(Interface::types).stream()
            .flatMap(List::stream)
            .filter(type -> plugin.enabled() && TYPES.containsKey(type))
            .forEach(type -> plugins.add(TYPES.get(type) + plugin.name()));
      }
    } catch (RuntimeFailure.Rejected e) {
      LOG.warn("cannot list the engine's managed plugins: {}", e.message());
    }
    return List.copyOf(plugins);
  }

  /** Returns the legacy plugins, as in "Plugin discovery" in Docker's plugin API reference. */
  static List<String> legacy(Path root) {
    return Stream.of("run", "etc", "usr/lib")
        .flatMap(base -> EngineConfig.list(root.resolve(base + "/docker/plugins")).stream())
        .flatMap(entry -> Stream.of(".sock", ".spec", ".json").flatMap(it -> nameOf(entry, it)))
        .map(PluginNames.LEGACY::concat)
        .sorted()
        .toList();
  }

  /** A plugin's file can also be in a directory that has the plugin's name. */
  private static Stream<String> nameOf(Path entry, String extension) {
    String name = String.valueOf(entry.getFileName());
    if (name.endsWith(extension)) {
      return Stream.of(name.substring(0, name.length() - extension.length()));
    }
    return Files.exists(entry.resolve(name + extension)) ? Stream.of(name) : Stream.of();
  }
}
