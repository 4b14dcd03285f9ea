package dev.skep.server.e2e.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.e2e.chaos.Check.Violation;
import dev.skep.server.e2e.chaos.Event.Effect;
import dev.skep.server.e2e.chaos.Event.JournalSnapshot;
import dev.skep.server.e2e.chaos.Event.MountRead;
import dev.skep.server.e2e.chaos.Event.Snapshot;
import dev.skep.server.e2e.chaos.Schedule.Step;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ScriptedRoundTest {
  private static final Instant START = Instant.EPOCH;
  private static final Instant END = START.plusSeconds(10);
  private static final List<Step> STEPS =
      ScriptedRound.SEQUENCES.stream().flatMap(List::stream).toList();

  private final List<Event> events = new ArrayList<>();

  ScriptedRoundTest() {
    STEPS.forEach(step -> events.add(new Effect(START, END, step)));
    events.add(new Snapshot(START, "a", Optional.empty(), ""));
    events.add(new JournalSnapshot(START, "b", Optional.empty(), ""));
    events.add(new MountRead(START, Mount.HOST, "", Optional.empty()));
  }

  private List<String> missed() {
    return ScriptedRound.missedSituations(new History(events)).stream()
        .map(Violation::message)
        .toList();
  }

  @Test
  void everyStepMustHaveItsOwnEffect() {
    assertThat(missed()).isEmpty();
    for (Step step : STEPS) {
      Effect effect = new Effect(START, END, step);
      events.remove(effect);
      assertThat(missed())
          .containsExactly("ScriptedRound: the " + step.operation().name() + " had no effect");
      events.add(effect);
    }
  }

  @Test
  void actionMustOverlapAFault() {
    Step move =
        STEPS.stream().filter(it -> it.operation().name().equals("move")).findAny().orElseThrow();
    events.remove(new Effect(START, END, move));
    events.add(new Effect(END.plusSeconds(1), END.plusSeconds(5), move));

    assertThat(missed()).containsExactly("ScriptedRound: no fault was in progress during the move");
  }

  @Test
  void snapshotsOfBothVolumesAndTheMountsMustBeTested() {
    events.removeIf(event -> !(event instanceof Effect));

    assertThat(missed())
        .containsExactly(
            "ScriptedRound: no snapshot of the ledger was tested",
            "ScriptedRound: no snapshot of the journal was tested",
            "ScriptedRound: no mount was read");
  }
}
