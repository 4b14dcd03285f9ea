package dev.skep.server.daemon;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.model.Node.Departure;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Determines from systemd's job queue why the daemon has received a termination signal. */
final class SystemdJobs {
  /** Long enough for an overloaded host. The command normally takes a few milliseconds. */
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private static final String DAEMON_UNIT = "skepd.service";

  /** The unit that every power-off, halt, reboot and kexec starts. See systemd.special(7). */
  private static final String SHUTDOWN_UNIT = "shutdown.target";

  private SystemdJobs() {}

  /**
   * Returns the relevant jobs as lines with the columns ID, unit, job type and state. The result is
   * empty if systemd did not start this process.
   *
   * @throws IOException if {@code systemctl} fails or does not respond
   */
  static String list() throws IOException, InterruptedException {
    if (System.getenv("NOTIFY_SOCKET") == null) {
      return "";
    }
    ProcessBuilder command =
        new ProcessBuilder(
                "systemctl", "list-jobs", "--no-legend", "--full", DAEMON_UNIT, SHUTDOWN_UNIT)
            .redirectErrorStream(true);
    // Otherwise, systemctl would report its own exit status as that of the daemon's unit.
    command.environment().remove("NOTIFY_SOCKET");
    Process process = command.start();
    try {
      // The output has at most two lines, so it fits in the pipe.
      if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        throw new IOException("systemctl did not respond within " + TIMEOUT.toSeconds() + " s");
      }
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      if (process.exitValue() != 0) {
        throw new IOException("systemctl list-jobs failed: " + output.strip());
      }
      return output;
    } finally {
      process.destroyForcibly();
    }
  }

  /**
   * Returns the departure to announce. The result is empty for {@code systemctl stop}, after which
   * neither the daemon nor its containers may return.
   */
  static Optional<Departure.Kind> parse(String jobs) {
    if (hasJob(jobs, SHUTDOWN_UNIT, "start")) {
      return Optional.of(Departure.Kind.SHUTDOWN);
    }
    return Optional.of(Departure.Kind.RESTART).filter(_ -> hasJob(jobs, DAEMON_UNIT, "restart"));
  }

  /** Returns whether systemd stops the daemon without starting it again. */
  static boolean stopsDaemon(String jobs) {
    return hasJob(jobs, DAEMON_UNIT, "stop");
  }

  private static boolean hasJob(String jobs, String unit, String type) {
    return jobs.lines()
        .map(line -> List.of(line.strip().split("\\s+")))
        .anyMatch(row -> row.contains(unit) && row.contains(type));
  }
}
