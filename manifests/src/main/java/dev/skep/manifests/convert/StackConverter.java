package dev.skep.manifests.convert;

import dev.skep.api.Bytes;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredPayload;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.BackupHook;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.DisruptionSpec;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.Network;
import dev.skep.api.model.ReleaseDefaults;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Dependency;
import dev.skep.api.model.ServiceSpec.Dependency.Condition;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.state.VolumeSharing;
import dev.skep.api.validation.rules.PayloadRules;
import dev.skep.api.value.FileArchive;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.api.wire.json.Mapping;
import dev.skep.manifests.composespec.StackDependencySection;
import dev.skep.manifests.docker.DeclaredResource;
import dev.skep.manifests.docker.Namespace;
import dev.skep.manifests.docker.StackRequests;
import dev.skep.manifests.input.ReferencedFiles;
import dev.skep.manifests.tree.Dialect;
import dev.skep.manifests.tree.Fields;
import dev.skep.manifests.tree.Problems;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Converts a Compose file to a stack by building its API requests and then decoding them. */
public final class StackConverter {
  private final Namespace namespace;
  private final StackRequests requests;
  private final Map<String, String> secretTemplates;
  private final Map<String, String> configTemplates;
  private final Set<String> archives = new HashSet<>();
  private final Dialect dialect;
  private final Problems problems;

  private StackConverter(
      Namespace namespace, StackRequests requests, Dialect dialect, Problems problems) {
    this.namespace = namespace;
    this.requests = requests;
    this.dialect = dialect;
    this.problems = problems;
    secretTemplates = templateDrivers(requests.secrets());
    configTemplates = templateDrivers(requests.configs());
    for (DeclaredResource secret : requests.secrets()) {
      if (request(secret).pairs("Labels").containsKey(FileArchive.LABEL)) {
        archives.add(secret.name());
      }
    }
  }

  /**
   * Converts a normalized Compose file to a stack.
   *
   * @param stack the stack name
   * @param file the Compose file in long syntax
   * @param manifest the manifest text to store with the stack
   * @param files reads the contents of secrets and configs
   * @param dialect determines whether to apply the keys and semantics that exist only in the
   *     Compose Specification
   * @param problems collects errors; the result must not be used if there are any
   */
  public static DesiredStack convert(
      String stack,
      Mapping file,
      String manifest,
      ReferencedFiles files,
      Dialect dialect,
      Problems problems) {
    Namespace namespace = new Namespace(stack);
    StackRequests requests = StackRequests.of(namespace, file, files, dialect, problems);
    return new StackConverter(namespace, requests, dialect, problems)
        .convert(new Fields(file, problems), manifest);
  }

  private DesiredStack convert(Fields file, String manifest) {
    Fields definition = file.within("services");
    RouteConverter routes =
        new RouteConverter(namespace, file.within("secrets"), file.within("configs"));
    Map<String, ServiceSpec> converted = new LinkedHashMap<>();
    requests
        .services()
        .forEach((name, request) ->
            converted.put(name, service(definition.within(name), request, routes)));
    List<ServiceSpec> services = new ArrayList<>(converted.values());
    if (dialect.appliesAllKeys()) {
      List<String> stacks =
          StackDependencySection.read(file.mapping(), namespace.stack(), problems);
      services = new ImageUpdateConverter(definition).applyTo(converted);
      services.replaceAll(spec -> spec.withStackDependencies(stacks));
    }
    if (dialect.followsDockerCompose()) {
      services.replaceAll(VolumeSharing::request);
    }
    return new DesiredStack(
        namespace.stack(),
        manifest,
        services,
        requests.networks().stream().map(this::network).toList(),
        payloads(Kind.SECRET, requests.secrets()),
        payloads(Kind.CONFIG, requests.configs()));
  }

