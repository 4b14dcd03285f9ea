package dev.skep.cli.text;

import dev.skep.api.wire.rest.BackupSnapshotView;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.HealthView;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Formats scheduled backups, their results and their snapshots. */
public final class BackupFormatter {
  private static final int MAX_MESSAGE_WIDTH = 60;

  private BackupFormatter() {}

  /** Builds the table of backups. The next run is shown in the time zone of the schedule. */
  public static TextTable table(List<BackupView> backups, boolean wide, Instant now) {
    TextTable table =
        TextTable.of("NAME", "SCHEDULE", "NEXT RUN", "LAST SUCCESS", "HEALTH", "MESSAGE");
    for (BackupView backup : backups) {
      String schedule = backup.spec().at("schedule").text();
      HealthView health = backup.health();
      String message =
          health.is(HealthView.HEALTHY) && !backup.warnings().isEmpty()
              ? "warning: " + String.join(". ", backup.warnings())
              : health.message();
      table.addRow(
          backup.name(),
          schedule.isEmpty() ? "manual" : schedule,
          nextRun(backup),
          lastSuccess(backup, now),
          health.state() + " (" + health.reason() + ")",
          wide ? message : DockerFormat.truncate(message, MAX_MESSAGE_WIDTH));
    }
    return table;
  }

  /** Builds the table of snapshots. */
  public static TextTable snapshots(List<BackupSnapshotView> snapshots) {
    TextTable table = TextTable.of("ID", "TIME", "TARGET", "BACKUP", "INSTANCE", "STATUS");
    snapshots.forEach(it ->
        table.addRow(
            it.id(),
            time(it),
            it.target(),
            it.backup(),
            it.instance().isEmpty() ? "-" : it.instance(),
            !it.complete()
                ? "incomplete"
                : it.consistent() ? "complete" : "complete, not consistent"));
    return table;
  }

  /** Describes a snapshot by its ID, target and time. */
  public static String line(BackupSnapshotView snapshot, Instant now) {
    return "%ssnapshot %s of %s, taken at %s (%s)"
        .formatted(
            snapshot.complete() ? "" : "incomplete ",
            snapshot.id(),
            snapshot.target(),
            time(snapshot),
            HumanDuration.since(snapshot.time(), now));
  }

  /** Describes the outcome for one target. */
  public static String line(BackupView.Result result) {
    String outcome =
        result.snapshot().isEmpty()
            ? "not saved"
            : "saved snapshot " + result.snapshot() + " on " + result.node();
    return result.target()
        + ": "
        + outcome
        + (result.error().isEmpty() ? "" : ": " + result.error());
  }

  /** Describes the outcome of verifying one snapshot. */
  public static String line(BackupView.VerificationResult result) {
    return result.error().isEmpty()
        ? "%s: verified snapshot %s".formatted(result.target(), result.snapshot())
        : "%s: snapshot %s not verified: %s"
            .formatted(result.target(), result.snapshot(), result.error());
  }

  static void describeStatus(BackupView backup, Instant now, LineBuilder out) {
    out.add("\nLast success:\t" + lastSuccess(backup, now));
    out.addIf(!nextRun(backup).isEmpty(), "Next run:\t" + nextRun(backup));
    BackupView.Verification verification = backup.verification();
    @Nullable Instant verified = verification.lastSuccessAt();
    out.add("Last verified:\t" + (verified == null ? "never" : HumanDuration.since(verified, now)));
    out.addIf(
        verification.nextRunAt() != null,
        "Next verify:\t" + nextRun(backup, verification.nextRunAt()));
    out.addIf(!backup.warnings().isEmpty(), "\nWarnings:");
    backup.warnings().forEach(warning -> out.add("  " + warning));
    out.addIf(
        !backup.runs().isEmpty(),
        "\nRuns:\n" + JobTables.runs(backup.runs(), now).toString().stripTrailing());
    out.addIf(!backup.results().isEmpty(), "\nLatest results:");
    backup.results().forEach(result -> out.add("  " + line(result)));
    out.addIf(
        !verification.runs().isEmpty(),
        "\nVerifications:\n" + JobTables.runs(verification.runs(), now).toString().stripTrailing());
    out.addIf(!verification.results().isEmpty(), "\nLatest verification:");
    verification.results().forEach(result -> out.add("  " + line(result)));
    TextTable restores = TextTable.of("VOLUME", "SNAPSHOT", "NODE", "STARTED", "PHASE", "MESSAGE");
    for (BackupView.Restore it : backup.restores()) {
      restores.addRow(
          it.volume(),
          it.snapshot(),
          it.node(),
          HumanDuration.since(it.startedAt(), now),
          it.phase(),
          it.message());
    }
    out.addIf(!backup.restores().isEmpty(), "\nRestores:\n" + restores.toString().stripTrailing());
  }

  private static String nextRun(BackupView backup) {
    return nextRun(backup, backup.nextRunAt());
  }

  private static String nextRun(BackupView backup, @Nullable Instant due) {
    String zone = backup.spec().at("timezone").text();
    return JobTables.nextRun(due, zone, backup.spec().at("suspend").isTrue())
        + (due == null ? "" : " " + zone);
  }

  private static String lastSuccess(BackupView backup, Instant now) {
    return backup.lastSuccessAt() == null
        ? "never"
        : HumanDuration.since(backup.lastSuccessAt(), now);
  }

  private static String time(BackupSnapshotView snapshot) {
    return snapshot.time().truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
