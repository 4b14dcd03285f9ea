package dev.skep.api.model;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.ContainerId;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** Generates records in which every component, at any depth, has a non-default value. */
public final class Specimens {
  private Specimens() {}

  /** Returns a sample value of the type. Different numbers produce different values. */
  public static Object any(Type type, int number) throws ReflectiveOperationException {
    if (type instanceof ParameterizedType generic) {
      Type[] typeArguments = generic.getActualTypeArguments();
      return generic.getRawType() == Map.class
          ? Map.of(any(typeArguments[0], number), any(typeArguments[1], number))
          : List.of(any(typeArguments[0], number));
    }
    Class<?> kind = (Class<?>) type;
    if (kind.isEnum()) {
      return kind.getEnumConstants()[number % kind.getEnumConstants().length];
    }
    if (kind.isSealed()) {
      return any(kind.getPermittedSubclasses()[0], number);
    }
    return kind.isRecord() && kind != Id.class ? record(kind, number) : scalar(kind, number);
  }

  private static Object record(Class<?> kind, int number) throws ReflectiveOperationException {
    if (kind == Cidr.class) {
      return Cidr.parse("10." + number + ".0.0/16");
    }
    if (kind == Reason.class) { // The only record that contains itself.
      Reason cause = new Reason("Code" + number, Map.of("name", "text " + number), List.of());
      return cause.causedBy(cause);
    }
    RecordComponent[] components = kind.getRecordComponents();
    Object[] values = new Object[components.length];
    Class<?>[] types = new Class<?>[components.length];
    for (int i = 0; i < components.length; i++) {
      values[i] = any(components[i].getGenericType(), number);
      types[i] = components[i].getType();
    }
    var constructor = kind.getDeclaredConstructor(types);
    constructor.setAccessible(true);
    return constructor.newInstance(values);
  }

  private static Object scalar(Class<?> kind, int number) {
    return switch (kind.getSimpleName()) {
      case "boolean", "Boolean" -> number % 2 == 1;
      case "int", "Integer" -> number;
      case "long", "Long" -> (long) number;
      case "double", "Double" -> number / 10.0;
      case "String" -> "text " + number;
      case "Bytes" -> Bytes.utf8("bytes " + number);
      case "ContainerId" -> ContainerId.of("container " + number);
      case "Id" -> new Id(number, number);
      case "Instant" -> Instant.ofEpochSecond(number);
      case "Duration" -> Duration.ofSeconds(number);
      default -> throw new AssertionError("no sample value for " + kind);
    };
  }
}
