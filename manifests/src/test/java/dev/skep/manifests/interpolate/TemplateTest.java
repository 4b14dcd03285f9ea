package dev.skep.manifests.interpolate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.values.InvalidValueException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests variable substitution. The expected values were recorded from Docker CLI 28.2.2. */
class TemplateTest {
  private static final Map<String, String> VARIABLES = Map.of("V", "vee", "EMPTY", "", "N", "5");

  private final List<String> unset = new ArrayList<>();

  private String substitute(String text) throws InvalidValueException {
    return Template.substitute(
        text,
        name -> Optional.ofNullable(VARIABLES.get(name)),
        Dialect.COMPOSE_SPEC,
        1_000,
        unset::add);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "plain | plain",
        "$V | vee",
        "${V} | vee",
        "$V$V${V} | veeveevee",
        "$$V | $V",
        "$$${V} | $vee",
        "$$$$ | $$",
        "$V:x | vee:x",
        "$N.$N | 5.5",
        "${NOPE:-d} | d",
        "${NOPE-d} | d",
        "${EMPTY:-d} | d",
        "${EMPTY-d} | ``",
        "${NOPE:-} | ``",
        "${NOPE-} | ``",
        "${V:-d} | vee",
        "${NOPE:-a:b/c?d} | a:b/c?d",
        "${NOPE:-a}b} | ab}",
        "${NOPE:-{} | {",
        "${lower_1:-x} | x",
        "$NOPE-foo | foo",
        "$NOPE:-foo bar | foo bar",
        "$NOPE-a}b | a}b",
        "$NOPE-a b $V | a b $V",
        "$V:-foo bar | vee",
        "$V?x | vee",
        "${EMPTY?x} | ``",
        "${V:?a} | vee",
        "${V-x:-y} | y",
        "${NOPE?must-have} | have",
        "${NOPE:?must be-set} | set",
      })
  void replacesVariables(String text, String expected) throws InvalidValueException {
    assertThat(substitute(text)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "${NOPE:-${V}} | vee | ${V}",
        "${NOPE:-$V} | vee | $V",
        "${NOPE-$$} | $ | $$",
        "${NOPE:-${ALSO:-a}b}c | abc | ${ALSO:-ab}c",
        "${V:-${NOPE:?x}} | vee | vee}",
      })
  void expandsVariablesInDefaultsExceptInStrictMode(
      String text, String expected, String expectedInStrictMode) throws InvalidValueException {
    assertThat(substitute(text)).isEqualTo(expected);
    assertThat(
            Template.substitute(
                text,
                name -> Optional.ofNullable(VARIABLES.get(name)),
                Dialect.DOCKER_STACK,
                1_000,
                unset::add))
        .isEqualTo(expectedInStrictMode);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "${V+x} | x",
        "${V:+x} | x",
        "${EMPTY+x} | x",
        "${EMPTY:+x} | ``",
        "${NOPE:+x} | ``",
      })
  void usesAlternativeValueWhenVariableIsSet(String text, String expected)
      throws InvalidValueException {
    assertThat(substitute(text)).isEqualTo(expected);
    assertThatThrownBy(() ->
            Template.substitute(
                text, name -> Optional.of("v"), Dialect.DOCKER_STACK, 1_000, unset::add))
        .isInstanceOf(InvalidValueException.class);
  }

  @Test
  void expandsVariablesInAlternativeValue() throws InvalidValueException {
    assertThat(substitute("${V:+-${N}-}")).isEqualTo("-5-");
  }

  @Test
  void limitsNestingDepth() {
    assertThatThrownBy(() -> substitute("${NOPE:-".repeat(50_000) + "}".repeat(50_000)))
        .hasMessageContaining("nested more than 10 levels deep");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"${", "${}", "${-x}", "${V", "${V:x}", "${V/a/b}", "${ V }", "${1}", "${V ${V}"})
  void rejectsMalformedBraceExpression(String text) {
    assertThatThrownBy(() -> substitute(text)).hasMessageContaining("use '$$'");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a$", "$", "$-", "$1", "a $ b", "$É", "$(date)", "^/(.*)$"})
  void keepsLoneDollarSignExceptInStrictMode(String text) throws InvalidValueException {
    assertThat(substitute(text)).isEqualTo(text);
    assertThatThrownBy(() ->
            Template.substitute(
                text, _ -> Optional.empty(), Dialect.DOCKER_STACK, 1_000, unset::add))
        .hasMessageContaining("use '$$'");
  }

  @ParameterizedTest
  @CsvSource({
    "${NOPE:?},variable NOPE must be set",
    "${NOPE?},variable NOPE must be set",
    "${NOPE:?say it},variable NOPE must be set: say it",
    "$NOPE?x y,variable NOPE must be set: x y",
    "${EMPTY:?x},variable EMPTY must be set: x",
    "${NOPE:?a:?b},variable NOPE must be set: a:?b",
  })
  void rejectsMissingRequiredVariable(String text, String message) {
    assertThatThrownBy(() -> substitute(text)).hasMessage(message);
  }

  @Test
  void reportsUnsetVariablesThatHaveNoDefault() throws InvalidValueException {
    assertThat(substitute("[$NOPE][${ALSO}][${WITH:-x}][$V]")).isEqualTo("[][][x][vee]");
    assertThat(unset).containsExactly("NOPE", "ALSO");
  }

  @Test
  void limitsResultLength() {
    assertThatThrownBy(() -> substitute("$V".repeat(1_000))).hasMessageContaining("too long");
  }
}
