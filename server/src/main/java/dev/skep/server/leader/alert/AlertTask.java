package dev.skep.server.leader.alert;

import dev.skep.admission.notification.AlertAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Notification;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.state.Revision;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.controllers.alert.AlertPlanner;
import dev.skep.controllers.alert.HealthEventPlanner;
import dev.skep.controllers.alert.ProblemIndex;
import dev.skep.controllers.health.ClusterHealth;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates the cluster's problems, and commits the resulting alerts and health events. The only
 * key is the cluster's ID. The task polls, because conditions also depend on the time. It queries
 * the nodes only if a notification sends alerts.
 */
public final class AlertTask implements LeaderTask<Id> {
  /**
   * The interval between evaluations. Each task of a service adds a millisecond, which limits the
   * CPU share.
   */
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /**
   * The interval between queries of the nodes, and between evaluations of an idle or very large
   * cluster.
   */
  private static final Duration MAX_INTERVAL = Duration.ofSeconds(30);

  private final Supplier<ProblemSource> source;
  private final InstantSource clock;

  /**
   * @param clock the cluster's clock
   */
  public AlertTask(Supplier<ProblemSource> source, InstantSource clock) {
    this.source = source;
    this.clock = clock;
  }

  @Override
  public String name() {
    return "alert";
  }

  @Override
  public Set<Id> keys(ClusterState state) {
    // An earlier release would send the health events to existing webhooks.
    return state
        .cluster()
        .filter(_ -> state.featureLevel() >= EventReason.DEGRADED.level())
        .map(it -> Set.of(it.id()))
        .orElse(Set.of());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return change.resource() instanceof Cluster
        || (change instanceof Change.EventRecorded(HistoryEntry entry)
            && entry.event().is(EventReason.FEATURE_LEVEL_RAISED));
  }

  @Override
  public Activity start(Id cluster, TermContext context) {
    return new Evaluator(context);
  }

  private final class Evaluator implements Activity {
    private final TermContext context;
    private ProblemSource.Findings findings = ProblemSource.Findings.NONE;
    private Instant checkAt = Instant.MIN;
    private @Nullable HealthEventPlanner events;

    /** The revision at which the latest evaluation found nothing to track, or null. */
    private @Nullable Revision idleAt;

    Evaluator(TermContext context) {
      this.context = context;
    }

    @Override
    public NextStep step() throws InterruptedException {
      if (!clock.instant().isBefore(checkAt)) {
        // If the query throws, the retry continues with the previous findings.
        checkAt = clock.instant().plus(MAX_INTERVAL);
        idleAt = null;
        findings =
            AlertPlanner.notifications(context.state()).isEmpty()
                ? ProblemSource.Findings.NONE
                : Futures.await(source.get().checkNodes(context.state()));
      }
      ClusterState state = context.state();
      if (!state.revision().equals(idleAt)) {
        evaluate(state, clock.instant());
      }
      return NextStep.after(
          Collections.min(List.of(INTERVAL.plusMillis(state.count(Kind.TASK)), MAX_INTERVAL)));
    }

    private void evaluate(ClusterState state, Instant now) throws InterruptedException {
      List<Problem> problems = source.get().problems(new ClusterHealth(state, now), findings);
      ProblemIndex index = new ProblemIndex(state, now, problems, findings.uncheckedNodes());
      List<Notification> planned = AlertPlanner.plan(index);
      if (!planned.isEmpty()) {
        context.commit(
            AlertAdmission.ACTOR,
            (latest, request) -> AlertAdmission.recordAlerts(latest, request, planned));
      }
      HealthEventPlanner planner = events == null ? new HealthEventPlanner(state) : events;
      List<Event> due = planner.plan(index);
      if (!due.isEmpty()) {
        // After a failed commit, only the history shows which events exist.
        events = null;
        context.commit(
            HealthEventPlanner.SOURCE, (_, request) -> AlertAdmission.recordEvents(request, due));
      }
      events = planner;
      idleAt = problems.isEmpty() && planner.isIdle() ? state.revision() : null;
    }
  }
}
