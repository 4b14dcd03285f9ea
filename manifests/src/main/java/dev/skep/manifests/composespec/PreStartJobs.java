package dev.skep.manifests.composespec;

import dev.skep.api.engine.Placeholder;
import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Mapping.Entry;
import dev.skep.api.wire.json.Position;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.support.KeyHandling;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Problems;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Expands each {@code pre_start} step of a service into a job that the service depends on. A step
 * therefore runs once for the whole service, and again whenever a change affects its job.
 */
public record PreStartJobs(Mapping file, Dialect dialect, Problems problems) {
  /** Maximum number of steps per service. Each job depends on all earlier ones. */
  static final int MAX_STEPS = 16;

  /** Number of times that a failed step is retried. */
  private static final int MAX_RETRIES = 2;

  private static final String KEY = "pre_start";
  private static final String DEPENDS_ON = "depends_on";

  /** The keys that a job does not inherit from its service, including all unsupported ones. */
  private static final Set<String> NOT_INHERITED =
      Stream.concat(
              Stream.of(
                  KEY,
                  "command",
                  "container_name",
                  "entrypoint",
                  "healthcheck",
                  "hostname",
                  "labels",
                  "links",
                  "ports",
                  "post_start",
                  "pre_stop",
                  "restart",
                  "x-skep"),
              KeyHandling.all().stream()
                  .map(KeyHandling::path)
                  .filter(path -> path.startsWith("services.*."))
                  .map(path -> path.substring("services.*.".length())))
          .collect(Collectors.toUnmodifiableSet());

  /**
   * Returns the file with a job for each step.
   *
   * @param file the merged file in long syntax
   */
  public static Mapping expand(Mapping file, Dialect dialect, Problems problems) {
    Mapping services = file.mappingOrEmpty("services");
    if (services.entries().values().stream().noneMatch(it -> it.value().at(KEY).isPresent())) {
      return file;
    }
    LinkedHashMap<String, Entry> expanded = new LinkedHashMap<>(services.entries());
    PreStartJobs jobs = new PreStartJobs(file, dialect, problems);
    services.entries().forEach((name, service) -> jobs.addJobs(name, service, expanded));
    return file.with("services", new Mapping(services.position(), expanded));
  }

  private void addJobs(String name, Entry entry, LinkedHashMap<String, Entry> services) {
    if (!(entry.value() instanceof Mapping service) || !service.at(KEY).isPresent()) {
      return;
    }
    List<Mapping> steps = service.mappings(KEY);
    if (steps.size() > MAX_STEPS) {
      problems.error(
          service.positionOf(KEY),
          "a service can have at most " + MAX_STEPS + " 'pre_start' steps");
      return;
    }
    service.mappings("volumes").forEach(mount -> checkMount(service, mount));
    Mapping dependencies = service.mappingOrEmpty(DEPENDS_ON);
    for (int i = 0; i < steps.size(); i++) {
      Position at = steps.get(i).position();
      String job = name + "-pre-start-" + (i + 1);
      if (services.putIfAbsent(
              job,
              new Entry(at, withPlacement(job(service, steps.get(i), dependencies), name, service)))
          != null) {
        problems.error(
            at,
            "this step runs as a job named '" + job + "'; rename the service that has this name");
      }
      dependencies =
          dependencies.with(
              job,
              Mapping.empty(at)
                  .with("condition", Scalar.text(at, "service_completed_successfully")));
    }
    services.put(name, new Entry(entry.key(), service.with(DEPENDS_ON, dependencies)));
  }

  /** Adds the service's placement rules, except for those that separate its own replicas. */
  private static Mapping withPlacement(Mapping job, String name, Mapping service) {
    Mapping extension =
        service.mappingOrEmpty("x-skep").withoutMatching((key, _) -> !key.equals("placement"));
    return extension.entries().isEmpty()
        ? job
        : PlacementSection.withoutItems(
            job.with("x-skep", extension), (_, item) -> PlacementSection.target(item).equals(name));
  }

