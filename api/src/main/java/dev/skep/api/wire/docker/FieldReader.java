package dev.skep.api.wire.docker;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A codec that reads from a JSON object. Invalid values are reported to the listener and treated as
 * absent.
 */
final class FieldReader extends FieldCodec {
  private final String name;
  private final Mapping object;
  private final InvalidFieldListener listener;

  /**
   * Creates a reader for an object.
   *
   * @param name the object's key in its parent, used in error reports
   */
  FieldReader(String name, Mapping object, InvalidFieldListener listener) {
    this.name = name;
    this.object = object;
    this.listener = listener;
  }

  private Optional<Tree> lookup(String key) {
    return object.get(key).filter(value -> !value.isNull());
  }

  @Override
  FieldCodec always() {
    return this;
  }

  @Override
  FieldCodec within(String key) {
    return new FieldReader(key, objectOf(key, lookup(key)), listener);
  }

  private Mapping objectOf(String key, Optional<Tree> value) {
    if (value.isPresent() && !(value.get() instanceof Mapping)) {
      listener.onInvalidField(
          object, name, key, "must be an object, not " + value.get().kindName());
    }
    return value.orElse(null) instanceof Mapping inner ? inner : Mapping.empty(object.position());
  }

  @Override
  boolean has(String key, @Nullable Object value) {
    return lookup(key).isPresent();
  }

  @Override
  <T> T value(String key, T value, Function<T, Tree> write, Function<Tree, T> read) {
    Optional<Tree> field = lookup(key);
    try {
      return field.isPresent() ? read.apply(field.get()) : value;
    } catch (IllegalArgumentException | ArithmeticException | DateTimeException e) {
      listener.onInvalidField(object, name, key, String.valueOf(e.getMessage()));
      return value;
    }
  }

  @Override
  <T> List<T> list(String key, List<T> values, T defaults, BiFunction<FieldCodec, T, T> mapping) {
    Optional<Tree> field = lookup(key);
    if (field.isEmpty()) {
      return values;
    }
    if (!(field.get() instanceof Sequence)) {
      listener.onInvalidField(object, name, key, "must be a list, not " + field.get().kindName());
    }
    List<T> result = new ArrayList<>();
    for (Tree item : field.get().items()) {
      Mapping inner = objectOf(key, Optional.of(item));
      result.add(mapping.apply(new FieldReader(key, inner, listener), defaults));
    }
    return result;
  }
}
