package dev.skep.api.wire.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.skep.api.Bytes;
import dev.skep.api.SinceLevel;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Snapshot;
import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares the stored fields, enum constants, and subtypes of each feature level with a listing.
 */
class StoredSchemaTest {
  /** The highest level that a release supports. Its golden files must never change. */
  private static final int RELEASED_LEVEL = 2;

  static IntStream levels() {
    return IntStream.rangeClosed(FeatureLevel.INITIAL, FeatureLevel.supported());
  }

  @ParameterizedTest
  @MethodSource("levels")
  void schemaOfLevelIsUnchanged(int level) throws IOException {
    Path file = Path.of("src/test/resources/golden/schema-" + level + ".txt");
    Set<String> added = Schema.at(level);
    added.removeAll(Schema.at(level - 1));
    if (level == FeatureLevel.supported() && Boolean.getBoolean("skep.golden.write")) {
      assertThat(level)
          .withFailMessage(
              "feature level %s has been released; see 'Add a stored field' in CONTRIBUTING.md",
              level)
          .isGreaterThan(RELEASED_LEVEL);
      Files.write(file, added);
    }
    List<String> frozen = Files.readAllLines(file);
    assertThat(
            Stream.concat(
                added.stream().filter(line -> !frozen.contains(line)).map(line -> "+ " + line),
                frozen.stream().filter(line -> !added.contains(line)).map(line -> "- " + line)))
        .as("changes to feature level %s; see 'Add a stored field' in CONTRIBUTING.md", level)
        .isEmpty();
  }

  @Test
  void buildSupportsEveryDeclaredLevel() {
    assertThat(Schema.at(FeatureLevel.supported())).isEqualTo(Schema.at(Integer.MAX_VALUE));
  }

  private record Schema(int level, Set<Class<?>> visited, Set<String> lines) {
    static Set<String> at(int level) {
      Schema schema = new Schema(level, new HashSet<>(), new TreeSet<>());
      schema.visit(LogEntry.class);
      schema.visit(Snapshot.Header.class);
      return schema.lines;
    }

    private void visit(Type type) {
      if (type instanceof ParameterizedType generic) {
        assertThat(generic.getRawType())
            .as("a container that FeatureGate inspects")
            .isIn(List.class, Set.class, Map.class);
        Stream.of(generic.getActualTypeArguments()).forEach(this::visit);
      } else if (type instanceof Class<?> raw && visited.add(raw)) {
        visitMembers(raw);
      }
    }

    private void visitMembers(Class<?> type) {
      if (type.isRecord()) {
        for (RecordComponent field : type.getRecordComponents()) {
          assertThat(field.getType() == Bytes.class && field.isAnnotationPresent(SinceLevel.class))
              .as("%s is serialized even if it is null; wrap it in a nullable record", field)
              .isFalse();
          add(
              field,
              name(type) + "." + field.getName() + ": " + name(field.getGenericType()),
              field.getGenericType());
        }
      } else if (type.isEnum()) {
        Stream.of(type.getFields())
            .filter(Field::isEnumConstant)
            .forEach(constant -> add(constant, name(type) + "." + constant.getName(), type));
      } else if (type.isAnnotationPresent(JsonSubTypes.class)) {
        String property = type.getAnnotation(JsonTypeInfo.class).property();
        for (JsonSubTypes.Type subtype : type.getAnnotation(JsonSubTypes.class).value()) {
          add(
              subtype.value(),
              "%s[%s=%s]: %s"
                  .formatted(name(type), property, subtype.name(), name(subtype.value())),
              subtype.value());
        }
      }
    }

    private void add(AnnotatedElement element, String line, Type content) {
      @Nullable SinceLevel since = element.getAnnotation(SinceLevel.class);
      if ((since == null ? FeatureLevel.INITIAL : since.value()) <= level) {
        lines.add(line);
        visit(content);
      }
    }

    private static String name(Type type) {
      return type.getTypeName().replaceAll("[a-z]+\\.", "").replace('$', '.');
    }
  }
}
