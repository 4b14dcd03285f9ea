package dev.skep.agent.proxy;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.Route;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.PasswordFile;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.ProxyConfig;
import dev.skep.api.wire.agent.ProxyConfig.ProxyRoute;
import dev.skep.api.wire.agent.ProxyConfig.VirtualHost;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** One routed service on an ingress network that uses loopback addresses. */
final class ProxyFixtures {
  static final Id SERVICE = new Id(0, 100);
  static final String SUBNET = "127.200.0.0/24";
  static final String GATEWAY = "127.200.0.1";

  /** The hash of the password {@code secret}. */
  static final String HASH = "$5$test$WWrwa4obi8ax3SJ0b/3aylCurOaJAsIBh2K09KObHWA";

  private ProxyFixtures() {}

  static Id task(int number) {
    return new Id(0, number);
  }

  static String address(int task) {
    return "127.200.0." + (10 + task);
  }

  /** Returns the network with tasks 1, 2 and so on in the given states. */
  static Overlay ingress(Backend.State... states) {
    List<Backend> tasks =
        IntStream.rangeClosed(1, states.length)
            .mapToObj(i ->
                new Backend(task(i), "web." + i, "", Ipv4.parse(address(i)), states[i - 1], ""))
            .toList();
    return new Overlay(
        new Id(0, 200),
        Network.INGRESS,
        4096,
        List.of(new Network.Subnet(Cidr.parse(SUBNET), Ipv4.parse(GATEWAY), null)),
        Ipv4.parse("127.200.0.2"),
        false,
        null,
        0,
        List.of(),
        List.of(new NodeNetworks.Service(SERVICE, "web", List.of(), null, List.of(), tasks)),
        false,
        List.of());
  }

  static ProxyRoute entry(Route route) {
    return new ProxyRoute(SERVICE, "web", route, PasswordFile.EMPTY);
  }

  static ProxyRoute withUser(Route route, String name, String hash) {
    return new ProxyRoute(
        SERVICE,
        "web",
        route.withBasicAuth(Route.secret("users")),
        new PasswordFile(Map.of(name, hash)));
  }

  static VirtualHost host(String certificate, ProxyRoute... routes) {
    Route first = routes[0].route();
    return new VirtualHost(first.host(), first.issuer(), certificate, List.of(routes));
  }

  static ProxyConfig config(VirtualHost... hosts) {
    return new ProxyConfig(443, List.of(), List.of(), false, "", List.of(hosts), false);
  }
}
