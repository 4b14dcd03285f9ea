package dev.skep.api.wire.json;

import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maps records to and from trees by component name. It supports strings, numbers, booleans,
 * instants, durations, enums, trees, nested records, and lists, sets and maps of these. The CLI
 * uses it to read the types in {@link dev.skep.api.wire.rest}, because a data binding library would
 * take longer to initialize than a typical 100 ms command takes to run.
 */
public final class RecordMapper {
  private static final ClassValue<List<Component>> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected List<Component> computeValue(Class<?> type) {
          return Stream.of(type.getRecordComponents()).map(Component::new).toList();
        }
      };

  private RecordMapper() {}

  /**
   * Caches the reflection data of a record component, which the JDK would otherwise recompute on
   * each call.
   */
  private static final class Component {
    final String name;
    final Type type;
    private final RecordComponent declared;
    private final Method accessor;

    /**
     * Whether the record component is nullable. This is computed lazily because it is rarely needed
     * when writing.
     */
    private @Nullable Boolean nullable;

    Component(RecordComponent declared) {
      this.name = declared.getName();
      this.type = declared.getGenericType();
      this.declared = declared;
      this.accessor = declared.getAccessor();
    }

    boolean isNullable() {
      @Nullable Boolean cached = nullable;
      if (cached == null) {
        cached = declared.getAnnotatedType().isAnnotationPresent(Nullable.class);
        nullable = cached;
      }
      return cached;
    }

    @Nullable Object valueIn(Record source) {
      try {
        return accessor.invoke(source);
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("cannot read a component of record " + source, e);
      }
    }
  }

  /**
   * Converts a mapping to a record. Unknown fields are ignored. A missing field becomes null if the
   * component is nullable, and an empty value otherwise.
   *
   * @throws IllegalArgumentException if a field has the wrong type
   */
  public static <T extends Record> T read(Tree tree, Class<T> type) {
    List<Component> components = COMPONENTS.get(type);
    Class<?>[] types = new Class<?>[components.size()];
    @Nullable Object[] values = new Object[types.length];
    for (int i = 0; i < types.length; i++) {
      Component component = components.get(i);
      types[i] = component.declared.getType();
      Tree field = tree.at(component.name);
      boolean absent = types[i].isRecord() ? !field.isPresent() : field.isNull();
      values[i] = absent && component.isNullable() ? null : value(field, component.type);
    }
    try {
      var constructor = type.getDeclaredConstructor(types);
      return constructor.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot instantiate record " + type, e);
    }
  }

  /** Converts each item of a list to a record. */
  public static <T extends Record> List<T> readAll(Tree tree, Class<T> type) {
    return tree.items().stream().map(item -> read(item, type)).toList();
  }

  private static Object value(Tree tree, Type type) {
    if (type instanceof ParameterizedType generic) {
      return collection(tree, generic);
    }
    Class<?> rawType = (Class<?>) type;
    if (rawType.isRecord()) {
      return read(tree, rawType.asSubclass(Record.class));
    } else if (rawType.isEnum()) {
      return constant(tree.text(), rawType.getEnumConstants());
    }
    return switch (rawType.getSimpleName()) {
      case "String" -> tree.text();
      case "long", "Long" -> tree.number();
      case "int", "Integer" -> Math.toIntExact(tree.number());
      case "double", "Double" -> tree.isPresent() ? Double.parseDouble(tree.text()) : 0.0;
      case "boolean", "Boolean" -> tree.isTrue();
      case "Instant" -> tree.isPresent() ? Instant.parse(tree.text()) : Instant.EPOCH;
      case "Duration" -> tree.isPresent() ? Duration.parse(tree.text()) : Duration.ZERO;
      case "Tree" -> tree;
      default -> throw new IllegalStateException("unsupported component type: " + type);
    };
  }

  /** Parses an enum constant. An empty string selects the first constant. */
  private static Object constant(String text, Object[] constants) {
    return Arrays.stream(constants)
        .filter(candidate -> text.isEmpty() || candidate.toString().equals(text))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "must be one of " + Arrays.toString(constants) + ", not '" + text + "'"));
  }

  private static Object collection(Tree tree, ParameterizedType type) {
    Type[] parameters = type.getActualTypeArguments();
    if (type.getRawType() != Map.class) {
      Collection<Object> items =
          type.getRawType() == Set.class ? new LinkedHashSet<>() : new ArrayList<>();
      tree.items().forEach(item -> items.add(value(item, parameters[0])));
      return items;
    }
    Map<String, Object> fields = new LinkedHashMap<>();
    tree.fields().forEach((name, field) -> fields.put(name, value(field, parameters[1])));
    return fields;
  }

  /** Converts a record to a mapping, omitting null components. */
  public static Tree write(Record source) {
    return write(source, true);
  }

  /**
   * Converts a record to a mapping, omitting null, empty, zero, and false components. {@link #read}
   * restores the omitted values.
   */
  public static Tree writeSparse(Record source) {
    return write(source, false);
  }

  private static Tree write(Record source, boolean includeEmpty) {
    JsonObjectBuilder fields = new JsonObjectBuilder();
    for (Component component : COMPONENTS.get(source.getClass())) {
      @Nullable Object value = component.valueIn(source);
      if (value != null && (includeEmpty || component.isNullable())) {
        fields.put(component.name, tree(value, includeEmpty));
      } else if (value != null) {
        fields.putIfNotEmpty(component.name, tree(value, includeEmpty));
      }
    }
    return Tree.of(fields.build().fields());
  }

  /** Converts a value of any supported type, such as nested maps and lists, to a tree. */
  public static Tree toTree(Object value) {
    return tree(value, true);
  }

  private static Tree tree(Object value, boolean includeEmpty) {
    return switch (value) {
      case Tree tree -> tree;
      case Record nested -> write(nested, includeEmpty);
      case Collection<?> items ->
          Tree.of(items.stream().map(item -> tree(item, includeEmpty)).toList());
      case Map<?, ?> map -> {
        Map<String, Tree> fields = new LinkedHashMap<>();
        map.forEach((name, field) -> fields.put(String.valueOf(name), tree(field, includeEmpty)));
        yield Tree.of(fields);
      }
      case Boolean flag -> Tree.of(flag);
      case BigDecimal number -> Tree.number(number.toPlainString());
      case Number number -> Tree.number(number.toString());
      default -> Tree.of(value.toString());
    };
  }
}
