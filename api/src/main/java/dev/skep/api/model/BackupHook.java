package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The preparation that a service needs before one of its volumes is backed up.
 *
 * @param command the command to run in each container that mounts the volume, or empty
 * @param stop whether to stop the volume's tasks for the capture, after the command
 * @param timeout the time limit of the command, and separately of the downtime
 * @param capture whether restic reads a local copy of the volumes that the service writes to.
 *     Otherwise it reads them in place, and {@code stop} lasts until it has finished.
 * @param maxPause the longest time for which a capture may freeze the writers
 */
@Withers
public record BackupHook(
    List<String> command, boolean stop, Duration timeout, boolean capture, Duration maxPause)
    implements BackupHookBuilder.With {
  /** Default value of {@code timeout}. */
  public static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(30);

  /** Default value of {@code max_pause}. */
  public static final Duration DEFAULT_MAX_PAUSE = Duration.ofSeconds(5);

  /** The exit code of an {@link #invocation} that cannot detect failures in a pipeline. */
  public static final int NO_PIPEFAIL = 222;

  private static final Pattern SHELL = Pattern.compile("(.*/)?(a|ba|da|k|z)?sh");

  /** Matches the quoted strings and escaped characters of a script. */
  private static final Pattern QUOTED =
      Pattern.compile("'[^']*+'|\"(?:[^\"\\\\]++|\\\\.)*+\"|\\\\.", Pattern.DOTALL);

  /** Runs a script with the shell {@code $0}, or with bash if that shell has no pipefail option. */
  private static final String WITH_PIPEFAIL =
      """
      for shell in "$0" bash; do
        "$shell" -o pipefail -c : 2>/dev/null && exec "$shell" -e -o pipefail -c "$@"
      done
      """;

  public BackupHook {
    command = Immutable.list(command);
  }

  /** Creates a hook with the default settings for captures. */
  public BackupHook(List<String> command, boolean stop, Duration timeout) {
    this(command, stop, timeout, true, DEFAULT_MAX_PAUSE);
  }

  /**
   * Returns the process that runs the command. A shell script fails at its first failed command,
   * even in a pipeline, because a dump that failed must not be saved as a good backup.
   */
  public List<String> invocation() {
    if (command.size() < 3
        || !SHELL.matcher(command.getFirst()).matches()
        || !command.get(1).matches("-[eux]*c")) {
      return command;
    }
    String shell = command.getFirst();
    String flags = command.get(1).substring(1, command.get(1).length() - 1);
    String script = (flags.isEmpty() ? "" : "set -" + flags + "; ") + command.get(2);
    String fallback =
        hasPipe(QUOTED.matcher(script).replaceAll(""))
            ? "exit " + NO_PIPEFAIL
            : "exec \"$0\" -e -c \"$@\"";
    Stream<String> start =
        hasPipe(script)
            ? Stream.of(shell, "-c", WITH_PIPEFAIL + fallback, shell, script)
            : Stream.of(shell, "-e", "-c", script);
    return Stream.concat(start, command.stream().skip(3)).toList();
  }

  private static boolean hasPipe(String script) {
    return script.replace("||", "").contains("|");
  }
}
