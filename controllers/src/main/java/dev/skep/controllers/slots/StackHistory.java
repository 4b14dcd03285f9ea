package dev.skep.controllers.slots;

import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The revisions of a service's stack, which show which specs belong together and which have run.
 *
 * @param revisions the stack revisions, oldest first; empty if the service has no stack
 */
public record StackHistory(ClusterState state, List<Stack.Revision> revisions) {

  static StackHistory of(ClusterState state, ServiceSpec spec) {
    return new StackHistory(
        state,
        state.stackByName(Stack.nameIn(spec.labels())).map(Stack::revisions).orElse(List.of()));
  }

  /**
   * Returns whether a dependency was rolled back from the spec that was applied together with a new
   * spec of its dependent. That new spec was never meant to run with the restored one.
   */
  boolean isRolledBackUnder(Service dependency, ServiceSpec dependent) {
    if (!mayHoldDependents(dependency) || revisions.isEmpty()) {
      return false;
    }
    ServiceSpec restored = state.spec(dependency.id()).orElseThrow();
    Stack.Revision latest = revisions.getLast();
    return latest.services().containsKey(restored.name())
        && contains(latest, dependent)
        && !hasConvergedWith(dependent)
        && (keepsEarlierDigest(dependency, dependent)
            || (isRestored(dependency)
                && revisions.stream()
                    .noneMatch(
                        applied -> requests(applied, dependent) && contains(applied, restored))));
  }

  /** Returns false if {@link #isRolledBackUnder} is false for every dependent of a service. */
  boolean mayHoldDependents(Service service) {
    return isRestored(service) || !service.tagStatus().rolledBack().isEmpty();
  }

  /**
   * Returns whether a spec was first applied together with a digest that its dependency has rolled
   * back, and the dependency still has a digest from before that. An apply keeps that digest by
   * itself, which does not mean that the user accepts it.
   */
  private boolean keepsEarlierDigest(Service dependency, ServiceSpec dependent) {
    ServiceSpec current = state.spec(dependency.id()).orElseThrow();
    List<Stack.Revision> earlier =
        revisions.stream().takeWhile(it -> !requests(it, dependent)).toList();
    return current.followsTag()
        && specIn(revisions.get(earlier.size()), current.name())
            .filter(awaited -> dependency.tagStatus().wasRolledBack(awaited.image().digest()))
            .isPresent()
        && earlier.stream()
            .flatMap(applied -> specIn(applied, current.name()).stream())
            .anyMatch(spec -> spec.image().equals(current.image()));
  }

  /** Returns whether a service is being rolled back, or has been and was not applied since. */
  private boolean isRestored(Service service) {
    return (service.update() != null && service.update().isRollback()) || hasGoneBack(service);
  }

  /** A later change, such as scaling or a restart, ends the status of a rollback. */
  private boolean hasGoneBack(Service service) {
    return service.wasRolledBack()
        || wasLatestApplyRolledBack(service)
        || isOnlyInEarlierRevisions(state.spec(service.id()).orElseThrow());
  }

  /** Returns the revision of a service that the latest revision of its stack requested. */
  Optional<ServiceRevision> latestApplied(Service service) {
    return revisions.reversed().stream()
        .findFirst()
        .map(latest -> latest.services().get(service.meta().name()))
        .flatMap(state::serviceRevision)
        .filter(applied -> applied.service().equals(service.id()));
  }

  /** Only an apply is the fix. A direct change may merely help to diagnose the failure. */
  private boolean wasLatestApplyRolledBack(Service service) {
    return latestApplied(service)
        .filter(applied -> !ServiceRevision.Cause.isImageUpdate(applied.cause()))
        .filter(applied ->
            // The stack keeps a failure for longer than the service keeps its changes.
            service.mayHaveDroppedRolloutOf(applied.number())
                ? revisions.getLast().status().outcome().isFailure()
                : service.wasRolledBackFrom(applied.number()))
        .isPresent();
  }

