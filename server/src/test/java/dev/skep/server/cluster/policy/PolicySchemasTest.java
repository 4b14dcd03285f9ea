package dev.skep.server.cluster.policy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.policy.SchemaValidator.Mismatch;
import dev.skep.api.wire.json.JsonReader;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PolicySchemasTest {
  private static final String SERVICE =
      """
      {"image": "web:1", "privileged": true, "cap_add": ["NET_ADMIN", "SYS_ADMIN"],
       "deploy": {"replicas": 3, "resources": {"limits": {}}}}
      """;

  private final PolicySchemas schemas = new PolicySchemas();

  private List<String> problems(String schema, String service) {
    return schemas.validate(schema, JsonReader.read(service)).stream()
        .map(PolicySchemasTest::text)
        .toList();
  }

  private static String text(Mismatch mismatch) {
    return String.join(".", mismatch.path()) + " " + mismatch.problem();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          `{"properties": {"image": {"pattern": "^web"}}}`         | ``
          `{"properties": {"image": {"pattern": "^our/"}}}`        | `image does not match the pattern ^our/`
          `{"properties": {"privileged": {"const": false}}}`       | `privileged must be false`
          `{"properties": {"privileged": false}}`                  | `privileged is not allowed`
          `{"properties": {"deploy": {"properties": {"resources": {"properties": {"limits": {"required": ["memory"]}}}}}}}` | `deploy.resources.limits.memory is missing`
          `{"properties": {"cap_add": {"items": {"enum": ["NET_ADMIN"]}}}}` | `cap_add.1 must be one of ["NET_ADMIN"]`
          `{"properties": {"deploy": {"properties": {"replicas": {"minimum": 4}}}}}` | `deploy.replicas must be at least 4`
          `{"$ref": "#/$defs/a", "$defs": {"a": {"required": ["user"]}}}` | `user is missing`
          `{"anyOf": [{"required": ["user"]}, {"required": ["init"]}]}`   | ` must satisfy one of these alternatives: user is missing; init is missing`
          `{"properties": {"image": {"anyOf": [{"pattern": "^a/"}, {"pattern": "^b/"}]}}}` | `image must satisfy one of these alternatives: does not match the pattern ^a/; does not match the pattern ^b/`
          `{"properties": {"cap_add": {"items": {"oneOf": [{"const": "NET_ADMIN"}, {"const": "CHOWN"}]}}}}` | `cap_add.1 must satisfy one of these alternatives: must be valid to one and only one schema, but 0 are valid; must be NET_ADMIN; must be CHOWN`
          `{"$schema": "http://json-schema.org/draft-07/schema#", "required": ["user"]}` | `user is missing`
          """)
  void problemIncludesFieldPath(String schema, String problem) {
    assertThat(problems(schema, SERVICE))
        .isEqualTo(problem == null || problem.isEmpty() ? List.of() : List.of(problem));
  }

  @Test
  void abortsCatastrophicBacktracking() {
    String service = "{\"image\": \"" + "a".repeat(60) + "!\"}";
    String slow = "{\"pattern\": \"^(a*)*\\\\1b$\"}";
    assertThat(problems("{\"properties\": {\"image\": " + slow + "}}", service))
        .containsExactly(
            " cannot be checked: the pattern ^(a*)*\\1b$ takes too long to match a value");
    // The check also fails when the schema requires the pattern not to match.
    assertThat(problems("{\"properties\": {\"image\": {\"not\": " + slow + "}}}", service))
        .hasSize(1);
  }

  @Test
  void ordinaryPatternHandlesLongValues() {
    String service = "{\"image\": \"" + "a".repeat(5_000) + "\"}";
    String schema = "{\"properties\": {\"image\": {\"not\": {\"pattern\": \".*password.*\"}}}}";
    assertThat(problems(schema, service)).isEmpty();
  }

  @Test
  void matchingBudgetIsSharedByAllValues() {
    String value = "\"" + "a".repeat(5_000) + "\"";
    String service = "{\"command\": [" + (value + ", ").repeat(20) + value + "]}";
    String schema = "{\"properties\": {\"command\": {\"items\": {\"pattern\": \".*b|a\"}}}}";
    assertThat(problems(schema, service)).isEmpty();
    assertThat(problems(schema.replace("|a", "|c"), service))
        .containsExactly(" cannot be checked: the pattern .*b|c takes too long to match a value");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          (?:(?:^){30000}){30000}             | 9e8
          ((a{2}){3}b{7}){5,}                 | 35
          [a-z0-9]{1,63}(\\.[a-z0-9]{1,63}){0,9} | 1
          [{9}(]\\{9}\\x{99}\\Q(a){9}\\E{2}     | 2
          []{9}]{3}                           | 3
          """)
  void multipliesNestedRepetitionCounts(String pattern, double expected) {
    assertThat(RegexRepetitionBound.max(pattern)).isEqualTo(expected);
  }

  @Test
  void handlesPatternThatOverflowsStack() {
    String service = "{\"image\": \"" + "ab".repeat(100_000) + "\"}";
    assertThat(problems("{\"properties\": {\"image\": {\"pattern\": \"^(a|b)*$\"}}}", service))
        .hasSizeLessThan(2);
  }

  @Test
  void abortsExponentialReferenceExpansion() {
    StringBuilder schema =
        new StringBuilder(
            "{\"$ref\": \"#/$defs/a20\", \"$defs\": {\"a0\": {\"required\": [\"x\"]}");
    for (int i = 1; i <= 20; i++) {
      String before = "{\"$ref\": \"#/$defs/a" + (i - 1) + "\"}";
      schema.append(", \"a" + i + "\": {\"anyOf\": [" + before + ", " + before + "]}");
    }
    assertThat(problems(schema.append("}}").toString(), SERVICE))
        .containsExactly(" cannot be checked: evaluating the schema takes too many steps");
  }

  /** The root schema, its keyword, and each item take one step. */
  @Test
  void evaluatesTwentyThousandSteps() {
    String schema = "{\"items\": {}}";

    assertThat(problems(schema, Collections.nCopies(19_998, 0).toString())).isEmpty();
    assertThat(problems(schema, Collections.nCopies(19_999, 0).toString()))
        .containsExactly(" cannot be checked: evaluating the schema takes too many steps");
  }
}
