package dev.skep.cli.command.base;

/**
 * Sends the {@code --force} flag of a command. Each command declares the flag itself, so that its
 * help says what the flag accepts there.
 */
public final class ForceOption {
  private ForceOption() {}

  /** Returns an API path with the query parameter that forces a change, if {@code force} is set. */
  public static String addTo(String path, boolean force) {
    return force ? path + (path.contains("?") ? "&" : "?") + "force=true" : path;
  }
}
