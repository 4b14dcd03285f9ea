package dev.skep.manifests.support;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.PathTrie;
import dev.skep.manifests.tree.Problems;

/** Reports the ignored and unsupported Compose Specification keys in a normalized file. */
record ComposeSpecKeys(Problems problems) {
  /** Length of the path to a service key: {@code services}, the service name, and the key. */
  private static final int SERVICE_KEY_DEPTH = 3;

  private static final PathTrie<KeyHandling> ALL = keysDeeperThan(0);
  private static final PathTrie<KeyHandling> NESTED_SERVICE_KEYS =
      keysDeeperThan(SERVICE_KEY_DEPTH);

  private static PathTrie<KeyHandling> keysDeeperThan(int depth) {
    PathTrie<KeyHandling> keys = new PathTrie<>();
    KeyHandling.all().stream()
        .filter(handling -> handling.path().split("\\.").length > depth)
        .forEach(handling -> keys.put(handling, handling.path()));
    return keys;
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

  private void visit(Tree tree, PathTrie<KeyHandling> node, String owner) {
    tree.items().forEach(item -> visit(item, node, owner));
    if (tree instanceof Mapping mapping) {
      mapping
          .entries()
          .forEach((key, entry) ->
              node.child(key)
                  .ifPresent(next -> {
                    next.value().ifPresent(handling -> report(entry, handling, key, owner));
                    visit(entry.value(), next, node.hasWildcard() ? key : owner);
                  }));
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
    }
  }
}
