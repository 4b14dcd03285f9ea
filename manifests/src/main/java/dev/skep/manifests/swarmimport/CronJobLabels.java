package dev.skep.manifests.swarmimport;

import dev.skep.api.model.JobSpec;
import dev.skep.api.model.JobSpec.Concurrency;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.value.CronSchedule;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts a service with the labels of swarm-cronjob to a scheduled job. */
final class CronJobLabels {
  private static final String PREFIX = "swarm.cronjob.";
  private static final Pattern ZONE_PREFIX = Pattern.compile("(?:CRON_)?TZ=(\\S+)\\s+(.*)");
  private static final Map<String, String> DESCRIPTORS =
      Map.of(
          "@hourly", "0 * * * *",
          "@daily", "0 0 * * *",
          "@midnight", "0 0 * * *",
          "@weekly", "0 0 * * 0",
          "@monthly", "0 0 1 * *",
          "@yearly", "0 0 1 1 *",
          "@annually", "0 0 1 1 *");

  private CronJobLabels() {}

  /** Returns the equivalent job, or the unchanged service if there is none. */
  static ServiceSpec convert(ServiceSpec spec, ImportReport report) {
    Map<String, String> labels = spec.labels();
    if (!Boolean.parseBoolean(labels.get(PREFIX + "enable"))) {
      return spec;
    }
    JobSpec job;
    try {
      job = jobOf(spec);
    } catch (IllegalArgumentException e) {
      report.notImported(
          "service " + spec.name(),
          "its swarm-cronjob labels were not converted: " + e.getMessage());
      return spec;
    }
    report.manualStep(
        "Jobs that were converted from swarm-cronjob labels",
        "%s runs at `%s` in %s; check the time zone, and do not deploy swarm-cronjob for it"
            .formatted(spec.name(), job.cron(), job.timezone()));
    Map<String, String> others = new TreeMap<>(labels);
    others.keySet().removeIf(key -> key.startsWith(PREFIX));
    return spec.withJob(job)
        .withLabels(others)
        .withMode(new Mode.ReplicatedJob(0, 0))
        .withUpdate(ServiceCodec.DEFAULTS.update())
        .withRollback(ServiceCodec.DEFAULTS.rollback())
        .withTask(spec.task().withRestart(retryPolicy(spec.task().restart())));
  }

  private static JobSpec jobOf(ServiceSpec spec) {
    Map<String, String> labels = spec.labels();
    if (spec.replicas().isEmpty() || !labels.getOrDefault(PREFIX + "replicas", "1").equals("1")) {
      throw new IllegalArgumentException("a run of a job has only one task");
    }
    String cron = labels.getOrDefault(PREFIX + "schedule", "").strip();
    String zone = JobSpec.DEFAULTS.timezone();
    Matcher zoned = ZONE_PREFIX.matcher(cron);
    if (zoned.matches()) {
      zone = zoned.group(1);
      cron = zoned.group(2);
    }
    List<String> fields =
        List.of(DESCRIPTORS.getOrDefault(cron, cron).replace('?', '*').split("\\s+", -1));
    // With six fields, the first one is the second.
    boolean hasSeconds = fields.size() == 6 && fields.getFirst().equals("0");
    cron = String.join(" ", hasSeconds ? fields.subList(1, fields.size()) : fields);
    var _ = CronSchedule.parse(cron, zone);
    boolean skips = Boolean.parseBoolean(labels.get(PREFIX + "skip-running"));
    return JobSpec.DEFAULTS
        .withCron(cron)
        .withTimezone(zone)
        .withConcurrency(skips ? Concurrency.FORBID : Concurrency.QUEUE);
  }

  private static RestartPolicy retryPolicy(RestartPolicy policy) {
    int retries =
        policy.condition() == RestartPolicy.Condition.NONE
            ? 0
            : Math.min(policy.maxAttempts(), JobSpec.MAX_RETRIES);
    return new RestartPolicy(
        retries == 0 ? RestartPolicy.Condition.NONE : RestartPolicy.Condition.ON_FAILURE,
        ServiceCodec.DEFAULTS.task().restart().delay(),
        retries,
        Duration.ZERO);
  }

  /**
   * Rewrites the service definition of a converted job in the syntax of the top-level "jobs"
   * section.
   */
  static Mapping definition(Mapping service, JobSpec job) {
    Tree schedule =
        new JsonObjectBuilder()
            .put("cron", Tree.of(job.cron()))
            .put("timezone", Tree.of(job.timezone()))
            .put(
                "concurrency", Tree.of(job.concurrency() == Concurrency.QUEUE ? "queue" : "forbid"))
            .build();
    Mapping extension =
        new JsonObjectBuilder()
            .putIfNotEmpty("placement", service.at("deploy").at("placement"))
            .putIfNotEmpty("resources", service.at("deploy").at("resources"))
            .putIfNotEmpty("retries", service.at("deploy").at("restart_policy").at("max_attempts"))
            .build();
    Mapping definition =
        service
            .without("deploy")
            .without("x-skep")
            .with("triggers", Tree.of(Map.of("schedule", Tree.of(List.of(schedule)))));
    return extension.isPresent() ? definition.with("x-skep", extension) : definition;
  }
}
