package dev.skep.controllers.volume;

import static dev.skep.api.state.Samples.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.value.StoredVolume;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The volume is bound to node a, and node b has an incomplete copy. */
class RemovalPlannerTest {
  private final FailoverCluster db = new FailoverCluster();

  private RemovalPlanner admit() {
    db.report("b", VolumeInventory.EMPTY.withIncomplete(Map.of("data", "copy-data")));
    return new RemovalPlanner(db.fixture.state(), "data");
  }

  @ParameterizedTest
  @CsvSource({
    "a, complete, Delete",
    "a, none, Forget",
    "b, incomplete, Delete",
    "b, none, Forget",
    "b, complete, Changed",
    "c, complete, Changed",
    "c, none, NotFound",
    "c, nfs, NotFound"
  })
  void deletesOnlyWhatAdmissionHasChecked(String node, String observed, String expected) {
    RemovalPlanner.Step step =
        admit().plan(db.fixture.state(), id(node), StoredVolumes.parse(observed, ""));

    assertThat(step.getClass().getSimpleName()).isEqualTo(expected);
  }

  @Test
  void keepsACopyThatWasBoundAfterTheRequest() {
    db.cluster.hasVolumes("c", "data");
    RemovalPlanner planner = admit();
    Optional<StoredVolume> observed = StoredVolumes.parse("complete", "");
    assertThat(planner.plan(db.fixture.state(), id("c"), observed))
        .isEqualTo(new RemovalPlanner.Delete(observed.orElseThrow()));

    db.fixture.put(db.volume("data").boundTo(db.fixture.node("c")));

    assertThat(planner.plan(db.fixture.state(), id("c"), observed))
        .isEqualTo(new RemovalPlanner.Changed());
  }

  @Test
  void deletesTheBoundCopyLast() {
    List<Node> selected = List.of(db.fixture.node("b"), db.fixture.node("a"), db.fixture.node("c"));

    assertThat(admit().order(selected))
        .extracting(Node::id)
        .containsExactly(id("b"), id("c"), id("a"));
  }
}
