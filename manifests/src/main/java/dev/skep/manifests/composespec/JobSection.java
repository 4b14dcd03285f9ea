package dev.skep.manifests.composespec;

import dev.skep.api.model.JobSpec;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.tree.Problems;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * Converts between the top-level {@code jobs} section and services, so that jobs are normalized,
 * merged and checked like services. A service that represents a job has the key {@code triggers}.
 */
public final class JobSection {
  private static final String JOBS = "jobs";
  private static final String SERVICES = "services";
  private static final String TRIGGERS = "triggers";
  private static final String EXTENSION = "x-skep";
  private static final String DEPLOY = "deploy";

  /** The keys that a job has under {@code x-skep}, and a service under {@code deploy}. */
  private static final List<String> DEPLOY_KEYS = List.of("placement", "resources");

  private JobSection() {}

  /** Moves the jobs of a validated file to its services. */
  static Mapping toServices(Mapping file, Problems problems) {
    if (file.get(JOBS).isEmpty()) {
      return file;
    }
    Mapping services = file.mappingOrEmpty(SERVICES);
    LinkedHashMap<String, Entry> all = new LinkedHashMap<>(services.entries());
    file.mappingOrEmpty(JOBS)
        .entries()
        .forEach((name, entry) -> {
          Mapping job = move((Mapping) entry.value(), EXTENSION, DEPLOY);
          // A file that only overrides a job does not have to repeat its triggers.
          Mapping marked = isJob(job) ? job : job.with(TRIGGERS, Mapping.empty(entry.key()));
          if (all.putIfAbsent(name, new Entry(entry.key(), marked)) != null) {
            problems.error(
                entry.key(), "'" + name + "' is both a job and a service; rename one of them");
          }
        });
    return file.without(JOBS).with(SERVICES, new Mapping(services.position(), all));
  }

  /** Moves the services that represent jobs back to the {@code jobs} section. */
  public static Mapping fromServices(Mapping file) {
    Mapping services = file.mappingOrEmpty(SERVICES);
    Mapping jobs = services.withoutMatching((_, service) -> !isJob(service));
    if (jobs.entries().isEmpty()) {
      return file;
    }
    return file.with(SERVICES, services.withoutMatching((_, service) -> isJob(service)))
        .with(JOBS, jobs)
        .mapValues(JOBS, (_, job) -> move(job, DEPLOY, EXTENSION).without(DEPLOY));
  }

  /** Adds the mode and the restart policy to the jobs of a merged file. */
  public static Mapping expand(Mapping file, Problems problems) {
    Mapping services = file.mappingOrEmpty(SERVICES);
    return file.mapValues(
        SERVICES,
        (name, service) -> {
          checkDependencies(service, services, problems);
          return isJob(service) ? withDeploy(name, service, problems) : service;
        });
  }

  private static void checkDependencies(Mapping service, Mapping services, Problems problems) {
    service
        .mappingOrEmpty("depends_on")
        .entries()
        .forEach((name, entry) -> {
          if (isJob(services.at(name))) {
            problems.error(
                entry.key(),
                ("cannot depend on job '%s', because it runs only when it is triggered; use"
                        + " 'pre_start' or a service in 'replicated-job' mode")
                    .formatted(name));
          }
        });
  }

  private static Mapping withDeploy(String name, Mapping job, Problems problems) {
    Position at = job.position();
    Mapping deploy = job.mappingOrEmpty(DEPLOY);
    // These can only come from 'extends', or from another file's service of the same name.
    if (!DEPLOY_KEYS.containsAll(deploy.names())
        || job.get("restart").isPresent()
        || job.get("pre_start").isPresent()) {
      problems.error(
          at,
          "job '" + name + "' cannot inherit 'deploy', 'restart' or 'pre_start' from a service");
    }
    int retries =
        new Fields(job, problems).within(EXTENSION).count("retries", JobSpec.MAX_RETRIES, 0);
    Mapping restart =
        retries == 0
            ? Mapping.empty(at).with("condition", Scalar.text(at, "none"))
            : Mapping.empty(at)
                .with("condition", Scalar.text(at, "on-failure"))
                .with("max_attempts", Scalar.integer(at, retries));
    return job.with(
        DEPLOY,
        deploy
            .with("mode", Scalar.text(at, "replicated-job"))
            .with("replicas", Scalar.integer(at, 0))
            .with("restart_policy", restart));
  }

  static boolean isJob(Tree service) {
    return service instanceof Mapping mapping && mapping.get(TRIGGERS).isPresent();
  }

  private static Mapping move(Mapping job, String from, String to) {
    Mapping moved = job;
    for (String key : DEPLOY_KEYS) {
      Mapping source = moved.mappingOrEmpty(from);
      if (source.at(key) instanceof Mapping settings) {
        // As for a service, the placement rules that Docker does not have stay under x-skep.
        Mapping kept = settings.withoutMatching((name, _) -> !PlacementSection.KEYS.contains(name));
        Mapping target = moved.mappingOrEmpty(to);
        LinkedHashMap<String, Entry> entries = new LinkedHashMap<>(settings.entries());
        entries.keySet().removeAll(PlacementSection.KEYS);
        entries.putAll(target.mappingOrEmpty(key).entries());
        moved =
            moved
                .with(to, target.with(key, new Mapping(settings.position(), entries)))
                .with(
                    from, kept.entries().isEmpty() ? source.without(key) : source.with(key, kept));
      }
    }
    return moved;
  }
}
