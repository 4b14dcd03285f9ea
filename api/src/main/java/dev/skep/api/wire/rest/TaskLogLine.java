package dev.skep.api.wire.rest;

/**
 * One line of a task's container logs.
 *
 * @param time the timestamp from the node's clock, in UTC with nanosecond precision
 * @param task the task ID
 * @param name {@code service.slot}, or just the service name for a task of a global service
 * @param node the node's hostname
 * @param stream {@code stdout} or {@code stderr}
 * @param details extra attributes added by the log driver, as {@code key=value,key=value}
 * @param text the line without its terminator
 * @param partial whether this is a fragment of a long line that continues in the task's next entry
 */
public record TaskLogLine(
    String time,
    String task,
    String name,
    String node,
    String stream,
    String details,
    String text,
    boolean partial) {
  /**
   * A notice that some of the requested logs are unavailable or incomplete.
   *
   * @param message a description of which logs are missing and why
   * @param unread whether lines may exist that were not read; false if a task has no log yet, or if
   *     a size limit has discarded the lines
   * @param archiveError whether a node failed to read an archived log, such as a damaged file
   * @param readError whether a log that is known to exist was not read completely
   */
  public record MissingLogsNotice(
      String message, boolean unread, boolean archiveError, boolean readError) {}

  /** Returns whether the line was written to standard error. */
  public boolean isError() {
    return stream.equals("stderr");
  }
}
