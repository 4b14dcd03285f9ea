package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.RegistryLogin;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A named set of identical tasks.
 *
 * <p>A <em>rollout</em> starts with a revision that changes the task template or retries the same
 * template. It continues through later revisions that change only other settings, such as the
 * number of replicas.
 *
 * @param meta the metadata, whose name and labels match the current revision's spec, except for a
 *     {@link BudgetOverride}
 * @param revision the ID of the current {@link ServiceRevision}
 * @param previousRevision the ID of the previous revision, used for rollback, or null if there is
 *     none
 * @param number the current revision number, starting at 1
 * @param rollout the cluster revision at which the current rollout started. Tasks abandoned before
 *     that revision do not count as attempts of this rollout, even if they ran the same spec. A
 *     value of 0 starts a new rollout and is replaced at commit.
 * @param removingSince the time at which removal started, or null if the service is not being
 *     removed. A service that is being removed has released its name and ports, and it is deleted
 *     after its last task.
 * @param update the rollout status of the current revision, or null if no rollout has been needed;
 *     it is written by status updates and does not change the version
 * @param endpoint the allocated virtual IPs and ports, or null if none have been needed; updating
 *     it does not change the version
 * @param changes the most recent spec changes, oldest first and at most {@link
 *     SpecChange#MAX_HISTORY}; they are recorded at commit, and the list is empty if the service
 *     has never changed
 * @param logins the registry credentials that nodes use to pull the service's images, newest last;
 *     changing them does not replace tasks
 * @param jobHistory the runs of a triggered job; null for other services
 * @param rebalance the status of the latest rebalance, or null if there has been none; updating it
 *     does not change the version
 * @param review the promotion and the error rates of the current rollout, or null if it has neither
 * @param oneOffOf for the temporary job that runs a one-off task, the ID of the service from which
 *     it was derived; null for other services. Only a request starts its task, and it is removed
 *     unless its client renews it.
 * @param routeFailures the routes whose requests mostly fail; updating them does not change the
 *     version
 * @param tag the status of the image tag that the service follows, or null if there is none
 * @param hostPaths the latest use of each host path by a task that has been deleted; they are
 *     recorded at commit, and do not change the version
 */
@Withers
public record Service(
    Metadata meta,
    Id revision,
    @Nullable Id previousRevision,
    long number,
    long rollout,
    @Nullable Instant removingSince,
    @Nullable UpdateStatus update,
    @Nullable ServiceEndpoint endpoint,
    List<SpecChange> changes,
    List<RegistryLogin> logins,
    @Nullable JobHistory jobHistory,
    @Nullable RebalanceStatus rebalance,
    @Nullable RolloutReview review,
    @SinceLevel(2) @Nullable Id oneOffOf,
    @SinceLevel(2) List<RouteFailure> routeFailures,
    @SinceLevel(2) @Nullable TagStatus tag,
    @SinceLevel(3) List<HostPathUse> hostPaths)
    implements Resource, ServiceBuilder.With {
  /** The label of a one-off task's container, as {@code docker compose run} sets it. */
  public static final String ONE_OFF_LABEL = "com.docker.compose.oneoff";

  public Service {
    changes = Immutable.list(changes);
    logins = Immutable.list(logins);
    hostPaths = Immutable.list(hostPaths);
    routeFailures = Immutable.list(routeFailures);
  }

  /** Creates a service at its first revision. */
  public static Service create(Metadata meta, Id revision) {
    return new Service(
        meta, revision, null, 1, 0, null, null, null, List.of(), List.of(), null, null, null, null,
        List.of(), null, List.of());
  }

  /** Returns the cause of the latest change that replaced tasks, or empty if there was none. */
  public Optional<ServiceRevision.Cause> lastRolloutCause() {
    return changes.reversed().stream()
        .filter(SpecChange::replacesTasks)
        .findFirst()
        .map(SpecChange::cause);
  }

  /** Returns whether the task template results from an automatic or a manual rollback. */
  public boolean wasRolledBack() {
    return lastRolloutCause().filter(Service::isRollback).isPresent();
  }

  /**
   * Returns whether a rollback ended the rollout of the revision with the given number. Returns
   * false once later changes have displaced that rollout from {@link #changes}.
   */
  public boolean wasRolledBackFrom(long number) {
    List<SpecChange> rollouts = changes.stream().filter(SpecChange::replacesTasks).toList();
    return rollouts.stream().anyMatch(it -> it.revision() <= number)
        && rollouts.stream()
            .filter(it -> it.revision() > number)
            .limit(1)
            .anyMatch(it -> isRollback(it.cause()));
  }

  /** Returns whether {@link #changes} may have dropped the rollout of the given revision number. */
  public boolean mayHaveDroppedRolloutOf(long number) {
    return changes.size() == SpecChange.MAX_HISTORY
        && changes.stream().noneMatch(it -> it.replacesTasks() && it.revision() <= number);
  }

  private static boolean isRollback(ServiceRevision.Cause cause) {
    return cause.failure() || ServiceRevision.Cause.isManualRollback(cause);
  }

  /** Returns the status of the image tag, which is empty at first. */
  public TagStatus tagStatus() {
    return tag == null ? TagStatus.NONE : tag;
  }

  /** Returns a copy with another status of its image tag. An empty status is not stored. */
  public Service withTagStatus(TagStatus status) {
    return withTag(status.equals(TagStatus.NONE) ? null : status);
  }

  /**
   * Returns a copy with the change added to the history. An older entry is dropped if the history
   * is full.
   */
  public Service recordChange(SpecChange change) {
    return withChanges(SpecChange.append(changes, change));
  }

  /**
   * Returns the allocated virtual IPs and ports, or {@link ServiceEndpoint#NONE} if there are none.
   */
  public ServiceEndpoint allocatedEndpoint() {
    return endpoint == null ? ServiceEndpoint.NONE : endpoint;
  }

  /** Returns a copy that uses the given revision and starts a new rollout. */
  public Service startRollout(ServiceRevision next) {
    return switchToRevision(next, 0, null).withReview(null);
  }

  /**
   * Returns a copy that uses the given revision without replacing tasks. The state of the current
   * rollout is not affected.
   */
  public Service updateInPlace(ServiceRevision next) {
    Service updated = switchToRevision(next, rollout, update);
    return BudgetOverride.covers(this) ? BudgetOverride.grant(updated) : updated;
  }

  private Service switchToRevision(
      ServiceRevision next, long rolloutRevision, @Nullable UpdateStatus status) {
    ServiceSpec spec = next.spec();
    return withMeta(BudgetOverride.revoke(meta.withName(spec.name()).withLabels(spec.labels())))
        .withRevision(next.id())
        .withPreviousRevision(revision)
        .withNumber(next.number())
        .withRollout(rolloutRevision)
        .withUpdate(status);
  }

  /**
   * Returns a copy that is marked as being removed. The timestamp is replaced with the commit time.
   */
  public Service markRemoving() {
    return withRemovingSince(Instant.EPOCH);
  }

  /** Returns the runs of a triggered job, or an empty history for other services. */
  public JobHistory jobHistoryOrEmpty() {
    return jobHistory == null ? JobHistory.EMPTY : jobHistory;
  }

  /** Returns the review of the current rollout, which is empty at first. */
  public RolloutReview reviewOrEmpty() {
    return review == null ? RolloutReview.NONE : review;
  }

  /** Returns whether an update is in progress that compares the error rates of its tasks. */
  public boolean hasWatchedUpdate() {
    return update != null && update.isWatched();
  }

  /** Returns whether an update or a rollback is paused, and no user has promoted it since. */
  public boolean hasPausedUpdate() {
    return update != null
        && update.isPaused()
        && !(update.reason().has(ReasonCode.ERROR_RATE_UNDECIDED)
            && reviewOrEmpty().answerTo(update).isPresent());
  }

  /**
   * Returns the comparison with which the latest update completed, if it lacked evidence. A default
   * comparison is only reported if it has seen errors.
   */
  public Optional<Reason> updateWarning(ServiceSpec spec) {
    return reviewOrEmpty()
        .result(ReasonCode.ERROR_RATE_UNKNOWN, ReasonCode.ERROR_RATE_OVERRIDDEN)
        .filter(it -> !spec.defaulted().errorRate() || !it.argument("newErrors").equals("0"))
        .filter(_ -> update == null || update.state() == UpdateStatus.State.COMPLETED);
  }

  /** Returns whether the service is being removed. */
  public boolean isRemoving() {
    return removingSince != null;
  }

  /** Returns whether this is the temporary job of a one-off task. */
  public boolean isOneOff() {
    return oneOffOf != null;
  }

  /** Returns the recorded failure of the route with the given name. */
  public Optional<RouteFailure> routeFailure(String route) {
    return routeFailures.stream().filter(it -> it.route().equals(route)).findFirst();
  }
}