  private static Mapping job(Mapping service, Mapping step, Mapping dependencies) {
    // The service's user might not exist in another image.
    boolean hasOwnImage = step.at("image").isPresent();
    Mapping inherited =
        service.withoutMatching((key, _) ->
            NOT_INHERITED.contains(key)
                || hasOwnImage && (key.equals("user") || key.equals("build"))
                // A step follows the service's tag if it shares it, and never follows another one.
                || key.startsWith("pull_")
                    && !Set.of("always", "missing", "if_not_present", "never", "build")
                        .contains(service.text(key)));
    LinkedHashMap<String, Entry> entries = new LinkedHashMap<>(inherited.entries());
    entries.putAll(step.without("per_replica").entries());
    LinkedHashMap<String, Entry> variables =
        new LinkedHashMap<>(service.mappingOrEmpty("environment").entries());
    variables.putAll(step.mappingOrEmpty("environment").entries());
    return new Mapping(step.position(), entries)
        .with("environment", new Mapping(step.position(), variables))
        .with("deploy", deploy(service.mappingOrEmpty("deploy"), step.position()))
        .with(DEPENDS_ON, dependencies)
        .mapValues(DEPENDS_ON, (_, dependency) -> dependency.without("restart"))
        // Aliases and static addresses belong to the service.
        .mapValues("networks", (_, attachment) -> Mapping.empty(attachment.position()));
  }

  /** Reservations are not inherited, because the service's waiting tasks already hold them. */
  private static Mapping deploy(Mapping service, Position at) {
    Mapping retries =
        Mapping.empty(at)
            .with("condition", Scalar.text(at, "on-failure"))
            .with("max_attempts", Scalar.integer(at, MAX_RETRIES));
    return Mapping.empty(at)
        .with("mode", Scalar.text(at, "replicated-job"))
        .with("restart_policy", retries)
        .with("placement", service.mappingOrEmpty("placement"))
        .with("resources", service.mappingOrEmpty("resources").without("reservations"));
  }

  /** Reports a mount through which a step's files might not reach all of the service's tasks. */
  private void checkMount(Mapping service, Mapping mount) {
    Mapping volume = file.mappingOrEmpty("volumes").mappingOrEmpty(mount.text("source"));
    boolean bind = mount.text("type").equals("bind");
    if (!bind && volume.text("name").contains(Placeholder.OPEN)) {
      problems.error(
          mount.position(),
          "'pre_start' steps cannot share a volume whose name has a placeholder; use a fixed name, or run the command from the image's entrypoint");
    } else if (!mount.text("read_only").equals("true")
        && !mount.text("type").equals("tmpfs")
        && !isShared(service, mount, volume)) {
      problems.warning(
          mount.position(),
          "'pre_start' steps run once, on one node, so tasks might not see the files that they write to %s; use a network volume, or a pinned volume"
              .formatted(mount.text("target")));
    }
  }

  private boolean isShared(Mapping service, Mapping mount, Mapping volume) {
    Tree deploy = service.at("deploy");
    boolean replicated = !deploy.at("mode").text().startsWith("global");
    boolean singleTask = replicated && List.of("", "0", "1").contains(deploy.at("replicas").text());
    if (mount.text("type").equals("bind")) {
      // ProjectMounts reports a relative path that the tasks cannot share.
      return mount.text("source").startsWith(".")
          || (singleTask
              && (deploy.at("placement").at("constraints").isPresent()
                  || service.at("x-skep").at("placement").at("require").isPresent()));
    }
    // The job and the tasks that share a copy are placed on the node to which a local volume is
    // pinned.
    boolean pinned =
        (singleTask || (replicated && dialect.followsDockerCompose()))
            && !volume.at("x-skep").at("pin").text().equals("false");
    return !mount.text("source").isEmpty()
        && (pinned
            || !VolumeOptions.storesDataOnNode(
                volume.text("driver"), volume.at("driver_opts").stringMap()));
  }
}