  /**
   * Converts a service. Engine options, dependencies and routes are read from the file because a
   * request cannot express them.
   */
  private ServiceSpec service(Fields definition, Mapping request, RouteConverter routes) {
    ServiceSpec decoded = ServiceCodec.read(request, new ComposeProblems(problems));
    definition.mappings("ports").forEach(StackConverter::requireTarget);
    TaskSpec task =
        decoded
            .task()
            .withPlacement(
                new PlacementConverter(namespace, dialect)
                    .convert(
                        decoded.task().placement(),
                        definition.within("x-skep").within("placement")));
    ContainerSpec container =
        task.container().toBuilder()
            .engine(
                dialect.appliesAllKeys()
                    ? new EngineConverter(definition).convert()
                    : EngineOptions.none())
            .secrets(withArchives(withTemplateDrivers(task.container().secrets(), secretTemplates)))
            .configs(withTemplateDrivers(task.container().configs(), configTemplates))
            .build();
    if (dialect.appliesAllKeys()) {
      container =
          new LifecycleConverter(definition)
              .applyTo(container)
              .withData(DataConverter.convert(definition));
    }
    ServiceSpec spec =
        decoded
            .withTask(task.withContainer(withFilledVolumes(container)))
            .withDependencies(dependencies(definition));
    Fields extension = definition.within("x-skep");
    if (dialect.followsDockerCompose() && !spec.isJob()) {
      Fields update = definition.within("deploy").within("update_config");
      spec =
          spec.withReleaseDefaults(
              new ReleaseDefaults(
                  update.text("order").isEmpty(),
                  definition.within("deploy").within("rollback_config").text("order").isEmpty(),
                  update.text("failure_action").isEmpty(),
                  extension.inner("rollout").isEmpty()));
    }
    return dialect.appliesAllKeys()
        ? spec.withTask(spec.task().withIsolation(new IsolationConverter(extension).convert()))
            .withJob(new JobConverter(definition).convert())
            .withRoutes(extension.mappings("routes").stream().map(routes::convert).toList())
            .withAutoscale(
                extension.inner("autoscale").map(AutoscaleConverter::convert).orElse(null))
            .withRollout(extension.inner("rollout").map(RolloutConverter::convert).orElse(null))
            .withDisruption(
                extension.inner("disruption").map(StackConverter::disruption).orElse(null))
            .withBackup(extension.inner("backup").map(StackConverter::backupHook).orElse(null))
            .withStandby(extension.inner("standby").map(StackConverter::standby).orElse(null))
        : spec;
  }

  private static DisruptionSpec disruption(Fields budget) {
    return new DisruptionSpec(
        budget.count("max_unavailable", Integer.MAX_VALUE, 1), budget.text("group"));
  }

  private static StandbySpec standby(Fields standby) {
    StandbySpec defaults =
        StandbySpec.every(standby.duration("every").orElse(StandbySpec.DEFAULT_INTERVAL));
    return new StandbySpec(
        defaults.every(),
        standby.duration("max_pause").orElse(defaults.maxPause()),
        standby.text("failover").equals("automatic")
            ? StandbySpec.Failover.AUTOMATIC
            : StandbySpec.Failover.MANUAL,
        standby.duration("max_age").orElse(defaults.maxAge()));
  }

  private static BackupHook backupHook(Fields hook) {
    String script = hook.mapping().at("command").text();
    return new BackupHook(
        script.isBlank() ? hook.texts("command") : List.of("/bin/sh", "-c", script),
        hook.isSet("stop"),
        hook.duration("timeout").orElse(BackupHook.DEFAULT_TIMEOUT),
        hook.flag("capture").orElse(true),
        hook.duration("max_pause").orElse(BackupHook.DEFAULT_MAX_PAUSE));
  }

  /**
   * Sets the template driver on each file reference. The API stores the driver on the secret or
   * config, whereas the model stores it on each reference.
   */
  private static List<FileReference> withTemplateDrivers(
      List<FileReference> files, Map<String, String> drivers) {
    return files.stream()
        .map(file -> file.withTemplateDriver(drivers.getOrDefault(file.name(), "")))
        .toList();
  }

