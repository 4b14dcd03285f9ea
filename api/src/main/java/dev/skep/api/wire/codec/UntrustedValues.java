package dev.skep.api.wire.codec;

import dev.skep.api.value.Strings;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks decoded records against the assumptions that their consumers make. A record that violates
 * them would fail later, in code that also serves other nodes, such as a batch of status reports.
 */
final class UntrustedValues {
  /**
   * Maximum distance of a time from the epoch, and maximum length of a duration. It covers all
   * times that RFC 3339 can express, and is far from overflowing in milliseconds.
   */
  private static final long MAX_SECONDS = Duration.ofDays(366 * 10_000).toSeconds();

  private record Component(String name, Method accessor, boolean nullable) {}

  private static final ClassValue<List<Component>> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected List<Component> computeValue(Class<?> type) {
          return Stream.of(type.getRecordComponents())
              .map(component ->
                  new Component(
                      type.getSimpleName() + "." + component.getName(),
                      accessorOf(component),
                      component.getAnnotatedType().isAnnotationPresent(Nullable.class)))
              .toList();
        }
      };

  private UntrustedValues() {}

  /** The record of a message can be private. */
  private static Method accessorOf(RecordComponent component) {
    Method accessor = component.getAccessor();
    accessor.setAccessible(true);
    return accessor;
  }

  /**
   * Checks a value and everything that it contains.
   *
   * @throws IllegalArgumentException if a value that is not {@link Nullable} is missing, a string
   *     is not valid Unicode, or a time is out of range; the message does not quote the value
   */
  static <T> T requireValid(T value) {
    check("the message", value);
    return value;
  }

  private static void check(String name, @Nullable Object value) {
    switch (value) {
      case null -> throw new IllegalArgumentException(name + " is missing");
      // The Raft log cannot store an unpaired surrogate.
      case String text when !Strings.wellFormed(text).equals(text) ->
          throw new IllegalArgumentException(name + " is not valid Unicode");
      case Instant time -> checkRange(name, time.getEpochSecond());
      case Duration duration -> checkRange(name, duration.toSeconds());
      case Collection<?> items -> items.forEach(item -> check(name, item));
      case Map<?, ?> map -> {
        check(name, map.keySet());
        check(name, map.values());
      }
      case Record record -> COMPONENTS.get(record.getClass()).forEach(c -> check(record, c));
      default -> {
        // All other values are valid.
      }
    }
  }

  private static void check(Record record, Component component) {
    try {
      Object value = component.accessor().invoke(record);
      if (value != null || !component.nullable()) {
        check(component.name(), value);
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot read " + component.name(), e);
    }
  }

  private static void checkRange(String name, long seconds) {
    if (seconds < -MAX_SECONDS || seconds > MAX_SECONDS) {
      throw new IllegalArgumentException(name + " is out of range");
    }
  }
}
