package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import java.util.Set;

/**
 * Rejects unquoted dates as the Docker CLI does. The CLI does not treat them as strings, and
 * accepts them only where it converts any value to a string.
 */
final class UnquotedDateCheck {
  /** Keys of the mappings whose values are converted to strings. */
  private static final Set<String> STRINGIFIED_MAPS =
      Set.of(
          "labels",
          "environment",
          "sysctls",
          "args",
          "driver_opts",
          "options",
          "segments",
          "extra_hosts");

  /** Key of the list whose items are converted to strings. */
  private static final String STRINGIFIED_LIST = "expose";

  private UnquotedDateCheck() {}

  /** Reports an error for each unquoted date where a string is expected. */
  static void reject(Mapping file, Problems problems) {
    check(file, "", problems);
  }

  private static void check(Tree tree, String key, Problems problems) {
    if (key.startsWith("x-") && !key.equals("x-cluster-spec")) {
      return;
    }
    switch (tree) {
      case Scalar scalar when scalar.type() == Type.TIME ->
          problems.error(
              scalar.position(),
              "expected a string but found a date; quote the value: \"" + scalar.text() + "\"");
      case Scalar _ -> {}
      case Sequence sequence when !key.equals(STRINGIFIED_LIST) ->
          sequence.items().forEach(item -> check(item, "", problems));
      case Sequence _ -> {}
      case Mapping mapping when !STRINGIFIED_MAPS.contains(key) ->
          mapping.entries().forEach((name, entry) -> check(entry.value(), name, problems));
      case Mapping _ -> {}
    }
  }
}
