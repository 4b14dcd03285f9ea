package dev.skep.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Config;
import dev.skep.api.model.Network;
import dev.skep.api.model.Secret;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.wire.rest.ExecRequest;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Requires a decision in {@code spec-fields.txt} for every field that a deployer can set. */
class SpecFieldReviewTest {
  private static final Set<String> DECISIONS = Set.of("open", "limited", "hidden", "nested");

  @Test
  void everyFieldHasADecision() throws IOException {
    Set<String> fields = new TreeSet<>();
    List.of(ServiceSpec.class, Network.Spec.class, Secret.class, Config.class, ExecRequest.class)
        .forEach(type -> collect(type, fields));

    assertThat(fields)
        .as("decide whether to limit or hide each new field, and add it to spec-fields.txt")
        .hasSameElementsAs(reviewed());
  }

  private static void collect(Type type, Set<String> fields) {
    if (type instanceof ParameterizedType generic) {
      Stream.of(generic.getActualTypeArguments()).forEach(argument -> collect(argument, fields));
    } else if (type instanceof Class<?> raw && raw.isInterface() && raw.isSealed()) {
      Stream.of(raw.getPermittedSubclasses()).forEach(variant -> collect(variant, fields));
    } else if (type instanceof Class<?> raw && raw.isRecord() && !isValue(raw)) {
      for (RecordComponent field : raw.getRecordComponents()) {
        fields.add(raw.getSimpleName() + "." + field.getName());
        collect(field.getGenericType(), fields);
      }
    }
  }

  /** Returns whether a record is a single value, such as an ID or an address. */
  private static boolean isValue(Class<?> type) {
    return Set.of("dev.skep.api", "dev.skep.api.value").contains(type.getPackageName());
  }

  private static List<String> reviewed() throws IOException {
    try (InputStream table = SpecFieldReviewTest.class.getResourceAsStream("spec-fields.txt")) {
      return new String(Objects.requireNonNull(table).readAllBytes(), UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .map(line -> line.split(" +"))
          .flatMap(words -> {
            assertThat(DECISIONS).contains(words[1]);
            return Arrays.stream(words).skip(2).map(field -> words[0] + "." + field);
          })
          .toList();
    }
  }
}
