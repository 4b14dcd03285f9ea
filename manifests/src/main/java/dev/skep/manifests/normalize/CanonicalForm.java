package dev.skep.manifests.normalize;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.normalize.ValueKind.ListKind;
import dev.skep.manifests.normalize.ValueKind.MapKind;
import dev.skep.manifests.normalize.ValueKind.ObjectKind;
import dev.skep.manifests.normalize.ValueKind.Plain;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.values.GoTime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Converts a file in long syntax to the canonical form that {@code docker stack config} prints, in
 * which each value has a single spelling and empty values are omitted. The conversion is
 * idempotent.
 */
public final class CanonicalForm {
  private static final String EXTENSION = "x-";
  private static final ObjectKind LIMITS = ValueKind.group().with(Plain.INTEGER, "soft", "hard");

  private final Dialect dialect;
  private final ScalarNormalizer values;

  /**
   * Creates a converter.
   *
   * @param dialect the dialect. In strict mode, a value of the wrong type is an error and keys that
   *     the Docker CLI does not know are dropped. Otherwise both are kept unchanged.
   * @param problems collects errors for values that cannot be converted
   */
  public CanonicalForm(Dialect dialect, Problems problems) {
    this.dialect = dialect;
    values = new ScalarNormalizer(dialect, problems);
  }

  /**
   * Returns the canonical form of a file.
   *
   * @param version the Compose file version to write into the result
   */
  public Mapping of(Mapping file, String version) {
    Mapping canonical =
        group(file.with("version", Scalar.text(file.position(), version)), ComposeModel.FILE);
    return canonical.get("services").isPresent()
        ? canonical
        : canonical.with("services", Mapping.empty(file.position()));
  }

  private Optional<Tree> value(Tree tree, ValueKind kind) {
    if (tree.isNull()) {
      return Optional.empty();
    }
    return switch (kind) {
      case Plain plain -> plain(tree, plain);
      case ObjectKind group when tree instanceof Mapping mapping ->
          Optional.of(group(mapping, group))
              .filter(result -> group.keepsEmpty() || !result.entries().isEmpty())
              .map(Tree.class::cast);
      case ListKind items when tree instanceof Sequence sequence ->
          sequence.items().isEmpty() ? Optional.empty() : Optional.of(items(sequence, items));
      case MapKind named when tree instanceof Mapping mapping ->
          mapping.entries().isEmpty() ? Optional.empty() : Optional.of(named(mapping, named));
      case ObjectKind _, MapKind _ -> values.mismatch(tree, "a mapping");
      case ListKind _ -> values.mismatch(tree, "a list");
    };
  }

  private Mapping group(Mapping mapping, ObjectKind group) {
    LinkedHashMap<String, Entry> result = new LinkedHashMap<>();
    group
        .keys()
        .forEach((key, kind) ->
            entry(mapping, key)
                .ifPresent(entry ->
                    value(entry.value(), kind)
                        .ifPresent(value -> result.put(key, new Entry(entry.key(), value)))));
    mapping
        .entries()
        .forEach((key, entry) -> {
          boolean known = group.keys().containsKey(key);
          boolean extension = key.startsWith(EXTENSION) && group.extensions();
          if (!known && (extension || !dialect.decodesLikeDockerCli())) {
            result.put(key, new Entry(entry.key(), preserve(entry.value())));
          }
        });
    return new Mapping(mapping.position(), result);
  }

  /**
   * Looks up a key. The Docker CLI matches keys case-insensitively wherever its schema allows
   * arbitrary keys.
   */
  private Optional<Entry> entry(Mapping mapping, String key) {
    Optional<Entry> exact = mapping.entry(key);
    return exact.isPresent() || !dialect.decodesLikeDockerCli()
        ? exact
        : mapping.entries().entrySet().stream()
            .filter(entry -> entry.getKey().equalsIgnoreCase(key))
            .map(Map.Entry::getValue)
            .findFirst();
  }

  private Sequence items(Sequence sequence, ListKind items) {
    return sequence.mapItems(
        item -> value(item, items.item()).orElse(Mapping.empty(item.position())));
  }

  private Mapping named(Mapping mapping, MapKind named) {
    return sorted(mapping)
        .mapValues((_, original) ->
            value(original, named.value())
                .orElse(
                    named.keepsNulls()
                        ? Scalar.ofNull(original.position())
                        : Mapping.empty(original.position())));
  }

  private static Mapping sorted(Mapping mapping) {
    return new Mapping(mapping.position(), new TreeMap<>(mapping.entries()));
  }

  private Optional<Tree> plain(Tree tree, Plain plain) {
    return switch (plain) {
      case STRINGS, MIXED -> strings(tree, plain);
      case PAIRS, PAIRS_OR_NULLS -> pairs(tree, plain);
      case LIMIT -> limit(tree);
      default ->
          tree instanceof Scalar scalar
              ? values.value(scalar, plain)
              : values.mismatch(tree, "a single value");
    };
  }

  private Optional<Tree> strings(Tree tree, Plain plain) {
    if (tree instanceof Scalar scalar && scalar.type() == Type.STRING && plain == Plain.STRINGS) {
      return Optional.of(new Sequence(scalar.position(), List.of(scalar)));
    }
    if (!(tree instanceof Sequence sequence)) {
      return values.mismatch(tree, "a list of strings");
    }
    List<Tree> items = new ArrayList<>();
    for (Tree item : sequence.items()) {
      if (item instanceof Scalar scalar && plain == Plain.MIXED) {
        items.add(Scalar.text(item.position(), KeyValuePairs.stringify(scalar)));
      } else if (item instanceof Scalar scalar && scalar.type() == Type.STRING) {
        items.add(item);
      } else {
        values.notAString(item).ifPresent(items::add);
      }
    }
    return items.isEmpty()
        ? Optional.empty()
        : Optional.of(new Sequence(sequence.position(), items));
  }

  private Optional<Tree> pairs(Tree tree, Plain plain) {
    if (!canBePairs(tree)) {
      return values.mismatch(tree, "a mapping of strings");
    }
    Mapping result =
        plain == Plain.PAIRS ? KeyValuePairs.withEmptyValues(tree) : KeyValuePairs.withNulls(tree);
    return result.entries().isEmpty() ? Optional.empty() : Optional.of(sorted(result));
  }

  private static boolean canBePairs(Tree tree) {
    return switch (tree) {
      case Mapping mapping ->
          mapping.entries().values().stream().allMatch(entry -> entry.value() instanceof Scalar);
      case Sequence sequence ->
          sequence.items().stream()
              .allMatch(item -> item instanceof Scalar text && text.type() == Type.STRING);
      case Scalar _ -> false;
    };
  }

  private Optional<Tree> limit(Tree tree) {
    return switch (tree) {
      case Mapping mapping -> Optional.of(group(mapping, LIMITS));
      case Scalar scalar when scalar.type() == Type.INTEGER -> values.value(scalar, Plain.INTEGER);
      default -> values.mismatch(tree, "an integer");
    };
  }

  private static Tree preserve(Tree tree) {
    return switch (tree) {
      case Scalar scalar when scalar.type() == Type.TIME ->
          new Scalar(scalar.position(), Type.TIME, GoTime.toYaml(scalar.text()));
      case Scalar scalar -> scalar;
      case Sequence sequence -> sequence.mapItems(CanonicalForm::preserve);
      case Mapping mapping -> mapping.mapValues((_, value) -> preserve(value));
    };
  }
}
