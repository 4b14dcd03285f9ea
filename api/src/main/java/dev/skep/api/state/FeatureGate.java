package dev.skep.api.state;

import dev.skep.api.SinceLevel;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds uses of elements whose {@link SinceLevel} is above the given feature level. */
record FeatureGate(int level) {
  private static final ClassValue<List<RecordComponent>> COMPONENTS =
      new ClassValue<>() {
        @Override
        protected List<RecordComponent> computeValue(Class<?> type) {
          List<RecordComponent> components = List.of(type.getRecordComponents());
          components.forEach(component -> component.getAccessor().setAccessible(true));
          return components;
        }
      };

  /** Returns the gate for a transaction. The one that creates a cluster also sets its level. */
  static FeatureGate of(ClusterState state, Transaction transaction) {
    for (Mutation mutation : transaction.mutations()) {
      if (mutation instanceof Mutation.RaiseFeatureLevel(int initial)
          && state.cluster().isEmpty()) {
        return new FeatureGate(initial);
      }
    }
    return new FeatureGate(state.featureLevel());
  }

  /** Returns an error message for the first such use in a value, or empty if there is none. */
  Optional<String> check(@Nullable Object value) {
    try {
      return switch (value) {
        case Record record -> checkRecord(record);
        case Enum<?> constant ->
            checkElement(
                constant.getDeclaringClass().getField(constant.name()), "value", constant.name());
        case Collection<?> items ->
            items.stream().flatMap(item -> check(item).stream()).findFirst();
        case Map<?, ?> map -> check(map.keySet()).or(() -> check(map.values()));
        case null, default -> Optional.empty();
      };
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot determine the feature level of a transaction", e);
    }
  }

  private Optional<String> checkRecord(Record record) throws ReflectiveOperationException {
    Class<?> type = record.getClass();
    Optional<String> error = checkElement(type, "type", type.getSimpleName());
    for (RecordComponent component : COMPONENTS.get(type)) {
      @Nullable Object value = component.getAccessor().invoke(record);
      if (error.isEmpty() && !isOmitted(value, component.getType().isPrimitive())) {
        error = checkElement(component, "field", component.getName()).or(() -> check(value));
      }
    }
    return error;
  }

  private static boolean isOmitted(@Nullable Object value, boolean primitive) {
    return switch (value) {
      case null -> true;
      case String text -> text.isEmpty();
      case Collection<?> items -> items.isEmpty();
      case Map<?, ?> map -> map.isEmpty();
      case Boolean flag -> primitive && !flag;
      case Number number -> primitive && Double.compare(number.doubleValue(), 0) == 0;
      default -> false;
    };
  }

  private Optional<String> checkElement(AnnotatedElement element, String kind, String name) {
    @Nullable SinceLevel since = element.getAnnotation(SinceLevel.class);
    return since == null || since.value() <= level
        ? Optional.empty()
        : Optional.of(
            "the %s '%s' requires feature level %s, but the cluster is at level %s; upgrade all nodes with 'skep cluster upgrade', and then run 'skep cluster finalize'"
                .formatted(kind, name, since.value(), level));
  }
}
