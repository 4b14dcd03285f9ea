package dev.skep.controllers.volume;

import static dev.skep.api.state.Samples.id;
import static dev.skep.controllers.volume.FailoverCluster.ROUND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Node;
import dev.skep.controllers.volume.RetainedRoundPlanner.Forget;
import dev.skep.controllers.volume.RetainedRoundPlanner.Rename;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RetainedRoundPlannerTest {
  private final FailoverCluster db = new FailoverCluster();

  private List<RetainedRoundPlanner.Entry> due() {
    return RetainedRoundPlanner.due(db.fixture.state());
  }

  @Test
  void roundIsDueOnceItIsRetainedAndWhileItsNodeIsReady() {
    assertThat(due()).isEmpty();

    db.fixture.put(db.volume("data").withRetiredStandby());
    assertThat(due()).extracting(RetainedRoundPlanner.Entry::volume).containsExactly("data");

    db.fixture.node("b", Node.State.DOWN);
    assertThat(due()).isEmpty();
  }

  @Test
  void keepsTheRecordedRoundAndOtherwiseTheNewestOne() {
    db.fixture.put(db.volume("data").withRetiredStandby());
    RetainedRoundPlanner.Entry entry = due().getFirst();

    assertThat(RetainedRoundPlanner.plan(entry, false, List.of(id("new"), ROUND)))
        .isEqualTo(new Rename(Optional.of(ROUND)));
    assertThat(RetainedRoundPlanner.plan(entry, false, List.of(id("new"), id("old"))))
        .isEqualTo(new Rename(Optional.of(id("new"))));
    assertThat(RetainedRoundPlanner.plan(entry, false, List.of())).isEqualTo(new Forget());
    assertThat(RetainedRoundPlanner.plan(entry, true, List.of()))
        .isEqualTo(new Rename(Optional.empty()));
  }
}
