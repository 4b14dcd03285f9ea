package dev.skep.agent.task;

import java.util.regex.Pattern;

/**
 * Distinguishes engine errors caused by the task spec, which an identical task would also hit, from
 * transient errors such as a port that is still in use, an unreachable log or file server, or a
 * full disk.
 *
 * <p>The engine's status codes do not make this distinction, so the error text is matched instead.
 * An unrecognized error is treated as transient.
 */
public final class ConfigErrorClassifier {
  private static final Pattern CONFIG_ERRORS =
      Pattern.compile(
          String.join(
              "|",
              // Errors in the container's command or user.
              "exec: \"",
              "exec format error",
              "unable to find (?:user|group) ",
              "uids and gids must be in range",
              "chdir to cwd \\(.*\\) set in config\\.json failed",
              // Invalid kernel settings.
              "sysctl \"",
              "open /proc/sys/",
              "sethostname: invalid argument",
              "wrong rlimit value",
              "error setting rlimit",
              "cpu-shares",
              "(?:cpu\\.cfs_quota_us|cpu\\.max).*: invalid argument",
              // Mounts that can never succeed, such as mounting a directory onto a file or using an
              // unsupported file system option.
              "error mounting .*: (?:not a directory|invalid argument)",
              "[iI]nvalid tmpfs option",
              // Invalid logging configuration.
              "failed to initialize logging driver: (?:invalid|max-|strconv|compress|template|unknown)",
              // Invalid device and security settings.
              "invalid --",
              "error gathering device information",
              "invalid device cgroup rule",
              "could not select device driver",
              "unresolvable CDI devices",
              "Decoding seccomp profile failed",
              "apparmor failed to apply profile"));

  private ConfigErrorClassifier() {}

  /** Returns whether an engine error message indicates an invalid task spec. */
  public static boolean isConfigError(String error) {
    return CONFIG_ERRORS.matcher(error).find();
  }

  /** Returns whether an error of the engine reports that its disk has no free bytes or inodes. */
  public static boolean isOutOfSpace(String engineError) {
    return engineError.contains("no space left on device");
  }
}
