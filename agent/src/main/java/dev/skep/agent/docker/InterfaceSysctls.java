package dev.skep.agent.docker;

import dev.skep.api.tree.Mapping;
import dev.skep.api.tree.Tree;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Kernel settings of single interfaces, such as {@code net.ipv4.conf.eth0.rp_filter}, in a request
 * for a container. Older engines take them among the container's others, newer ones refuse that and
 * want them beside the interface's network, without its name.
 */
final class InterfaceSysctls {
  private static final Pattern NAME =
      Pattern.compile("(?<before>net\\.\\w+\\.\\w+\\.)(?<device>eth\\d+)(?<after>\\.\\w+)");

  private InterfaceSysctls() {}

  /** Whether any stand among the container's. */
  static boolean areIn(Mapping request) {
    return !names(sysctls(request)).isEmpty();
  }

  /**
   * A request with them beside their networks. Those of an interface that the container will not
   * have stay, for the engine to refuse.
   */
  static Mapping movedToNetworks(Mapping request) {
    Mapping host = request.within("HostConfig");
    Mapping staying = sysctls(request);
    Mapping endpoints = endpoints(request);
    for (String network : endpoints.names()) {
      Mapping endpoint = endpoints.within(network);
      Mapping options = endpoint.within("DriverOpts");
      List<String> taken = new ArrayList<>();
      for (Matcher name : names(staying)) {
        if (name.group("device").equals(options.text(Endpoints.DEVICE))) {
          String value = staying.text(name.group());
          taken.add(name.group("before") + "IFNAME" + name.group("after") + "=" + value);
          staying = staying.without(name.group());
        }
      }
      if (!taken.isEmpty()) {
        options =
            options.with("com.docker.network.endpoint.sysctls", Tree.of(String.join(",", taken)));
        endpoints = endpoints.with(network, endpoint.with("DriverOpts", options));
      }
    }
    return request
        .with("HostConfig", host.with("Sysctls", staying))
        .with("NetworkingConfig", Tree.of(Map.of("EndpointsConfig", endpoints)));
  }

  /** A container that names none has one, on the network of its mode. */
  private static Mapping endpoints(Mapping request) {
    Mapping named = request.within("NetworkingConfig").within("EndpointsConfig");
    Mapping only = Tree.of(Map.of("DriverOpts", Tree.ofPairs(Map.of(Endpoints.DEVICE, "eth0"))));
    return named.isPresent()
        ? named
        : named.with(request.within("HostConfig").text("NetworkMode"), only);
  }

  private static Mapping sysctls(Mapping request) {
    return request.within("HostConfig").within("Sysctls");
  }

  private static List<Matcher> names(Mapping sysctls) {
    return sysctls.names().stream().map(NAME::matcher).filter(Matcher::matches).toList();
  }
}
