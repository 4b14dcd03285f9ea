package dev.skep.manifests.support;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Placement;
import dev.skep.api.model.TaskSpec.Preference;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.Mapping;
import dev.skep.manifests.ReadResult;
import dev.skep.manifests.TestManifests;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the conversion and validation of {@code x-skep.placement}. */
class PlacementSyntaxTest {
  /** Reads the services a, b and c on lines 2 to 4. Angle brackets enclose the placement. */
  private static ReadResult read(String a, String b, String c) {
    return TestManifests.read(
        """
        services:
          a: {image: x, %s}
          b: {image: x, %s}
          c: {image: x, %s}
        volumes: {data: {}, free: {x-skep: {pin: false}}}
        """
            .formatted(a, b, c)
            .replace("null", "")
            .replace("<", "x-skep: {placement: {")
            .replace(">", "}}"));
  }

  private static ServiceSpec service(ReadResult result, String name) {
    return TestManifests.stack(result).services().stream()
        .filter(it -> it.name().endsWith("_" + name))
        .findFirst()
        .orElseThrow();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          <requires: []> | | | 2 | did you mean 'require'
          <require: ['node.labels.a = b']> | | | 2 | invalid expression
          <require: [node.labels.a in (b, c)]> | | | 2 | quotes only around the whole
          <require: [!node.labels.a ]> | | | 2 | quote
          <require: [! node.labels.a]> | | | 2 | quote
          <prefer: [node.hostnme == a]> | | | 2 | did you mean 'node.hostname'
          <require: [node.labels.]> | | | 2 | unknown node attribute
          <require: [node.role]> | | | 2 | every node has node.role
          <require: [node.role == boss]> | | | 2 | manager or worker
          <require: [node.ip == x]> | | | 2 | CIDR
          <prefer: [{expression: node.labels.a, weight: 101}]> | | | 2 | between 1 and 100
          <with: [{service: b, weight: 0}]> | | | 2 | between 1 and 100
          <with: [{service: b, per: zone}]> | | | 2 | 'per' must be
          <dedicated: 'G P U'> | | | 2 | lowercase
          <with: [a]> | | | 2 | the service itself
          <apart: [bb]> | | | 2 | did you mean 'b'
          <with: [b]> | profiles: [p] | | 2 | not an enabled service
          <with: [b]> | deploy: {mode: replicated-job} | | 2 | its tasks end
          <with: [b]>, deploy: {mode: global} | | | 2 | does not apply to a global
          <apart: [b]> | deploy: {mode: global} | | 2 | runs on all of its nodes
          <require: [node.labels.a, '!node.labels.a']> | | | 2 | no node can satisfy
          <require: ['node.role notin (manager, worker)']> | | | 2 | no node can satisfy
          <require: [node.labels.a != B]>, deploy: {placement: {constraints: [node.labels.a==b]}} | | | 2 | no node can satisfy
          <with: [b], apart: [b]> | | | 2 | 'a' must run with 'b'
          <with: [b]> | <with: [c]> | <apart: [a]> | 4 | 'a' must run with 'b' and 'b' must run with 'c'
          <with: [b, c]> | <apart: [{service: c, per: node.labels.z}]> | | 3 | cannot run apart from 'c'
          <with: [{service: b, per: node.labels.z}]> | <apart: [{service: a, per: node.labels.z}]> | | 3 | cannot run apart
          <with: [b], require: [node.role == worker]> | <with: [c]> | <require: [node.role != worker]> | 2 | on node.role exclude
          <with: [b]> | <dedicated: gpu> | | 2 | on 'dedicated' exclude
          <with: [b], apart: [a]>, scale: 2 | | | 2 | too few replicas
          <apart: [b], require: [node.hostname == n]> | <require: [node.hostname == n]> | | 2 | too few values
          <apart: [{service: a, per: node.labels.z}], require: ['node.labels.z in (a, b)']>, scale: 3 | | | 2 | too few values
          <apart: [b]>, volumes: ['data:/d'] | volumes: ['data:/d:ro'] | | 2 | shares the pinned volume
          <with: [b], apart: [c]> | volumes: ['data:/d'] | volumes: ['data:/d'] | 2 | shares the pinned volume
          <dedicated: db>, volumes: ['data:/d'] | volumes: ['data:/d'] | | 2 | on 'dedicated' exclude
          """)
  void rejectsWithTheLine(String a, String b, String c, int line, String message) {
    assertThat(TestManifests.errors(read(a, b, c)))
        .anySatisfy(error -> assertThat(error).startsWith(line + ":").contains(message));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          <with: [b]> | <with: [a]> |
          <with: [{service: b, per: node.labels.z}], apart: [b]> | |
          <with: [{service: b, weight: '${W:-5}'}], apart: [b]> | |
          <with: [c], apart: [b]> | <with: [c]> | scale: 2
          <with: [b], dedicated: '*'> | <dedicated: gpu> |
          <with: [{service: b, per: node.labels.z}]> | <dedicated: gpu> |
          <with: [b], apart: [a]>, scale: 3 | deploy: {mode: global} |
          <apart: [b]> | deploy: {mode: global}, <require: [node.labels.a]> |
          <apart: [b], with: [{service: b, weight: 5}]> | profiles: [p] |
          <apart: [b]>, volumes: ['free:/d'] | volumes: ['free:/d'] |
          <require: [node.ip == 10.0.0.0/8, node.ip == 10.1.0.0/16]> | |
          <apart: [a]> | deploy: {placement: {constraints: [node.id==a, node.id==b]}} |
          """)
  void acceptsRulesThatCanBeMet(String a, String b, String c) {
    assertThat(TestManifests.errors(read(a, b, c))).isEmpty();
  }

