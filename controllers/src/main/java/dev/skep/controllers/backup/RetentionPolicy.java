package dev.skep.controllers.backup;

import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.wire.rest.BackupSnapshotView;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which snapshots to delete. The periods have the meaning of restic's {@code --keep-}
 * options, in UTC, but restic cannot apply them itself, because it does not know which snapshots
 * are complete.
 *
 * <p>A snapshot competes only with those of the same backup, cluster, and instance of its volume.
 * Snapshots of each {@link Quality} are counted separately, so that none displaces a better one.
 */
public final class RetentionPolicy {
  private enum Quality {
    INCOMPLETE,
    INCONSISTENT,
    CONSISTENT
  }

  /** Keeps a run on request, for example after an incident, from replacing the day's snapshot. */
  private static final int DEFAULT_LAST = 3;

  private RetentionPolicy() {}

  /**
   * Returns the IDs of the obsolete snapshots and of their markers, and those of the backup's
   * markers whose snapshots another client has removed.
   *
   * @param saved the snapshots that a run has saved. They are always kept, even if a node's clock
   *     is behind. One that is not listed as complete makes no snapshot obsolete.
   */
  public static List<String> obsolete(
      ScheduledBackup backup, List<SavedSnapshot> saved, SnapshotListing listing) {
    Map<String, Integer> rules = backup.spec().retention();
    Set<String> current = saved.stream().map(SavedSnapshot::id).collect(Collectors.toSet());
    Set<String> restoring =
        backup.activeRestores().map(VolumeRestore::snapshot).collect(Collectors.toSet());
    List<BackupSnapshotView> latestOfRun =
        listing.snapshots().stream()
            .filter(
                latest -> current.contains(latest.id()) && latest.complete() && !rules.isEmpty())
            .toList();
    List<String> snapshots =
        latestOfRun.stream()
            .flatMap(latest ->
                listing.snapshots().reversed().stream()
                    .filter(it -> it.hasSameSource(latest) && it.backup().equals(latest.backup()))
                    .collect(
                        Collectors.groupingBy(
                            RetentionPolicy::qualityOf, TreeMap::new, Collectors.toList()))
                    .values()
                    .stream())
            .flatMap(group -> surplus(rules, group))
            .filter(id -> !current.contains(id) && !restoring.contains(id))
            .toList();
    // The listing is not atomic, so it can miss the snapshot of a marker that another run is
    // adding.
    Stream<String> orphans =
        listing.markers().stream()
            .filter(marker -> marker.snapshots().isEmpty())
            .filter(marker ->
                latestOfRun.stream()
                    .anyMatch(it ->
                        it.backup().equals(marker.backup())
                            && it.cluster().equals(marker.cluster())))
            .map(SnapshotListing.Marker::id);
    return Stream.concat(orphans, listing.withMarkers(snapshots).stream()).toList();
  }

  private static Quality qualityOf(BackupSnapshotView snapshot) {
    if (!snapshot.complete()) {
      return Quality.INCOMPLETE;
    }
    return snapshot.consistent() ? Quality.CONSISTENT : Quality.INCONSISTENT;
  }

  private static Stream<String> surplus(
      Map<String, Integer> rules, List<BackupSnapshotView> newestFirst) {
    Set<String> kept = new HashSet<>();
    Map<String, Integer> withDefault = new HashMap<>(rules);
    withDefault.putIfAbsent("last", DEFAULT_LAST);
    withDefault.forEach((period, count) -> {
      Set<Object> seen = new HashSet<>();
      newestFirst.stream()
          // Like restic 0.17, a rule that has not reached its count also keeps the oldest snapshot.
          .filter(it -> seen.add(periodOf(period, it)) || it.equals(newestFirst.getLast()))
          .limit(count)
          .forEach(it -> kept.add(it.id()));
    });
    return newestFirst.stream().map(BackupSnapshotView::id).filter(id -> !kept.contains(id));
  }

  /** Returns a value that is equal for the snapshots of one period. */
  private static Object periodOf(String period, BackupSnapshotView snapshot) {
    LocalDate day = LocalDate.ofInstant(snapshot.time(), ZoneOffset.UTC);
    return switch (period) {
      case "hourly" -> snapshot.time().truncatedTo(ChronoUnit.HOURS);
      case "daily" -> day;
      case "weekly" -> day.with(DayOfWeek.MONDAY);
      case "monthly" -> day.withDayOfMonth(1);
      case "yearly" -> day.getYear();
      default -> snapshot.id();
    };
  }
}
