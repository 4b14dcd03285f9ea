package dev.skep.api.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.SinceLevel;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FeatureLevelTest {
  private enum Color {
    RED,
    @SinceLevel(2)
    BLUE
  }

  @SinceLevel(2)
  private record Added() {}

  private record Holder(
      @SinceLevel(2) @Nullable Object value,
      @SinceLevel(2) int count,
      @SinceLevel(2) boolean flag) {}

  private record Parent(Object child) {}

  @Test
  void gateFindsNestedFieldsConstantsAndTypes() {
    Map.of(
            Color.BLUE,
            "value 'BLUE'",
            Map.of(Color.BLUE, ""),
            "value 'BLUE'",
            new Added(),
            "type 'Added'",
            new Holder(0, 0, false),
            "field 'value'",
            new Holder(null, 1, false),
            "field 'count'",
            new Holder(null, 0, true),
            "field 'flag'")
        .forEach((value, name) -> {
          Parent nested = new Parent(List.of(Color.RED, Map.of("key", value)));
          assertThat(new FeatureGate(1).check(nested).orElseThrow())
              .contains(name + " requires feature level 2");
          assertThat(new FeatureGate(2).check(nested)).isEmpty();
        });
  }

  @Test
  void gateAllowsEmptyFields() {
    Stream.of(null, "", List.of(), Map.of())
        .forEach(
            empty -> assertThat(new FeatureGate(1).check(new Holder(empty, 0, false))).isEmpty());
  }

  @Test
  void raiseIsRejectedIfOutdatedNodeJoinedFirst() {
    ClusterState joined = apply(ClusterState.EMPTY, new Mutation.Put(Samples.node("old"))).state();
    assertRejectsOldNode(apply(joined, new Mutation.RaiseFeatureLevel(2)));
  }

  @Test
  void outdatedNodeIsRejectedIfLevelWasRaisedFirst() {
    ClusterState raised =
        new ClusterState(StateTables.EMPTY.withFeatureLevel(2), ClusterState.EMPTY.indexes());
    assertRejectsOldNode(apply(raised, new Mutation.Put(Samples.node("old"))));
    assertThat(apply(raised, new Mutation.RaiseFeatureLevel(1)).state().featureLevel())
        .isEqualTo(2);
  }

  private static void assertRejectsOldNode(ApplyResult result) {
    assertThat(result.outcome())
        .isInstanceOfSatisfying(
            TransactionOutcome.Rejected.class,
            rejected -> assertThat(rejected.reason()).contains("node old", "feature level 2"));
  }

  private static ApplyResult apply(ClusterState state, Mutation mutation) {
    return state.apply(
        new LogEntry(
            Transaction.of(Samples.id("tx" + state.revision()), List.of(mutation)), Instant.EPOCH));
  }
}
