package dev.skep.controllers.health;

import static dev.skep.api.model.RolloutOutcome.CONVERGED;
import static dev.skep.api.model.RolloutOutcome.FAILED;
import static dev.skep.api.model.RolloutOutcome.PROGRESSING;
import static dev.skep.api.model.RolloutOutcome.ROLLED_BACK;
import static dev.skep.api.model.RolloutOutcome.SUPERSEDED;

import dev.skep.api.Id;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.GitSync;
import dev.skep.api.model.Resource;
import dev.skep.api.model.RolloutOutcome;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.FloatingAddressView;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.controllers.slots.Probations;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a commit or a stack revision, as the health of its services currently shows it. A
 * recorded failure ends only when the services are healthy with the specs that were applied.
 *
 * @param outcome the outcome to record
 * @param message the condition of the service that determines the outcome, or the warnings of a
 *     converged commit
 * @param broken the applied revisions of the services that were healthy and that the rollout broke
 * @param cause the object and the reason code of a failure, without any text that a task wrote
 */
public record RolloutProgress(
    RolloutOutcome outcome, String message, List<Id> broken, String cause) {
  static final RolloutProgress DONE = new RolloutProgress(CONVERGED, "");

  /** Time after the convergence of a stack revision in which a failing service still fails it. */
  private static final Duration PROBATION = ClusterHealth.MAX_SETTLE_TIME;

  private static final List<RolloutOutcome> WORST_FIRST =
      List.of(ROLLED_BACK, FAILED, PROGRESSING, SUPERSEDED, CONVERGED);

  public RolloutProgress {
    broken = List.copyOf(broken);
  }

  RolloutProgress(RolloutOutcome outcome, String message) {
    this(outcome, message, List.of(), "");
  }

  /** Returns a copy with the cause of a failure. Other outcomes have none. */
  RolloutProgress because(Resource object, String code) {
    String text = object.kind().displayName() + " " + object.meta().name() + ": " + code;
    return new RolloutProgress(outcome, message, broken, outcome.isFailure() ? text : "");
  }

  /**
   * Evaluates a sync whose outcome is open. A degraded service that can recover automatically fails
   * the commit only after the source's timeout.
   */
  public static RolloutProgress of(ClusterHealth health, GitSource source, GitSync sync) {
    RolloutOutcome recorded = sync.outcome();
    Duration timeout = source.spec().timeout();
    boolean overdue = !health.now().isBefore(sync.at().plus(timeout));
    RolloutProgress progress = worst(health, sync.services(), recorded, _ -> overdue);
    if (progress.outcome == CONVERGED && !sync.monitored().isEmpty()) {
      Instant rolledOutAt = RegressionCheck.healthySince(find(health, sync.services()), sync.at());
      List<AppliedService> monitored = find(health, sync.monitored());
      progress =
          new RegressionCheck(health, sync.at(), rolledOutAt, timeout)
              .of(monitored, awaitedPeriod(monitored));
    }
    if (progress.outcome == CONVERGED) {
      progress = ofAddresses(health, source, overdue);
    }
    if (progress.outcome == CONVERGED) {
      List<Service> changed =
          find(health, sync.services()).stream().map(AppliedService::service).toList();
      return new RolloutProgress(CONVERGED, String.join("; ", health.warningsOf(changed)));
    }
    return progress.after(recorded, sync.message());
  }

  /** Omits the health checks of other services, which {@link #afterConvergence} covers. */
  private static Duration awaitedPeriod(List<AppliedService> monitored) {
    return monitored.stream()
        .map(it -> RegressionCheck.monitorPeriod(it.applied().spec(), List.of()))
        .max(Comparator.naturalOrder())
        .orElse(Duration.ZERO);
  }

  /**
   * Evaluates a sync that has converged. It still fails if one of its releases is rolled back, or
   * if the health check of another service shows that it has broken.
   *
   * @return {@code PROGRESSING} for as long as that can happen
   */
  public static RolloutProgress afterConvergence(
      ClusterHealth health, GitSource source, GitSync sync) {
    List<AppliedService> changed = find(health, sync.services());
    Instant rolledOutAt = RegressionCheck.healthySince(changed, sync.at());
    RolloutProgress progress =
        findRollback(health, sync.services())
            .orElseGet(() ->
                new RegressionCheck(health, sync.at(), rolledOutAt, source.spec().timeout())
                    .of(find(health, sync.monitored()), sync.monitor()));
    boolean onProbation =
        changed.stream()
            .map(AppliedService::service)
            .anyMatch(it ->
                Probations.end(health.state(), it, health.now()).isPresent()
                    || (it.update() != null && it.update().awaitsRollback()));
    return progress.outcome == CONVERGED && onProbation
        ? new RolloutProgress(PROGRESSING, "")
        : progress;
  }

  /** As in {@code skep apply}, the floating addresses of the source must serve clients. */
  private static RolloutProgress ofAddresses(
      ClusterHealth health, GitSource source, boolean overdue) {
    ClusterState state = health.state();
    Optional<ApplySet> set = state.idByName(Kind.SET, source.spec().set()).flatMap(state::applySet);
    for (FloatingAddress address : state.floatingAddresses().toList()) {
      HealthView condition = health.of(address);
      if (!FloatingAddressView.isServing(condition)
          && set.flatMap(it -> it.member(address.kind(), address.id())).isPresent()) {
        return new RolloutProgress(
                overdue && condition.is(HealthView.DEGRADED) ? FAILED : PROGRESSING,
                "floating address " + address.meta().name() + ": " + condition.message())
            .because(address, condition.reason());
      }
    }
    return DONE;
  }

  /** Returns whether the status of a stack's latest revision can still change. */
  public static boolean isOpen(Stack.RevisionStatus status, Instant now) {
    @Nullable Instant convergedAt = status.convergedAt();
    return status.outcome().isOpen()
        || (convergedAt != null && now.isBefore(convergedAt.plus(PROBATION)));
  }

  /**
   * Returns the status that a stack's latest revision has now, which differs from the recorded one
   * only if the outcome does. The revision is judged by the services that it changes or breaks.
   */
  public static Stack.RevisionStatus statusOf(ClusterHealth health, Stack.Revision latest) {
    Stack.RevisionStatus recorded = latest.status();
    Optional<RolloutProgress> rolledBack =
        latest.hasConverged()
            ? findRollback(health, revisionsOf(latest, _ -> true))
            : Optional.empty();
    if (rolledBack.isEmpty() && !isOpen(recorded, health.now())) {
      return recorded;
    }
    @Nullable Instant convergedAt = recorded.convergedAt();
    RolloutProgress progress =
        rolledBack.orElseGet(() ->
            latest.hasConverged() && convergedAt != null
                ? duringProbation(health, revisionsOf(latest, _ -> true), convergedAt)
                : duringRollout(health, latest).after(recorded.outcome(), recorded.message()));
    if (progress.outcome == recorded.outcome()) {
      return recorded;
    } else if (progress.outcome != CONVERGED) {
      return new Stack.RevisionStatus(progress.outcome, progress.message, convergedAt);
    }
    String ignored = String.join(", ", latest.alreadyDegraded());
    return new Stack.RevisionStatus(
        CONVERGED,
        ignored.isEmpty() ? "" : "already degraded: " + ignored,
        convergedAt == null ? health.now() : convergedAt);
  }

  /** Returns the outcome if one of the revisions has failed its probation. */
  private static Optional<RolloutProgress> findRollback(ClusterHealth health, List<Id> revisions) {
    return find(health, revisions).stream()
        .filter(AppliedService::hasFailedProbation)
        .findFirst()
        .map(service -> service.progress(false, _ -> false));
  }

  /** Returns the revisions of the matching services that count, in a deterministic order. */
  private static List<Id> revisionsOf(Stack.Revision revision, Predicate<String> names) {
    return revision.services().entrySet().stream()
        .filter(it -> names.test(it.getKey()) && !revision.alreadyDegraded().contains(it.getKey()))
        .map(Map.Entry::getValue)
        .sorted()
        .toList();
  }

  /**
   * A stack has no timeout, so a degraded service fails immediately, unless a node outage explains
   * it. After a failure, the monitored services must also become healthy.
   */
  private static RolloutProgress duringRollout(ClusterHealth health, Stack.Revision latest) {
    RolloutOutcome recorded = latest.status().outcome();
    Instant appliedAt = latest.appliedAt();
    Predicate<String> monitored =
        name -> !recorded.isFailure() && latest.monitored().contains(name);
    List<Id> awaited = revisionsOf(latest, monitored.negate());
    Instant rolledOutAt = RegressionCheck.healthySince(find(health, awaited), appliedAt);
    RegressionCheck check = new RegressionCheck(health, appliedAt, rolledOutAt, PROBATION);
    RolloutProgress progress =
        worst(health, awaited, recorded, service -> !check.isCausedByOutage(service));
    List<AppliedService> others = find(health, revisionsOf(latest, monitored));
    return progress.outcome == CONVERGED && !others.isEmpty()
        ? check.of(others, Duration.ZERO)
        : progress;
  }

  /** After a manual change to one of its services, a failure is not attributed to the revision. */
  private static RolloutProgress duringProbation(
      ClusterHealth health, List<Id> revisions, Instant convergedAt) {
    List<AppliedService> services = find(health, revisions);
    if (services.size() < revisions.size()
        || services.stream().anyMatch(AppliedService::isOverridden)) {
      return DONE;
    }
    RegressionCheck check = new RegressionCheck(health, convergedAt, convergedAt, PROBATION);
    return Stream.concat(
            Stream.of(check.of(services, Duration.ZERO)),
            services.stream()
                .filter(it ->
                    !it.service().routeFailures().isEmpty()
                        && !check.hasStrandedNeighbor(it.service()))
                .map(AppliedService::requests))
        .filter(progress -> progress.outcome == FAILED)
        .findFirst()
        .orElse(DONE);
  }

  private static List<AppliedService> find(ClusterHealth health, Collection<Id> revisions) {
    return revisions.stream()
        .map(revision -> AppliedService.of(health, revision))
        .flatMap(Optional::stream)
        .toList();
  }

  private static RolloutProgress worst(
      ClusterHealth health,
      List<Id> revisions,
      RolloutOutcome recorded,
      Predicate<Service> isFailure) {
    return revisions.stream()
        .map(revision -> AppliedService.of(health, revision))
        // Among equal outcomes, prefer a service to those that wait for it.
        .sorted(
            Comparator.comparing(found ->
                found.filter(it -> ServiceHealth.awaitsDependency(it.condition())).isPresent()))
        .map(found ->
            found
                .map(service -> service.progress(recorded.isFailure(), isFailure))
                .orElse(new RolloutProgress(SUPERSEDED, "one of its services was removed")))
        .min(Comparator.comparingInt(progress -> WORST_FIRST.indexOf(progress.outcome)))
        .orElse(DONE);
  }

  /**
   * Keeps a recorded failure until the rollout converges. A crash loop alternates between degraded
   * and starting, and a manual change to another spec does not show that the applied one works.
   */
  private RolloutProgress after(RolloutOutcome recorded, String recordedMessage) {
    return recorded.isFailure() && (outcome == PROGRESSING || outcome == SUPERSEDED)
        ? new RolloutProgress(recorded, outcome == PROGRESSING ? message : recordedMessage)
        : this;
  }
}
