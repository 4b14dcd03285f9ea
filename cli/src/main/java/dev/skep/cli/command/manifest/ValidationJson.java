package dev.skep.cli.command.manifest;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.ManifestProblem;
import java.util.List;

/**
 * Formats a validation result as JSON, with the error and warning counts and the position of each
 * problem.
 */
final class ValidationJson {
  private ValidationJson() {}

  static Tree of(List<String> files, List<ManifestProblem> problems, boolean valid) {
    return new JsonObjectBuilder()
        .put("valid", Tree.of(valid))
        .put("errors", Tree.of(count(problems, "error")))
        .put("warnings", Tree.of(count(problems, "warning")))
        .put("files", Tree.of(files.stream().map(Tree::of).toList()))
        .put("problems", Tree.of(problems.stream().map(RecordMapper::write).toList()))
        .build();
  }

  static long count(List<ManifestProblem> problems, String severity) {
    return problems.stream().filter(problem -> problem.severity().equals(severity)).count();
  }
}