  /** Recognizes a restored task template when the service no longer records its rollback. */
  private boolean isOnlyInEarlierRevisions(ServiceSpec spec) {
    return !revisions.isEmpty()
        && revisions.getLast().services().containsKey(spec.name())
        && !contains(revisions.getLast(), spec)
        && revisions.stream().anyMatch(applied -> contains(applied, spec));
  }

  /**
   * Returns whether a rollback has left a service with another task template than the latest apply
   * of its stack requested. The files of a service that follows its tag request no specific digest.
   */
  public static boolean isRolledBackFromFiles(ClusterState state, Service service) {
    String digest = state.spec(service.id()).orElseThrow().image().digest();
    return isRolledBackFrom(
        state,
        service,
        requested ->
            requested.spec().followsTag() || ServiceRevision.Cause.isImageUpdate(requested.cause())
                ? requested.spec().withImageDigest(digest)
                : requested.spec());
  }

  /** Like {@link #isRolledBackFromFiles}, but the rollback of a followed tag also counts. */
  static boolean isRolledBack(ClusterState state, Service service) {
    return isRolledBackFrom(state, service, ServiceRevision::spec);
  }

  private static boolean isRolledBackFrom(
      ClusterState state, Service service, Function<ServiceRevision, ServiceSpec> wanted) {
    ServiceSpec restored = state.spec(service.id()).orElseThrow();
    if (!of(state, restored).hasGoneBack(service)) {
      return false;
    }
    return state
        .stackByName(Stack.nameIn(restored.labels()))
        .flatMap(Stack::current)
        .map(latest -> latest.services().get(restored.name()))
        .flatMap(state::serviceRevision)
        .map(wanted)
        .map(requested -> !requested.withForceUpdateOf(restored).hasSameTaskConfig(restored))
        // A stack that the Docker API has deployed has no revisions.
        .orElse(service.lastRolloutCause().filter(ServiceRevision.Cause::failure).isPresent());
  }

  /** Returns the revisions that include a service, and not an earlier one with the same name. */
  StackHistory limitedTo(Service service) {
    return new StackHistory(
        state,
        revisions.stream()
            .filter(applied ->
                Optional.ofNullable(applied.services().get(service.meta().name()))
                    .flatMap(state::serviceRevision)
                    .filter(revision -> revision.service().equals(service.id()))
                    .isPresent())
            .toList());
  }

  /** Returns whether the stack has converged with the task template of a spec. */
  boolean hasConvergedWith(ServiceSpec spec) {
    return revisions.stream()
        .filter(Stack.Revision::hasConverged)
        .anyMatch(
            applied -> contains(applied, spec) && !applied.alreadyDegraded().contains(spec.name()));
  }

  /** Returns whether a stack revision has the task template of a spec, ignoring forced updates. */
  private boolean contains(Stack.Revision applied, ServiceSpec spec) {
    return specIn(applied, spec.name())
        .filter(other -> other.withForceUpdateOf(spec).hasSameTaskConfig(spec))
        .isPresent();
  }

  /**
   * Returns whether a stack revision contains a spec, unless it is an earlier, rolled-back attempt.
   */
  private boolean requests(Stack.Revision applied, ServiceSpec spec) {
    return contains(applied, spec)
        && Optional.ofNullable(applied.services().get(spec.name()))
            .filter(_ -> applied.number() < revisions.getLast().number())
            .flatMap(state::serviceRevision)
            .flatMap(requested ->
                state
                    .service(requested.service())
                    .filter(it -> it.wasRolledBackFrom(requested.number())))
            .isEmpty();
  }

  private Optional<ServiceSpec> specIn(Stack.Revision applied, String service) {
    return Optional.ofNullable(applied.services().get(service))
        .flatMap(state::serviceRevision)
        .map(ServiceRevision::spec);
  }
}
