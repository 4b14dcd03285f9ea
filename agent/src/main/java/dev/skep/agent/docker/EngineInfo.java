package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.tree.Scalar;
import dev.skep.api.tree.Tree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads what the engine tells of itself and its host in {@code /info} and {@code /version}. */
final class EngineInfo {
  private static final long NANOS_PER_CPU = 1_000_000_000L;

  /** The API since which a health check has a pace of its own in the start period. */
  private static final int START_INTERVAL_MINOR = 44;

  /** The API since which containers have annotations. */
  private static final int ANNOTATIONS_MINOR = 43;

  /** The API since which a request for a container may name several networks. */
  private static final int SEVERAL_NETWORKS_MINOR = 44;

  /** The API since which an interface's kernel settings may stand beside its network. */
  private static final int INTERFACE_SYSCTLS_MINOR = 46;

  private EngineInfo() {}

  /** The node's description. */
  static Node.Description describe(Tree info, String skepVersion) {
    return new Node.Description(
        info.at("Name").text(),
        info.at("OSType").text(),
        info.at("Architecture").text(),
        info.at("NCPU").number() * NANOS_PER_CPU,
        info.at("MemTotal").number(),
        genericResources(info),
        info.at("ServerVersion").text(),
        labels(info),
        plugins(info),
        "docker",
        skepVersion,
        "",
        List.of());
  }

  /** Refuses what an older engine would leave out silently. */
  static void check(ContainerSpec container, Tree version) throws RuntimeFailure.Refused {
    if (container.healthCheck() != null && container.healthCheck().startInterval() != null) {
      atLeast(
          START_INTERVAL_MINOR,
          version,
          "health check: a start interval needs Docker Engine 25 or newer");
    }
    if (!container.engine().annotations().isEmpty()) {
      atLeast(ANNOTATIONS_MINOR, version, "annotations need Docker Engine 24 or newer");
    }
  }

  /** Whether the engine's version matters to a container. */
  static boolean needsCheck(ContainerSpec container) {
    ContainerSpec.HealthCheck check = container.healthCheck();
    return check != null && check.startInterval() != null
        || !container.engine().annotations().isEmpty();
  }

  /** Whether a container can be made on several networks at once, and not only on one. */
  static boolean takesSeveralNetworks(Tree version) {
    return isAtLeast(SEVERAL_NETWORKS_MINOR, version);
  }

  /** Whether kernel settings of an interface stand beside its network. */
  static boolean takesInterfaceSysctls(Tree version) {
    return isAtLeast(INTERFACE_SYSCTLS_MINOR, version);
  }

  private static boolean isAtLeast(int needed, Tree version) {
    String api = version.at("ApiVersion").text();
    String minor = api.substring(api.indexOf('.') + 1);
    return !api.startsWith("1.") || Integer.parseInt(minor) >= needed;
  }

  private static void atLeast(int needed, Tree version, String problem)
      throws RuntimeFailure.Refused {
    if (!isAtLeast(needed, version)) {
      throw new RuntimeFailure.Refused(problem + ", this is " + version.at("Version").text());
    }
  }

  private static Map<String, String> labels(Tree info) {
    Map<String, String> labels = new HashMap<>();
    for (String pair : info.at("Labels").texts()) {
      int equals = pair.indexOf('=');
      labels.put(
          equals < 0 ? pair : pair.substring(0, equals),
          equals < 0 ? "" : pair.substring(equals + 1));
    }
    return labels;
  }

  private static List<String> plugins(Tree info) {
    List<String> plugins = new ArrayList<>();
    info.at("Plugins")
        .fields()
        .forEach((type, names) -> names.texts().forEach(name -> plugins.add(type + "/" + name)));
    return plugins.stream().sorted().toList();
  }

  /**
   * From the engine's {@code node-generic-resources}: a list of {@code
   * {"DiscreteResourceSpec":{"Kind":"gpu","Value":2}}} and of {@code
   * {"NamedResourceSpec":{"Kind":"gpu","Value":"UUID1"}}}, which count one each.
   */
  private static Map<String, Long> genericResources(Tree info) {
    Map<String, Long> resources = new HashMap<>();
    for (Tree entry : info.at("GenericResources").items()) {
      entry.fields().values().forEach(spec -> add(resources, spec));
    }
    return resources;
  }

  private static void add(Map<String, Long> resources, Tree spec) {
    if (spec.at("Kind").isPresent()) {
      long amount =
          spec.at("Value") instanceof Scalar value && value.isNumber() ? value.number() : 1;
      resources.merge(spec.at("Kind").text(), amount, Long::sum);
    }
  }
}
