package dev.skep.admission.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.AdmissionFixture;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs the planner of the automatic finalization minute by minute, as a leader does. */
class FinalizationTest {
  private static final int NEW = FeatureLevel.supported();
  private static final int OLD = NEW - 1;
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration DAY = Finalization.DELAY;
  private static final Node NODE = Samples.node("a");

  private final AdmissionFixture fixture =
      AdmissionFixture.with(new Mutation.Put(Samples.cluster()), new Mutation.Put(NODE));
  private FinalizationPlanner planner = FinalizationPlanner.INITIAL;
  private Instant now = Instant.EPOCH;

  @BeforeEach
  void upgrade() {
    install(OLD);
    fixture.and(List.of(new Mutation.RaiseFeatureLevel(OLD)));
    install(NEW);
  }

  private void install(int level) {
    fixture.and(
        List.of(
            new Mutation.DescribeNode(NODE.id(), NODE.description().withFeatureLevel(level)),
            new Mutation.EmitEvent(Event.of("test", NODE, EventReason.NODE_LEVEL_CHANGED, ""))));
  }

  private void report(Node.State state) {
    fixture.and(List.of(new Mutation.ReportNode(NODE.id(), new Node.Status(state, "", ""))));
  }

  private void hold(boolean held) {
    fixture.request((state, request) -> FeatureLevelAdmission.hold(state, request, held));
  }

  /** Returns the cluster's level after the given time. */
  private int run(Duration duration) {
    Instant end = now.plus(duration);
    step();
    while (now.isBefore(end)) {
      now = now.plus(MINUTE);
      step();
    }
    return fixture.state().featureLevel();
  }

  private void step() {
    planner = planner.observe(fixture.state(), now);
    if (planner.untilRecord(fixture.state(), now).filter(it -> !it.isPositive()).isPresent()) {
      Duration observed = planner.unrecorded(now);
      planner = new FinalizationPlanner(now);
      fixture.request((state, request) -> FeatureLevelAdmission.advance(state, request, observed));
    }
  }

  private void assertNeedsAWholeDay() {
    assertThat(run(DAY.minus(MINUTE))).isEqualTo(OLD);
    assertThat(run(MINUTE)).isEqualTo(NEW);
  }

  @Test
  void clusterAnnouncesTheFinalizationAndPerformsItAfterADay() {
    assertThat(new Finalization(fixture.state()).expectedAt(now)).contains(now.plus(DAY));
    assertNeedsAWholeDay();
    assertThat(fixture.state().events().map(Event::reason))
        .containsOnlyOnce("FinalizationScheduled", "FeatureLevelRaised");
    assertThat(fixture.state().settings().swarmSettings()).isEmpty();
    assertThat(new Finalization(fixture.state()).describe(now)).isEmpty();
  }

  @Test
  void electionsAndTheClocksOfNewLeadersNeitherShortenNorRestartTheWait() {
    for (int hour = 1; hour <= 24; hour++) {
      assertThat(run(Duration.ofHours(1))).isEqualTo(hour < 24 ? OLD : NEW);
      planner = FinalizationPlanner.INITIAL;
      now = now.plus(DAY);
    }
  }

  @Test
  void timeWithANodeDownDoesNotCount() {
    run(Duration.ofHours(1));
    report(Node.State.DOWN);
    assertThat(run(DAY)).isEqualTo(OLD);
    assertThat(new Finalization(fixture.state()).describe(now).orElseThrow())
        .contains("node a is down");
    report(Node.State.READY);
    assertThat(run(Duration.ofHours(22))).isEqualTo(OLD);
    assertThat(run(Duration.ofHours(1))).isEqualTo(NEW);
  }

  @Test
  void downgradeThatNoPlannerSawRestartsTheWait() {
    run(Duration.ofHours(23));
    install(OLD);
    install(NEW);
    assertNeedsAWholeDay();
  }

  @Test
  void holdSurvivesADowngradeAndItsEndRestartsTheWait() {
    run(Duration.ofHours(23));
    hold(true);
    install(OLD);
    install(NEW);
    assertThat(run(DAY.multipliedBy(2))).isEqualTo(OLD);
    assertThat(new Finalization(fixture.state()).describe(now).orElseThrow()).contains("is held");
    hold(false);
    assertNeedsAWholeDay();
  }

  @Test
  void requestedFinalizationEndsTheHold() {
    hold(true);
    fixture.request(FeatureLevelAdmission::raise);
    assertThat(fixture.state().featureLevel()).isEqualTo(NEW);
    assertThat(new Finalization(fixture.state()).isHeld()).isFalse();
  }
}
