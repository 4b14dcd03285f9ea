package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.github.dockerjava.api.model.HostConfig;
import dev.skep.agent.docker.EngineModel.CreateContainer;
import dev.skep.agent.docker.EngineModel.EndpointSettings;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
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

  private static final String SYSCTLS_OPTION = "com.docker.network.endpoint.sysctls";

  private InterfaceSysctls() {}

  /** Returns whether the request's container sysctls include any per-interface sysctls. */
  static boolean arePresentIn(CreateContainer request) {
    return !names(sysctls(request)).isEmpty();
  }

  /**
   * Moves the request's per-interface sysctls to their endpoints. Sysctls for an interface that the
   * container will not have are left in place, so that the engine rejects them.
   */
  static void moveToEndpoints(CreateContainer request) {
    HostConfig host = Objects.requireNonNull(request.getHostConfig());
    Map<String, String> remaining = new TreeMap<>(sysctls(request));
    if (request.endpoints.isEmpty()
        && names(remaining).stream().anyMatch(name -> name.group("device").equals("eth0"))) {
      // The container has one implicit endpoint, on the network given by its network mode.
      EndpointSettings implicit = new EndpointSettings();
      implicit.driverOptions.put(Endpoints.INTERFACE_NAME_OPTION, "eth0");
      request.endpoints.put(orEmpty(host.getNetworkMode()), implicit);
    }
    for (EndpointSettings endpoint : request.endpoints.values()) {
      Map<String, String> options = endpoint.driverOptions;
      for (Matcher name : names(remaining)) {
        if (name.group("device").equals(options.get(Endpoints.INTERFACE_NAME_OPTION))) {
          String key = name.group("before") + "IFNAME" + name.group("after");
          options.merge(
              SYSCTLS_OPTION, key + "=" + remaining.remove(name.group()), (a, b) -> a + "," + b);
        }
      }
    }
    host.withSysctls(remaining);
  }

  private static Map<String, String> sysctls(CreateContainer request) {
    return orEmpty(Objects.requireNonNull(request.getHostConfig()).getSysctls());
  }

  private static List<Matcher> names(Map<String, String> sysctls) {
    return sysctls.keySet().stream().map(NAME::matcher).filter(Matcher::matches).toList();
  }
}
