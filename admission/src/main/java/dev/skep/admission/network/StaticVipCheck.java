package dev.skep.admission.network;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** Validates the static virtual IPs that users specify for services. */
final class StaticVipCheck {
  private final ClusterState state;
  private final TransactionBuilder tx;
  private final SortedMap<Id, ServiceSpec> services;

  private StaticVipCheck(ClusterState state, TransactionBuilder tx) {
    this.state = state;
    this.tx = tx;
    services = tx.servicesAfter(state);
  }

  /**
   * Rejects the transaction if any static virtual IP cannot be assigned. Only the first problem is
   * reported.
   */
  static void check(ClusterState state, TransactionBuilder tx) {
    List<ServiceRevision> withStaticVip =
        tx.written(ServiceRevision.class)
            .filter(revision ->
                revision.spec().task().networks().stream()
                    .anyMatch(candidate -> candidate.address() != null))
            .toList();
    if (!withStaticVip.isEmpty()) {
      withStaticVip.forEach(new StaticVipCheck(state, tx)::check);
    }
  }

  private void check(ServiceRevision revision) {
    for (NetworkAttachment attachment : revision.spec().task().networks()) {
      @Nullable Ipv4 address = attachment.address();
      @Nullable String problem =
          address == null ? null : problem(revision, attachment.network(), address);
      if (problem != null) {
        throw Rejection.invalid(
            "service %s: networks.%s.ipv4_address: %s"
                .formatted(revision.spec().name(), attachment.network(), problem));
      }
    }
  }

  private @Nullable String problem(ServiceRevision revision, String network, Ipv4 address) {
    if (revision.spec().endpoint().mode() == ServiceSpec.Endpoint.ResolutionMode.DNSRR) {
      return "this option sets the service's virtual IP, but a service with endpoint_mode dnsrr has"
          + " none; remove one of the two options";
    }
    Optional<Network> found = tx.find(state, Kind.NETWORK, network).map(Network.class::cast);
    List<Cidr> blocks =
        found
            .filter(candidate -> !candidate.spec().subnets().isEmpty())
            .map(Network::cidrs)
            .orElse(List.of());
    if (blocks.isEmpty()) {
      return "a static address requires a fixed subnet; set ipam.config.subnet on the network or"
          + " remove the address";
    }
    boolean assignable =
        blocks.stream()
            .map(found.orElseThrow().spec()::subnetFor)
            .anyMatch(s -> s.isAllocatable(address));
    if (!assignable) {
      return ("%s is not an assignable address: it must be in %s and must not be the first, last or"
              + " gateway address")
          .formatted(address, String.join(", ", blocks.stream().map(Cidr::toString).toList()));
    }
    return services.entrySet().stream()
        .filter(other -> !other.getKey().equals(revision.service()))
        .filter(other -> usesAddress(other.getKey(), other.getValue(), network, address))
        .map(other -> address + " is already used by service " + other.getValue().name())
        .findFirst()
        .map(conflict -> conflict + "; choose a different address")
        .orElse(null);
  }

  private boolean usesAddress(Id service, ServiceSpec spec, String network, Ipv4 address) {
    return spec.staticVip(network)
        .or(() ->
            state.service(service).flatMap(found -> found.allocatedEndpoint().findAddress(network)))
        .filter(address::equals)
        .isPresent();
  }
}
