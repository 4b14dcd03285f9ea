package dev.skep.api.state.index;

import dev.skep.api.Id;
import io.vavr.collection.HashMap;
import io.vavr.collection.HashSet;
import io.vavr.collection.Map;
import io.vavr.collection.Set;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A persistent multimap from a key to a set of IDs. A key is removed when its last ID is removed.
 *
 * @param groups the non-empty ID sets, by key
 */
public record IdMultimap<K>(Map<K, Set<Id>> groups) {

  static <K> IdMultimap<K> empty() {
    return new IdMultimap<>(HashMap.empty());
  }

  IdMultimap<K> with(K group, Id id) {
    return new IdMultimap<>(groups.put(group, groups.getOrElse(group, HashSet.empty()).add(id)));
  }

  IdMultimap<K> without(K group, Id id) {
    Set<Id> remaining = groups.getOrElse(group, HashSet.empty()).remove(id);
    return new IdMultimap<>(
        remaining.isEmpty() ? groups.remove(group) : groups.put(group, remaining));
  }

  IdMultimap<K> withAll(Stream<K> all, Id id) {
    return all.reduce(this, (result, group) -> result.with(group, id), (a, b) -> b);
  }

  IdMultimap<K> withoutAll(Stream<K> all, Id id) {
    return all.reduce(this, (result, group) -> result.without(group, id), (a, b) -> b);
  }

  /** Returns a copy with an ID moved from one group to another. A null key means no group. */
  IdMultimap<K> move(@Nullable K from, @Nullable K to, Id id) {
    if (Objects.equals(from, to)) {
      return this;
    }
    IdMultimap<K> remaining = from == null ? this : without(from, id);
    return to == null ? remaining : remaining.with(to, id);
  }

  /** Returns the IDs in a group, in no particular order. */
  public Stream<Id> get(K group) {
    return PersistentIterators.stream(groups.getOrElse(group, HashSet.empty()).iterator());
  }

  /** Returns the keys that have at least one ID, in no particular order. */
  public Stream<K> keys() {
    return PersistentIterators.stream(groups.keysIterator());
  }

  /** Returns whether the key has at least one ID. */
  public boolean containsKey(K group) {
    return groups.containsKey(group);
  }
}
