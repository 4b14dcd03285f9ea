package dev.skep.api.state.index;

import java.util.Iterator;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Creates streams over persistent collections directly from their iterators. This avoids the
 * collections' key and value views, which copy all elements up front and would dominate the run
 * time of most planners.
 */
public final class PersistentIterators {
  private static final int CHARACTERISTICS = Spliterator.NONNULL | Spliterator.IMMUTABLE;

  private PersistentIterators() {}

  public static <T> Stream<T> stream(Iterator<T> elements) {
    return StreamSupport.stream(
        Spliterators.spliteratorUnknownSize(elements, CHARACTERISTICS), false);
  }
}
