package dev.skep.manifests.swarmimport;

import dev.skep.api.Bytes;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import dev.skep.manifests.docker.Namespace;
import dev.skep.manifests.interpolate.Interpolation;
import dev.skep.manifests.kinds.DefaultStackName;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Builds the Compose file of one imported stack. */
final class StackFile {
  /** Directory for the contents of configs, relative to the stack file. */
  static final String CONFIG_DIRECTORY = "configs/";

  private final Namespace stack;
  private final SwarmSnapshot swarm;
  private final ImportReport report;
  private final Section networks;
  private final Section volumes;
  private final Section secrets;
  private final Section configs;
  private final Map<String, Mapping> services = new TreeMap<>();
  private final Map<String, Mapping> jobs = new TreeMap<>();
  private final Map<String, Bytes> contents = new TreeMap<>();

  StackFile(String stack, SwarmSnapshot swarm, ImportReport report) {
    this.stack = new Namespace(stack);
    this.swarm = swarm;
    this.report = report;
    networks = new Section(this.stack);
    volumes = new Section(this.stack);
    secrets = new Section(this.stack);
    configs = new Section(this.stack);
  }

  /**
   * Adds a service.
   *
   * @param key the service's name in the file
   */
  void add(String key, ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    Map<String, String> mounted = new LinkedHashMap<>();
    container.mounts().stream()
        .filter(mount -> mount.type() == Mount.Type.VOLUME && !mount.source().isEmpty())
        .forEach(mount -> mounted.put(mount.source(), volume(mount)));
    Mapping definition =
        new ServiceSection(key, this::network, mounted::get, secrets::declareExternal, this::config)
            .of(spec);
    if (spec.job() == null) {
      services.put(key, definition);
    } else {
      jobs.put(key, CronJobLabels.definition(definition, spec.job()));
    }
  }

  private String volume(Mount mount) {
    boolean owned = stack.stack().equals(mount.volumeLabels().get(Namespace.LABEL));
    Map<String, String> labels = new TreeMap<>(mount.volumeLabels());
    labels.remove(Namespace.LABEL);
    boolean plain = mount.volumeDriver().isEmpty() && mount.volumeOptions().isEmpty();
    return !owned && plain && labels.isEmpty()
        ? volumes.declareExternal(mount.source())
        : volumes.declareOwned(
            mount.source(),
            volume -> {
              volume.putIfNotEmpty("driver", Tree.of(mount.volumeDriver()));
              volume.putIfNotEmpty("driver_opts", Tree.ofSortedStringMap(mount.volumeOptions()));
              volume.putIfNotEmpty("labels", Tree.ofSortedStringMap(labels));
            });
  }

  private String network(String name) {
    Optional<Tree> network =
        swarm.network(name).filter(it -> SwarmSnapshot.stackOf(it).equals(stack.stack()));
    return network.isEmpty()
        ? networks.declareExternal(name)
        : networks.declareOwned(
            name, SwarmNetwork.of(network.get(), swarm.cluster(), report)::writeComposeSettings);
  }

  private String config(String name) {
    Optional<Tree> config =
        swarm.config(name).filter(it -> SwarmSnapshot.stackOf(it).equals(stack.stack()));
    return config.isEmpty()
        ? configs.declareExternal(name)
        : configs.declareOwned(
            name,
            settings -> {
              String path = CONFIG_DIRECTORY + name;
              contents.put(path, SwarmSnapshot.content(config.get()));
              settings.put("file", Tree.of("./" + path));
              settings.putIfNotEmpty(
                  "template_driver", Tree.of(config.get().at("Templating").at("Name").text()));
              settings.putIfNotEmpty(
                  "labels", Tree.ofSortedStringMap(SwarmSnapshot.labels(config.get())));
            });
  }

  /** Returns the contents of the referenced files, keyed by path relative to the stack file. */
  Map<String, Bytes> contents() {
    return contents;
  }

  /** Returns the content of the Compose file, with dollar signs escaped. */
  Mapping mapping() {
    return Interpolation.escaped(
        new JsonObjectBuilder()
            .putIfNotEmpty(
                "name", Tree.of(matchesDirectoryName(stack.stack()) ? "" : stack.stack()))
            .put("services", Tree.of(services))
            .putIfNotEmpty("jobs", Tree.of(jobs))
            .putIfNotEmpty(
                "networks", networks.mapping().withoutMatching(StackFile::isImplicitDefault))
            .putIfNotEmpty("volumes", volumes.mapping())
            .putIfNotEmpty("secrets", secrets.mapping())
            .putIfNotEmpty("configs", configs.mapping())
            .build());
  }

  private static boolean isImplicitDefault(String key, Tree network) {
    return key.equals(Namespace.DEFAULT_NETWORK) && !network.isPresent();
  }

  /**
   * Returns whether a stack name is unchanged when it is derived from a directory of the same name.
   */
  private static boolean matchesDirectoryName(String name) {
    return DefaultStackName.of(name).equals(name);
  }
}
