package dev.skep.api.wire.json;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A mapping from keys to values that preserves the key order of the source document.
 *
 * @param position the position of the first key or the opening brace
 * @param entries the entries, by key
 * @param omittedFields for a mapping with a fixed set of fields, the values of the fields that are
 *     omitted from the output but remain accessible to format templates; null if the mapping allows
 *     arbitrary keys
 */
public record Mapping(
    Position position,
    SequencedMap<String, Entry> entries,
    @Nullable Map<String, Tree> omittedFields)
    implements Tree {
  public Mapping {
    entries =
        entries.isEmpty()
            ? Collections.emptyNavigableMap()
            : Collections.unmodifiableSequencedMap(new LinkedHashMap<>(entries));
  }

  /** Creates a mapping that allows arbitrary keys. */
  public Mapping(Position position, SequencedMap<String, Entry> entries) {
    this(position, entries, null);
  }

  /** Returns an empty mapping at the given position. */
  public static Mapping empty(Position position) {
    return new Mapping(position, Collections.emptyNavigableMap());
  }

  /** Returns the value for a key, or empty if the key is absent. */
  public Optional<Tree> get(String key) {
    return Optional.ofNullable(entries.get(key)).map(Entry::value);
  }

  /** Returns the value for a key as a string. See {@link #text()}. */
  public String text(String key) {
    return at(key).text();
  }

  /** Returns the nested mapping for a key, or empty if the value is absent or is not a mapping. */
  public Optional<Mapping> findMapping(String key) {
    return at(key) instanceof Mapping nested ? Optional.of(nested) : Optional.empty();
  }

  /**
   * Returns the nested mapping for a key, or an empty mapping if the value is absent or is not a
   * mapping.
   */
  public Mapping mappingOrEmpty(String key) {
    return findMapping(key).orElseGet(() -> empty(positionOf(key)));
  }

  /** Returns the mappings in the list for a key, skipping other items. */
  public List<Mapping> mappings(String key) {
    return ofKind(Mapping.class, key);
  }

  /** Returns the scalars in the list for a key, skipping other items. */
  public List<Scalar> scalars(String key) {
    return ofKind(Scalar.class, key);
  }

  private <T extends Tree> List<T> ofKind(Class<T> kind, String key) {
    List<Tree> items = at(key).items();
    return items.isEmpty()
        ? List.of()
        : items.stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  /**
   * Returns the position of the value for a key, or the position of this mapping if the key is
   * absent.
   */
  public Position positionOf(String key) {
    Entry entry = entries.get(key);
    return entry == null ? position : entry.value().position();
  }

  /** Returns the entry for a key, or empty if the key is absent. */
  public Optional<Entry> entry(String key) {
    return Optional.ofNullable(entries.get(key));
  }

  /** Returns all accessible keys in sorted order, including those of omitted fields. */
  public SortedSet<String> names() {
    SortedSet<String> names = new TreeSet<>(entries.keySet());
    names.addAll(omittedFields == null ? Set.of() : omittedFields.keySet());
    return names;
  }

  /**
   * Returns whether the key is valid for this mapping. A mapping with a fixed set of fields allows
   * only those keys.
   */
  public boolean allowsKey(String key) {
    return omittedFields == null || entries.containsKey(key) || omittedFields.containsKey(key);
  }

  /** Returns a copy with an entry added or replaced. An existing key keeps its position. */
  public Mapping with(String key, Tree value) {
    LinkedHashMap<String, Entry> changed = new LinkedHashMap<>(entries);
    Entry before = entries.get(key);
    changed.put(key, new Entry(before == null ? value.position() : before.key(), value));
    return new Mapping(position, changed);
  }

  /** Returns a copy without the given key. */
  public Mapping without(String key) {
    LinkedHashMap<String, Entry> changed = new LinkedHashMap<>(entries);
    changed.remove(key);
    return new Mapping(position, changed);
  }

  /** Returns a copy without the entries that match the predicate. */
  public Mapping withoutMatching(BiPredicate<String, Tree> predicate) {
    LinkedHashMap<String, Entry> kept = new LinkedHashMap<>(entries);
    kept.entrySet().removeIf(entry -> predicate.test(entry.getKey(), entry.getValue().value()));
    return kept.size() == entries.size() ? this : new Mapping(position, kept);
  }

  /** Returns a copy with the value for a key transformed, or this mapping if the key is absent. */
  public Mapping mapValue(String key, UnaryOperator<Tree> transform) {
    return get(key).map(value -> with(key, transform.apply(value))).orElse(this);
  }

  /** Returns a copy with every value transformed, or this mapping if no value changes. */
  @SuppressWarnings("ReferenceEquality") // Unchanged values are the same instance.
  public Mapping mapValues(BiFunction<String, Tree, ? extends Tree> transform) {
    LinkedHashMap<String, Entry> changed = new LinkedHashMap<>();
    entries.forEach((key, entry) -> {
      Tree value = transform.apply(key, entry.value());
      if (value != entry.value()) {
        changed.put(key, new Entry(entry.key(), value));
      }
    });
    if (changed.isEmpty()) {
      return this;
    }
    LinkedHashMap<String, Entry> all = new LinkedHashMap<>(entries);
    all.putAll(changed);
    return new Mapping(position, all);
  }

  /**
   * Returns a copy in which every value of the nested mapping under the key is transformed. A value
   * that is not a mapping is treated as an empty mapping.
   */
  public Mapping mapValues(String key, BiFunction<String, Mapping, Mapping> transform) {
    return findMapping(key)
        .map(nested ->
            with(
                key,
                nested.mapValues((name, value) ->
                    transform.apply(
                        name,
                        value instanceof Mapping mapping
                            ? mapping
                            : Mapping.empty(value.position())))))
        .orElse(this);
  }

  @Override
  public Tree at(String key) {
    Entry entry = entries.get(key);
    if (entry != null) {
      return entry.value();
    }
    return omittedFields == null
        ? Scalar.NULL_VALUE
        : omittedFields.getOrDefault(key, Scalar.NULL_VALUE);
  }

  @Override
  public Map<String, String> stringMap() {
    LinkedHashMap<String, String> pairs = new LinkedHashMap<>();
    entries.forEach((key, entry) -> pairs.put(key, entry.value().text()));
    return pairs;
  }

  @Override
  public Map<String, Tree> fields() {
    LinkedHashMap<String, Tree> values = new LinkedHashMap<>();
    entries.forEach((key, entry) -> values.put(key, entry.value()));
    return values;
  }

  @Override
  public boolean isPresent() {
    return !entries.isEmpty();
  }

  @Override
  public String kindName() {
    return "a mapping";
  }

  /**
   * An entry of a mapping.
   *
   * @param key the position of the key
   * @param value the entry's value
   */
  public record Entry(Position key, Tree value) {}
}
