package dev.skep.controllers.health;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.SpecChange;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.OneTimeWork;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.slots.DependencyGate;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An image that the latest revision of a stack requested for a service, and that the service's
 * rollback has replaced. The other services and jobs of the stack keep it.
 */
record RolledBackImage(ClusterState state, Stack stack, Service service, String image) {
  /** Returns the image that a service has rolled back, or empty if there is none. */
  static Optional<RolledBackImage> of(ClusterState state, Service service) {
    if (!service.wasRolledBack()) {
      return Optional.empty();
    }
    ServiceSpec restored = state.spec(service.id()).orElseThrow();
    return stackOf(state, restored)
        .flatMap(stack ->
            stack
                .current()
                .map(latest -> latest.services().get(restored.name()))
                .flatMap(state::serviceRevision)
                .filter(requested -> !wasUpdatedAfter(service, requested))
                .map(requested -> imageOf(requested.spec()))
                .filter(image -> !image.equals(imageOf(restored)))
                .map(image -> new RolledBackImage(state, stack, service, image)));
  }

  /** A rollback of a later manual update is not a failure of the requested image. */
  private static boolean wasUpdatedAfter(Service service, ServiceRevision requested) {
    return service.changes().stream()
        .filter(change -> change.revision() > requested.number() && change.replacesTasks())
        .filter(SpecChange::afterConvergence)
        .map(SpecChange::cause)
        .anyMatch(cause -> !cause.failure() && !ServiceRevision.Cause.isManualRollback(cause));
  }

  /** Returns the image of a spec if a service of its stack has rolled it back. */
  static Optional<RolledBackImage> usedBy(ClusterState state, ServiceSpec spec) {
    return state
        .rolledBackServices(Stack.nameIn(spec.labels()))
        .sorted(Comparator.comparing(other -> other.meta().name()))
        .flatMap(other -> of(state, other).stream())
        .filter(it -> it.image.equals(imageOf(spec)))
        .findFirst();
  }

  private static Optional<Stack> stackOf(ClusterState state, ServiceSpec spec) {
    return state.stackByName(Stack.nameIn(spec.labels()));
  }

  private Stream<Service> members() {
    return stack.current().stream()
        .flatMap(latest -> latest.services().keySet().stream().sorted())
        .flatMap(name -> state.serviceByName(name).stream());
  }

  private static String imageOf(ServiceSpec spec) {
    return spec.task().container().image();
  }

  /** Returns the condition of a triggered job that has the image. */
  HealthView condition() {
    return HealthView.degraded(
        HealthReason.IMAGE_ROLLED_BACK,
        "its runs use the image that service %s has rolled back; %s"
            .formatted(service.meta().name(), advice()),
        revisionOf(service).meta().createdAt());
  }

  /** Returns a warning that names the services and jobs that run the image, if there are any. */
  Optional<String> warning() {
    List<String> users = members().filter(this::runsImage).map(it -> it.meta().name()).toList();
    return Optional.of(
            "the rolled-back image remains in %s; %s".formatted(String.join(", ", users), advice()))
        .filter(_ -> !users.isEmpty());
  }

  /** A migration has already run, and a service that awaits a dependency does not start. */
  private boolean runsImage(Service other) {
    ServiceRevision revision = revisionOf(other);
    return imageOf(revision.spec()).equals(image)
        && (revision.spec().isTriggeredJob() || !OneTimeWork.isPerformedBy(state, other.id()))
        && DependencyGate.of(state, other, revision).isOpen();
  }

  private ServiceRevision revisionOf(Service member) {
    return state.serviceRevision(member.revision()).orElseThrow();
  }

  private String advice() {
    return state.gitSourceOf(stack).isPresent()
        ? "push a fix, or revert the commit"
        : "deploy a fix, or run 'skep stack rollback %s'".formatted(stack.meta().name());
  }
}
