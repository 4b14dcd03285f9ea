package dev.skep.api.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.volume.HistoryPosition;
import dev.skep.api.volume.Standbys;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class TimeRewindTest {
  @Test
  void timeOfARoundIsShiftedEvenBeforeTheCutoff() {
    Instant time = Instant.parse("2026-01-01T12:00:00Z");
    Standby.Copy copy = new Standby.Copy(Samples.id("b"), "b", "copy");
    Standby.Round round = new Standby.Round(copy, Samples.id("round"), time, Duration.ZERO, 0);
    Volume volume =
        Volume.unbound(Metadata.of(Samples.id("data"), "data", Map.of()))
            .withStandby(Standby.NONE.withLatest(round));

    Volume corrected = new TimeRewind(time.plusSeconds(1), Duration.ofHours(1)).apply(volume);

    assertThat(Standbys.of(corrected).latest())
        .isEqualTo(round.withCapturedAt(time.minusSeconds(3600)));
  }

  @Test
  void copiesThatAreBeingRenamedKeepTheirNames() {
    Instant time = Instant.parse("2026-01-01T12:00:00Z");
    Standby.Copy copy = new Standby.Copy(Samples.id("b"), "b", "copy");
    Standby.Round round = new Standby.Round(copy, Samples.id("round"), time, Duration.ZERO, 0);
    Volume volume =
        Volume.unbound(Metadata.of(Samples.id("data"), "data", Map.of()))
            .withStandby(Standby.NONE.withLatest(round).retired())
            .leaving(new DivergedCopy(Samples.id("a"), "a", 1, time, time));

    Volume corrected =
        (Volume) new TimeRewind(Instant.EPOCH, Duration.ofHours(1)).applyWithCopies(volume);

    assertThat(corrected.diverged().getFirst().nameFor("data")).endsWith("T120000Z");
    assertThat(corrected.diverged().getFirst().capturedAt()).isEqualTo(time.minusSeconds(3600));
    assertThat(Standbys.of(corrected).retained()).containsExactly(round);
  }

  @Test
  void snapshotIsShiftedLikeARound() {
    Instant time = Instant.parse("2026-01-01T12:00:00Z");
    SavedSnapshot snapshot =
        new SavedSnapshot("data", "1a2b", Samples.id("a"), time, false, true, "", null);

    assertThat(new TimeRewind(time.plusSeconds(1), Duration.ofHours(1)).correct(snapshot))
        .contains(snapshot.withTakenAt(time.minusSeconds(3600)));
  }

  @Test
  void snapshotKeepsItsPositionInTheHistoryOfItsVolume() {
    Instant time = Instant.parse("2026-01-01T12:00:00Z");
    Metadata meta = Metadata.of(Samples.id("data"), "data", Map.of()).committed(1, time, time);
    Volume volume = Volume.bound(meta, Samples.node("b")).withLineage(1).withPromotedRound(time);
    SavedSnapshot ofSuccessor =
        new SavedSnapshot("data", "1a2b", Samples.id("b"), time.plusSeconds(1), false)
            .withMark(new VolumeMark(2, 1));
    TimeRewind rewind = new TimeRewind(time.plusSeconds(2), Duration.ofHours(1));

    Volume corrected = (Volume) rewind.applyWithCopies(volume);
    SavedSnapshot shifted = (SavedSnapshot) rewind.correct(ofSuccessor).orElseThrow();

    assertThat(HistoryPosition.of(corrected, shifted)).isInstanceOf(HistoryPosition.At.class);
    assertThat(HistoryPosition.of(corrected, shifted.withNode(Samples.id("a"))))
        .isInstanceOf(HistoryPosition.Abandoned.class);
  }
}
