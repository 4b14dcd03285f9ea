package dev.skep.agent.transfer;

import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides whether a run of rsync has failed. In a live pass, errors that result from a changing
 * file are harmless, because the next pass reads that file again. Both nodes must check their own
 * run, because rsync prints an error only on the side where it occurs.
 */
final class RsyncErrors implements Predicate<String> {
  /** The exit codes if some files could not be transferred, or have vanished. */
  private static final Set<Integer> PARTIAL_TRANSFER = Set.of(23, 24);

  /** Matches an error of a system call, which ends with the error number. */
  private static final Pattern SYSTEM_ERROR = Pattern.compile(".* \\((\\d+)\\)", Pattern.DOTALL);

  /** ENOENT, ENXIO, ENOTDIR, EISDIR, ELOOP, and ENODATA: the file was replaced or truncated. */
  private static final Set<String> RACE_ERRORS = Set.of("2", "6", "20", "21", "40", "61");

  /**
   * The target's rsync exits with this message if the source found a file but not its directory,
   * which a task was deleting and creating again.
   */
  private static final String MISSING_PARENT = "ABORTING due to invalid path from sender";

  private final boolean live;
  private volatile boolean abandoned;
  private volatile boolean systemError;

  RsyncErrors(boolean live) {
    this.live = live;
  }

  /** Records a line of the error output, and returns whether it helps to explain a failure. */
  @Override
  public boolean test(String line) {
    if (live && line.startsWith(MISSING_PARENT)) {
      abandoned = true;
      return false;
    }
    Matcher error = SYSTEM_ERROR.matcher(line);
    // A broken pipe is the result of the peer's failure.
    if (!error.matches() || error.group(1).equals("32")) {
      return !live || !line.startsWith("file has vanished");
    }
    // EINVAL from readlink(2) means that the link was replaced.
    boolean race =
        RACE_ERRORS.contains(error.group(1))
            || (error.group(1).equals("22") && line.contains(" readlink"));
    if (!race) {
      systemError = true;
    }
    return !race || !live;
  }

  /** Returns whether a system call has failed for another reason than a changing file. */
  boolean hasSystemError() {
    return systemError;
  }

  /** Returns whether a changing directory ended a live run early, so any file can be incomplete. */
  boolean isAbandoned() {
    return abandoned;
  }

  /** Returns whether the run has failed, after all lines have been recorded. */
  boolean isFailure(int exitCode) {
    return systemError
        || (exitCode != 0 && !abandoned && !(live && PARTIAL_TRANSFER.contains(exitCode)));
  }
}
