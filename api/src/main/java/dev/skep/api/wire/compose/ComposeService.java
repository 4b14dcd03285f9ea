package dev.skep.api.wire.compose;

import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.validation.rules.ComposePaths;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.codec.ApiCodec;
import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.json.Tree;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts a service spec to the equivalent service definition of a Compose file, in long syntax,
 * regardless of how the service was created.
 *
 * <p>Booleans and settings that have a default are always included, so {@code privileged} is always
 * true or false. Other unset values are omitted, as is a 0 that means "no limit". Quantities are
 * plain numbers of bytes or CPUs so that they can be compared. The image omits the digest that the
 * cluster resolved for its tag.
 */
public final class ComposeService {
  /** Names of the record components for which 0 is a real value rather than "unset". */
  private static final Set<String> ZERO_ALLOWED_COMPONENTS =
      Set.of(
          "replicas",
          "totalCompletions",
          "maxFailureRatio",
          "memorySwappiness",
          "parallelism",
          "soft",
          "hard");

  /**
   * Names of the record components that hold file modes, which are written in octal in Compose
   * files.
   */
  private static final Set<String> FILE_MODE_COMPONENTS = Set.of("mode", "tmpfsMode");

  /** Paths of the service spec fields that have no equivalent in a Compose file. */
  private static final Set<String> OMITTED_PATHS =
      Set.of(
          "name",
          "swarmSyntax",
          "sharesVolumes",
          "releaseDefaults",
          "task.forceUpdate",
          "task.container.localBuild",
          "task.container.secrets.object",
          "task.container.secrets.digest",
          "task.container.configs.object",
          "task.container.configs.digest");

  private static final String STACK_LABEL_PREFIX = "com.docker.stack.";

  /** The key field of each service spec list that is written as a mapping in a Compose file. */
  private static final Map<String, String> LIST_KEYS =
      Map.of("dependencies", "service", "task.container.ulimits", "name");

  /**
   * Compose paths of list element fields, relative to the element. Only fields that are named
   * differently in Compose are listed.
   */
  private static final Map<String, String> ELEMENT_PATHS =
      Map.ofEntries(
          Map.entry("task.networks.address", "ipv4_address"),
          Map.entry("task.container.secrets.name", "source"),
          Map.entry("task.container.configs.name", "source"),
          Map.entry("task.container.mounts.propagation", "bind.propagation"),
          Map.entry("task.container.mounts.noCopy", "volume.nocopy"),
          Map.entry("task.container.mounts.volumeLabels", "volume.labels"),
          Map.entry("task.container.mounts.tmpfsSizeBytes", "tmpfs.size"),
          Map.entry("task.container.mounts.tmpfsMode", "tmpfs.mode"),
          Map.entry("task.container.engine.devices.host", "source"),
          Map.entry("task.container.engine.devices.container", "target"),
          Map.entry("task.container.engine.deviceRequests.ids", "device_ids"));

  private final Map<String, Object> section = new LinkedHashMap<>();

  private ComposeService() {}

  /** Returns the Compose service definition for a spec. */
  public static Tree of(ServiceSpec spec) {
    ComposeService service = new ComposeService();
    // Always create these sections so that policy rules can refer to keys inside them.
    service.getOrCreateMapping("deploy.resources.limits");
    service.getOrCreateMapping("deploy.resources.reservations");
    service.addRecord("", "", (Map<?, ?>) ApiCodec.toTree(spec.withRoutes(List.of())));
    service.put("x-skep.routes", spec.routes().stream().map(ComposeRoutes::of).toList());
    return RecordMapper.toTree(service.section);
  }

  private void addRecord(String path, String modelPath, Map<?, ?> components) {
    components.forEach((name, value) -> {
      String componentPath = ComposePaths.join(modelPath, name.toString());
      @Nullable String elementPath = ELEMENT_PATHS.get(componentPath);
      if (value != null && !OMITTED_PATHS.contains(componentPath)) {
        value(
            elementPath == null ? ComposePaths.of(path, componentPath) : elementPath,
            componentPath,
            value);
      }
    });
  }

  private void value(String path, String modelPath, Object value) {
    switch (value) {
      case Map<?, ?> entries when ComposePaths.hasUserDefinedKeys(modelPath) ->
          put(path, userEntries(entries));
      case Map<?, ?> components -> addRecord(path, modelPath, components);
      case List<?> items -> list(path, modelPath, items);
      default -> put(path, convertScalar(modelPath, value));
    }
  }

  /** Returns a copy of the map without the labels that the cluster adds to a stack's services. */
  private static Map<String, Object> userEntries(Map<?, ?> entries) {
    Map<String, Object> userEntries = new LinkedHashMap<>();
    entries.forEach((name, value) -> {
      if (!name.toString().startsWith(STACK_LABEL_PREFIX)) {
        userEntries.put(name.toString(), value);
      }
    });
    return userEntries;
  }

