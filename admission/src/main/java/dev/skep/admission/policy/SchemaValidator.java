package dev.skep.admission.policy;

import dev.skep.api.wire.json.Tree;
import java.util.List;

/** Validates values against JSON Schemas. The result depends only on the schema and the value. */
@FunctionalInterface
public interface SchemaValidator {
  /**
   * Validates a value against a schema and returns the mismatches, or an empty list if the value is
   * valid. A validation that would take too long is treated as a failure.
   *
   * @param schema a valid JSON Schema, as JSON text
   */
  List<Mismatch> validate(String schema, Tree value);

  /**
   * A schema violation at a specific location in a value.
   *
   * @param path the keys and zero-based list indexes that lead to the location; for a missing
   *     property, the path includes its name
   * @param problem a description of the violation, for example {@code is missing}
   */
  record Mismatch(List<String> path, String problem) {
    public Mismatch {
      path = List.copyOf(path);
    }
  }
}
