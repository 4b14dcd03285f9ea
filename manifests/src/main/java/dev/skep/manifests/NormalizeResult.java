package dev.skep.manifests;

import dev.skep.api.intent.Problem;
import dev.skep.api.wire.json.Mapping;
import java.util.List;

/** The result of normalizing the files of a stack. */
public sealed interface NormalizeResult {
  /** Returns all errors and warnings, sorted by file and line. */
  List<Problem> problems();

  /**
   * The result for valid files.
   *
   * @param file the merged file in canonical form
   * @param problems the warnings; never contains errors
   */
  record Accepted(Mapping file, List<Problem> problems) implements NormalizeResult {
    public Accepted {
      problems = List.copyOf(problems);
    }
  }

  /**
   * The result for invalid files.
   *
   * @param problems at least one error, and any warnings
   */
  record Rejected(List<Problem> problems) implements NormalizeResult {
    public Rejected {
      problems = List.copyOf(problems);
    }
  }
}
