package dev.skep.manifests.convert;

import dev.skep.api.model.JobSpec;
import dev.skep.api.model.JobSpec.Concurrency;
import dev.skep.api.model.JobSpec.MissedFires;
import dev.skep.api.value.CronSchedule;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Fields;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts the triggers of a job, and its limits under {@code x-skep}. */
record JobConverter(Fields definition) {
  /** Returns the job's settings, or null if the definition is that of a service. */
  @Nullable JobSpec convert() {
    if (definition.mapping().get("triggers").isEmpty()) {
      return null;
    }
    Fields triggers = definition.within("triggers");
    Tree declared = triggers.mapping().at("schedule");
    List<Tree> schedules = declared.text().isEmpty() ? declared.items() : List.of(declared);
    if (schedules.isEmpty() && !triggers.isSet("manual")) {
      definition.reject(
          "triggers", "a job requires 'triggers' with a 'schedule' or 'manual: true'");
    } else if (schedules.size() > 1) {
      triggers.reject("schedule", "a job can have only one schedule; define another job");
    }
    JobSpec job = withLimits(JobSpec.DEFAULTS.withManual(triggers.flag("manual").orElse(true)));
    return schedules.isEmpty() ? job : withSchedule(job, schedules.getFirst());
  }

  private JobSpec withLimits(JobSpec job) {
    Fields extension = definition.within("x-skep");
    @Nullable Duration timeout = extension.duration("timeout").orElse(null);
    if (timeout != null && !timeout.isPositive()) {
      extension.reject("timeout", "'timeout' must be positive; omit it for no limit");
    }
    int history = extension.count("history", JobSpec.MAX_HISTORY, job.history());
    if (history == 0) {
      extension.reject("history", "'history' must be at least 1");
    }
    return job.withTimeout(timeout).withHistory(history);
  }

  private JobSpec withSchedule(JobSpec job, Tree item) {
    Fields schedule =
        new Fields(
            item instanceof Mapping keys ? keys : Mapping.empty(item.position()).with("cron", item),
            definition.problems());
    String cron = schedule.text("cron").strip();
    String zone = schedule.text("timezone", job.timezone());
    schedule.check("cron", () -> CronSchedule.parse(cron, job.timezone()));
    schedule.check("timezone", () -> CronSchedule.zone(zone));
    return job.withCron(cron)
        .withTimezone(zone)
        .withConcurrency(
            schedule.text("concurrency").equals("queue") ? Concurrency.QUEUE : Concurrency.FORBID)
        .withMissedFires(
            schedule.text("missed_fires").equals("skip") ? MissedFires.SKIP : MissedFires.ONE);
  }
}
