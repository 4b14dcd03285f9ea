package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.Mapping;

/** Receives a report for each JSON field whose value the model cannot represent. */
@FunctionalInterface
public interface InvalidFieldListener {
  /** A listener that throws an {@link IllegalArgumentException} for the first invalid field. */
  InvalidFieldListener THROW =
      (object, name, key, problem) -> {
        throw new IllegalArgumentException(name + "." + key + " " + problem);
      };

  /**
   * A listener that ignores invalid fields. Use it when parsing responses, because a newer daemon
   * may send values that this version does not recognize.
   */
  InvalidFieldListener IGNORE = (object, name, key, problem) -> {};

  /**
   * Reports an invalid field.
   *
   * @param object the object that contains the field
   * @param name the key of that object, for example {@code Placement}
   * @param key the key of the field, for example {@code MaxReplicas}
   * @param problem the error, phrased to follow the field name, for example {@code must be an
   *     integer …}
   */
  void onInvalidField(Mapping object, String name, String key, String problem);
}
