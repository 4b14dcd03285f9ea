package dev.skep.api.wire.agent;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.Route;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.PasswordFile;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The routes that a node's proxy serves. It is derived entirely from the cluster state. The
 * addresses of the tasks are part of the node's {@link NodeNetworks}.
 *
 * @param httpsPort the published HTTPS port, to which HTTP requests are redirected
 * @param trustedProxies the IP addresses and CIDR ranges whose forwarding headers are trusted
 * @param proxyProtocol the IP addresses and CIDR ranges that send a PROXY protocol header
 * @param accessLog whether the proxy logs each request
 * @param acmeThumbprint the thumbprint of the ACME account key, or empty if there is none yet
 * @param hosts the routed hosts, sorted by name
 * @param persistent whether the node stores the configuration and its keys on disk
 */
@Withers
public record ProxyConfig(
    int httpsPort,
    List<String> trustedProxies,
    List<String> proxyProtocol,
    boolean accessLog,
    String acmeThumbprint,
    List<VirtualHost> hosts,
    boolean persistent)
    implements ProxyConfigBuilder.With {

  public ProxyConfig {
    trustedProxies = List.copyOf(trustedProxies);
    proxyProtocol = List.copyOf(proxyProtocol);
    hosts = List.copyOf(hosts);
  }

  /** Returns the digests of the certificates and maintenance pages, which are sent separately. */
  public Set<String> fileDigests() {
    Stream<String> pages =
        hosts.stream()
            .flatMap(host -> host.routes().stream())
            .flatMap(entry -> Stream.ofNullable(entry.route().maintenancePage()))
            .map(FileReference::digest);
    return Stream.concat(hosts.stream().map(VirtualHost::certificate), pages)
        .collect(Collectors.toSet());
  }

  /**
   * A routed host.
   *
   * @param issuer the origin of the host's certificate
   * @param certificate the digest of the PEM file with the host's certificate chain and key, in
   *     hexadecimal, or empty if the host has none
   * @param routes the host's routes, sorted by path
   * @param suspension the host's suspension, or null if it has none
   */
  public record VirtualHost(
      String name,
      Route.Issuer issuer,
      String certificate,
      List<ProxyRoute> routes,
      @Nullable Suspension suspension) {

    public VirtualHost {
      routes = List.copyOf(routes);
    }

    /** Creates a host that is not suspended. */
    public VirtualHost(
        String name, Route.Issuer issuer, String certificate, List<ProxyRoute> routes) {
      this(name, issuer, certificate, routes, null);
    }
  }

  /**
   * The suspension of a host.
   *
   * @param version a positive number that changes with each change of the host's suspension
   * @param allow the IP addresses and CIDR ranges of the clients that still reach the tasks
   */
  public record Suspension(long version, List<String> allow) {
    public Suspension {
      allow = Immutable.list(allow);
    }
  }

  /**
   * A route and its service.
   *
   * @param users the users of a route with basic authentication. If there are none because the
   *     secret is invalid, the route rejects all requests.
   * @param checksUpdates whether the service's updates compare error rates
   * @param earlierPorts the ports of the tasks that an update of the route's port has yet to
   *     replace
   */
  public record ProxyRoute(
      Id service,
      String serviceName,
      Route route,
      PasswordFile users,
      boolean checksUpdates,
      List<TaskPort> earlierPorts) {
    public ProxyRoute {
      earlierPorts = Immutable.list(earlierPorts);
    }

    /** Creates the route of a service whose updates do not compare error rates. */
    public ProxyRoute(Id service, String serviceName, Route route, PasswordFile users) {
      this(service, serviceName, route, users, false, List.of());
    }
  }

  /** The port on which one task serves a route. */
  public record TaskPort(Id task, int port) {}
}
