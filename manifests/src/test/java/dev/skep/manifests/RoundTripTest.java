package dev.skep.manifests;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Scalar.Type;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.ComposeOracle.Case;
import dev.skep.manifests.input.Environment;
import dev.skep.manifests.input.Inputs;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.input.Source;
import dev.skep.manifests.support.FeatureCheck;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import dev.skep.manifests.yaml.YamlWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the normalized output is itself a valid file. Reading it again, with different
 * variables or none, must produce the same text and the same stack.
 */
class RoundTripTest {
  private static final Path EXAMPLES = Path.of("..", "examples");
  private static final String NAME = "f.yml";

  /** A file with a dollar sign in every field that accepts a string. */
  private static final String DOLLARS =
      """
      name: dollars
      x-own: {price: 5$, again: $$}
      services:
        web:
          image: ${IMAGE:-web:1}
          command: sh -c 'echo $$HOME $$$$ $${A}'
          entrypoint: ["/bin/sh", "$$0", "a$$"]
          env_file: [{path: web.env, format: raw}]
          environment: {PRICE: 5$$, PATTERN: "^a$$|$${b}", "KEY$$": $$, GIVEN: "${GIVEN}", EMPTY: ""}
          labels: ["traefik.rule=PathRegexp(`^/a$$`)", "b$$=$$c"]
          annotations: {a: $$b}
          hostname: "{{.Task.Slot}}$$"
          user: $$u
          working_dir: /w/$$d
          healthcheck: {test: "test $$(cat /x) = $$Y"}
          extra_hosts: {h$$: 1.2.3.4}
          sysctls: {net.core.somaxconn: $$1}
          tmpfs: /t$$
          logging: {driver: json-file, options: {tag: "{{.Name}}$$"}}
          volumes: ["data:/d$$", "./src$$:/src", {type: volume, source: data, target: /e$$}]
          configs: [{source: motd, target: /m$$}]
          secrets: [token]
          deploy:
            labels: {d: $$d}
            placement: {constraints: ["node.labels.a == $$b"]}
      volumes:
        data: {driver_opts: {device: ":/export/$$d"}, labels: {v: $$v}}
      networks:
        default: {labels: {n: "$$"}}
      configs:
        motd: {content: "costs 5$$, $${GIVEN}, ${GIVEN}"}
      secrets:
        token: {environment: TOKEN, labels: {s: "$$s"}}
      """;

  private static final Inputs INPUTS =
      new Inputs(
          Map.of("GIVEN", "g$GIVEN${x}$$", "TOKEN", "t$1", "A", "wrong", "b", "wrong"),
          Map.of("/w/web.env", Bytes.utf8("PASS=pa$$w0rd$x${A}\nGIVEN=e$\nA\n")));

  /** Returns the normalized text of a file, or empty if the file is rejected. */
  private static Optional<String> normalizedText(
      Source source, Environment environment, ReferencedFiles files, String directory) {
    return ManifestReader.normalize(List.of(source), environment, files, options(directory))
            instanceof NormalizeResult.Accepted accepted
        ? Optional.of(YamlWriter.write(accepted.file()))
        : Optional.empty();
  }

  private static ReadOptions options(String directory) {
    return new ReadOptions("s", directory, FeatureCheck.SKIPPED);
  }

  private static Optional<DesiredStack> stack(
      Source source, Environment environment, ReferencedFiles files, String directory) {
    return ManifestReader.read(
                List.of(source), environment, files, options(directory).withoutManifest())
            instanceof ReadResult.Accepted accepted
        ? Optional.of(accepted.stack().withUnsetValues(List.of()))
        : Optional.empty();
  }

  /**
   * Asserts that the normalized form of a file is equivalent to the original. Returns false,
   * without asserting anything, if the file is rejected.
   */
  private static boolean roundTrips(
      Source source, Environment environment, ReferencedFiles files, String directory) {
    Optional<String> once = normalizedText(source, environment, files, directory);
    if (once.isEmpty()) {
      return false;
    }
    Source normalized = new Source(NAME, once.get());
    // The normalized file may look up a variable only if it is the content source of a secret or
    // config.
    Environment restricted =
        name ->
            once.get().contains("environment: " + name + "\n")
                ? environment.lookup(name)
                : Optional.empty();
    assertThat(normalizedText(normalized, restricted, files, "/elsewhere"))
        .as(source.name())
        .isEqualTo(once);
    assertThat(stack(normalized, restricted, files, "/elsewhere"))
        .as(source.name())
        .isEqualTo(stack(source, environment, files, directory));
    return true;
  }

