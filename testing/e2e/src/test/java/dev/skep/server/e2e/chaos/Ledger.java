package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Read;
import dev.skep.server.e2e.chaos.Event.RecoveryWait;
import dev.skep.server.e2e.chaos.Event.Restore;
import dev.skep.server.e2e.chaos.Event.VolumeDeleted;
import dev.skep.server.e2e.chaos.Event.Write;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;

/** The model of the database: which rows a read must return. */
final class Ledger {
  /**
   * A permission to lose rows, which applies to reads that end after {@code start}. It covers the
   * rows that were acknowledged after {@code snapshotTime} and sent before {@code end}.
   */
  private record Discard(Instant start, Instant end, Instant snapshotTime) {
    boolean covers(Write write, Instant readEnd) {
      return start.isBefore(readEnd)
          && write.end().isAfter(snapshotTime)
          && write.start().isBefore(end);
    }
  }

  private final List<Write> writes;
  private final List<Discard> discards;

  Ledger(History history) {
    writes = history.all(Write.class);
    discards =
        history.all(Restore.class).stream()
            // A remedy must not discard rows that still exist.
            .filter(restore ->
                restore.consent() != Restore.Consent.NONE || followsDeletion(restore, history))
            .map(restore ->
                new Discard(
                    restore.start(),
                    // After a forced restore, the old copy may accept rows until its node returns.
                    restore.consent() == Restore.Consent.FORCED
                        ? nextRecovery(restore.end(), history)
                        : restore.end(),
                    restore.snapshotTime()))
            .toList();
  }

  private static boolean followsDeletion(Restore restore, History history) {
    return history.all(VolumeDeleted.class).stream()
        .anyMatch(deletion ->
            deletion.start().isBefore(restore.start())
                && restore.start().isBefore(nextRecovery(deletion.start(), history)));
  }

  private static Instant nextRecovery(Instant time, History history) {
    return history.all(RecoveryWait.class).stream()
        .map(RecoveryWait::end)
        .filter(time::isBefore)
        .findFirst()
        .orElse(Instant.MAX);
  }

  /** Returns the rows that were acknowledged before a read began, and that it wrongly lacks. */
  List<Write> missingFrom(Read read) {
    BitSet present = read.rows().toBits();
    return writes.stream()
        .filter(write -> !present.get(write.row()) && write.end().isBefore(read.start()))
        .filter(write -> discards.stream().noneMatch(discard -> discard.covers(write, read.end())))
        .toList();
  }

  /** Summarizes a list of rows that is not empty. */
  static String describe(List<Write> rows) {
    return "%d rows that were acknowledged from %s (row %d) to %s (row %d)"
        .formatted(
            rows.size(),
            Timeline.time(rows.getFirst().end()),
            rows.getFirst().row(),
            Timeline.time(rows.getLast().end()),
            rows.getLast().row());
  }
}
