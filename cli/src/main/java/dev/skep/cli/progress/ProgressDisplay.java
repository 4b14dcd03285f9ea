package dev.skep.cli.progress;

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
  void show(List<ServiceProgress> services, String statusLine);

  /** Shows a notice once, for example that the daemon is temporarily unreachable. */
  void showNotice(String text);

  /** Finishes the output, whatever the result, and leaves the cursor at the start of a line. */
  void close();
}
