package dev.skep.manifests.interpolate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.Mapping;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import dev.skep.manifests.yaml.YamlWriter;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InterpolationTest {
  private static final Map<String, String> VARIABLES =
      Map.of("V", "vee", "N", "5", "T", "true", "LONG", "x".repeat(100_000));

  private final Problems problems = new Problems();

  private String interpolate(String text) {
    return YamlWriter.write(interpolateTree(text));
  }

  private Mapping interpolateTree(String text) {
    Mapping file = new YamlReader(problems).read("f.yml", text).orElseThrow();
    return new Interpolation(Dialect.COMPOSE_SPEC, problems).apply(file, Environment.of(VARIABLES));
  }

  @Test
  void interpolatesOnlyValuesInKnownSections() {
    assertThat(
            interpolate(
                """
                version: "${V}"
                x-a: $V
                services:
                  $V: {image: $V, labels: ["$V=$V"]}
                """))
        .isEqualTo(
            """
            version: "${V}"
            x-a: "$V"
            services:
              "$V":
                image: vee
                labels:
                  - "vee=vee"
            """);
  }

  @ParameterizedTest
  @CsvSource({
    "'tty: \"${T}\"', tty: true",
    "'tty: \"${X:-On}\"', tty: true",
    "'tty: \"${X:-n}\"', tty: false",
    "'hostname: \"${N}\"', 'hostname: \"5\"'",
    "'deploy: {replicas: \"${N}\"}', replicas: 5",
    "'deploy: {replicas: \"+0${N}\"}', replicas: 5",
    "'deploy: {update_config: {max_failure_ratio: \"0.${N}\"}}', max_failure_ratio: 0.5",
    "'ports: [{target: \"${N}\"}]', target: 5",
    "'ulimits: {a: {soft: \"${N}\", hard: 1}}', soft: 5",
    "'init: \"${T}\"', 'init: \"true\"'",
    "'deploy: {replicas: \"5\"}', 'replicas: \"5\"'",
  })
  void castsInterpolatedStringToExpectedType(String line, String expected) {
    assertThat(interpolate("services: {a: {" + line + "}}")).contains(expected + "\n");
    assertThat(problems.hasErrors()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "'tty: \"${X:-0}\"', 'evaluates to ''0'', but the value must be true or false'",
    "'deploy: {replicas: \"${V}\"}', 'evaluates to ''vee'', but the value must be an integer'",
    "'deploy: {replicas: \" ${N}\"}', must be an integer",
    "'deploy: {replicas: \"0x${N}\"}', must be an integer",
    "'deploy: {update_config: {max_failure_ratio: \"${N}f\"}}', must be a number",
  })
  void rejectsInterpolatedValueOfWrongType(String line, String message) {
    interpolate("services: {a: {" + line + "}}");
    assertThat(problems.inSourceOrder(List.of("f.yml")).toString()).contains(message);
  }

  @Test
  void reportsEveryInvalidValueWithPosition() {
    interpolate("services:\n  a:\n    image: ${\n    user: ${}\n");
    assertThat(problems.inSourceOrder(List.of("f.yml")))
        .extracting(problem -> problem.line() + ":" + problem.column())
        .containsExactly("3:12", "4:11");
  }

  @Test
  void limitsTotalSizeAfterInterpolation() {
    interpolateTree("services: {a: {command: [" + "\"$LONG\",".repeat(1_000) + "]}}");
    assertThat(problems.inSourceOrder(List.of("f.yml")).getFirst().message()).contains("too long");
  }
}
