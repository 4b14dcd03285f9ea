package dev.skep.manifests.validate;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.validate.ValueSchema.ListSchema;
import dev.skep.manifests.validate.ValueSchema.MapSchema;
import dev.skep.manifests.validate.ValueSchema.ObjectSchema;
import dev.skep.manifests.validate.ValueSchema.OneOf;
import dev.skep.manifests.validate.ValueSchema.ScalarSchema;
import dev.skep.manifests.validate.ValueSchema.Since;

/**
 * Removes keys that have a null value, which are equivalent to omitted keys. Examples are a list
 * whose items are all commented out, and {@code command: null}, which {@code docker compose config}
 * prints for the image's default command. A null value is still an error where a scalar is
 * required.
 */
public final class EmptyKeys {
  private EmptyKeys() {}

  /** Returns the Compose file without its empty keys. */
  public static Mapping drop(Mapping file) {
    return (Mapping) drop(file, ComposeSchema.FILE);
  }

  /** Returns whether a key with this schema may have a null value. */
  static boolean mayBeEmpty(ValueSchema schema) {
    return switch (schema) {
      case ObjectSchema _, MapSchema _, ListSchema _ -> true;
      case Since since -> mayBeEmpty(since.schema());
      case OneOf oneOf ->
          oneOf.choices().stream().anyMatch(EmptyKeys::mayBeEmpty)
              // Dropping an empty 'external:' would create a new network instead of using the
              // existing one.
              && oneOf.choices().stream().noneMatch(EmptyKeys::isFlag);
      default -> false;
    };
  }

  private static boolean isFlag(ValueSchema schema) {
    return schema instanceof ScalarSchema single && single.types().contains(Scalar.Type.BOOLEAN);
  }

  private static Tree drop(Tree tree, ValueSchema schema) {
    return switch (schema) {
      case ObjectSchema keyed when tree instanceof Mapping mapping ->
          mapping
              .withoutMatching((key, value) -> value.isNull() && mayBeEmpty(schemaOf(key, keyed)))
              .mapValues((key, value) -> drop(value, schemaOf(key, keyed)));
      case MapSchema named when tree instanceof Mapping mapping ->
          mapping.mapValues((_, value) -> drop(value, named.value()));
      case ListSchema listing when tree instanceof Sequence list ->
          list.mapItems(item -> drop(item, listing.item()));
      case Since since -> drop(tree, since.schema());
      case OneOf oneOf -> oneOf.choiceFor(tree).map(choice -> drop(tree, choice)).orElse(tree);
      default -> tree;
    };
  }

  private static ValueSchema schemaOf(String key, ObjectSchema keyed) {
    ValueSchema.Key known = keyed.keys().get(key);
    return known == null ? new ValueSchema.AnySchema() : known.value();
  }
}