  private void list(String path, String modelPath, List<?> items) {
    switch (modelPath) {
      case "task.container.env" -> put(path, variables(items));
      case "task.container.extraHosts" ->
          put(path, items.stream().map(item -> formatExtraHost(item.toString())).toList());
      case "task.container.capabilitiesAdd", "task.container.capabilitiesDrop" ->
          put(path, items.stream().map(item -> normalizeCapability(item.toString())).toList());
      case "task.networks" -> addNetworks(path, items);
      case "task.placement.spread" ->
          put(path, items.stream().map(label -> Map.of("spread", label)).toList());
      case "task.placement.platforms" -> put(path, items.size() == 1 ? items.getFirst() : "");
      default -> {
        @Nullable String key = LIST_KEYS.get(modelPath);
        put(path, key == null ? elements(modelPath, items) : byKey(key, modelPath, items));
      }
    }
  }

  /**
   * Adds the service's network attachments. Predefined Docker networks are always written as {@code
   * network_mode}, regardless of how the original file referred to them.
   */
  private void addNetworks(String path, List<?> attachments) {
    List<Object> declared = new ArrayList<>();
    for (Object attachment : attachments) {
      String network = String.valueOf(((Map<?, ?>) attachment).get("network"));
      if (Network.PREDEFINED.contains(network)) {
        put("network_mode", network);
      } else {
        declared.add(attachment);
      }
    }
    put(path, byKey("network", "task.networks", declared));
  }

  private static Map<String, Object> variables(List<?> items) {
    Map<String, Object> variables = new LinkedHashMap<>();
    for (Object item : items) {
      String[] parts = item.toString().split("=", 2);
      variables.put(parts[0], parts.length == 1 ? "" : parts[1]);
    }
    return variables;
  }

  /**
   * Converts an entry from the hosts file format used in the model ({@code address host}) to {@code
   * host=address}.
   */
  private static String formatExtraHost(String line) {
    String[] parts = line.split(" ", 2);
    return parts.length == 1 ? line : parts[1] + "=" + parts[0];
  }

  /**
   * Returns the capability name in uppercase without the {@code CAP_} prefix, as in most Compose
   * files. The model uses the kernel's spelling, and user input varies.
   */
  private static String normalizeCapability(String name) {
    String upper = name.toUpperCase(Locale.ROOT);
    return upper.startsWith("CAP_") ? upper.substring("CAP_".length()) : upper;
  }

  private static List<Object> elements(String modelPath, List<?> items) {
    List<Object> elements = new ArrayList<>();
    for (Object item : items) {
      elements.add(item instanceof Map<?, ?> components ? element(modelPath, components) : item);
    }
    return elements;
  }

  private static Map<String, Object> byKey(String key, String modelPath, List<?> items) {
    Map<String, Object> elements = new LinkedHashMap<>();
    for (Object item : items) {
      Map<String, Object> components = new LinkedHashMap<>();
      ((Map<?, ?>) item).forEach((name, value) -> components.put(name.toString(), value));
      elements.put(String.valueOf(components.remove(key)), element(modelPath, components));
    }
    return elements;
  }

  private static Map<String, Object> element(String modelPath, Map<?, ?> components) {
    ComposeService element = new ComposeService();
    element.addRecord("", modelPath, components);
    return element.section;
  }

  private static Object convertScalar(String modelPath, Object value) {
    String component = modelPath.substring(modelPath.lastIndexOf('.') + 1);
    return switch (value) {
      // Every mount has this field, but it applies only to volumes, so omit it when false.
      case Boolean noCopy when !noCopy && component.equals("noCopy") -> "";
      case Boolean preserve when !preserve && component.equals("preserveClientIp") -> "";
      case Boolean archive when !archive && component.equals("archive") -> "";
      case Boolean flag -> flag;
      case Number zero
          when zero.doubleValue() == 0 && !ZERO_ALLOWED_COMPONENTS.contains(component) ->
          "";
      case Number cpus when component.equals("nanoCpus") ->
          BigDecimal.valueOf(cpus.longValue(), 9).stripTrailingZeros();
      case Number permissions when FILE_MODE_COMPONENTS.contains(component) ->
          ComposeValues.of("mode", permissions);
      case Number number -> number;
      case String image when component.equals("image") -> ImageName.of(image).tagOrDigest();
      default -> ComposeValues.of(component, value);
    };
  }

  /** Stores the value at the path unless the value is empty. */
  private void put(String path, Object value) {
    boolean empty =
        value.equals("")
            || value instanceof Map<?, ?> map && map.isEmpty()
            || value instanceof List<?> list && list.isEmpty();
    if (!empty) {
      int dot = path.lastIndexOf('.');
      (dot < 0 ? section : getOrCreateMapping(path.substring(0, dot)))
          .put(path.substring(dot + 1), value);
    }
  }

  /** Returns the mapping at the path, creating it if necessary. */
  @SuppressWarnings("unchecked")
  private Map<String, Object> getOrCreateMapping(String path) {
    Map<String, Object> current = section;
    for (String key : path.split("\\.")) {
      current =
          (Map<String, Object>)
              current.computeIfAbsent(key, _ -> new LinkedHashMap<String, Object>());
    }
    return current;
  }
}
