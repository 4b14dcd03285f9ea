package dev.skep.controllers.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.state.Samples;
import dev.skep.api.validation.rules.ServiceRules;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the parsing and matching of placement constraints. See
 * docs/internals/swarm-semantics.md#constraints.
 */
class ConstraintTest {
  /** Returns a manager at 10.0.0.1 that has both node labels and engine labels. */
  private static Node node() {
    Node base = Samples.node("alpha");
    Node.Description current = base.description();
    return base.withMeta(base.meta().withLabels(Map.of("disk", "ssd", "Zone", "z1")))
        .withDescription(
            new Node.Description(
                current.hostname(),
                current.os(),
                current.architecture(),
                current.nanoCpus(),
                current.memoryBytes(),
                Map.of(),
                current.engineVersion(),
                Map.of("storage", "overlay2"),
                List.of(),
                current.runtime(),
                current.skepVersion(),
                "",
                List.of(),
                VolumeInventory.EMPTY,
                null,
                false,
                null,
                current.featureLevel(),
                null,
                0,
                Map.of(),
                null));
  }

  @ParameterizedTest(name = "{0}: {1}")
  @CsvSource({
    "node.hostname == alpha,             true",
    "node.hostname==alpha,               true",
    "node.hostname != alpha,             false",
    "node.hostname == beta,              false",
    "node.hostname != beta,              true",
    "NODE.HOSTNAME == ALPHA,             true",
    "node.role == manager,               true",
    "node.role == worker,                false",
    "Node.Role != Worker,                true",
    "node.platform.os == linux,          true",
    "node.platform.arch == x86_64,       true",
    "node.labels.disk == ssd,            true",
    "node.labels.disk == SSD,            true",
    "Node.Labels.disk == ssd,            true",
    "node.labels.DISK == ssd,            false",
    "node.labels.Zone == z1,             true",
    "node.labels.zone == z1,             false",
    "node.labels.disk != hdd,            true",
    "node.labels.none == x,              false",
    "node.labels.none != x,              true",
    "engine.labels.storage == overlay2,  true",
    "engine.labels.storage != overlay2,  false",
    "node.labels.storage == overlay2,    false",
    "node.ip == 10.0.0.1,                true",
    "node.ip != 10.0.0.1,                false",
    "node.ip == 10.0.0.0/8,              true",
    "node.ip == 10.0.0.2/31,             false",
    "node.ip != 10.1.0.0/16,             true",
    "node.ip == fd00::/8,                false",
    "node.ip == elsewhere,               false",
    "node.ip != elsewhere,               false",
    "node.colour == red,                 false",
    "node.colour != red,                 false"
  })
  void matchesNodesAccordingToSwarmSyntax(String constraint, boolean matches) {
    assertThat(Constraint.parse(constraint).matches(node())).isEqualTo(matches);
  }

  @Test
  void matchesNodeId() {
    Node node = node();
    assertThat(Constraint.parse("node.id == " + node.id()).matches(node)).isTrue();
    assertThat(Constraint.parse("node.id != " + node.id()).matches(node)).isFalse();
  }

  @Test
  void unknownNodeAddressIsNotInAnySubnet() {
    Node node = node().withStatus(Node.Status.unknown());
    assertThat(Constraint.parse("node.ip == 10.0.0.0/8").matches(node)).isFalse();
    assertThat(Constraint.parse("node.ip != 10.0.0.0/8").matches(node)).isTrue();
  }

  @ParameterizedTest(name = "{0}: {1}")
  @CsvSource(
      delimiter = ';',
      value = {
        "node.hostname;           'constraint expected one operator from ==, !='",
        "node.hostname = a;       'constraint expected one operator from ==, !='",
        "== a;                    'key '''' is invalid'",
        "9node == a;              'key ''9node'' is invalid'",
        "node.labels.a b == c;    'key ''node.labels.a b'' is invalid'",
        "node.hostname == ;       'value '''' is invalid'",
        "node.labels.a == {b};    'value ''{b}'' is invalid'"
      })
  void rejectsInvalidConstraintWithSwarmMessage(String text, String problem) {
    ServiceSpec spec = Samples.spec("web", 1);
    TaskSpec.Placement placement =
        TaskSpec.Placement.unconstrained().withConstraints(List.of("node.role == manager", text));
    assertThat(
            ServiceRules.check(spec.withTask(spec.task().withPlacement(placement))).stream()
                .map(violation -> violation.requestMessage("")))
        .containsExactly(problem);
    assertThat(Constraint.parse(text).matches(node())).isFalse();
  }

  @ParameterizedTest(name = "{0}: {1}")
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          node.labels.disk == SSD;                  true
          node.labels.disk!=ssd;                    false
          node.labels.disk in (nvme, SSD);          true
          node.labels.disk notin(nvme,ssd);         false
          node.labels.none in (a);                  false
          node.labels.none notin (a);               true
          node.labels.disk;                         true
          node.labels.none;                         false
          !node.labels.none;                        true
          node.labels.empty;                        true
          !node.labels.empty;                       false
          engine.labels.storage;                    true
          node.ip in (10.1.0.0/16, 10.0.0.1);       true
          node.ip notin (10.1.0.0/16, 10.0.0.0/24); false
          node.ip notin (10.1.0.0/16, elsewhere);   false
          !node.colour;                             false
          !node.dedicated;                          false
          node.labels.disk notin ();                false
          node.labels.disk notin (a b);             false
          node.labels.disk == ssd, nvme;            false
          """)
  void matchesExpressions(String expression, boolean matches) {
    Node node = node().withMeta(node().meta().withLabels(Map.of("disk", "ssd", "empty", "")));

    assertThat(
            accepts(
                "web", TaskSpec.Placement.unconstrained().withRequire(List.of(expression)), node))
        .isEqualTo(matches);
  }

  @ParameterizedTest
  @CsvSource({
    "web, '', '', true",
    "web, '', gpu, false",
    "web, gpu, '', false",
    "web, gpu, gpu, true",
    "web, gpu, db, false",
    "web, *, '', true",
    "web, *, gpu, true",
    "skep-proxy, '', gpu, true"
  })
  void dedicationMustMatch(String service, String requested, String actual, boolean matches) {
    assertThat(
            accepts(
                service,
                TaskSpec.Placement.unconstrained().withDedicated(requested),
                node().withDedicated(actual)))
        .isEqualTo(matches);
  }

  private static boolean accepts(String service, TaskSpec.Placement placement, Node node) {
    ServiceSpec spec = Samples.spec(service, 1);
    return NodeEligibility.of(spec.withTask(spec.task().withPlacement(placement)))
        .canKeepTask(node);
  }
}
