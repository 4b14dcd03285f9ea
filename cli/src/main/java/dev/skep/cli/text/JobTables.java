package dev.skep.cli.text;

import dev.skep.api.wire.rest.JobView;
import dev.skep.api.wire.rest.JobView.RunView;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats triggered jobs and their runs. */
public final class JobTables {
  private static final DateTimeFormatter LOCAL_TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm", Locale.ROOT);

  private JobTables() {}

  /** Builds the table of jobs. The next run is shown in the time zone of the schedule. */
  public static TextTable jobs(List<JobView> jobs, Instant now) {
    TextTable table = TextTable.of("NAME", "SCHEDULE", "TIME ZONE", "NEXT RUN", "LAST RUN");
    for (JobView job : jobs) {
      boolean scheduled = !job.schedule().isEmpty();
      table.addRow(
          job.name(),
          scheduled ? job.schedule() : "manual",
          scheduled ? job.timezone() : "",
          nextRun(job.nextRunAt(), job.timezone(), job.suspended()),
          job.runs().isEmpty() ? "never" : lastRun(job.runs(), now));
    }
    return table;
  }

  static String nextRun(@Nullable Instant next, String timezone, boolean suspended) {
    if (next == null) {
      return suspended ? "suspended" : "";
    }
    return LOCAL_TIME.format(next.atZone(ZoneId.of(timezone)));
  }

  private static String lastRun(List<RunView> runs, Instant now) {
    RunView run =
        runs.stream()
            .filter(it -> it.state().equals("running"))
            .findFirst()
            .orElse(runs.getFirst());
    return (run.state() + " " + ago(run.finishedAt(), now)).strip();
  }

  /** Builds the table of a job's runs. */
  public static TextTable runs(List<RunView> runs, Instant now) {
    TextTable table = TextTable.of("RUN", "DUE", "STARTED", "DURATION", "STATE", "MESSAGE");
    for (RunView run : runs) {
      table.addRow(
          String.valueOf(run.number()),
          run.dueAt() == null ? "manual" : run.dueAt().toString(),
          ago(run.startedAt(), now),
          duration(run),
          run.state(),
          run.message());
    }
    return table;
  }

  private static String ago(@Nullable Instant time, Instant now) {
    return time == null ? "" : HumanDuration.since(time, now);
  }

  private static String duration(RunView run) {
    @Nullable Instant start = run.startedAt();
    @Nullable Instant end = run.finishedAt();
    return start == null || end == null ? "" : Duration.between(start, end).toSeconds() + "s";
  }
}
