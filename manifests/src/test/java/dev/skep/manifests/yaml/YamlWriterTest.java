package dev.skep.manifests.yaml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Problems;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.yaml.snakeyaml.Yaml;

class YamlWriterTest {
  /**
   * Strings that some YAML parser would read as a number, a date, a boolean, null or YAML syntax.
   */
  private static final List<String> AMBIGUOUS =
      List.of(
              "yes No on OFF y N true False null Null ~ = << .inf -.INF .NaN .nan - -- --- ... ? : | >",
              "0o17 017 08 1_000 1e3 1E-3 0x1F 0b11 +1 -1 1. .5 1.5 1,5 190:20:30 12:30:45 12:30:45.5",
              "2026-12-21 2026-12-21T10:00:00Z 1.2.3.4 10.0.0.0/8 1.2.3 10s 50M 1h30m 3e 1_0k ::1 80:80",
              "%a @a `a !a !!int &a *a #a a# a: a:b a, [a {a a] 'a \"a a\\n -a ?a :a /a:b: a=b $a ${A:-b}")
          .stream()
          .flatMap(texts -> List.of(texts.split(" ")).stream())
          .toList();

  /**
   * Whitespace, line breaks (including those of YAML 1.1), control characters and YAML indicators.
   */
  private static final List<String> FRAGMENTS =
      List.of(
          "a", "b", "1", "é", "😀", " ", "  ", "\n", "\n\n", "\t", "\r", "\u0085", "\u00a0",
          "\u2028", "\u2029", "\ufeff", "\u0000", "\u007f", "\u009f", "-", "- ", ": ", " #", "|",
          "%", "---", "...", "\"", "'", "\\", "? ", "<<", "=");

  /**
   * Returns a tree that contains the string in every possible position: as a key, a value and a
   * list item.
   */
  private static Tree inEveryPosition(String text) {
    Tree value = Tree.of(text);
    Tree both = Tree.of(Map.of(text, value));
    return Tree.of(
        Map.of(text, Tree.of(List.of(value, both, Tree.of(List.of(value)))), "in", both));
  }

  private static Object plain(Tree tree) {
    return switch (tree) {
      case Mapping mapping ->
          mapping.fields().entrySet().stream()
              .collect(Collectors.toMap(Map.Entry::getKey, entry -> plain(entry.getValue())));
      case Sequence sequence -> sequence.items().stream().map(YamlWriterTest::plain).toList();
      case Scalar scalar -> scalar.text();
    };
  }

  private static void assertRoundTripsInAllParsers(String text) {
    Tree tree = inEveryPosition(text);
    String written = YamlWriter.write(tree);
    assertThat(new Yaml().<Object>load(written)).as("YAML 1.1: %s", written).isEqualTo(plain(tree));
    assertThat(new Load(LoadSettings.builder().build()).loadFromString(written))
        .as("YAML 1.2: %s", written)
        .isEqualTo(plain(tree));
    Problems problems = new Problems();
    assertThat(new YamlReader(problems).read("own", written).map(YamlWriterTest::plain))
        .as("%s: %s", problems.inSourceOrder(List.of()), written)
        .contains(plain(tree));
  }

  @Test
  void ambiguousStringsRoundTripInBothYamlVersions() {
    AMBIGUOUS.forEach(YamlWriterTest::assertRoundTripsInAllParsers);
    assertRoundTripsInAllParsers("");
    assertRoundTripsInAllParsers("long ".repeat(300));
  }

  @Test
  void randomStringsOfWhitespaceAndYamlIndicatorsRoundTrip() {
    Random random = new Random(14);
    List<String> texts = new ArrayList<>();
    for (int i = 0; i < 5_000; i++) {
      texts.add(
          IntStream.range(0, 1 + random.nextInt(6))
              .mapToObj(_ -> FRAGMENTS.get(random.nextInt(FRAGMENTS.size())))
              .collect(Collectors.joining()));
    }
    texts.forEach(YamlWriterTest::assertRoundTripsInAllParsers);
  }

  @Test
  void quotesOnlyAmbiguousStrings() {
    String json =
        """
        {"id":"x1","on":"yes","count":3,"image":"web:1","empty":"","number":"12","lines":"a\\nb","text":"x:\\n\\n  - y\\n","odd":"a \\nb",
         "none":[],"labels":{"a.b/c":"d e"},"tasks":[{"id":"1","ports":[80,81]},{"id":"t2"}],
         "matrix":[[1,2],[3]],"nothing":null,"every":"1h30m","size":"50M","dns":"8.8.8.8"}\
        """;
    assertThat(YamlWriter.write(JsonReader.read(json)))
        .isEqualTo(
            """
            id: x1
            "on": "yes"
            count: 3
            image: web:1
            empty: ""
            number: "12"
            lines: |-
              a
              b
            text: |
              x:

                - y
            odd: "a \\nb"
            none: []
            labels:
              a.b/c: "d e"
            tasks:
              - id: "1"
                ports:
                  - 80
                  - 81
              - id: t2
            matrix:
              -   - 1
                  - 2
              -   - 3
            nothing: null
            every: 1h30m
            size: 50M
            dns: 8.8.8.8
            """);
  }
}
