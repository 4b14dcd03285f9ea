package dev.skep.cli.progress;

import java.util.List;

/** Displays the progress of services while they converge. */
public interface ProgressDisplay {
  /**
   * Shows the progress of the services.
   *
   * @param statusLine a status line for all services; empty for none
   */
  void show(List<ServiceProgress> services, String statusLine);

  /** Shows the progress of the services without a status line. */
  default void show(List<ServiceProgress> services) {
    show(services, "");
  }

  /** Shows that the services are up and will be monitored for the given number of seconds. */
  default void showVerifying(List<ServiceProgress> services, long seconds) {
    show(services, ProgressFormatter.verifying(seconds));
  }

  /** Shows that the services have converged and are stable. */
  default void showConverged(List<ServiceProgress> services) {
    show(services, ProgressFormatter.converged(services));
  }

  /** Shows a notice once, for example that the daemon is temporarily unreachable. */
  void showNotice(String text);

  /** Finishes the output, whatever the result, and leaves the cursor at the start of a line. */
  void close();
}
