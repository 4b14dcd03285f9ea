package dev.skep.server.leader.autoscale;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.service.AutoscaleAdmission;
import dev.skep.api.model.Autoscale;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.controllers.autoscale.AutoscaleDecision;
import dev.skep.controllers.autoscale.AutoscaleDecision.Reason;
import dev.skep.controllers.autoscale.AutoscalePlanner;
import dev.skep.controllers.autoscale.ObservedLoad;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the decisions for one service and keeps their history. Only the task's thread calls
 * {@link #run}. Any thread can call {@link #status}.
 */
final class ServiceAutoscaler {
  /** Maximum number of rounds in the history, which is one hour. */
  static final int MAX_SAMPLES = 240;

  /** The number of consecutive rounds with missing measurements that causes a warning. */
  static final int MISSING_ROUNDS = 6;

  /** How long a problem must be absent before it is reported again. */
  private static final Duration QUIET_PERIOD = Duration.ofMinutes(10);

  private final TermContext context;
  private final Deque<AutoscaleView.Sample> samples = new ArrayDeque<>();
  private @Nullable AutoscaleDecision decision;
  private Optional<String> rejection = Optional.empty();
  private int missingRounds;
  private Instant missingAt = Instant.EPOCH;
  private Instant rejectedAt = Instant.EPOCH;

  ServiceAutoscaler(TermContext context) {
    this.context = context;
  }

  /** Performs one round. It writes only to scale the service or to report a new problem. */
  void run(Service service, ServiceSpec spec, List<Task> serving, ObservedLoad load, Instant now)
      throws InterruptedException {
    boolean routeSuspended = context.state().suspendedRoutes(spec).findAny().isPresent();
    AutoscaleDecision next =
        AutoscalePlanner.plan(spec, serving, load, routeSuspended, decision, now);
    Optional<String> rejected =
        next.desired() == next.current() ? Optional.empty() : scale(service, next);
    record(next, rejected, now);
    if (rejected.isPresent()) {
      warnOnce(service, rejected.get(), rejectedAt, now);
      rejectedAt = now;
    }
    missingRounds = next.reason() == Reason.METRICS_MISSING ? missingRounds + 1 : 0;
    if (missingRounds >= MISSING_ROUNDS) {
      warnOnce(service, next.reason().message(), missingAt, now);
      missingAt = now;
    }
  }

  /** Returns the reason why the decision was rejected, or empty if it was not. */
  private Optional<String> scale(Service service, AutoscaleDecision next)
      throws InterruptedException {
    Optional<String> rejected = scaleTo(service, next.desired(), next);
    if (rejected.isPresent() && next.desired() > next.current() + 1) {
      // A network or a policy may still allow a smaller step.
      return scaleTo(service, next.current() + 1, next).or(() -> rejected);
    }
    return rejected;
  }

  private Optional<String> scaleTo(Service service, long replicas, AutoscaleDecision next)
      throws InterruptedException {
    try {
      submit((state, request) ->
          AutoscaleAdmission.scale(state, request, service, replicas, next.describeLoad()));
      return Optional.empty();
    } catch (RejectedException e) {
      return Optional.of("cannot scale to " + replicas + " replicas: " + e.getMessage());
    }
  }

  private void warnOnce(Service service, String problem, Instant lastSeen, Instant now)
      throws InterruptedException {
    if (now.isAfter(lastSeen.plus(QUIET_PERIOD))) {
      submit((state, request) -> AutoscaleAdmission.blocked(state, request, service, problem));
    }
  }

  private void submit(AdmissionFunction admission) throws InterruptedException {
    context.commit(Autoscale.ACTOR, admission);
  }

  private synchronized void record(AutoscaleDecision next, Optional<String> rejected, Instant now) {
    decision = next;
    rejection = rejected;
    @Nullable Long percent =
        next.metrics().stream()
            .filter(metric -> metric.tasks() > 0)
            .map(metric -> Math.round(100 * metric.demand() / next.current()))
            .max(Long::compare)
            .orElse(null);
    samples.addLast(new AutoscaleView.Sample(now, next.current(), percent));
    if (samples.size() > MAX_SAMPLES) {
      samples.removeFirst();
    }
  }

  /** Returns the latest decision and the history, or empty before the first round. */
  synchronized Optional<AutoscaleView> status() {
    return Optional.ofNullable(decision)
        .map(last ->
            new AutoscaleView(
                last.settings().min(),
                last.settings().max(),
                last.describeLoad(),
                rejection.orElseGet(() -> explain(last)),
                List.copyOf(samples)));
  }

  private static String explain(AutoscaleDecision last) {
    return last.reason() == Reason.SCALING
        ? "scaling from %s to %s replicas".formatted(last.current(), last.desired())
        : last.reason().message();
  }
}
