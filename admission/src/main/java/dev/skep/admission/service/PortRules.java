package dev.skep.admission.service;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.validation.rules.PortClaims;
import java.util.Comparator;
import java.util.SortedMap;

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
}
