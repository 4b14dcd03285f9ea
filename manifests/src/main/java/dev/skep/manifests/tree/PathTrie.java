package dev.skep.manifests.tree;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Associates values with key paths such as {@code services.*.ports.target}, so that a file has to
 * be traversed only once. The segment {@code *} matches any key. Each instance is one node.
 */
public final class PathTrie<T> {
  private static final String ANY = "*";

  private final Map<String, PathTrie<T>> children = new HashMap<>();
  private @Nullable T value;

  /** Stores a value at each of the given dotted paths, and returns this node. */
  public PathTrie<T> put(T newValue, String... paths) {
    for (String path : paths) {
      PathTrie<T> node = this;
      for (String key : path.split("\\.")) {
        node = node.children.computeIfAbsent(key, _ -> new PathTrie<>());
      }
      node.value = newValue;
    }
    return this;
  }

  /** Returns the node for a key, or empty if no path continues with that key. */
  public Optional<PathTrie<T>> child(String key) {
    return Optional.ofNullable(children.getOrDefault(key, children.get(ANY)));
  }

  /** Returns whether this node has a child for every key. */
  public boolean hasWildcard() {
    return children.containsKey(ANY);
  }

  /** Returns the value of the path that ends at this node, if any. */
  public Optional<T> value() {
    return Optional.ofNullable(value);
  }
}
