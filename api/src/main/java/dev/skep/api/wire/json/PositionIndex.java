package dev.skep.api.wire.json;

import dev.skep.api.wire.json.Mapping.Entry;
import java.util.List;
import java.util.Optional;

/** Finds the source position of a value in a tree by its path. */
public final class PositionIndex {
  private PositionIndex() {}

  /**
   * Returns the position of the value at a path. If the value is missing, returns the position of
   * its nearest existing ancestor.
   *
   * @param path the mapping keys and 0-based list indexes, starting from the given entry
   */
  public static Position of(Entry entry, List<String> path) {
    Entry current = entry;
    for (String segment : path) {
      Optional<Entry> next = child(current.value(), segment);
      if (next.isEmpty()) {
        return current.key();
      }
      current = next.get();
    }
    return current.value() instanceof Scalar value ? value.position() : current.key();
  }

  private static Optional<Entry> child(Tree parent, String segment) {
    return switch (parent) {
      case Mapping mapping -> mapping.entry(segment);
      case Sequence list ->
          list.items().stream()
              .skip(segment.matches("[0-9]{1,9}") ? Integer.parseInt(segment) : list.items().size())
              .findFirst()
              .map(item -> new Entry(item.position(), item));
      case Scalar _ -> Optional.empty();
    };
  }
}
