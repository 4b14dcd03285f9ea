package dev.skep.api.wire.json;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** An ordered list of values. */
public record Sequence(Position position, List<Tree> items) implements Tree {
  public Sequence {
    items = List.copyOf(items);
  }

  /** Creates a sequence of strings that all have the given position. */
  public static Sequence ofStrings(Position position, List<String> strings) {
    List<Tree> items = new ArrayList<>();
    strings.forEach(text -> items.add(Scalar.text(position, text)));
    return new Sequence(position, items);
  }

  /** Returns a copy with every item transformed, or this sequence if no item changes. */
  @SuppressWarnings("ReferenceEquality") // Unchanged values are the same instance.
  public Sequence mapItems(UnaryOperator<Tree> transform) {
    List<Tree> changed = items.stream().map(transform).toList();
    boolean same = IntStream.range(0, items.size()).allMatch(i -> changed.get(i) == items.get(i));
    return same ? this : new Sequence(position, changed);
  }

  @Override
  public boolean isPresent() {
    return !items.isEmpty();
  }

  @Override
  public String kindName() {
    return "a list";
  }
}
