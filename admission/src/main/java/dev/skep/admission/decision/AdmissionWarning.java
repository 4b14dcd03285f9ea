package dev.skep.admission.decision;

import dev.skep.api.model.ChangeRisk;
import dev.skep.api.volume.Abandonment;
import java.util.List;
import java.util.stream.Stream;

/**
 * A consequence of a request that the user might not expect.
 *
 * @param reason the kind of consequence
 * @param message a description of the consequence
 * @param requiresForce whether the request is rejected without the user's {@link Consent}
 * @param volumes the volumes whose data the request abandons, which that consent must name
 */
public record AdmissionWarning(
    ChangeRisk reason, String message, boolean requiresForce, List<String> volumes) {
  /** Maximum number of warnings to report, so that the list fits on one screen. */
  private static final int MAX_REPORTED = 20;

  public AdmissionWarning {
    volumes = List.copyOf(volumes);
  }

  /** Creates a warning about a consequence that abandons no volume. */
  public AdmissionWarning(ChangeRisk reason, String message, boolean requiresForce) {
    this(reason, message, requiresForce, List.of());
  }

  /** Creates the warning that a request takes a volume from its service. */
  public static AdmissionWarning of(Abandonment loss) {
    return new AdmissionWarning(
        ChangeRisk.VOLUME_ABANDONED, loss.message(), true, List.of(loss.volume()));
  }

  /** Returns a copy that only a request which names the volume can accept. */
  public AdmissionWarning abandoning(String volume) {
    return new AdmissionWarning(reason, message, true, List.of(volume));
  }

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
