package dev.skep.cli.progress;

import dev.skep.api.wire.rest.ProgressView;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;

/** Displays the progress of services while they converge. */
public interface ProgressDisplay {
  /** Returns a display that prints nothing. */
  static ProgressDisplay quiet() {
    return new PlainDisplay(new PrintStream(OutputStream.nullOutputStream()));
  }

  /**
   * Shows the progress of the services.
   *
   * @param statusLine a status line for all services; empty for none
   */
  void show(List<ProgressView> services, String statusLine);

  /** Shows the progress of services that are running, but are still monitored for some time. */
  default void showVerifying(List<ProgressView> services, Duration remaining) {
    show(services, ProgressFormatter.verifying(remaining));
  }

  /**
   * Finishes the current output, so that other text can follow. Later progress appears below it.
   */
  void close();
}
