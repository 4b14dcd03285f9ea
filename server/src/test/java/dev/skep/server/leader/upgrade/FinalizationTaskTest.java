package dev.skep.server.leader.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.node.Finalization;
import dev.skep.api.model.Node;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.server.leader.runtime.TestLeader;
import dev.skep.server.rest.Polling;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Runs the automatic finalization on a leader whose clock the test advances. */
class FinalizationTaskTest {
  private static final int NEW = FeatureLevel.supported();
  private static final Node NODE = Samples.node("a");

  private volatile Instant now = Instant.parse("2027-01-01T00:00:00Z");

  private static void install(TestLeader leader, int level) {
    leader.commit(new Mutation.DescribeNode(NODE.id(), NODE.description().withFeatureLevel(level)));
  }

  private void pass(TestLeader leader, Duration time) {
    now = now.plus(time);
    leader.wakeUp();
  }

  private static void awaitProgress(TestLeader leader, Duration elapsed) {
    Polling.until(() -> new Finalization(leader.state()).elapsed().equals(Optional.of(elapsed)));
  }

  @Test
  void leaderFinalizesAfterADay() {
    try (TestLeader leader = new TestLeader(() -> now)) {
      leader.commit(new Mutation.Put(Samples.cluster()), new Mutation.Put(NODE));
      install(leader, NEW - 1);
      leader.commit(new Mutation.RaiseFeatureLevel(NEW - 1));
      leader.run(new FinalizationTask(() -> now));
      install(leader, NEW);
      awaitProgress(leader, Duration.ZERO);

      pass(leader, Duration.ofHours(23));
      awaitProgress(leader, Duration.ofHours(23));
      assertThat(leader.state().featureLevel()).isEqualTo(NEW - 1);

      pass(leader, Duration.ofHours(1));
      Polling.until(() -> leader.state().featureLevel() == NEW);
    }
  }
}
