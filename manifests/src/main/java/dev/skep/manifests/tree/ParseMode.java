package dev.skep.manifests.tree;

/** The manifest parsing mode, which determines how closely the parser follows the Docker CLI. */
public enum ParseMode {
  /**
   * Matches the Docker CLI exactly, including its quirks. It rejects the same files that the CLI
   * rejects.
   */
  STRICT,
  /** Follows the Docker CLI, except where the CLI's behavior would surprise users. */
  DEFAULT
}
