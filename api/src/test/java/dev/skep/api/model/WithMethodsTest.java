package dev.skep.api.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that each {@code withX} method changes exactly one component. A component that the method
 * fails to copy would silently revert to its default. For example, a singleton could become a
 * service that may run twice.
 */
class WithMethodsTest {
  private static final List<Class<? extends Record>> RECORD_TYPES =
      List.of(
          Cluster.class,
          EngineOptions.class,
          ApplySet.class,
          Metadata.class,
          Network.class,
          Node.class,
          Service.class,
          ServiceSpec.class,
          Stack.class,
          Task.class,
          TaskSpec.class,
          UpdateStatus.class);

  static Stream<Method> withMethods() {
    return RECORD_TYPES.stream()
        .flatMap(type ->
            // Inherited methods are generated, so only declared methods are checked.
            Arrays.stream(type.getDeclaredMethods())
                .filter(method -> method.getName().matches("with[A-Z].*"))
                .filter(method -> Modifier.isPublic(method.getModifiers()) && !method.isBridge())
                .filter(method -> method.getReturnType() == type)
                .filter(method -> method.getParameterCount() == 1));
  }

  @ParameterizedTest
  @MethodSource("withMethods")
  void changesExactlyOneComponent(Method withMethod) throws ReflectiveOperationException {
    Class<?> type = withMethod.getDeclaringClass();
    Object before = Specimens.any(type, 1);
    Object after =
        withMethod.invoke(before, Specimens.any(withMethod.getGenericParameterTypes()[0], 2));
    assertThat(
            Arrays.stream(type.getRecordComponents())
                .filter(component -> !read(component, before).equals(read(component, after))))
        .as("components changed by " + withMethod)
        .hasSize(1);
  }

  private static Object read(RecordComponent component, Object instance) {
    try {
      return String.valueOf(component.getAccessor().invoke(instance));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }
}
