package dev.skep.controllers.ingress;

import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Ingress;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.RouteSuspension;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Creates the proxy service when the cluster {@linkplain ClusterState#needsProxy needs it}, keeps
 * its spec in sync with the {@link Ingress}, and removes it afterward. The other controllers treat
 * it like any global service.
 */
public final class ProxyController implements Controller<String, ProxyController.View> {

  /**
   * The proxy service, which needs a change.
   *
   * @param current the service's current spec, or empty if the service does not exist
   * @param desired the spec that the service must have, or empty if it must not exist
   * @param seed the value from which new IDs are derived, which differs for each state
   */
  public record View(
      Optional<Service> service,
      Optional<ServiceSpec> current,
      Optional<ServiceSpec> desired,
      Id seed) {}

  @Override
  public Stream<String> allKeys(ClusterState state, Observations observations) {
    return Stream.of(ProxyService.NAME);
  }

  @Override
  public Set<String> affectedKeys(Change change, ClusterState state) {
    boolean relevant =
        switch (change) {
          case Change.Updated(Service before, Service after) ->
              before.meta().version() != after.meta().version();
          default ->
              change.resource() instanceof Service
                  || change.resource() instanceof Ingress
                  || change.resource() instanceof RouteSuspension;
        };
    return relevant ? Set.of(ProxyService.NAME) : Set.of();
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, String key) {
    Optional<Service> service = state.serviceByName(key);
    Optional<ServiceSpec> current = service.flatMap(found -> state.spec(found.id()));
    Optional<ServiceSpec> desired =
        state.needsProxy() ? Optional.of(desired(state, current)) : Optional.empty();
    // Admission rejects port conflicts, but concurrent requests and rollbacks can still cause one.
    if (desired.equals(current) || desired.filter(spec -> hasPortInUse(state, spec)).isPresent()) {
      return Optional.empty();
    }
    Id cluster = state.cluster().map(Cluster::id).orElse(new Id(0, 0));
    Id seed = Id.derive(cluster, key + "/" + state.term() + "/" + state.revision().value());
    return Optional.of(new View(service, current, desired, seed));
  }

  /** Keeps the counter of forced updates, which is the only field that users may change. */
  private static ServiceSpec desired(ClusterState state, Optional<ServiceSpec> current) {
    ServiceSpec spec = ProxyService.spec(state.ingress());
    long forced = current.map(found -> found.task().forceUpdate()).orElse(0L);
    return spec.withTask(spec.task().withForceUpdate(forced));
  }

  private static boolean hasPortInUse(ClusterState state, ServiceSpec spec) {
    Optional<Id> self = state.idByName(Kind.SERVICE, spec.name());
    return spec.endpoint().ports().stream()
        .map(port -> state.ingressPortOwner(port.protocol(), port.published()))
        .anyMatch(owner -> owner.isPresent() && !owner.equals(self));
  }

  @Override
  public Plan plan(View view, Instant now) {
    if (view.service().isEmpty()) {
      return create(view.desired().orElseThrow(), view.seed());
    }
    Service service = view.service().get();
    return Plan.of(
        List.of(Precondition.unchanged(service)),
        view.desired()
            .map(spec -> update(service, view.current().orElseThrow(), spec, view.seed()))
            .orElseGet(() ->
                List.of(
                    new Mutation.Put(service.markRemoving()),
                    event(
                        service,
                        EventReason.SERVICE_REMOVED,
                        "removed, because no route or Ingress is left"))));
  }

  private Plan create(ServiceSpec spec, Id seed) {
    Id id = Id.derive(seed, "service");
    ServiceRevision revision = revision(seed, id, 1, spec, "proxy needed");
    Service service = Service.create(Metadata.of(id, spec.name(), spec.labels()), revision.id());
    return Plan.of(
        List.of(Precondition.absent(Kind.SERVICE, id)),
        List.of(
            new Mutation.Put(revision),
            new Mutation.Put(service),
            event(
                service,
                EventReason.SERVICE_CREATED,
                "created with image " + spec.task().container().image())));
  }

  private List<Mutation> update(Service service, ServiceSpec current, ServiceSpec spec, Id seed) {
    ServiceRevision next =
        revision(seed, service.id(), service.number() + 1, spec, "settings changed");
    Service updated =
        spec.hasSameTaskConfig(current) ? service.updateInPlace(next) : service.startRollout(next);
    return List.of(
        new Mutation.Put(next),
        // The settings are the only source of the spec, so the service has no rollback target.
        new Mutation.Put(updated.withPreviousRevision(null)),
        event(service, EventReason.SERVICE_UPDATED, "updated to match the ingress settings"));
  }

  private ServiceRevision revision(
      Id seed, Id service, long number, ServiceSpec spec, String cause) {
    return ServiceRevision.of(Id.derive(seed, "revision"), service, number, spec)
        .withCause(ServiceRevision.Cause.request(eventSource(), cause));
  }
}
