package dev.skep.manifests.interpolate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import dev.skep.manifests.values.InvalidValueException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the {@code .env} parser. The expected values were recorded from Docker Compose 5.5.1. */
class DotEnvTest {
  private static final Map<String, String> SHELL_VARIABLES =
      Map.of("SHELL_ONLY", "sh", "BOTH", "outer");

  private final List<String> warnings = new ArrayList<>();

  private SequencedMap<String, String> parse(String text) throws InvalidValueException {
    return DotEnv.parse(
        text, name -> Optional.ofNullable(SHELL_VARIABLES.get(name)), warnings::add);
  }

  @Test
  void parsesAssignmentsQuotesAndComments() throws InvalidValueException {
    assertThat(
            parse(
                """
                # a comment
                A=1
                export B = two words # and a comment
                C='a # $b'
                D="a\\n\\"b\\"" # c
                E=
                F=a#b
                A=2
                G= # nothing but a comment
                H=#fff
                I: as in YAML
                J='it\\'s'
                K="a\\tb\\q"
                """))
        .containsOnly(
            entry("A", "2"),
            entry("B", "two words"),
            entry("C", "a # $b"),
            entry("D", "a\n\"b\""),
            entry("E", ""),
            entry("F", "a#b"),
            entry("G", "# nothing but a comment"),
            entry("H", "#fff"),
            entry("I", "as in YAML"),
            entry("J", "it's"),
            entry("K", "a\tb\\q"));
    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "X=$A | 1",
        "X=${A}/x | 1/x",
        "X=\"<$A>\" | <1>",
        "X='$A' | $A",
        "X=\"\\$A\" | $A",
        "X=$$A | $A",
        "X=${NOPE:-d} | d",
        "X=$SHELL_ONLY | sh",
        "X=^a$ | ^a$",
        "SHELL_ONLY | sh",
        "X=a\\nb | a\\nb",
        "X='a\\nb' | a\\nb",
        "X='a\\\\' | a\\\\",
        "X=a\t#c | a\t#c",
        "X=\"a\"#c | a",
        "X=\"\\0101\\c\\x41\\'\" | A\\c\\x41\\'",
        "X=\"$$a \\\\$SHELL_ONLY\" | $a \\sh",
        "X=$1a | $1a",
        "X:1 | 1",
        "export\tX=1 | 1",
        "-X=1 | 1",
        "x[0]=1 | 1",
        "\u00e4=1 | 1",
      })
  void expandsVariablesExceptInSingleQuotes(String line, String value)
      throws InvalidValueException {
    assertThat(parse("A=1\n" + line + "\n").sequencedValues().getLast()).isEqualTo(value);
  }

  @Test
  void parsesMultilineQuotedValues() throws InvalidValueException {
    assertThat(parse("\uFEFFKEY=\"-----BEGIN\r\nabc\r\n-----END\"\r\nB=2\r\nGONE\r\n"))
        .containsExactly(entry("KEY", "-----BEGIN\r\nabc\r\n-----END"), entry("B", "2"));
  }

  @Test
  void warnsAboutUnsetVariableWithLineNumber() throws InvalidValueException {
    assertThat(parse("A=\"x\ny\"\nPASSWORD=pa$word")).containsEntry("PASSWORD", "pa");
    assertThat(warnings)
        .singleElement()
        .asString()
        .contains("line 3", "PASSWORD")
        .doesNotContain("word");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a+b=1",
        "Y # c",
        "A=${B:?}",
        "A=${B:-a #b}",
        "A='b",
        "A=\"b\" c",
        "a b=c",
        "=b",
        "A=${b c}"
      })
  void rejectsMalformedLineWithLineNumber(String line) {
    assertThatThrownBy(() -> parse("X=\"1\"\n" + line + "\nB=3"))
        .isInstanceOf(InvalidValueException.class)
        .hasMessageContaining("line 2");
  }

  @Test
  void rejectsExponentialExpansion() {
    StringBuilder text = new StringBuilder("A0=0123456789\n");
    for (int i = 1; i < 40; i++) {
      text.append("A%d=$A%d$A%d\n".formatted(i, i - 1, i - 1));
    }
    assertThatThrownBy(() -> parse(text.toString())).hasMessageContaining("too long");
  }

  @Test
  void prefersTheEnvironmentToEarlierLinesDuringInterpolation() throws InvalidValueException {
    assertThat(parse("BOTH=file\nX=$BOTH"))
        .containsOnly(entry("BOTH", "file"), entry("X", "outer"));
  }

  @Test
  void resolvesControlCharactersInDoubleQuotes() throws InvalidValueException {
    assertThat(parse("X=\"\\a\\b\\f\\v\"")).containsEntry("X", "\007\b\f\013");
  }
}
