package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A codec that writes to a JSON object. */
final class FieldWriter extends FieldCodec {
  private final JsonObjectBuilder object;
  private final boolean includeEmpty;

  FieldWriter() {
    this(new JsonObjectBuilder(), false);
  }

  private FieldWriter(JsonObjectBuilder object, boolean includeEmpty) {
    this.object = object;
    this.includeEmpty = includeEmpty;
  }

  Mapping build() {
    return object.build();
  }

  @Override
  FieldCodec always() {
    return new FieldWriter(object, true);
  }

  @Override
  FieldCodec within(String key) {
    return new FieldWriter(object.nested(key, includeEmpty), false);
  }

  @Override
  boolean has(String key, @Nullable Object value) {
    if (value == null) {
      object.putHidden(key, Tree.of(""));
    }
    return value != null;
  }

  @Override
  <T> T value(String key, T value, Function<T, Tree> write, Function<Tree, T> read) {
    Tree encoded = write.apply(value);
    if (includeEmpty) {
      object.put(key, encoded);
    } else {
      object.putIfNotEmpty(key, encoded);
    }
    return value;
  }

  @Override
  <T> List<T> list(String key, List<T> values, T defaults, BiFunction<FieldCodec, T, T> mapping) {
    List<Tree> items = new ArrayList<>();
    for (T value : values) {
      FieldWriter item = new FieldWriter();
      var _ = mapping.apply(item, value);
      items.add(item.build());
    }
    object.putIfNotEmpty(key, Tree.of(items));
    return values;
  }
}
