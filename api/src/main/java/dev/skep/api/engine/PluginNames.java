package dev.skep.api.engine;

import java.util.List;
import java.util.regex.Pattern;

/** Compares the names of Docker Engine plugins. Nodes report each plugin as {@code Type/name}. */
public final class PluginNames {
  /** The prefix of a volume driver. */
  public static final String VOLUME = "Volume/";

  /** The prefix of a log driver. */
  public static final String LOG = "Log/";

  /** The prefix of a legacy plugin, whose type the engine learns only at its first use. */
  public static final String LEGACY = "Legacy/";

  /** The name of a managed plugin is an image reference, in which these parts are optional. */
  private static final Pattern DEFAULTS = Pattern.compile("^(docker\\.io/)?(library/)?|:latest$");

  private PluginNames() {}

  /** Returns whether two names without a type refer to the same plugin. */
  public static boolean areSame(String first, String second) {
    return DEFAULTS.matcher(first).replaceAll("").equals(DEFAULTS.matcher(second).replaceAll(""));
  }

  /** Returns whether one of a node's plugins can provide a {@code Type/name}. */
  public static boolean includes(List<String> installed, String plugin) {
    String type = plugin.substring(0, plugin.indexOf('/') + 1);
    String name = plugin.substring(type.length());
    return installed.contains(plugin)
        || installed.contains(LEGACY + name)
        || installed.stream()
            .anyMatch(it -> it.startsWith(type) && areSame(it.substring(type.length()), name));
  }
}
