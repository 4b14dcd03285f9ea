package dev.skep.cli.command.base;

/**
 * Exit codes of the CLI. Scripts rely on these numbers, so they are part of the public interface;
 * see docs/reference/cli-conventions.md.
 */
public enum ExitCode {
  /** The command succeeded. */
  OK(0),
  /** The command was rejected or failed. */
  FAILED(1),
  /** The command line was invalid. */
  USAGE(2),
  /** The cluster accepted the request, but the awaited operation failed or timed out. */
  NOT_CONVERGED(3),
  /** The daemon is unreachable or still loading, or the cluster has no quorum. */
  UNREACHABLE(4),
  /** The reader of the output closed the pipe. Shells report this code for SIGPIPE. */
  BROKEN_PIPE(141);

  private final int number;

  ExitCode(int number) {
    this.number = number;
  }

  /** Returns the numeric exit status. */
  public int number() {
    return number;
  }
}
