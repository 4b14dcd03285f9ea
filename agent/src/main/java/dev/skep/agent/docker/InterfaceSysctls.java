package dev.skep.agent.docker;

import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Handles per-interface sysctls, such as {@code net.ipv4.conf.eth0.rp_filter}, in a container
 * create request. Older engines accept them with the container's other sysctls. Newer engines
 * reject that and require them as endpoint options, with a placeholder for the interface name.
 */
final class InterfaceSysctls {
  private static final Pattern NAME =
      Pattern.compile("(?<before>net\\.\\w+\\.\\w+\\.)(?<device>eth\\d+)(?<after>\\.\\w+)");

  private InterfaceSysctls() {}

  /** Returns whether the request's container sysctls include any per-interface sysctls. */
  static boolean arePresentIn(Mapping request) {
    return !names(sysctls(request)).isEmpty();
  }

  /**
   * Returns a copy of the request with per-interface sysctls moved to their endpoints. Sysctls for
   * an interface that the container will not have are left in place, so that the engine rejects
   * them.
   */
  static Mapping moveToEndpoints(Mapping request) {
    Mapping host = request.mappingOrEmpty("HostConfig");
    Mapping remaining = sysctls(request);
    Mapping endpoints = endpoints(request);
    for (String network : endpoints.names()) {
      Mapping endpoint = endpoints.mappingOrEmpty(network);
      Mapping options = endpoint.mappingOrEmpty("DriverOpts");
      List<String> moved = new ArrayList<>();
      for (Matcher name : names(remaining)) {
        if (name.group("device").equals(options.text(Endpoints.INTERFACE_NAME_OPTION))) {
          String value = remaining.text(name.group());
          moved.add(name.group("before") + "IFNAME" + name.group("after") + "=" + value);
          remaining = remaining.without(name.group());
        }
      }
      if (!moved.isEmpty()) {
        options =
            options.with("com.docker.network.endpoint.sysctls", Tree.of(String.join(",", moved)));
        endpoints = endpoints.with(network, endpoint.with("DriverOpts", options));
      }
    }
    return request
        .with("HostConfig", host.with("Sysctls", remaining))
        .with("NetworkingConfig", Tree.of(Map.of("EndpointsConfig", endpoints)));
  }

  /**
   * Returns the request's endpoints. A request that lists none has one implicit endpoint on the
   * network given by its network mode.
   */
  private static Mapping endpoints(Mapping request) {
    Mapping explicit = request.mappingOrEmpty("NetworkingConfig").mappingOrEmpty("EndpointsConfig");
    Mapping implicit =
        Tree.of(
            Map.of(
                "DriverOpts", Tree.ofStringMap(Map.of(Endpoints.INTERFACE_NAME_OPTION, "eth0"))));
    return explicit.isPresent()
        ? explicit
        : explicit.with(request.mappingOrEmpty("HostConfig").text("NetworkMode"), implicit);
  }

  private static Mapping sysctls(Mapping request) {
    return request.mappingOrEmpty("HostConfig").mappingOrEmpty("Sysctls");
  }

  private static List<Matcher> names(Mapping sysctls) {
    return sysctls.names().stream().map(NAME::matcher).filter(Matcher::matches).toList();
  }
}
