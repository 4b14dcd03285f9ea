package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.LoopbackPorts;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Requires force for a change of a stack that opens a loopback port to other hosts as a side
 * effect. The address cannot be kept instead, because the stack's stored manifest would lack it.
 */
public final class OpenedPortWarnings {
  private OpenedPortWarnings() {}

  /**
   * Returns the request with a warning for each loopback port that it opens.
   *
   * @param remedy how to make the change and keep the address, as a phrase in the imperative
   */
  public static AdmittedRequest addTo(ClusterState state, AdmittedRequest admitted, String remedy) {
    List<AdmissionWarning> warnings = new ArrayList<>(admitted.warnings());
    for (Mutation mutation : admitted.transaction().mutations()) {
      if (mutation instanceof Mutation.Put(ServiceRevision next)) {
        List<PublishedPort> ports = next.spec().endpoint().ports();
        LoopbackPorts.opened(currentPorts(state, next), ports).stream()
            .map(port ->
                ("service %s would accept connections from other hosts on container port %d/%s,"
                        + " which is now published only on %s; to keep it private, %s")
                    .formatted(
                        next.spec().name(),
                        port.target(),
                        port.protocol().wireName(),
                        port.hostIp(),
                        remedy))
            .forEach(message ->
                warnings.add(new AdmissionWarning(ChangeRisk.PORT_OPENED, message, true)));
      }
    }
    return admitted.withWarnings(warnings);
  }

  /** Includes the ports that the service takes over within its stack, as after a rename. */
  private static List<PublishedPort> currentPorts(ClusterState state, ServiceRevision next) {
    Set<Integer> numbers =
        next.spec().endpoint().ports().stream()
            .map(PublishedPort::published)
            .filter(number -> number != 0)
            .collect(Collectors.toSet());
    Stream<ServiceSpec> others =
        numbers.isEmpty()
            ? Stream.empty()
            : StackServices.of(state, Stack.nameIn(next.spec().labels())).stream()
                .filter(service -> !service.id().equals(next.service()))
                .flatMap(service -> state.spec(service.id()).stream());
    return Stream.concat(
            state.spec(next.service()).stream().flatMap(spec -> spec.endpoint().ports().stream()),
            others
                .flatMap(spec -> spec.endpoint().ports().stream())
                .filter(port -> !port.hostIp().isEmpty() && numbers.contains(port.published())))
        .toList();
  }
}
