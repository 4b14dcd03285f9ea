package dev.skep.admission.diff;

import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.LocalBuild;
import dev.skep.api.model.Network;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Route;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.TaskSpec.Affinity;
import dev.skep.api.model.TaskSpec.Preference;
import dev.skep.api.model.WritableFiles;
import dev.skep.api.validation.rules.ComposePaths;
import dev.skep.api.value.HostIp;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.compose.ComposeRoutes;
import dev.skep.api.wire.compose.ComposeValues;
import dev.skep.api.wire.compose.ManifestSpecs;
import dev.skep.api.wire.docker.ServiceCodec;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Flattens an object into a map from Compose field paths to leaf values. */
final class ComposeFields {
  /** Prefix of the labels that deployment tools set internally. Users never set them. */
  private static final String TOOL_LABEL_PREFIX = "com.docker.stack.";

  /** Default owner and mode of a secret or config file: owned by root and world-readable. */
  private static final Map<String, Object> FILE_DEFAULTS =
      Map.of("uid", "0", "gid", "0", "mode", 0444, "archive", false);

  /** Names of the fields that can identify a list element, in order of preference. */
  private static final List<String> IDENTIFYING_KEYS =
      List.of("name", "target", "network", "service", "container");

  private static final String IMAGE = "image";

  /**
   * Path of the image platform list in the internal model. Users can specify at most one platform.
   */
  private static final String PLATFORMS = "task.placement.platforms";

  private static final SortedMap<String, String> DEFAULTS = computeDefaults();

  private final SortedMap<String, String> fields = new TreeMap<>();

  private ComposeFields() {}

  /** Returns the flattened fields of a service. */
  static SortedMap<String, String> of(ServiceSpec spec) {
    ComposeFields service = new ComposeFields();
    ContainerSpec container = spec.task().container();
    ContainerSpec withoutArchives =
        container.withSecrets(container.secrets().stream().filter(it -> !it.archive()).toList());
    ServiceSpec plain = spec.withTask(spec.task().withContainer(withoutArchives));
    service.addRecord(
        "", "", ApiCodec.toTree(plain.withRoutes(List.of()).withReleaseDefaults(null)));
    container.secrets().stream()
        .filter(FileReference::archive)
        .forEach(file -> service.addArchive(container, file));
    spec.routes().forEach(service::addRoute);
    service.addPlacement(spec.task().placement());
    service.fields.remove("name");
    service.fields.remove("swarm_syntax");
    service.fields.keySet().removeIf(path -> path.startsWith("local_build."));
    @Nullable LocalBuild build = spec.task().container().localBuild();
    if (build != null) {
      service.put("local image ID", ComposeValues.digest(build.id().replace("sha256:", "")));
    }
    return service.fields;
  }

  /** Returns the default values of the service fields that a file can omit. */
  static SortedMap<String, String> defaults() {
    return DEFAULTS;
  }

  private static SortedMap<String, String> computeDefaults() {
    SortedMap<String, String> fields = of(ServiceCodec.DEFAULTS);
    // Always show the replica count, even if it has the default value.
    fields.remove("deploy.replicas");
    return Collections.unmodifiableSortedMap(fields);
  }

  /** Returns the flattened labels and spec of an object that has its own manifest. */
  static SortedMap<String, String> of(Resource resource) {
    ComposeFields object = new ComposeFields();
    if (resource instanceof Network network) {
      // A network can also be defined in a Compose file.
      object.addRecord("", "", ApiCodec.toTree(network.spec()));
    } else {
      ManifestSpecs.of(resource).fields().forEach(object::addTree);
    }
    if (resource instanceof Payload payload) {
      object.put("content", ComposeValues.digest(payload.versions().getLast().digest()));
    }
    resource
        .meta()
        .labels()
        .forEach((name, value) -> object.put("labels." + name, quoteIfEmpty(value)));
    return object.fields;
  }

  /** Shows each list as one field, because several of its items can name the same service. */
  private void addPlacement(TaskSpec.Placement placement) {
    String path = "x-skep.placement.";
    fields.keySet().removeIf(key -> key.startsWith(path) && key.contains("["));
    addList(path + "prefer", "", placement.prefer().stream().map(Preference::describe).toList());
    addList(path + "with", "", placement.affinity().stream().map(Affinity::describe).toList());
    addList(path + "apart", "", placement.antiAffinity().stream().map(Affinity::describe).toList());
  }

  /** Adds a project's files as the mount that the user wrote, instead of as a secret. */
  private void addArchive(ContainerSpec container, FileReference file) {
    boolean isDeployed = file.fillsVolume().isEmpty() || WritableFiles.includes(container, file);
    put(
        "volumes[" + file.target() + (isDeployed ? "].content" : "].initial_content"),
        ComposeValues.digest(file.digest()));
  }

  /** Adds a route's port or redirect, and those of its other keys that differ from the default. */
  private void addRoute(Route route) {
    String path = "x-skep.routes[" + route.name() + "].";
    Map<String, Object> defaults =
        ComposeRoutes.of(Route.of(route.host(), 0).withPath(route.path()));
    ComposeRoutes.of(route)
        .forEach((key, value) -> {
          if (value instanceof Map<?, ?> entries) {
            entries.forEach(
                (name, entry) -> put(path + key + "." + name, quoteIfEmpty(entry.toString())));
          } else if (!value.equals(defaults.get(key))) {
            put(path + key, value.toString());
          }
        });
    ComposeRoutes.files(route)
        .forEach((key, file) -> put(path + key + ".content", ComposeValues.digest(file.digest())));
  }

