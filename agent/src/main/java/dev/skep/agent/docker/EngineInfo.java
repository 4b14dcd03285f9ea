package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static dev.skep.agent.docker.EngineModel.orZero;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.Version;
import dev.skep.agent.docker.EngineModel.GenericResource;
import dev.skep.agent.docker.EngineModel.SystemInfo;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.EngineFeature;
import dev.skep.api.model.Node;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.wire.docker.ApiVersion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Interprets the engine's {@code /info} and {@code /version} responses. */
final class EngineInfo {
  private static final long NANOS_PER_CPU = 1_000_000_000L;

  /** The first API minor version that accepts multiple networks in a container create request. */
  private static final int MULTIPLE_NETWORKS_MINOR = 44;

  /** The minor API version of Docker Engine 28, whose forwarding on internal networks is tested. */
  private static final int INTERNAL_QUERIES_MINOR = 48;

  /** The first API minor version that accepts per-interface sysctls as endpoint options. */
  private static final int INTERFACE_SYSCTLS_MINOR = 46;

  private EngineInfo() {}

  /** Queries the engine's system information. */
  static SystemInfo query(DockerEngine engine) throws RuntimeFailure {
    return (SystemInfo) engine.query(DockerClient::infoCmd);
  }

  /** Builds the node description from an {@code /info} response, without plugins. */
  static Node.Description describe(SystemInfo info, String skepVersion) {
    return new Node.Description(
        orEmpty(info.getName()),
        orEmpty(info.getOsType()),
        orEmpty(info.getArchitecture()),
        orZero(info.getNCPU()) * NANOS_PER_CPU,
        orZero(info.getMemTotal()),
        genericResources(info),
        orEmpty(info.getServerVersion()),
        labels(info),
        List.of(),
        "docker",
        skepVersion,
        "",
        List.of(),
        null,
        null,
        true,
        null,
        FeatureLevel.supported(),
        null,
        Runtime.getRuntime().maxMemory(),
        namedResources(info),
        null);
  }

  /** Rejects a container that uses a feature that the engine would silently ignore. */
  static void check(EngineFeature feature, Version version) throws RuntimeFailure.Rejected {
    if (!feature.isSupportedBy(orEmpty(version.getVersion()))) {
      throw new RuntimeFailure.Rejected(
          "the task needs %s, but this node runs %s"
              .formatted(feature.requirement(), version.getVersion()));
    }
  }

  /** Returns whether the engine can create a container with more than one network attached. */
  static boolean supportsMultipleNetworks(Version version) {
    return isAtLeast(MULTIPLE_NETWORKS_MINOR, version);
  }

  /**
   * Returns whether the engine's resolver is known to forward the queries of a container that has
   * only internal networks. For older engines, that depends on the distribution's patches.
   */
  static boolean forwardsInternalQueries(Version version) {
    return isAtLeast(INTERNAL_QUERIES_MINOR, version);
  }

  /** Returns whether the engine accepts per-interface sysctls as endpoint options. */
  static boolean supportsInterfaceSysctls(Version version) {
    return isAtLeast(INTERFACE_SYSCTLS_MINOR, version);
  }

  private static boolean isAtLeast(int requiredMinor, Version version) {
    return ApiVersion.parse(version.getApiVersion())
        .map(api -> api.compareTo(new ApiVersion(1, requiredMinor)) >= 0)
        .orElse(true);
  }

  private static Map<String, String> labels(SystemInfo info) {
    Map<String, String> labels = new HashMap<>();
    for (String pair : orEmpty(info.getLabels())) {
      int equals = pair.indexOf('=');
      labels.put(
          equals < 0 ? pair : pair.substring(0, equals),
          equals < 0 ? "" : pair.substring(equals + 1));
    }
    return labels;
  }

  /** Returns whether the engine has a security feature, such as {@code userns}. */
  static boolean hasSecurityOption(SystemInfo info, String name) {
    return orEmpty(info.getSecurityOptions()).contains("name=" + name);
  }

  /** Sums the engine's {@code node-generic-resources}. Each name counts as one. */
  private static Map<String, Long> genericResources(SystemInfo info) {
    Map<String, Long> amounts = new HashMap<>();
    forEachResource(
        info,
        (kind, value) -> {
          if (value instanceof Number number) {
            amounts.merge(kind, number.longValue(), Long::sum);
          }
        });
    namedResources(info).forEach((kind, names) -> amounts.put(kind, (long) names.size()));
    return amounts;
  }

  private static Map<String, List<String>> namedResources(SystemInfo info) {
    Map<String, List<String>> named = new HashMap<>();
    forEachResource(
        info,
        (kind, value) -> {
          if (value instanceof String name) {
            named.computeIfAbsent(kind, _ -> new ArrayList<>()).add(name);
          }
        });
    named.replaceAll((_, names) -> names.stream().distinct().toList());
    return named;
  }

  private static void forEachResource(SystemInfo info, BiConsumer<String, Object> action) {
    for (var entry : orEmpty(info.genericResources)) {
      for (GenericResource spec : entry.values()) {
        if (spec != null && spec.kind() != null && spec.value() != null) {
          action.accept(spec.kind(), spec.value());
        }
      }
    }
  }
}
