package dev.skep.cli.progress;

import dev.skep.api.wire.rest.ProgressView;
import java.io.OutputStream;
import java.io.PrintStream;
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

  /**
   * Finishes the current output, so that other text can follow. Later progress appears below it.
   */
  void close();
}
