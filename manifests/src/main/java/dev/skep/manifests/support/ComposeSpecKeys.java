package dev.skep.manifests.support;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reports the ignored and unsupported Compose Specification keys in a normalized file. */
record ComposeSpecKeys(Problems problems) {
  private static final String ANY = "*";

  /** Length of the path to a service key: {@code services}, the service name, and the key. */
  private static final int SERVICE_KEY_DEPTH = 3;

  private static final PathNode ALL = PathNode.of(KeyHandling.all());
  private static final PathNode NESTED_SERVICE_KEYS =
      PathNode.of(
          KeyHandling.all().stream()
              .filter(handling -> handling.path().size() > SERVICE_KEY_DEPTH)
              .toList());

  /**
   * A node in a trie of key paths, which allows the file to be traversed only once.
   *
   * @param children the child nodes by key
   * @param terminal the handling of the key whose path ends at this node, if any
   */
  private record PathNode(Map<String, PathNode> children, Optional<KeyHandling> terminal) {
    static PathNode of(List<KeyHandling> handlings) {
      return of(handlings, 0);
    }

    private static PathNode of(List<KeyHandling> handlings, int depth) {
      Map<String, List<KeyHandling>> next = new HashMap<>();
      Optional<KeyHandling> terminal = Optional.empty();
      for (KeyHandling handling : handlings) {
        if (handling.path().size() == depth) {
          terminal = Optional.of(handling);
        } else {
          next.computeIfAbsent(handling.path().get(depth), _ -> new ArrayList<>()).add(handling);
        }
      }
      Map<String, PathNode> children = new HashMap<>();
      next.forEach((key, group) -> children.put(key, of(group, depth + 1)));
      return new PathNode(children, terminal);
    }

    @Nullable PathNode child(String key) {
      PathNode exact = children.get(key);
      return exact != null ? exact : children.get(ANY);
    }

    boolean hasWildcard() {
      return children.containsKey(ANY);
    }
  }

  /**
   * Reports the ignored and unsupported keys in a file.
   *
   * @param dialect determines whether the file is read according to the Compose Specification. If
   *     not, {@link IgnoredKeys} covers the direct keys of services, and only the keys nested below
   *     them are reported here.
   */
  static void check(Mapping file, Dialect dialect, Problems problems) {
    new ComposeSpecKeys(problems)
        .visit(file, dialect.appliesAllKeys() ? ALL : NESTED_SERVICE_KEYS, "");
  }

  private void visit(Mapping mapping, PathNode node, String owner) {
    mapping
        .entries()
        .forEach((key, entry) -> {
          PathNode next = node.child(key);
          if (next != null) {
            next.terminal().ifPresent(handling -> report(entry, handling, key, owner));
            descend(entry, next, node.hasWildcard() ? key : owner);
          }
        });
  }

  private void descend(Entry entry, PathNode node, String owner) {
    if (node.children().isEmpty()) {
      return;
    }
    switch (entry.value()) {
      case Mapping inner -> visit(inner, node, owner);
      case Sequence items ->
          items
              .items()
              .forEach(item -> {
                if (item instanceof Mapping inner) {
                  visit(inner, node, owner);
                }
              });
      case Scalar _ -> {}
    }
  }

  private void report(Entry entry, KeyHandling handling, String key, String owner) {
    if (entry.value() instanceof Scalar scalar
        && (scalar.isNull()
            || !handling.noOpValue().isEmpty() && scalar.text().equals(handling.noOpValue()))) {
      return;
    }
    String subject = "'" + key + "'" + (owner.isEmpty() ? "" : " of '" + owner + "'");
    switch (handling.kind()) {
      case IGNORED -> problems.warning(entry.key(), subject + " is ignored: " + handling.reason());
      case PLANNED ->
          problems.warning(entry.key(), subject + " has no effect yet: " + handling.reason());
      case REJECTED ->
          problems.error(entry.key(), subject + " is not supported: " + handling.reason());
      case SUPPORTED -> {}
    }
  }
}
