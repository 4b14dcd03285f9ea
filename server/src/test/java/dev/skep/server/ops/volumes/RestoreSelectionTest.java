package dev.skep.server.ops.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.admission.decision.RejectedException;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.SpecModifier;
import dev.skep.api.state.Transaction;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestoreSelectionTest {
  @ParameterizedTest
  @CsvSource({"READY, b, '', a", "READY, b, c, c", "DOWN, b, '', c", "DOWN, c, '', b"})
  void selectsTheBoundNodeOrOneThatCanRunTheService(
      Node.State bound, String excluded, String requested, String expected) {
    assertThat(RestoreSelection.node(state(bound, excluded), "data", requested).meta().name())
        .isEqualTo(expected);
  }

  @Test
  void rejectsANodeThatCannotRunTheService() {
    assertThatThrownBy(() -> RestoreSelection.node(state(Node.State.DOWN, "b"), "data", "b"))
        .isInstanceOf(RejectedException.class)
        .hasMessageContaining("db");
  }

  /**
   * Returns a cluster in which the volume is bound to node a, and its service excludes one node.
   */
  private static ClusterState state(Node.State bound, String excluded) {
    List<Mutation> all =
        new ArrayList<>(
            Samples.create(
                SpecModifier.applyAll(
                    Samples.spec("db", 1),
                    SpecModifier.volume("data"),
                    SpecModifier.constraints("node.hostname != " + excluded))));
    Stream.of("a", "b", "c").forEach(name -> all.add(new Mutation.Put(Samples.node(name))));
    Task task = Samples.task("db", 1);
    all.add(new Mutation.Put(task));
    all.add(new Mutation.AssignTask(task.id(), Samples.id("a"), "", List.of("data")));
    all.add(new Mutation.ReportNode(Samples.id("a"), new Node.Status(bound, "", "")));
    return ClusterState.EMPTY
        .apply(new LogEntry(Transaction.of(Samples.id("tx"), all), Instant.EPOCH))
        .state();
  }
}
