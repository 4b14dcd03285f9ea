package dev.skep.manifests.validate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaException;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.dialect.Dialects;
import dev.skep.api.intent.Problem;
import dev.skep.manifests.tree.Problems;
import dev.skep.manifests.yaml.YamlReader;
import dev.skep.schemas.Schemas;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KindValidatorTest {
  private static List<String> problems(KindValidator validator, String kind, String body) {
    Problems problems = new Problems();
    String text = "apiVersion: skep.dev/v1\nkind: " + kind + "\n" + body;
    validator.validate(kind, new YamlReader(problems).read("f", text).orElseThrow(), problems);
    return problems.inSourceOrder(List.of()).stream().map(Problem::toString).toList();
  }

  private static List<String> specProblems(String kind, String spec) {
    return problems(KindValidator.BUNDLED, kind, "metadata: {name: default}\nspec: " + spec);
  }

  private static KindValidator withWidgetSchema(String schema) {
    return new KindValidator(
        file -> file.equals("widget.schema.json") ? schema : Schemas.read(file));
  }

  @Test
  void schemaOfNewKindIsEnoughToReportAllErrorsWithPositions() {
    KindValidator validator =
        withWidgetSchema(
            """
            {"properties": {
              "metadata": {"$ref": "common.schema.json#/$defs/metadata"},
              "spec": {
                "properties": {
                  "color": {"enum": ["red", "green"]},
                  "size": {"type": "integer", "minimum": 1},
                  "token": {"$ref": "#/$defs/token"},
                  "parts": {"items": {"type": "object", "required": ["id"]}},
                  "code": {"pattern": "^[A-Z]+$"},
                  "timeout": {"$ref": "common.schema.json#/$defs/duration"}},
                "additionalProperties": false}},
             "$defs": {"token": {"type": "string", "writeOnly": true}}}
            """);

    assertThat(
            problems(
                validator,
                "Widget",
                """
                metadata: {name: w, lables: {}}
                spec:
                  color: gren
                  size: 0
                  token: 31337
                  parts:
                    - {id: a}
                    - {name: b}
                  code: abc
                  timeout: 5
                """))
        .containsExactly(
            "f:3:21: unknown key 'lables' in 'metadata'; did you mean 'labels'?",
            "f:5:10: 'color' must be red or green, not the string 'gren'; did you mean 'green'?",
            "f:6:9: 'size' must be at least 1, not 0",
            "f:7:10: 'token' must be a string, not an integer; if you meant a string, quote the"
                + " value",
            "f:10:7: an item of 'parts' is missing the required key 'id'",
            "f:11:9: 'code' does not match the regex pattern ^[A-Z]+$",
            "f:12:12: 'timeout' must be a duration with a unit, such as 30s, 1m30s, 1.5h or 100ms");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          Node         | {zone: a}                   | 4:8: unknown key 'zone' in 'spec'; valid keys are availability, dedicated, role
          Node         | {\u00a0role: worker}        | the key starts with a non-ASCII space
          Node         | [a]                         | 4:7: 'spec' must be a mapping, not a list
          Cluster      | {missedHeartbeats: 1001}    | 4:26: 'missedHeartbeats' must be between 1 and 1000, not 1001
          Cluster      | {subnetSize: x}             | 4:20: 'subnetSize' must be an integer, not the string 'x'
          Cluster      | {subnetSize: 1.5}           | 4:20: 'subnetSize' must be an integer, not 1.5
          Network      | {internal: }                | 'internal' must be true or false, not an empty value
          Network      | {subnets: [a, b, a]}        | 4:24: 'subnets' contains a duplicate item
          Network      | {options: {"": a}}          | 4:18: key '' in 'options' must not be empty
          Config       | {content: 1.10}             | 4:17: 'content' must be a string, not 1.10; if you meant a string, quote the value: "1.10"
          Config       | {content: {a: b}}           | YAML treats the text before ': ' as a key
          Config       | {file: a, contents: b}      | 4:17: unknown key 'contents' in 'spec'; did you mean 'content'?
          Policy       | {mesage: a, schema: {}}     | 4:8: unknown key 'mesage' in 'spec'; did you mean 'message'?
          Policy       | {message: " ", schema: {}}  | 4:17: 'message' must explain the rule
          Notification | {url: "https://a\\n"}       | 4:13: 'url' must start with https://
          Stack        | 5                           | 4:7: 'spec' must be a mapping, not 5
          """)
  void describesViolation(String kind, String spec, String expected) {
    assertThat(specProblems(kind, spec)).anyMatch(problem -> problem.contains(expected));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Network | null
          Network | {options: {a: 1.5, c: 2026-01-01}}
          Cluster | {missedHeartbeats: 2.0, heartbeatPeriod: 1m1.5s}
          """)
  void acceptsYamlValuesOfEquivalentTypes(String kind, String spec) {
    assertThat(specProblems(kind, spec)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Secret       | {content: 31337}
          Secret       | {base64: [31337]}
          Secret       | x31337
          Notification | {url: "ftp://31337"}
          Notification | {url: "https://a", headers: "Authorization 31337"}
          """)
  void omitsSensitiveValuesFromMessages(String kind, String spec) {
    assertThat(specProblems(kind, spec)).singleElement().asString().doesNotContain("31337");
  }

  @ParameterizedTest
  @CsvSource({"http://127.0.0.1:1/a.json", "file:///etc/passwd", "classpath:draft-07/schema"})
  void doesNotLoadExternalReferences(String uri) {
    KindValidator validator = withWidgetSchema("{\"$ref\": \"" + uri + "\"}");

    assertThatThrownBy(() -> problems(validator, "Widget", ""))
        .isInstanceOf(SchemaException.class)
        .hasMessageContaining("not allowed");
  }

  @Test
  void rejectsSchemaWithMisspelledKeyword() {
    assertThatThrownBy(() -> problems(withWidgetSchema("{\"requierd\": []}"), "Widget", ""))
        .hasMessageContaining("requierd");
  }

  /** Loads the files as an editor does, with a default validator and the real Compose schema. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {services: {a: {image: x}}}                                                      | true
          {services: {a: {imgae: x}}}                                                      | false
          {apiVersion: skep.dev/v1, kind: Node, metadata: {name: a}}                       | true
          {apiVersion: skep.dev/v1, kind: Node, metadata: {name: a}, spec: {role: x}}      | false
          {apiVersion: skep.dev/v1, kind: Nod, metadata: {name: a}}                        | false
          {apiVersion: skep.dev/v1, kind: Stack, metadata: {name: a}, spec: {services: {}}} | true
          {apiVersion: skep.dev/v1, kind: Stack, metadata: {name: a}, spec: {services: 5}} | false
          """)
  void manifestSchemaSelectsSchemaByKind(String document, boolean valid) {
    Schema schema =
        SchemaRegistry.withDialect(Dialects.getDraft202012())
            .getSchema(SchemaLocation.of("classpath:dev/skep/schemas/manifest.schema.json"));

    assertThat(schema.validate(document, InputFormat.YAML).isEmpty()).isEqualTo(valid);
  }
}
