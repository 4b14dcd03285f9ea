package dev.skep.manifests.yaml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.intent.Problem;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Sequence;
import dev.skep.manifests.tree.Problems;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class YamlReaderTest {
  /**
   * Wall-clock timeout that only catches hangs. It is generous because the normal run time depends
   * on the machine.
   */
  private static final int TIMEOUT_SECONDS = 600;

  private final Problems problems = new Problems();

  private Mapping read(String text) {
    Optional<Mapping> mapping = new YamlReader(problems).read("f.yml", text);
    assertThat(problems.inSourceOrder(List.of("f.yml"))).isEmpty();
    return mapping.orElseThrow();
  }

  /** Asserts that the text is rejected with exactly one problem, and returns that problem. */
  private Problem assertRejected(String text) {
    assertThat(new YamlReader(problems).read("f.yml", text)).isEmpty();
    List<Problem> found = problems.inSourceOrder(List.of("f.yml"));
    assertThat(found).hasSize(1);
    return found.getFirst();
  }

  @Test
  void recordsPositionOfEveryValue() {
    Mapping file = read("a: 1\nb:\n  - x\n  - {k: 'v'}\n");
    assertThat(file.entry("b").orElseThrow().key()).isEqualTo(new Position("f.yml", 2, 1));
    Sequence list = (Sequence) file.get("b").orElseThrow();
    assertThat(list.items().get(0).position()).isEqualTo(new Position("f.yml", 3, 5));
    Mapping inner = (Mapping) list.items().get(1);
    assertThat(inner.get("k").orElseThrow().position()).isEqualTo(new Position("f.yml", 4, 9));
  }

  @Test
  void countsColumnsInCharactersNotBytes() {
    Mapping file = read("\"é😀\": ü\n");
    assertThat(file.get("é😀").orElseThrow().position().column()).isEqualTo(7);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "text | STRING | text",
        "     | NULL |",
        "~    | NULL |",
        "Null | NULL |",
        "nULL | STRING | nULL",
        "true | BOOLEAN | true",
        "TRUE | BOOLEAN | true",
        "yes  | STRING | yes",
        "on   | STRING | on",
        "1_000 | INTEGER | 1000",
        "0777 | INTEGER | 511",
        "0o17 | INTEGER | 15",
        "0x1F | INTEGER | 31",
        "0b11 | INTEGER | 3",
        "-0   | INTEGER | 0",
        "+5   | INTEGER | 5",
        "08   | FLOAT | 8",
        "0o8  | STRING | 0o8",
        "18446744073709551615 | INTEGER | 18446744073709551615",
        "18446744073709551616 | FLOAT | 1.8446744073709552e+19",
        "1.10 | FLOAT | 1.1",
        ".5   | FLOAT | 0.5",
        "1e3  | FLOAT | 1000",
        "1e6  | FLOAT | 1e+06",
        "1234567.5 | FLOAT | 1.2345675e+06",
        "0.0001 | FLOAT | 0.0001",
        "0.00001 | FLOAT | 1e-05",
        "1e999 | STRING | 1e999",
        "0X1F | INTEGER | 31",
        "0B11 | INTEGER | 3",
        "12:30:45 | STRING | 12:30:45",
        "2001-01-01 | TIME | 2001-01-01",
        "2001-1-1T1:2:3.5+02:00 | TIME | 2001-1-1T1:2:3.5+02:00",
        "2001-02-30 | STRING | 2001-02-30",
        "2001-01-01T01:02:03 | STRING | 2001-01-01T01:02:03",
        "!!str 3 | STRING | 3",
        "!!float 3 | FLOAT | 3",
        "!!binary aGk= | STRING | hi",
        "!!timestamp 2001-01-01 | TIME | 2001-01-01",
        "!other 3 | STRING | 3",
        "! 3 | INTEGER | 3",
        "\"3\" | STRING | 3"
      })
  void resolvesScalarTypesLikeDockerCli(String yaml, Scalar.Type type, String text) {
    Scalar scalar = (Scalar) read("k: " + (yaml == null ? "" : yaml)).get("k").orElseThrow();
    assertThat(scalar.type()).isEqualTo(type);
    assertThat(scalar.text()).isEqualTo(text == null ? "" : text);
  }

  @Test
  void mergeKeyDoesNotOverrideExplicitKeys() {
    Mapping file =
        read("x: &x {a: 1, b: 2}\ny: &y {b: 3, c: 4}\nz:\n  a: 9\n  <<: [*x, *y]\nw: {'<<': 1}\n");
    Mapping z = (Mapping) file.get("z").orElseThrow();
    assertThat(z.fields()).hasSize(3);
    assertThat(((Scalar) z.get("a").orElseThrow()).text()).isEqualTo("9");
    assertThat(((Scalar) z.get("b").orElseThrow()).text()).isEqualTo("2");
    assertThat(((Scalar) z.get("c").orElseThrow()).text()).isEqualTo("4");
    assertThat(((Mapping) file.get("w").orElseThrow()).get("<<")).isPresent();
  }

  @Test
  void acceptsByteOrderMarkAndWindowsLineEndings() {
    Mapping file = read("\uFEFFa: 1\r\nb: |\r\n  x\r\n  y\r\n");
    assertThat(((Scalar) file.get("b").orElseThrow()).text()).isEqualTo("x\ny\n");
  }

  @Test
  void readsOnlyFirstDocumentAndWarns() {
    assertThat(new YamlReader(problems).read("f.yml", "a: 1\n---\nb: 2\n")).isPresent();
    assertThat(problems.hasErrors()).isFalse();
    assertThat(problems.inSourceOrder(List.of("f.yml")).toString())
        .contains("f.yml:2:1")
        .contains("first document");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "a: 1\\na: 2 | 2 | 1 | duplicate key 'a', first used on line 1",
        "a:\\n\\tb: 1 | 2 | 1 | tab",
        "a: b: c | 1 | 5 | unexpected ':'",
        "a: 'x | 1 | 6 | closing quote",
        "a: */5 * * * * | 1 | 5 | quote a value that starts with '*'",
        "a: * * * * * | 1 | 5 | quote a value that starts with '*'",
        "a: [1, 2 | 1 | 9 | closing bracket",
        "a: {b: 1 | 1 | 9 | closing bracket",
        "a: 1\\n b: 2 | 2 | 3 | unexpected ':'",
        "a: 1\\n]  | 2 | 1 | invalid YAML",
        "- a | 1 | 1 | a list instead of a mapping with keys",
        "just text | 1 | 1 | a string instead of a mapping with keys",
        "12 | 1 | 1 | an integer instead of a mapping with keys",
        "--- | 1 | 4 | an empty value instead of a mapping with keys",
        "a: *x | 1 | 4 | must follow a complete definition of anchor",
        "a: &a [*a] | 1 | 8 | must follow a complete definition of anchor",
        "1: x | 1 | 1 | a key must be a string, not an integer; quote it",
        "[a]: x | 1 | 1 | a key must be a string, not a list",
        "a: !!binary a | 1 | 4 | is not valid base64",
        "a: !!int x | 1 | 4 | 'x' is not an integer",
        "<<: 3 | 1 | 1 | '<<' can merge only mappings",
        "%YAML 3.0\\n---\\na: 1 | 1 | 1 | invalid YAML",
        "a: \\7 | 1 | 4 | U+0007",
        "a: x\\nb: \uFFFF | 2 | 4 | invalid UTF-8",
        "a: @x | 1 | 4 | invalid YAML",
        "a\\nb: c | 1 | 1 | a string instead of a mapping with keys",
      })
  void reportsSingleProblemForInvalidYaml(String text, int line, int column, String message) {
    Problem problem = assertRejected(text.translateEscapes());
    assertThat(problem.message()).contains(message);
    assertThat(problem.line() + ":" + problem.column()).isEqualTo(line + ":" + column);
  }

  @Test
  void rejectsEmptyFile() {
    assertThat(assertRejected("").message()).contains("empty");
  }

  @Test
  void rejectsCommentOnlyFileAsEmpty() {
    assertThat(assertRejected("# nothing\n").message()).contains("empty");
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void rejectsOversizedInputBeforeParsing() {
    assertThat(assertRejected("a: " + "x".repeat(Limits.MAX_CHARACTERS)).message())
        .contains("but the limit is");
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void rejectsExponentialAliasExpansion() {
    StringBuilder bomb = new StringBuilder("a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n");
    for (int i = 1; i < 30; i++) {
      String before = "*a" + (i - 1) + ",";
      bomb.append("a%d: &a%d [%s]\n".formatted(i, i, before.repeat(10)));
    }
    assertThat(assertRejected(bomb.toString()).message()).contains("aliases");
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void rejectsManyAliasesOfLongString() {
    String text = "a: &a " + "x".repeat(500_000) + "\nb: [" + "*a,".repeat(50_000) + "]\n";
    assertThat(assertRejected(text).message()).contains("aliases");
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void limitsNestingDepth() {
    assertThat(assertRejected("a: " + "[".repeat(200_000)).message()).contains("nested more than");
    StringBuilder block = new StringBuilder();
    for (int i = 0; i < 500; i++) {
      block.append(" ".repeat(i)).append("a:\n");
    }
    Problems deep = new Problems();
    assertThat(new YamlReader(deep).read("f.yml", block.toString())).isEmpty();
    assertThat(deep.inSourceOrder(List.of("f.yml")).toString()).contains("nested more than");
  }

  /** Returns the CPU time of the current thread, which excludes other load on the machine. */
  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void scansPathologicalInputWithinTimeLimit() {
    for (String part :
        List.of(
            "? ", "{a: ", "- ", "&a ", "\"", "'", "a: |\n", "[{", "%", "!", "# \n", "*a ",
            "a:\n")) {
      long start = cpuNanos();
      new YamlReader(new Problems()).read("f.yml", part.repeat(900_000 / part.length()));
      assertThat(Duration.ofNanos(cpuNanos() - start)).as(part).isLessThan(Duration.ofSeconds(20));
    }
  }
}
