package dev.skep.server.ops.logs;

/** Receives the merged log lines for a client. All methods are called on a single event loop. */
public interface LogSink {
  /**
   * Returns whether the sink cannot accept more lines now. A sink that returns true must call
   * {@link LogSession#drain} when it has capacity again.
   */
  boolean isFull();

  void line(LogLine line);

  void gap(LogGap gap);

  /** Sends any buffered output. Called when no further line is immediately available. */
  void flush();

  /** Called after the last line has been delivered. */
  void end();
}
