package dev.skep.manifests.swarmimport;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Finds the values in one tree that are missing or different in another. */
final class RoundTripDiff {
  private static final Set<String> EMPTY_VALUES = Set.of("", "0", "false");

  private final List<String> paths = new ArrayList<>();

  private RoundTripDiff() {}

  /**
   * Returns the dotted paths of the values in the first tree that the second tree does not
   * preserve. Empty values (null, zero, false, and empty strings, lists and mappings) and the order
   * of list items are ignored.
   */
  static List<String> between(Tree original, Tree converted) {
    RoundTripDiff diff = new RoundTripDiff();
    diff.compare("", original, converted);
    return diff.paths;
  }

  private void compare(String path, Tree original, Tree converted) {
    switch (original) {
      case Mapping mapping ->
          mapping
              .fields()
              .forEach((key, value) ->
                  compare(path.isEmpty() ? key : path + "." + key, value, converted.at(key)));
      case Sequence list -> {
        Set<Tree> found = new HashSet<>(converted.items());
        if (!found.containsAll(list.items())) {
          compareItems(path, list.items(), converted.items());
        }
      }
      case Scalar scalar -> {
        if (!EMPTY_VALUES.contains(scalar.text()) && !scalar.text().equals(converted.text())) {
          paths.add(path);
        }
      }
    }
  }

  private void compareItems(String path, List<Tree> original, List<Tree> converted) {
    for (int i = 0; i < original.size(); i++) {
      compare(
          path + "[" + i + "]",
          original.get(i),
          i < converted.size() ? converted.get(i) : Scalar.NULL_VALUE);
    }
  }
}
