package dev.skep.manifests.docker;

import dev.skep.api.wire.json.Scalar;
import dev.skep.manifests.tree.Fields;
import java.util.Optional;

/** Converts durations in a Compose file to nanoseconds, the unit that the Docker API uses. */
final class NanoDurations {
  private NanoDurations() {}

  /** Returns the duration under the given key in nanoseconds, if it is present. */
  static Optional<Scalar> of(Fields fields, String key) {
    return fields.duration(key).map(duration -> Scalar.integer(fields.at(key), duration.toNanos()));
  }

  /** Returns the duration under the given key in nanoseconds, if it is present and not zero. */
  static Optional<Scalar> ofNonZero(Fields fields, String key) {
    return of(fields, key).filter(nanos -> !nanos.text().equals("0"));
  }
}
