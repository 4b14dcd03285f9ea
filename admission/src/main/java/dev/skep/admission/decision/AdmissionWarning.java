package dev.skep.admission.decision;

import dev.skep.api.model.ChangeRisk;
import java.util.List;
import java.util.stream.Stream;

/**
 * A consequence of a request that the user might not expect.
 *
 * @param reason the kind of consequence
 * @param message a description of the consequence
 * @param requiresForce whether the native API rejects the request unless the user forces it
 */
public record AdmissionWarning(ChangeRisk reason, String message, boolean requiresForce) {
  /** Maximum number of warnings to report, so that the list fits on one screen. */
  private static final int MAX_REPORTED = 20;

  /** Returns the first messages, followed by the number of omitted ones if there are too many. */
  public static List<String> truncate(List<String> messages) {
    int omitted = messages.size() - MAX_REPORTED;
    return omitted <= 0
        ? messages
        : Stream.concat(
                messages.stream().limit(MAX_REPORTED), Stream.of("warnings not shown: " + omitted))
            .toList();
  }
}
