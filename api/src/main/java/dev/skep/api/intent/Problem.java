package dev.skep.api.intent;

/**
 * An error or warning about a manifest.
 *
 * @param severity the severity; errors cause the manifest to be rejected, and warnings do not
 * @param file the file name as the user specified it, {@code -} for standard input, or empty if no
 *     file applies
 * @param line the 1-based line number, or 0 if the location is unknown
 * @param column the 1-based column number, or 0 if the location is unknown
 * @param message a description of the problem and how to fix it
 * @param preventsBuild whether this warning becomes an error when images are built
 */
public record Problem(
    Severity severity, String file, int line, int column, String message, boolean preventsBuild) {
  /** Creates a problem that has the same severity whether or not images are built. */
  public Problem(Severity severity, String file, int line, int column, String message) {
    this(severity, file, line, column, message, false);
  }

  /** The severity of a problem. */
  public enum Severity {
    ERROR,
    WARNING
  }

  /** Returns the problem as {@code file:line:column: message}, a format that editors recognize. */
  @Override
  public String toString() {
    String location = line == 0 ? file : file + ":" + line + ":" + column;
    return location.isEmpty() ? message : location + ": " + message;
  }
}