  private void addTree(String path, Tree part) {
    if (part instanceof Mapping mapping && mapping.isPresent()) {
      mapping.fields().forEach((name, value) -> addTree(path + "." + name, value));
    } else {
      put(path, part instanceof Scalar value ? value.text() : JsonWriter.compact(part));
    }
  }

  private void value(String path, String model, @Nullable Object value) {
    if (value instanceof Map<?, ?> || value == null) {
      addRecord(path, model, value);
    } else if (value instanceof List<?> items) {
      addList(path, model, items);
    } else if (!ComposePaths.isUnset(model, value)) {
      put(path, ComposeValues.of(model.substring(model.lastIndexOf('.') + 1), value));
    }
  }

  private void addRecord(String path, String model, @Nullable Object value) {
    if (value instanceof Map<?, ?> components) {
      boolean userDefinedKeys = ComposePaths.hasUserDefinedKeys(model);
      components.forEach((key, component) -> {
        String name = key.toString();
        String modelPath = ComposePaths.join(model, name);
        if (!userDefinedKeys) {
          value(ComposePaths.of(path, modelPath), modelPath, component);
        } else if (component != null) {
          put(ComposePaths.join(path, name), quoteIfEmpty(component.toString()));
        }
      });
    }
  }

  private void addList(String path, String model, List<?> items) {
    if (items.isEmpty() || (model.equals(PLATFORMS) && items.size() > 1)) {
      return;
    }
    if (model.endsWith(".env")) {
      items.forEach(item -> addVariable(path, item.toString()));
    } else if (model.endsWith(".postStart") || model.endsWith(".preStop")) {
      for (int i = 0; i < items.size(); i++) {
        addHook(path + "[" + (i + 1) + "].", model, items.get(i));
      }
    } else if (model.equals("endpoint.ports")) {
      items.forEach(item -> port(path, (Map<?, ?>) item));
    } else if (items.getFirst() instanceof Map<?, ?>) {
      items.forEach(item -> element(path, model, (Map<?, ?>) item));
    } else {
      put(path, items.stream().map(Object::toString).collect(Collectors.joining(", ", "[", "]")));
    }
  }

  private void addHook(String prefix, String model, Object item) {
    ComposeFields hook = new ComposeFields();
    hook.addRecord("", model, item);
    hook.fields.forEach((path, value) -> put(prefix + path, value));
  }

  private void addVariable(String path, String item) {
    int equals = item.indexOf('=');
    String name = equals < 0 ? item : item.substring(0, equals);
    String value = equals < 0 ? "unset" : item.substring(equals + 1);
    put(path + "." + name, quoteIfEmpty(value));
  }

  /** Quotes an empty value, which would otherwise be displayed as "not set". */
  private static String quoteIfEmpty(String value) {
    return value.isEmpty() ? "\"\"" : value;
  }

  private void port(String path, Map<?, ?> port) {
    String protocol = ComposeValues.of("protocol", Objects.requireNonNull(port.get("protocol")));
    String mode = ComposeValues.of("mode", Objects.requireNonNull(port.get("mode")));
    put(
        path
            + "["
            + HostIp.prefix(Objects.toString(port.get("hostIp"), ""))
            + port.get("published")
            + ":"
            + port.get("target")
            + "/"
            + protocol
            + "]",
        Boolean.TRUE.equals(port.get("preserveClientIp")) ? mode + ", preserve_client_ip" : mode);
  }

  /**
   * Adds one record from a list. The record's path uses its identifying field instead of its list
   * index.
   */
  private void element(String path, String model, Map<?, ?> element) {
    String key = IDENTIFYING_KEYS.stream().filter(element::containsKey).findFirst().orElse("");
    String elementPath = path + "[" + element.get(key) + "]";
    int sizeBefore = fields.size();
    element.forEach((name, component) -> {
      // The ID of the referenced object is skipped below, because its name is more informative.
      boolean explicit = !element.containsKey("digest") || !isFileDefault(name, component);
      if (!name.equals(key) && !name.equals("object") && explicit) {
        String modelPath = ComposePaths.join(model, name.toString());

        value(
            name.equals("digest")
                ? elementPath + ".content"
                : ComposePaths.of(elementPath, modelPath),
            modelPath,
            component);
      }
    });
    if (fields.size() == sizeBefore) {
      put(elementPath, "yes");
    }
  }

  private static boolean isFileDefault(Object name, @Nullable Object value) {
    return value != null && value.equals(FILE_DEFAULTS.get(name.toString()));
  }

  private void put(String path, String value) {
    if (!value.isEmpty() && !path.contains("labels." + TOOL_LABEL_PREFIX)) {
      fields.put(path, value);
    }
  }

  /** Returns the fields that differ between two flattened objects, ordered by path. */
  static List<FieldChange> between(
      Map<String, String> before, Map<String, String> after, UnaryOperator<String> setBy) {
    TreeMap<String, String> paths = new TreeMap<>(before);
    paths.putAll(after);
    return paths.keySet().stream()
        .filter(path -> !Objects.equals(before.get(path), after.get(path)))
        .map(path ->
            new FieldChange(
                path,
                before.getOrDefault(path, ""),
                after.getOrDefault(path, ""),
                setBy.apply(path)))
        .map(change -> change.path().equals(IMAGE) ? ImageChangeFormatter.of(change) : change)
        .toList();
  }
}
