package dev.skep.agent.docker;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Parses the engine's {@code /info} and {@code /version} responses. */
final class EngineInfo {
  private static final long NANOS_PER_CPU = 1_000_000_000L;

  /** The first API minor version that supports a health check start interval. */
  private static final int START_INTERVAL_MINOR = 44;

  /** The first API minor version that supports container annotations. */
  private static final int ANNOTATIONS_MINOR = 43;

  /** The first API minor version that accepts multiple networks in a container create request. */
  private static final int MULTIPLE_NETWORKS_MINOR = 44;

  /** The first API minor version that accepts per-interface sysctls as endpoint options. */
  private static final int INTERFACE_SYSCTLS_MINOR = 46;

  private EngineInfo() {}

  /** Builds the node description from an {@code /info} response. */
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

  /** Rejects settings that an older engine would silently ignore. */
  static void check(ContainerSpec container, Tree version) throws RuntimeFailure.Rejected {
    if (container.healthCheck() != null && container.healthCheck().startInterval() != null) {
      requireVersion(
          START_INTERVAL_MINOR,
          version,
          "a health check start interval requires Docker Engine 25 or later");
    }
    if (!container.engine().annotations().isEmpty()) {
      requireVersion(ANNOTATIONS_MINOR, version, "annotations require Docker Engine 24 or later");
    }
  }

  /** Returns whether the container uses a feature that requires a minimum engine version. */
  static boolean needsVersionCheck(ContainerSpec container) {
    ContainerSpec.HealthCheck check = container.healthCheck();
    return check != null && check.startInterval() != null
        || !container.engine().annotations().isEmpty();
  }

  /** Returns whether the engine can create a container with more than one network attached. */
  static boolean supportsMultipleNetworks(Tree version) {
    return isAtLeast(MULTIPLE_NETWORKS_MINOR, version);
  }

  /** Returns whether the engine accepts per-interface sysctls as endpoint options. */
  static boolean supportsInterfaceSysctls(Tree version) {
    return isAtLeast(INTERFACE_SYSCTLS_MINOR, version);
  }

  private static boolean isAtLeast(int requiredMinor, Tree version) {
    String api = version.at("ApiVersion").text();
    String minor = api.substring(api.indexOf('.') + 1);
    return !api.startsWith("1.") || Integer.parseInt(minor) >= requiredMinor;
  }

  private static void requireVersion(int requiredMinor, Tree version, String problem)
      throws RuntimeFailure.Rejected {
    if (!isAtLeast(requiredMinor, version)) {
      throw new RuntimeFailure.Rejected(
          problem + ", but this node runs " + version.at("Version").text());
    }
  }

  private static Map<String, String> labels(Tree info) {
    Map<String, String> labels = new HashMap<>();
    for (String pair : info.at("Labels").strings()) {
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
        .forEach((type, names) -> names.strings().forEach(name -> plugins.add(type + "/" + name)));
    return plugins.stream().sorted().toList();
  }

  /**
   * Parses the engine's {@code node-generic-resources}. Entries have the form {@code
   * {"DiscreteResourceSpec":{"Kind":"gpu","Value":2}}} or {@code
   * {"NamedResourceSpec":{"Kind":"gpu","Value":"UUID1"}}}, and each named resource counts as one.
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
