package dev.skep.api.wire.rest;

import dev.skep.api.intent.Problem;
import dev.skep.api.value.Immutable;
import java.util.Locale;

/**
 * An error or warning about a manifest.
 *
 * @param severity {@code error} or {@code warning}
 * @param file the file name as the user specified it, {@code -} for standard input, or empty if no
 *     file applies
 * @param line the 1-based line number, or 0 if the location is unknown
 * @param column the 1-based column number, or 0 if the location is unknown
 * @param message a description of the problem and how to fix it
 * @param reason the code of a warning about the effect of a change (see docs/reference/reasons.md),
 *     or empty
 */
public record ManifestProblem(
    String severity, String file, int line, int column, String message, String reason) {
  public ManifestProblem {
    severity = Immutable.string(severity);
    file = Immutable.string(file);
    message = Immutable.string(message);
    reason = Immutable.string(reason);
  }

  /** Creates a problem without a reason. */
  public ManifestProblem(String severity, String file, int line, int column, String message) {
    this(severity, file, line, column, message, "");
  }

  /** Converts a problem to its API representation. */
  public static ManifestProblem of(Problem problem) {
    return new ManifestProblem(
        problem.severity().name().toLowerCase(Locale.ROOT),
        problem.file(),
        problem.line(),
        problem.column(),
        problem.message());
  }
}
