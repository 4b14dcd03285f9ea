package dev.skep.api.model;

/**
 * Identifies the status of a task that waits for free disk space after an eviction. Feature level 1
 * has no {@link Task.StatusCause} for this wait, so the start of the status message is its stored
 * identifier. Release 0.1.0 reports the same text, which must therefore never change.
 */
public final class DiskSpaceWait {
  /** The awaited resource. The status message has it directly after {@code waiting for}. */
  public static final String SUBJECT = "free disk space";

  private DiskSpaceWait() {}

  static boolean isReportedBy(String message) {
    return message.startsWith("waiting for " + SUBJECT);
  }
}
