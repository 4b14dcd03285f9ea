package dev.skep.api.wire.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.PortView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.SwarmJoinRequest;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "null",
        "true",
        "-12.5e3",
        "[]",
        "{}",
        "[1,[2,{\"a\":null}],\"\"]",
        "{\"b\":1,\"a\":{\"c\":[true,false]}}",
        "\"tab\\tquote\\\"line\\nback\\\\\"",
        "\"\\u001b a/b Ž 😀\"",
        "[1.10,-0,1E+400,123456789012345678901234567890]"
      })
  void roundTripsCompactJson(String text) {
    assertThat(JsonWriter.compact(JsonReader.read(text))).isEqualTo(text);
  }

  @ParameterizedTest
  @ValueSource(strings = {".inf", "-.INF", ".NaN"})
  void writesInfinityAndNanAsStrings(String number) {
    Tree scalar = new Scalar(Position.NONE, Scalar.Type.FLOAT, number);
    assertThat(JsonReader.read(JsonWriter.compact(scalar)).text()).isEqualTo(number);
  }

  @Test
  void replacesUnpairedSurrogates() {
    assertThat(JsonReader.read("{\"\\udc00\":\"a\\ud800\"}").stringMap()).containsEntry("�", "a�");
  }

  @Test
  void decodesEscapeSequences() {
    assertThat(JsonReader.read(" \"\\u017d\\/\\ud83d\\ude00\" ").text()).isEqualTo("Ž/😀");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " ",
        "{\"a\":1,}",
        "[1,]",
        "[1 2]",
        "{\"a\" 1}",
        "{a:1}",
        "{]",
        "nul",
        "1.2.3",
        "[1",
        "{\"a\":",
        "\"a\\u00",
        "\"\\x\"",
        "{} {}",
        "{}x",
        "+1",
        "01",
        "-01",
        ".5",
        "1.",
        "-",
        "NaN",
        "\"\\u+123\"",
        "\"a\nb\"",
        "\"\u0001\"",
        "{\"\t\":1}",
        "'a'",
        "[1] // comment"
      })
  void rejectsInvalidJson(String text) {
    assertThatThrownBy(() -> JsonReader.read(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageMatching("invalid JSON: syntax error at line 1, column \\d+");
  }

  @Test
  void errorGivesPositionWithoutQuotingInput() {
    assertThatThrownBy(() -> JsonReader.read("{\n\"password\": hunter2}"))
        .hasMessage("invalid JSON: syntax error at line 2, column 13")
        .hasNoCause();
  }

  @Test
  void lastValueOfRepeatedKeyIsUsed() {
    assertThat(JsonReader.read("{\"a\":1,\"a\":2}").at("a").number()).isEqualTo(2);
  }

  @Test
  void readsLongKeysButRejectsLongNumbers() {
    String key = "k".repeat(100_000);
    assertThat(JsonReader.read("{\"" + key + "\":1}").fields()).containsKey(key);
    assertThatThrownBy(() -> JsonReader.read("1".repeat(1001)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("more than 1000 digits");
  }

  @Test
  void rejectsNestingThatWouldOverflowStack() {
    assertThatThrownBy(() -> JsonReader.read("[".repeat(100_000)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("nesting depth exceeds");
  }

  @Test
  void prettyPrintsWithFourSpaceIndent() {
    assertThat(JsonWriter.pretty(JsonReader.read("[{\"a\":[1,2],\"b\":{},\"c\":[]}]")))
        .isEqualTo(
            """
            [
                {
                    "a": [
                        1,
                        2
                    ],
                    "b": {},
                    "c": []
                }
            ]\
            """);
  }

  @Test
  void readsRecordsReflectively() {
    Tree json =
        JsonReader.read(
            """
            {"id":"n1","hostname":"node-1","self":true,"manager":{"leader":true,"address":"a:1"},
             "labels":{"disk":"ssd"},"host":{"nanoCpus":4000000000,"genericResources":{"gpu":2},
             "plugins":["Volume/local"]},"tasks":3,"createdAt":"2026-01-02T03:04:05.5Z",
             "newer":{"field":1}}\
            """);
    NodeView node = RecordMapper.read(json, NodeView.class);
    assertThat(node.id()).isEqualTo("n1");
    assertThat(node.self()).isTrue();
    assertThat(node.manager()).isEqualTo(new NodeView.ManagerStatus(true, "", "a:1", "", ""));
    assertThat(node.labels()).isEqualTo(Map.of("disk", "ssd"));
    assertThat(node.host().nanoCpus()).isEqualTo(4_000_000_000L);
    assertThat(node.host().genericResources()).isEqualTo(Map.of("gpu", 2L));
    assertThat(node.host().plugins()).containsExactly("Volume/local");
    assertThat(node.createdAt()).isEqualTo(Instant.parse("2026-01-02T03:04:05.5Z"));
    assertThat(node.updatedAt()).isEqualTo(Instant.EPOCH);
  }

  @Test
  void missingFieldsAreEmptyUnlessNullable() {
    DaemonInfo info = RecordMapper.read(JsonReader.read("{\"cluster\":null}"), DaemonInfo.class);
    assertThat(info.cluster()).isNull();
    assertThat(info.managers()).isEmpty();
    assertThat(info.state()).isEmpty();
  }

  @Test
  void readsRecordListsAndKeepsDockerJsonAsTree() {
    Tree json =
        JsonReader.read(
            "{\"service\":{\"name\":\"web\",\"ports\":[{\"protocol\":\"tcp\",\"target\":80,"
                + "\"published\":8080,\"mode\":\"ingress\"}]},\"swarm\":{\"ID\":\"a1\"}}");
    ServiceView.Detail detail = RecordMapper.read(json, ServiceView.Detail.class);
    assertThat(detail.service().ports()).containsExactly(new PortView("tcp", 80, 8080, "ingress"));
    assertThat(detail.swarm().at("ID").text()).isEqualTo("a1");
  }

  @Test
  void omitsNullComponentsWhenWritingRecords() {
    assertThat(
            JsonWriter.compact(
                RecordMapper.write(new SwarmJoinRequest(List.of("a"), "t", "", "", "", ""))))
        .startsWith("{\"remoteAddresses\":[\"a\"],\"token\":\"t\",\"advertiseAddress\":\"\"");
    NodeView.Patch patch = new NodeView.Patch(null, null, Map.of("a", "b"), List.of("c"));
    assertThat(JsonWriter.compact(RecordMapper.write(patch)))
        .isEqualTo("{\"labelsAdd\":{\"a\":\"b\"},\"labelsRemove\":[\"c\"]}");
  }
}
