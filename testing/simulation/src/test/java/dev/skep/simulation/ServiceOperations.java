package dev.skep.simulation;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.service.ServiceEdit;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.PreviousSpec;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Generates the operations that simulated operators perform on individual services. */
final class ServiceOperations {
  private final SimWorld world;
  private final SpecGenerator generator;

  ServiceOperations(SimWorld world, SpecGenerator generator) {
    this.world = world;
    this.generator = generator;
  }

  List<WeightedOperation> weightedOperations() {
    return List.of(
        new WeightedOperation(22, () -> anyService().map(this::scale)),
        new WeightedOperation(4, () -> generator.standaloneService().map(this::create)),
        new WeightedOperation(8, () -> anyService().map(this::update)),
        new WeightedOperation(6, this::repeatUpdate),
        new WeightedOperation(6, () -> anyService().map(this::updateAndScale)),
        new WeightedOperation(6, () -> anyOf(ServiceOperations::isUpdating).map(this::scale)),
        new WeightedOperation(4, () -> anyOf(ServiceOperations::isUpdating).map(this::rollBack)),
        new WeightedOperation(6, () -> anyService().map(this::rollBack)),
        new WeightedOperation(5, () -> anyService().map(this::remove)));
  }

  /** Returns the name of a random service that is not being removed. */
  private Optional<String> anyService() {
    return anyOf(service -> true);
  }

  /** Returns whether the service has an update that is in progress or paused. */
  private static boolean isUpdating(Service service) {
    @Nullable UpdateStatus update = service.update();
    return update != null && (update.isInProgress() || update.isPaused());
  }

  private Optional<String> anyOf(Predicate<Service> condition) {
    List<Service> candidates =
        world
            .consensus()
            .state()
            .services()
            .filter(service -> !service.isRemoving() && !RouteInvariant.isProxy(service))
            .filter(condition)
            .sorted(Comparator.comparing(Service::id))
            .toList();
    return candidates.isEmpty()
        ? Optional.empty()
        : Optional.of(world.random().pick(candidates).meta().name());
  }

  private Operation scale(String service) {
    return scale(service, generator.replicas());
  }

  static Operation scale(String service, long replicas) {
    return Operation.of(
        "scale " + service + "=" + replicas,
        (state, request) -> ServiceAdmission.scale(state, request, service, replicas),
        expected ->
            expected.computeIfPresent(
                OperationInvariant.service(service),
                (key, spec) ->
                    spec.replaceFirst(
                            "Replicated\\[[^]]*]", new Mode.Replicated(replicas).toString())
                        .replaceFirst("totalCompletions=\\d+", "totalCompletions=" + replicas)));
  }

  Operation create(ServiceSpec spec) {
    return Operation.of(
        "create service " + spec.name(),
        (state, request) -> ServiceAdmission.create(state, request, spec),
        expected ->
            expected.put(OperationInvariant.service(spec.name()), OperationInvariant.of(spec)));
  }

  /**
   * Returns an operation that changes one setting in the spec that is current at admission time.
   */
  private Operation update(String service) {
    return update(service, generator.edit());
  }

  /**
   * Returns an operation that scales a service immediately after changing its image, so that the
   * second request races with the first steps of the rolling update.
   */
  private Operation updateAndScale(String service) {
    return update(service, generator.imageEdit())
        .followedBy(transaction -> Optional.of(scale(service)));
  }

  /**
   * Returns an operation that repeats an earlier edit, preferring services that were rolled back.
   */
  private Optional<Operation> repeatUpdate() {
    return anyOf(ServiceOperations::wasRolledBack)
        .filter(service -> world.random().withProbability(0.7))
        .or(this::anyService)
        .flatMap(
            service -> generator.recent().lastEdit(service).map(edit -> update(service, edit)));
  }

  /** Returns whether the service's last update was rolled back, automatically or manually. */
  static boolean wasRolledBack(Service service) {
    @Nullable UpdateStatus update = service.update();
    return update != null && update.isRollback();
  }

  Operation update(String service, ServiceEdit edit) {
    generator.recent().recordEdit(service, edit);
    return Operation.stateDependent(
        "update service " + service,
        (state, request) -> ServiceAdmission.update(state, request, service, edit),
        (state, expected) -> {
          Service found = ObjectLookup.service(state, service);
          ServiceSpec current = state.spec(found.id()).orElseThrow();
          expected.put(
              OperationInvariant.service(service), OperationInvariant.of(edit.applyTo(current)));
        });
  }

  Operation rollBack(String service) {
    return Operation.stateDependent(
        "roll back " + service,
        (state, request) -> ServiceAdmission.rollback(state, request, service),
        (state, expected) ->
            expected.put(
                OperationInvariant.service(service),
                OperationInvariant.of(previousSpec(state, service))));
  }

  private static ServiceSpec previousSpec(ClusterState state, String service) {
    return PreviousSpec.of(state, ObjectLookup.service(state, service)).orElseThrow();
  }

  Operation remove(String service) {
    return Operation.of(
        "remove service " + service,
        (state, request) -> ServiceAdmission.remove(state, request, service),
        expected -> expected.remove(OperationInvariant.service(service)));
  }
}
