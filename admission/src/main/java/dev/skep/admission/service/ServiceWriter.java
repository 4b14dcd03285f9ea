package dev.skep.admission.service;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.diff.Removals;
import dev.skep.api.Id;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.UpdatePolicy.FailureAction;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.AbandonedVolumes;
import dev.skep.controllers.health.ReleaseSummary;
import dev.skep.controllers.slots.Canaries;
import dev.skep.controllers.slots.DependencyGate;
import dev.skep.controllers.slots.ServiceSlots;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Writes services and their revisions, and determines whether a change starts a rollout. */
public final class ServiceWriter {
  private ServiceWriter() {}

  /**
   * Creates a service and its first revision.
   *
   * @param fields the fields to report to the user
   */
  public static ServiceRevision create(
      ClusterState state, TransactionBuilder tx, ServiceSpec spec, List<FieldChange> fields) {
    Id id = tx.newId(Kind.SERVICE, spec.name());
    ServiceRevision first =
        ServiceRevision.of(tx.newId(Kind.SERVICE_REVISION, spec.name()), id, 1, spec)
            .withCause(tx.cause());
    tx.mutate(new Mutation.Put(first));
    warn(tx, VolumeWarnings.of(id, spec).stream());
    warn(tx, AnonymousVolumeWarnings.ofCreation(state, spec.name()));
    tx.create(Service.create(Metadata.of(id, spec.name(), spec.labels()), first.id()), fields);
    return first;
  }

  /**
   * Creates a new revision with the given spec and updates the service to use it.
   *
   * @param fields the changed fields
   */
  public static ServiceRevision revise(
      ClusterState state,
      TransactionBuilder tx,
      Service service,
      ServiceSpec spec,
      List<FieldChange> fields) {
    return revise(state, tx, service, spec, fields, false);
  }

  /**
   * Creates a new revision with the given spec and updates the service to use it.
   *
   * @param fields the changed fields
   * @param resume whether to start a rollout even if the task template is unchanged
   */
  public static ServiceRevision revise(
      ClusterState state,
      TransactionBuilder tx,
      Service service,
      ServiceSpec spec,
      List<FieldChange> fields,
      boolean resume) {
    ServiceSpec current = state.spec(service.id()).orElseThrow();
    requireReplicasDuringCanary(service, spec);
    boolean replacesTasks = resume || !spec.hasSameTaskConfig(current);
    ServiceRevision next = tx.createRevision(state, service, spec);
    List<String> known = VolumeWarnings.of(service.id(), current);
    warn(tx, VolumeWarnings.of(service.id(), spec).stream().filter(text -> !known.contains(text)));
    if (replacesTasks) {
      warn(tx, AnonymousVolumeWarnings.of(state, service.id(), spec));
    }
    ReplacedFiles.warn(tx, current, spec);
    AbandonedVolumes.ofUpdate(state, service.id(), current, spec)
        .forEach(loss -> tx.warn(AdmissionWarning.of(loss)));
    Service revised =
        replacesTasks || resumesRollout(service, current, spec)
            ? service.startRollout(next)
            : service.updateInPlace(next);
    tx.update(
        service,
        keepsRollbackTarget(state, service, current, spec)
            ? revised.withPreviousRevision(service.previousRevision())
            : revised,
        replacesTasks
            && !spec.isTriggeredJob()
            && (resume || !ReleaseSummary.keepsTasks(state, service, spec)),
        fields);
    tx.reportRemovals(Removals.ofUpdate(state, current, spec));
    return next;
  }

  /** A canary ends with the last replica, so later replicas would run a spec nobody promoted. */
  private static void requireReplicasDuringCanary(Service service, ServiceSpec spec) {
    if (service.hasWatchedUpdate()
        && Objects.requireNonNull(service.update()).hasCanary()
        && spec.canary().isPresent()
        && spec.replicas().orElse(1) == 0) {
      throw Rejection.failedPrecondition(
          "service %s cannot be scaled to zero while it has a canary".formatted(spec.name()),
          "Run 'skep service rollback %1$s' or 'skep service promote %1$s' first."
              .formatted(spec.name()));
    }
  }

  /**
   * Returns whether the change resumes a paused rollout. Changing an update, rollback or rollout
   * setting resumes it. Unlike in Swarm, scaling does not, because resuming would stop another
   * healthy task.
   */
  private static boolean resumesRollout(Service service, ServiceSpec current, ServiceSpec spec) {
    return service.hasPausedUpdate()
        && !(spec.update().equals(current.update())
            && spec.rollback().equals(current.rollback())
            && Objects.equals(spec.rollout(), current.rollout()));
  }

  /**
   * Returns whether the rollback target stays the same after this change. This is the case if the
   * change only forces an update, or if it leaves the task template unchanged while a rollout is
   * incomplete. Otherwise a rollback could return to the spec that caused the rollout to stall.
   * Scaling an autoscaled service also keeps the target, and so does a change that would otherwise
   * roll back automatically to a spec whose update has failed or has not passed its checks. A
   * {@linkplain #isHeldBack held} spec does not become the target.
   */
  private static boolean keepsRollbackTarget(
      ClusterState state, Service service, ServiceSpec current, ServiceSpec spec) {
    ServiceSpec unforced = spec.withForceUpdateOf(current);
    return unforced.equals(current)
        || isAutoscaledCountChange(current, spec)
        || isHeldBack(state, service)
        || (spec.update().onFailure() == FailureAction.ROLLBACK && hasUnprovenSpec(service))
        || (unforced.hasSameTaskConfig(current) && isRolloutIncomplete(state, service));
  }

  /**
   * Returns whether the current spec still waits for its dependencies or for the promotion of its
   * canary. A rollback waits for neither, so it must never return to such a spec.
   */
  static boolean isHeldBack(ClusterState state, Service service) {
    return Canaries.stableRevision(state, service).isPresent() || hasWaitingUpdate(state, service);
  }

  private static boolean hasWaitingUpdate(ClusterState state, Service service) {
    return state
        .serviceRevision(service.revision())
        .filter(current -> !DependencyGate.of(state, service, current).isOpen())
        .isPresent();
  }

  /** A failed rollback does not count, because its previous spec has also failed. */
  private static boolean hasUnprovenSpec(Service service) {
    @Nullable UpdateStatus update = service.update();
    return update != null
        && service.previousRevision() != null
        && (update.state() == UpdateStatus.State.PAUSED
            || update.awaitsRollback()
            || service.hasWatchedUpdate());
  }

  /** Returns whether two specs are autoscaled and differ at most in the number of replicas. */
  public static boolean isAutoscaledCountChange(ServiceSpec before, ServiceSpec after) {
    return after.autoscale() != null && after.withMode(before.mode()).equals(before);
  }

  /** Returns whether a rollout of the current spec is in progress, paused or about to start. */
  static boolean isRolloutIncomplete(ClusterState state, Service service) {
    @Nullable UpdateStatus update = service.update();
    if (update != null) {
      return !update.isCompleted();
    }
    return ServiceSlots.of(state, service.id()).stream()
        .anyMatch(
            slots -> slots.inUse().stream().anyMatch(slot -> slot.isOutdated(slots.attempts())));
  }

  private static void warn(TransactionBuilder tx, Stream<String> messages) {
    messages.forEach(
        message -> tx.warn(new AdmissionWarning(ChangeRisk.VOLUME_USAGE, message, false)));
  }
}
