package dev.skep.api.state.index;

import dev.skep.api.Bytes;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that a value of the model occupies. The encoded size would be much too low for
 * a value with many short strings.
 *
 * <p>The estimate can change between versions, so the state machine must not decide anything by it.
 */
public final class ObjectSize {
  private static final int HEADER = 16;
  private static final int FIELD = 6;
  private static final int STRING = 40;
  private static final int MAP_ENTRY = 40;
  private static final char MAX_LATIN_1 = 0xFF;

  private static final ClassValue<List<Method>> ACCESSORS =
      new ClassValue<>() {
        @Override
        protected List<Method> computeValue(Class<?> type) {
          List<Method> accessors =
              Arrays.stream(type.getRecordComponents()).map(RecordComponent::getAccessor).toList();
          accessors.forEach(accessor -> accessor.setAccessible(true));
          return accessors;
        }
      };

  private ObjectSize() {}

  /** Returns the size in bytes of a value and of all values that it contains. */
  public static long of(@Nullable Object value) {
    return switch (value) {
      case null -> 0;
      case String text -> ofString(text);
      case Bytes bytes -> STRING + bytes.length();
      case Record record -> ofRecord(record);
      case Collection<?> items -> ofItems(items, FIELD);
      case Map<?, ?> map -> ofItems(map.keySet(), MAP_ENTRY) + ofItems(map.values(), 0);
      case Enum<?> _, Number _, Boolean _ -> 0;
      default -> HEADER;
    };
  }

  private static long ofString(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) > MAX_LATIN_1) {
        return STRING + 2L * text.length();
      }
    }
    return text.isEmpty() ? 0 : STRING + text.length();
  }

  private static long ofItems(Collection<?> items, int overhead) {
    long size = items.isEmpty() ? 0 : HEADER;
    for (Object item : items) {
      size += overhead + of(item);
    }
    return size;
  }

  private static long ofRecord(Record record) {
    long size = HEADER;
    try {
      for (Method accessor : ACCESSORS.get(record.getClass())) {
        size += FIELD + (accessor.getReturnType().isPrimitive() ? 0 : of(accessor.invoke(record)));
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot measure a " + record.getClass().getSimpleName(), e);
    }
    return size;
  }
}
