package dev.skep.controllers.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.state.Samples;
import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.controllers.backup.SnapshotListing.Marker;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetentionPolicyTest {
  private final List<BackupSnapshotView> snapshots = new ArrayList<>();
  private final List<Marker> markers = new ArrayList<>();

  private void add(String id, String time, String instance, boolean complete) {
    snapshots.add(
        new BackupSnapshotView(
            id,
            Instant.parse(time + ":00:00Z"),
            "data",
            "nightly",
            "c",
            instance,
            false,
            complete,
            true));
  }

  private List<String> obsolete(String period, int count, String saved) {
    return obsolete(
        period.equals("last") ? Map.of(period, count) : Map.of(period, count, "last", 1), saved);
  }

  private List<String> obsolete(Map<String, Integer> retention, String saved) {
    ScheduledBackup backup = Samples.backup("nightly", "data");
    return RetentionPolicy.obsolete(
        backup.withSpec(backup.spec().withRetention(retention)),
        List.of(BackupFixture.SNAPSHOT.withId(saved)),
        new SnapshotListing(snapshots, markers));
  }

  @ParameterizedTest
  @CsvSource({
    "last, 2, d c b a",
    "hourly, 5, a",
    "daily, 3, e b a",
    "weekly, 2, e d b a",
    "monthly, 2, e d c a",
    "yearly, 1, e d c b a",
    "yearly, 3, e d c"
  })
  void keepsTheLatestSnapshotOfEachPeriod(String period, int count, String expected) {
    add("a", "2025-12-01T03", "1", true);
    add("b", "2025-12-31T03", "1", true);
    add("c", "2026-01-04T03", "1", true);
    add("d", "2026-01-05T03", "1", true);
    add("e", "2026-01-06T03", "1", true);
    add("f", "2026-01-06T04", "1", true);
    assertThat(String.join(" ", obsolete(period, count, "f"))).isEqualTo(expected);
  }

  @Test
  void runOnRequestKeepsTheEarlierSnapshotOfItsDayIfLastIsOmitted() {
    add("a", "2026-01-03T03", "1", true);
    add("b", "2026-01-04T03", "1", true);
    add("c", "2026-01-05T03", "1", true);
    add("nightly", "2026-01-06T03", "1", true);
    add("manual", "2026-01-06T10", "1", true);
    assertThat(obsolete(Map.of("daily", 2), "manual")).containsExactly("b", "a");
    assertThat(obsolete(Map.of(), "manual")).isEmpty();
  }

  @Test
  void incompleteSnapshotsDoNotDisplaceCompleteOnes() {
    add("good", "2026-01-01T01", "1", true);
    add("bad1", "2026-01-01T02", "1", false);
    add("bad2", "2026-01-01T03", "1", false);
    add("bad3", "2026-01-01T04", "1", false);
    add("new", "2026-01-01T05", "1", true);
    assertThat(obsolete("last", 2, "new")).containsExactly("bad1");
    assertThat(obsolete("last", 1, "bad3")).isEmpty();
  }

  @Test
  void inconsistentSnapshotsDoNotDisplaceConsistentOnes() {
    add("good", "2026-01-01T01", "1", true);
    for (String id : List.of("live1", "live2")) {
      snapshots.add(
          new BackupSnapshotView(
              id,
              Instant.parse("2026-01-02T00:00:00Z"),
              "data",
              "nightly",
              "c",
              "1",
              false,
              true,
              false));
    }
    assertThat(obsolete("last", 1, "live2")).containsExactly("live1");
  }

  @Test
  void snapshotsOfAReplacedVolumeDoNotDisplaceThoseOfItsPredecessor() {
    add("old1", "2026-01-01T01", "1", true);
    add("old2", "2026-01-01T02", "1", true);
    add("empty1", "2026-01-01T03", "2", true);
    add("empty2", "2026-01-01T04", "2", true);
    markers.add(new Marker("marker", "nightly", "c", Set.of("empty1")));
    assertThat(obsolete("daily", 1, "empty2")).containsExactly("marker", "empty1");
  }

  @Test
  void snapshotsOfOtherBackupsAndClustersAreKept() {
    snapshots.add(
        new BackupSnapshotView("x", Instant.EPOCH, "data", "other", "c", "1", false, true, true));
    snapshots.add(
        new BackupSnapshotView(
            "y", Instant.EPOCH, "data", "nightly", "other", "1", false, true, true));
    add("new", "2026-01-01T01", "1", true);
    assertThat(obsolete("last", 1, "new")).isEmpty();
  }

  @Test
  void newSnapshotIsKeptIfItsNodesClockIsBehind() {
    add("new", "2020-01-01T01", "1", true);
    add("old", "2026-01-01T01", "1", true);
    assertThat(obsolete("last", 1, "new")).isEmpty();
  }

  @Test
  void markerIsRemovedOnlyIfNoSnapshotNeedsItAndNoOtherRunMayBeAddingIt() {
    add("old", "2026-01-01T01", "1", true);
    add("copy", "2026-01-01T01", "1", true);
    add("new", "2026-01-01T02", "1", true);
    markers.add(new Marker("shared", "nightly", "c", Set.of("old", "copy")));
    markers.add(new Marker("orphan", "nightly", "c", Set.of()));
    markers.add(new Marker("otherBackup", "weekly", "c", Set.of()));
    markers.add(new Marker("otherCluster", "nightly", "d", Set.of()));

    assertThat(obsolete("last", 2, "new")).containsExactly("orphan", "old");
  }
}
