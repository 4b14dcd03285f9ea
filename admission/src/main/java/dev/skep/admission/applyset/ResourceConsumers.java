package dev.skep.admission.applyset;

import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.ResourceReferences;
import dev.skep.api.value.Kind;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Determines what uses a network, secret or config after a transaction is committed. */
final class ResourceConsumers {
  private ResourceConsumers() {}

  /**
   * Returns the resource references that will exist after the transaction commits. Task references
   * are taken from the current state, because admission does not terminate tasks.
   */
  static ResourceReferences after(ClusterState state, TransactionBuilder tx) {
    Map<Id, Resource> written = new HashMap<>();
    tx.written().forEach(resource -> written.put(resource.id(), resource));
    return new ResourceReferences(
        () ->
            Stream.concat(
                state.resources(Kind.SERVICE_REVISION).map(ServiceRevision.class::cast),
                ofType(ServiceRevision.class, written.values().stream())),
        id ->
            ofType(Service.class, Stream.ofNullable(written.get(id)))
                .findFirst()
                .or(() -> state.service(id)),
        state::tasksOfService,
        () -> tx.backupsAfter(state),
        () -> tx.floatingAddressesAfter(state),
        () -> tx.ingressAfter(state),
        () -> tx.settingsAfter(state));
  }

  private static <T extends Resource> Stream<T> ofType(Class<T> type, Stream<Resource> resources) {
    return resources.filter(type::isInstance).map(type::cast);
  }
}
