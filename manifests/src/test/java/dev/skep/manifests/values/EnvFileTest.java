package dev.skep.manifests.values;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Bytes;
import dev.skep.manifests.values.EnvFile.SyntaxWarning;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the env file parser. The accepted and rejected inputs were recorded from Docker CLI 28.2.2.
 */
class EnvFileTest {
  private static String text(EnvFile.Line line) {
    return line.name() + line.value().map(value -> "=" + value).orElse("");
  }

  @Test
  void readsValuesLiterally() throws InvalidValueException {
    String text = "\uFEFF#c\n\n  C=3\r\nD=\"x y\"\nF\nG=a=b #c\nH=\nI=  sp  \nJ=$V";
    assertThat(EnvFile.parse(EnvFile.text(Bytes.utf8(text))).lines())
        .extracting(EnvFileTest::text)
        .containsExactly("C=3", "D=\"x y\"", "F", "G=a=b #c", "H=", "I=  sp  ", "J=$V");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "=x",
        "A B=1",
        "export X=1",
        "B = 2",
        "B: 2",
        "-----BEGIN SECRET KEY-----",
      })
  void rejectsMalformedLineWithoutEchoingIt(String line) {
    assertThatThrownBy(() -> EnvFile.parse("A=1\n" + line))
        .hasMessageContaining("line 2")
        .hasMessageNotContaining(line);
  }

  @Test
  void rejectsInvalidUtf8() {
    assertThatThrownBy(() -> EnvFile.text(Bytes.of(new byte[] {'A', '=', (byte) 0xC3})))
        .hasMessageContaining("UTF-8");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "export X=1 | X=1 | EXPORT",
        "export X | X | EXPORT",
        "X = 2 | X=2 | SPACED_SEPARATOR",
        "X: 2 | X=2 | SPACED_SEPARATOR",
      })
  void lenientParsingAcceptsUnambiguousVariants(String line, String expected, SyntaxWarning warning)
      throws InvalidValueException {
    EnvFile file = EnvFile.parseLeniently("A=1\n" + line);
    assertThat(text(file.lines().getLast())).isEqualTo(expected);
    assertThat(file.syntaxWarnings()).containsOnlyKeys(warning).containsValue(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"A B=1", "-----BEGIN SECRET KEY-----", "Proc-Type: 4,ENCRYPTED"})
  void lenientParsingRejectsAmbiguousLines(String line) {
    assertThatThrownBy(() -> EnvFile.parseLeniently(line)).hasMessageContaining("line 1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "A=1 | []",
        "A={\"a\": 1} | []",
        "A=a#b=$c | []",
        "A=\"b\" | [QUOTES]",
        "A='b # ${c}' | [QUOTES]",
        "A='b' # c | [QUOTES, COMMENT]",
        "A=\"b | [OPEN_QUOTE]",
        "A=b # c | [COMMENT]",
        "A=${B}/c | [REFERENCE]",
        "A=b$$c | [REFERENCE]",
        "A=b\\s | [TRAILING_WHITESPACE]",
        "c\" | [MISSING_SEPARATOR]",
        "A:b | [MISSING_SEPARATOR]",
      })
  void warnsAboutSyntaxThatOtherToolsParseDifferently(String line, String warnings)
      throws InvalidValueException {
    EnvFile file = EnvFile.parse("X=1\n" + (line + "\n").translateEscapes().repeat(2));
    assertThat(file.syntaxWarnings().keySet()).hasToString(warnings);
    assertThat(file.syntaxWarnings().values()).allMatch(lineNumber -> lineNumber == 2);
  }
}