  private List<FileReference> withArchives(List<FileReference> secrets) {
    return secrets.stream().map(file -> file.withArchive(archives.contains(file.name()))).toList();
  }

  /** An archive that has the same target as a volume is the initial content of that volume. */
  private static ContainerSpec withFilledVolumes(ContainerSpec container) {
    Map<String, String> volumes = new HashMap<>();
    container.mounts().stream()
        .filter(mount -> mount.type() == ContainerSpec.Mount.Type.VOLUME)
        .forEach(mount -> volumes.put(mount.target(), mount.source()));
    return container.withSecrets(
        container.secrets().stream()
            .map(file ->
                file.archive()
                    ? file.withFillsVolume(volumes.getOrDefault(file.target(), ""))
                    : file)
            .toList());
  }

  private static void requireTarget(Fields port) {
    if (port.count("target", Long.MAX_VALUE).orElse(0) == 0) {
      port.reject("target", "a port requires a 'target' between 1 and 65535");
    }
  }

  private List<Dependency> dependencies(Fields service) {
    Fields definition = service.within("depends_on");
    List<Dependency> dependencies = new ArrayList<>();
    for (String name : definition.mapping().entries().keySet()) {
      Fields dependency = definition.within(name);
      dependencies.add(
          new Dependency(
              namespace.serviceName(name, dialect),
              condition(dependency),
              dependency.flag("required").orElse(true),
              dependency.isSet("restart")));
    }
    return dependencies;
  }

  private static Condition condition(Fields dependency) {
    return switch (dependency.text("condition")) {
      case "", "service_started" -> Condition.SERVICE_STARTED;
      case "service_healthy" -> Condition.SERVICE_HEALTHY;
      case "service_completed_successfully" -> Condition.SERVICE_COMPLETED_SUCCESSFULLY;
      default -> {
        dependency.reject(
            "condition",
            "'condition' must be one of service_started, service_healthy,"
                + " service_completed_successfully");
        yield Condition.SERVICE_STARTED;
      }
    };
  }

  private DesiredNetwork network(DeclaredResource network) {
    Fields request = request(network);
    return new DesiredNetwork(
        network.name(),
        request.pairs("Labels"),
        network.request().isEmpty(),
        new Network.Spec(
            request.text("Driver"),
            request.isSet("Attachable"),
            request.isSet("Internal"),
            false,
            request.pairs("Options"),
            request.within("IPAM").mappings("Config").stream()
                .map(pool -> pool.text("Subnet"))
                .filter(subnet -> !subnet.isEmpty())
                .toList()));
  }

  private Map<String, String> templateDrivers(List<DeclaredResource> payloads) {
    Map<String, String> drivers = new HashMap<>();
    payloads.forEach(
        each -> drivers.put(each.name(), request(each).within("Templating").text("Name")));
    return drivers;
  }

  private List<DesiredPayload> payloads(Kind kind, List<DeclaredResource> declared) {
    List<DesiredPayload> payloads = new ArrayList<>();
    for (DeclaredResource each : declared) {
      Fields request = request(each);
      Bytes content = Bytes.of(Base64.getDecoder().decode(request.text("Data")));
      // External secrets and configs, and those that a driver provides, have no file.
      if (dialect.appliesAllKeys() && !each.definition().text("file").isEmpty()) {
        PayloadRules.checkInManifest(kind, content.length())
            .forEach(violation -> each.definition().reject("file", violation.manifestMessage()));
      }
      payloads.add(
          new DesiredPayload(
              each.name(), request.pairs("Labels"), each.request().isEmpty(), content));
    }
    return payloads;
  }

  /** Returns the fields of the create request, which are empty for an external resource. */
  private Fields request(DeclaredResource declared) {
    return new Fields(declared.request().orElse(Mapping.empty(requests.at())), problems);
  }
}
