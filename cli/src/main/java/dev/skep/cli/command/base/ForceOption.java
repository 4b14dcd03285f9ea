package dev.skep.cli.command.base;

import picocli.CommandLine.Option;

/** The option that confirms a change which the cluster would otherwise reject as harmful. */
public final class ForceOption {
  @Option(
      names = "--force",
      description =
          "Make the change even if it opens a private port, or leaves a service without an eligible node, its image, or its data")
  private boolean force;

  /** Returns whether the option is set. */
  public boolean isSet() {
    return force;
  }

  /** Returns an API path with the query parameter for this option, if the option is set. */
  public String addTo(String path) {
    return addTo(path, force);
  }

  /** Returns an API path with the query parameter that forces a change, if {@code force} is set. */
  public static String addTo(String path, boolean force) {
    return force ? path + (path.contains("?") ? "&" : "?") + "force=true" : path;
  }
}