  @Test
  void overlappingPortRangesRoundTrip() {
    String file = "services: {web: {image: web, ports: [3000, 3000-3001]}}";

    assertThat(roundTrips(new Source(NAME, file), INPUTS, INPUTS, "/w")).isTrue();
  }

  @Test
  void preservesDollarSigns() {
    assertThat(roundTrips(new Source(NAME, DOLLARS), INPUTS, INPUTS, "/w")).isTrue();
    assertThat(normalizedText(new Source(NAME, DOLLARS), INPUTS, INPUTS, "/w").orElseThrow())
        .contains("PASS: \"pa$$$$w0rd$$x$${A}\"", "GIVEN: \"g$$GIVEN$${x}$$$$\"", "PRICE: \"5$$\"");
  }

  @Test
  void preservesDollarSignsAppendedToAnyString() {
    Mapping file = new YamlReader(new Problems()).read(NAME, DOLLARS).orElseThrow();
    int stringCount = stringCount(file);
    int accepted = 0;
    for (int i = 0; i < stringCount; i++) {
      int[] index = {i};
      String changed = YamlWriter.write((Mapping) withDollars(file, index));
      accepted += roundTrips(new Source("text " + i, changed), INPUTS, INPUTS, "/w") ? 1 : 0;
    }
    assertThat(accepted)
        .as("accepted out of %d strings", stringCount)
        .isGreaterThan(stringCount / 2);
  }

  private static int stringCount(Tree tree) {
    return switch (tree) {
      case Scalar scalar -> scalar.type() == Type.STRING ? 1 : 0;
      case Sequence list -> list.items().stream().mapToInt(RoundTripTest::stringCount).sum();
      case Mapping mapping ->
          mapping.fields().values().stream().mapToInt(RoundTripTest::stringCount).sum();
    };
  }

  /** Returns the tree with dollar signs appended to the string at the given index. */
  private static Tree withDollars(Tree tree, int[] index) {
    return switch (tree) {
      case Scalar scalar when scalar.type() == Type.STRING && index[0]-- == 0 ->
          Scalar.text(scalar.position(), scalar.text() + "$$$${A}$$A");
      case Scalar scalar -> scalar;
      case Sequence list ->
          new Sequence(
              list.position(),
              list.items().stream().map(item -> withDollars(item, index)).toList());
      case Mapping mapping -> {
        Mapping changed = mapping;
        for (var entry : mapping.fields().entrySet()) {
          changed = changed.with(entry.getKey(), withDollars(entry.getValue(), index));
        }
        yield changed;
      }
    };
  }

  @Test
  void allExamplesRoundTrip() throws IOException {
    try (Stream<Path> files = Files.walk(EXAMPLES)) {
      List<Path> stacks = files.filter(file -> file.endsWith("stack.yml")).sorted().toList();
      assertThat(stacks).isNotEmpty();
      for (Path stack : stacks) {
        Source source = new Source(stack.toString(), Files.readString(stack));
        String directory = stack.resolveSibling("").toAbsolutePath().normalize().toString();
        assertThat(roundTrips(source, Inputs.none(), ReferencedFiles.onDisk(), directory))
            .as(source.name())
            .isTrue();
      }
    }
  }

  @Test
  void probesRoundTrip() {
    assertRoundTrips(ComposeOracle.PROBES.cases());
  }

  @Test
  @Tag("corpus")
  void thirdPartyFilesRoundTrip() {
    assertRoundTrips(ComposeOracle.thirdParty().cases());
  }

  private void assertRoundTrips(List<Case> cases) {
    long accepted =
        cases.stream()
            .filter(testCase ->
                roundTrips(
                    testCase.source(), testCase.inputs(), testCase.inputs(), testCase.directory()))
            .count();
    assertThat(accepted).isGreaterThan(cases.size() / 2);
  }
}
