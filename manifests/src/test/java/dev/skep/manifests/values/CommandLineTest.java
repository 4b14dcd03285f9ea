package dev.skep.manifests.values;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests splitting multi-line commands. Single-line commands are covered by {@link ValuesTest}. */
class CommandLineTest {
  private final List<String> warnings = new ArrayList<>();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "run \\\\\\n  --a 1 \\\\\\n  --b | [run, --a, 1, --b]",
        "lo\\\\\\nng | [long]",
        "sh -c \"a \\\\\\nb\" | [sh, -c, a b]",
        "sh -c 'a \\\\\\nb' | [sh, -c, a \\\\\\nb]",
        "run \\\\\\n# why \\\\\\n--a | [run, --a]",
        "sh -c \"\\n a\\n\" | [sh, -c, \\n a\\n]",
        "\\n\\nrun\\n | [run]",
        "sh -c 'a && b' '>' \\\\> | [sh, -c, a && b, >, >]",
      })
  void joinsLinesEndingInBackslash(String text, String arguments) throws InvalidValueException {
    assertThat(CommandLine.splitLines(text.translateEscapes(), warnings::add))
        .hasToString(arguments.translateEscapes());
    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "run \\ --a 1 | [run,  --a, 1] | makes the space part of the argument",
        "grep \"\\d\" f | [grep, d, f] | is removed inside double quotes",
        "run # --a | [run] | the text after '#' is treated as a comment",
        "a && b | [a, &&, b] | wrap the command in sh -c",
        "sh -c a > /x | [sh, -c, a, >, /x] | '>' is passed as an argument",
        "\u201Cnpm run\u201D | [\u201Cnpm, run\u201D] | curly quotes",
      })
  void warnsAboutLikelyMistakes(String text, String arguments, String warning)
      throws InvalidValueException {
    assertThat(CommandLine.splitLines(text, warnings::add)).hasToString(arguments);
    assertThat(warnings).singleElement().asString().contains(warning);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {"a \\\\\\n  b | [a, \\n, b]", "a \\\\\\nb | [a, \\nb]"})
  void dockerCompatibleSplitKeepsEscapedLineBreak(String text, String arguments)
      throws InvalidValueException {
    assertThat(CommandLine.split(text.translateEscapes()))
        .hasToString(arguments.translateEscapes());
  }
}
