package dev.skep.manifests.yaml;

import dev.skep.api.value.Strings;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.yaml.YamlReader.YamlParseException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.common.Anchor;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.MappingEndEvent;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.events.SequenceEndEvent;
import org.snakeyaml.engine.v2.events.SequenceStartEvent;

/**
 * Builds a tree from YAML parser events. Using events instead of the library's node graph makes it
 * possible to limit the nesting depth and the size of expanded aliases.
 */
final class TreeBuilder {
  private static final String MERGE_KEY = "<<";

  /**
   * The path segment that represents a list. No Compose key is empty, so it cannot be confused with
   * a key.
   */
  private static final String IN_LIST = "";

  /** The size of a subtree after alias expansion. */
  private record Size(long values, long characters) {}

  private record AnchoredValue(Tree tree, Size size) {}

  private final String file;
  private final Iterator<Event> events;
  private final Map<Anchor, AnchoredValue> anchors = new HashMap<>();
  private final SizeBudget budget;
  private final Optional<Overrides> overrides;

  /** The key path of the value that is being read. Values inside lists have no addressable path. */
  private final ArrayDeque<String> path = new ArrayDeque<>();

  /** Interns keys, because files repeat the same few keys thousands of times. */
  private final Map<String, String> keys = new HashMap<>();

  TreeBuilder(
      String file, Iterator<Event> events, SizeBudget budget, Optional<Overrides> overrides) {
    this.file = file;
    this.events = events;
    this.budget = budget;
    this.overrides = overrides;
  }

  static Position positionOf(String file, Event event) {
    return event
        .getStartMark()
        .map(mark -> new Position(file, mark.getLine() + 1, mark.getColumn() + 1))
        .orElse(Position.startOf(file));
  }

  /** Builds the tree for the value that starts at the next parser event. */
  Tree build() {
    return build(events.next(), 0);
  }

  private Tree build(Event event, int depth) {
    Position at = positionOf(file, event);
    if (depth > Limits.MAX_DEPTH) {
      throw new YamlParseException(
          at, "values are nested more than " + Limits.MAX_DEPTH + " levels deep");
    }
    if (event instanceof AliasEvent alias) {
      return expand(at, alias);
    }
    long valuesBefore = budget.remainingValues();
    long charactersBefore = budget.remainingCharacters();
    Tree tree =
        switch (event) {
          case ScalarEvent scalar -> scalar(at, scalar);
          case CollectionStartEvent start -> collection(at, start, depth);
          default ->
              throw new IllegalStateException(
                  "unexpected YAML event at the start of a value: " + event);
        };
    budget.spend(at, 1, tree instanceof Scalar scalar ? scalar.text().length() : 0);
    ((NodeEvent) event)
        .getAnchor()
        .ifPresent(anchor ->
            anchors.put(
                anchor,
                new AnchoredValue(
                    tree,
                    new Size(
                        valuesBefore - budget.remainingValues(),
                        charactersBefore - budget.remainingCharacters()))));
    return tree;
  }

  private Tree expand(Position at, AliasEvent alias) {
    AnchoredValue anchored = anchors.get(alias.getAlias());
    if (anchored == null) {
      throw new YamlParseException(
          at,
          "alias *%s must follow a complete definition of anchor &%s"
              .formatted(alias.getAlias(), alias.getAlias()));
    }
    budget.spend(at, anchored.size().values(), anchored.size().characters());
    return anchored.tree();
  }

  private Scalar scalar(Position at, ScalarEvent event) {
    if (overrides.isPresent() && event.getTag().equals(Optional.of("!"))) {
      Tags.checkNonSpecific(at, event.getValue());
    }
    Optional<String> tag = event.getTag().filter(name -> !name.equals("!"));
    boolean override = tag.isPresent() && overrides(at, tag.get());
    Scalar scalar;
    if (tag.isPresent() && !override) {
      scalar = Tags.apply(at, tag.get(), event.getValue(), overrides.isEmpty());
    } else if (event.isPlain()) {
      scalar = PlainScalar.resolve(at, event.getValue());
    } else {
      scalar = Scalar.text(at, Strings.wellFormed(event.getValue()));
    }
    if (scalar.type() == Scalar.Type.FLOAT && !PlainScalar.isFinite(scalar)) {
      throw new YamlParseException(
          at,
          event.getValue()
              + " is not a supported number in a stack file; quote it if you meant a string");
    }
    return scalar;
  }

