package dev.skep.admission.service;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.state.ClusterState;
import dev.skep.api.validation.rules.PortClaims;
import dev.skep.api.value.Protocol;
import java.util.Comparator;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Detects published port conflicts between services. The messages follow Docker Swarm. */
final class PortRules {
  private final PortClaims<Id> claims = new PortClaims<>();

  /**
   * Creates a checker for a set of services.
   *
   * @param services the desired specs of all services, by service ID
   */
  PortRules(SortedMap<Id, ServiceSpec> services) {
    services.forEach(claims::add);
  }

  /**
   * Rejects a service that publishes a port that another service uses. The message names the first
   * conflicting service.
   */
  void check(Id service) {
    claims
        .findConflicts(service)
        .map(PortClaims.Conflict::other)
        .min(Comparator.comparing(PortClaims.Claim::service))
        .ifPresent(holder -> {
          throw Rejection.invalid(
              "port '%s' is already in use by service '%s' (%s) %s"
                  .formatted(
                      holder.port().published(),
                      holder.spec().name(),
                      holder.service(),
                      holder.port().mode() == PublishMode.INGRESS
                          ? "as an ingress port"
                          : "as a host-published port"));
        });
  }

  /**
   * Returns the TCP ports on which a manager listens, or on which a worker would listen after a
   * promotion.
   */
  static Set<String> managerPorts(ClusterState state) {
    return state
        .nodes()
        .flatMap(node -> Stream.of(node.manager(), node.standby()))
        .filter(Objects::nonNull)
        .flatMap(manager -> Stream.of(manager.apiAddress(), manager.raftAddress()))
        .map(address -> address.substring(address.lastIndexOf(':') + 1))
        .collect(Collectors.toSet());
  }

  /**
   * Rejects a service that publishes a port that the cluster itself needs. A service on a manager's
   * port would take that port during the manager's next restart.
   *
   * @param managerPorts the result of {@link #managerPorts}
   */
  static void checkReservedPorts(
      Cluster.Spec settings, Set<String> managerPorts, ServiceSpec spec) {
    for (PublishedPort port : spec.endpoint().ports()) {
      if (port.protocol() == Protocol.TCP
          && port.published() != 0
          && managerPorts.contains(String.valueOf(port.published()))) {
        throw Rejection.invalid(
            ("service %s cannot publish port %s/tcp, because the managers listen on it; publish a"
                    + " different port")
                .formatted(spec.name(), port.published()));
      }
      if (settings.isTunnelPort(port.protocol(), port.published())) {
        throw Rejection.invalid(
            ("service %s cannot publish port %s/udp, because the nodes use UDP ports %s and %s for"
                    + " overlay network traffic; publish a different port")
                .formatted(
                    spec.name(),
                    port.published(),
                    settings.dataPathPort(),
                    settings.encryptionPort()));
      }
    }
  }
}