  @Test
  void followersOfOneReplicaAreTogether() {
    assertThat(TestManifests.errors(read("<with: [c], apart: [b]>", "<with: [c]>", "")))
        .singleElement()
        .asString()
        .contains("'b' must run with the only replica of 'c'");
  }

  @Test
  void listsAndExpressionsAreBounded() {
    String rules =
        "<prefer: %s, require: [node.labels.%s]>"
            .formatted(Collections.nCopies(33, "node.labels.a"), "a".repeat(1024));

    assertThat(TestManifests.errors(read(rules, "", "")).toString())
        .contains("at most 32 items", "at most 1024 characters");
  }

  @Test
  void stepInheritsAllRulesExceptThoseAmongReplicas() {
    ReadResult result =
        read(
            "<prefer: [node.labels.a], apart: [a, b], dedicated: db>, volumes: ['data:/d'], pre_start: [{command: [x]}]",
            "",
            "");

    assertThat(service(result, "a-pre-start-1").task().placement())
        .isEqualTo(
            Placement.unconstrained()
                .withDedicated("db")
                .withPrefer(List.of(new Preference("node.labels.a", 50)))
                .withAntiAffinity(List.of(new Affinity(service(result, "b").name(), "", 0))));
  }

  @Test
  void jobKeepsBothKindsOfKeysInTheStoredManifest() {
    ReadResult result =
        TestManifests.read(
            """
            jobs:
              j:
                image: x
                triggers: {manual: true}
                x-skep: {placement: {constraints: [node.role==worker], require: ["!node.labels.a"]}}
            """);

    assertThat(service(result, "j").task().placement())
        .isEqualTo(
            Placement.unconstrained()
                .withConstraints(List.of("node.role==worker"))
                .withRequire(List.of("!node.labels.a")))
        .isEqualTo(
            service(TestManifests.read(TestManifests.stack(result).manifest()), "j")
                .task()
                .placement());
  }

  @Test
  void rulesSurviveUpdatesBySwarmClients() {
    ServiceSpec spec =
        service(
            read(
                "<require: [node.labels.a], prefer: [node.labels.b], with: [b], apart: [{service: c, per: node.labels.z, weight: 3}], dedicated: '*'>",
                "",
                ""),
            "a");
    ServiceSpec swarm = spec.withTask(spec.task().withPlacement(Placement.unconstrained()));

    for (Mapping request :
        List.of(
            ServiceCodec.write(spec), ServiceCodec.write(swarm), (Mapping) JsonReader.read("{}"))) {
      assertThat(ServiceCodec.read(request, spec, (_, _, _, _) -> {}).task().placement())
          .isEqualTo(spec.task().placement());
    }
  }
}