  private Tree collection(Position at, CollectionStartEvent start, int depth) {
    start
        .getTag()
        .filter(tag -> overrides.isPresent() && !overrides(at, tag))
        .ifPresent(tag -> Tags.checkCollection(at, tag));
    return start instanceof SequenceStartEvent ? sequence(at, depth) : mapping(at, depth);
  }

  /** Returns whether a tag is {@code !reset} or {@code !override}, and records it if so. */
  private boolean overrides(Position at, String tag) {
    if (overrides.isEmpty() || !tag.equals(Overrides.RESET) && !tag.equals(Overrides.OVERRIDE)) {
      return false;
    }
    if (path.isEmpty() || path.contains(IN_LIST)) {
      throw new YamlParseException(
          at, "tag " + tag + " is allowed only on the value of a key, and not inside lists");
    }
    overrides.get().add(tag, List.copyOf(path));
    return true;
  }

  private Sequence sequence(Position at, int depth) {
    List<Tree> items = new ArrayList<>();
    path.addLast(IN_LIST);
    for (Event next = events.next(); !(next instanceof SequenceEndEvent); next = events.next()) {
      items.add(build(next, depth + 1));
    }
    path.removeLast();
    return new Sequence(at, items);
  }

  private Mapping mapping(Position at, int depth) {
    LinkedHashMap<String, Entry> entries = new LinkedHashMap<>();
    List<Mapping> merged = new ArrayList<>();
    @Nullable Position mergedAt = null;
    for (Event next = events.next(); !(next instanceof MappingEndEvent); next = events.next()) {
      Position keyAt = positionOf(file, next);
      if (next instanceof ScalarEvent key && key.isPlain() && key.getValue().equals(MERGE_KEY)) {
        if (mergedAt != null) {
          throw new YamlParseException(
              keyAt,
              "duplicate key '<<', first used on line "
                  + mergedAt.line()
                  + "; to merge several mappings, use <<: [*one, *other]");
        }
        mergedAt = keyAt;
        merged.addAll(mergeSources(keyAt, events.next(), depth));
        continue;
      }
      String key = keys.computeIfAbsent(keyOf(keyAt, build(next, depth + 1)), first -> first);
      path.addLast(key);
      Entry entry = new Entry(keyAt, build(events.next(), depth + 1));
      path.removeLast();
      Entry previous = entries.putIfAbsent(key, entry);
      if (previous != null) {
        throw new YamlParseException(
            keyAt, "duplicate key '" + key + "', first used on line " + previous.key().line());
      }
    }
    for (Mapping other : merged) {
      other.entries().forEach(entries::putIfAbsent);
    }
    return new Mapping(at, entries);
  }

  private static String keyOf(Position at, Tree key) {
    if (key instanceof Scalar scalar && scalar.type() == Scalar.Type.STRING) {
      return scalar.text();
    }
    String hint =
        key instanceof Scalar scalar && !scalar.isNull()
            ? "; quote it: \"" + scalar.sourceText() + "\""
            : "";
    throw new YamlParseException(at, "a key must be a string, not " + key.kindName() + hint);
  }

  private List<Mapping> mergeSources(Position at, Event event, int depth) {
    Tree value = build(event, depth + 1);
    List<Mapping> mappings = new ArrayList<>();
    // The list must be written inline. The Docker CLI also rejects an alias of a list.
    List<Tree> parts =
        value instanceof Sequence sequence && !(event instanceof AliasEvent)
            ? sequence.items()
            : List.of(value);
    for (Tree part : parts) {
      if (!(part instanceof Mapping mapping)) {
        throw new YamlParseException(at, "'<<' can merge only mappings, not " + part.kindName());
      }
      mappings.add(mapping);
    }
    return mappings;
  }
}
