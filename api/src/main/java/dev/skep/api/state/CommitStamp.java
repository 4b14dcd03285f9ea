package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.BackupSpec;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceEndpoint;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.SpecChange;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.Verification;
import dev.skep.api.model.Volume;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Fills in the commit-time fields of a resource that is being stored. It assigns the version and
 * timestamps, and preserves existing fields that a request cannot change, such as the status.
 *
 * @param revision the revision of the commit
 * @param time the commit time
 * @param revisions looks up service revisions; it must find every revision that the resource refers
 *     to
 * @param converged tests whether a service had converged before the commit
 */
record CommitStamp(
    Revision revision,
    Instant time,
    Function<Id, ServiceRevision> revisions,
    Predicate<Service> converged) {

  /** Returns the resource as it will be stored. */
  Resource apply(Resource requested, Optional<Resource> existing) {
    Instant created = existing.map(r -> r.meta().createdAt()).orElse(time);
    Metadata meta = requested.meta().committed(revision.value(), created, time);
    return switch (requested.with(meta)) {
      case Node node when existing.isPresent() -> node(node, (Node) existing.get());
      case Task task -> initialize(task);
      case Cluster cluster ->
          cluster
              .withLastAllocation(
                  existing.map(Cluster.class::cast).map(Cluster::lastAllocation).orElse(null))
              .withLogins(RegistryLogin.committed(cluster.logins(), time));
      case Network network ->
          network.withStatus(existing.map(Network.class::cast).map(Network::status).orElse(null));
      case Service service -> service(service, existing.map(Service.class::cast));
      case Stack stack -> stack(stack, existing.map(Stack.class::cast));
      case GitSource source ->
          source.withSyncs(
              source.syncs().stream()
                  .map(sync -> sync.revision() == 0 ? sync.withRevision(revision.value()) : sync)
                  .toList());
      case ScheduledBackup backup -> backup(backup, existing.map(ScheduledBackup.class::cast));
      case Volume volume when existing.isPresent() -> volume(volume, (Volume) existing.get());
      case Resource other -> other;
    };
  }

  /** Keeps the fields that controllers write. Feature level 1 has no change of a node's name. */
  private static Node node(Node requested, Node existing) {
    String name = requested.meta().name();
    Node.Description stored = existing.description();
    return requested
        .withStatus(existing.status())
        .withDescription(name.equals(existing.meta().name()) ? stored : stored.withHostname(name));
  }

  /**
   * Dates a new revision and a renewal at this commit, because the clock of the manager that
   * admitted them can differ from the cluster's time.
   */
  private Stack stack(Stack requested, Optional<Stack> existing) {
    if (requested.isRemoving()) {
      return requested.withRemovingSince(time);
    }
    long known = existing.flatMap(Stack::current).map(Stack.Revision::number).orElse(0L);
    Stack stack =
        requested.withRevisions(
            requested.revisions().stream()
                .map(it -> it.number() > known ? it.withAppliedAt(time) : it)
                .toList());
    return stack.expiry() instanceof StackExpiry(Id owner, Duration ttl, Instant renewedAt)
            && renewedAt.equals(Instant.EPOCH)
        ? stack.withExpiry(new StackExpiry(owner, ttl, time))
        : stack;
  }

  /**
   * Keeps the time of a volume's last update if only the records of its other copies change. That
   * time separates the failures of tasks on the current binding from earlier ones.
   */
  private static Volume volume(Volume requested, Volume existing) {
    Volume withSameCopies =
        existing
            .withMeta(requested.meta())
            .withStandby(requested.standby())
            .withDiverged(requested.diverged());
    return withSameCopies.equals(requested)
        ? requested.withMeta(requested.meta().withUpdatedAt(existing.meta().updatedAt()))
        : requested;
  }

  /**
   * Initializes a new task. A task that needs IP addresses cannot be scheduled until they are
   * allocated.
   */
  private Task initialize(Task task) {
    boolean needsAddresses = !revisions.apply(task.revision()).spec().addressedNetworks().isEmpty();
    Task.Status status =
        needsAddresses && task.state() == TaskState.PENDING
            ? Task.Status.of(TaskState.NEW, "waiting for addresses")
            : task.status();
    return task.withAddresses(List.of()).withStatus(status.withAt(time));
  }

  /**
   * Fills in the commit-time fields of a service. If the service revision is unchanged, the update
   * status is preserved. A new revision keeps the allocated addresses and ports that it still
   * needs.
   */
  private Service service(Service requested, Optional<Service> existing) {
    ServiceRevision revision = revisions.apply(requested.revision());
    ServiceEndpoint retained =
        existing
            .map(Service::allocatedEndpoint)
            .orElse(ServiceEndpoint.NONE)
            .retainFor(revision.spec());
    Service desired =
        requested
            .withEndpoint(retained.equals(ServiceEndpoint.NONE) ? null : retained)
            .withRebalance(existing.map(Service::rebalance).orElse(null))
            .withHostPaths(existing.map(Service::hostPaths).orElse(List.of()))
            .withRouteFailures(existing.map(Service::routeFailures).orElse(List.of()))
            .withLogins(RegistryLogin.committed(requested.logins(), time))
            .withJobHistory(jobHistory(requested, existing, revision.spec().job()));
    Service stamped =
        existing
            .map(before -> applyUpdate(before, desired, revision))
            .orElseGet(() -> initialize(desired));
    return stamped.isRemoving() ? stamped.withRemovingSince(time) : stamped;
  }

  /** Starts a backup's schedules at this commit if they are new, changed or resumed. */
  private ScheduledBackup backup(ScheduledBackup requested, Optional<ScheduledBackup> existing) {
    Predicate<Function<BackupSpec, JobSpec>> continues =
        job ->
            existing
                .filter(old -> job.apply(old.spec()).hasSameSchedule(job.apply(requested.spec())))
                .isPresent();
    ScheduledBackup backup =
        continues.test(BackupSpec::job)
            ? requested
            : requested.withHistory(requested.history().withHandledUntil(time));
    Verification verification = backup.verification();
    return continues.test(BackupSpec::verifyJob)
        ? backup
        : backup.withVerification(
            verification.withHistory(verification.history().withHandledUntil(time)));
  }

  /** Starts a job's schedule at this commit if it is new, changed or resumed. */
  private @Nullable JobHistory jobHistory(
      Service requested, Optional<Service> existing, @Nullable JobSpec job) {
    if (job == null) {
      return null;
    }
    JobHistory history = requested.jobHistoryOrEmpty();
    boolean continues =
        existing
            .filter(before -> !before.jobHistoryOrEmpty().suspended())
            .map(before -> revisions.apply(before.revision()).spec().job())
            .filter(job::hasSameSchedule)
            .isPresent();
    return continues ? history : history.withHandledUntil(time);
  }

  /**
   * Sets the start of a service's rollout to this commit, so that it does not depend on the clock
   * of the manager that received the request.
   */
  private Service initialize(Service service) {
    @Nullable UpdateStatus update = service.update();
    return service
        .withRollout(revision.value())
        .withUpdate(update == null ? null : update.withStartedAt(time));
  }

  /**
   * Fills in the commit-time fields for an update of an existing service. The change history
   * records the state of the previous rollout at commit time rather than at request time.
   */
  private Service applyUpdate(Service before, Service desired, ServiceRevision next) {
    if (before.revision().equals(desired.revision())) {
      return desired.withUpdate(before.update());
    }
    boolean startsRollout = desired.rollout() == 0;
    Service stamped =
        (startsRollout ? initialize(desired) : updateInPlace(before, desired, next))
            .withTagStatus(before.tagStatus().after(revisions.apply(before.revision()), next));
    if (ServiceRevision.Cause.isAutoscaler(next.cause())) {
      // The autoscaler carries out the current spec, so it supersedes no change of a user.
      return stamped;
    }
    @Nullable UpdateStatus update = before.update();
    return stamped.recordChange(
        new SpecChange(
            next.number(),
            revision.value(),
            startsRollout,
            !revisions.apply(before.revision()).spec().mode().equals(next.spec().mode()),
            next.cause(),
            converged.test(before),
            update != null && update.isPaused() ? update.reason() : null));
  }

  /**
   * Fills in the commit-time fields for a service update that does not replace tasks. For a
   * rollback, the start time is also set to the commit time.
   */
  private Service updateInPlace(Service before, Service desired, ServiceRevision next) {
    @Nullable UpdateStatus update = desired.update();
    return desired.withUpdate(
        update != null && update.revision().equals(next.id())
            ? update.withStartedAt(time)
            : carryOverUpdate(before, next));
  }

  /**
   * Carries the current update status over to a revision that continues the rollout. The status is
   * taken from the committed state because the rollout may have started or progressed while the
   * request was in flight.
   */
  private static @Nullable UpdateStatus carryOverUpdate(Service before, ServiceRevision next) {
    @Nullable UpdateStatus update = before.update();
    return update == null || update.isCompleted() ? null : update.continuedBy(next.id());
  }
}
