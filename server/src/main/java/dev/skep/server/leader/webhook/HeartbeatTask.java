package dev.skep.server.leader.webhook;

import dev.skep.admission.notification.NotificationAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Notification.Heartbeat;
import dev.skep.api.model.Resource;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Backoff;
import dev.skep.api.value.Kind;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Requests the heartbeat URLs while a quorum confirms this leader. The keys are the IDs of the
 * notifications. The task shares no thread or connection with {@link NotificationTask}, so a
 * receiver of alerts cannot delay a heartbeat.
 */
public final class HeartbeatTask implements LeaderTask<Id>, AutoCloseable {
  /** Number of consecutive failures after which the problem is reported. */
  private static final int FAILURE_THRESHOLD = 3;

  /** A failed request is repeated early, so that the monitor raises no false alarm. */
  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(1));

  private final NotificationClient client;
  private final LongSupplier nanoTime;

  /**
   * @param nanoTime a monotonic clock, so that a step of the host's clock delays no heartbeat
   */
  public HeartbeatTask(
      Vertx vertx, HttpProxySettings httpProxy, InstantSource clock, LongSupplier nanoTime) {
    this.client = new NotificationClient(vertx, httpProxy, clock);
    this.nanoTime = nanoTime;
  }

  @Override
  public String name() {
    return "heartbeat";
  }

  @Override
  public Set<Id> keys(ClusterState state) {
    return state
        .resources(Kind.NOTIFICATION)
        .filter(it -> ((Notification) it).spec().heartbeat() != null)
        .map(Resource::id)
        .collect(Collectors.toSet());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return change.resource() instanceof Notification;
  }

  @Override
  public Activity start(Id notification, TermContext context) {
    return new Sender(notification, context);
  }

  /** Closes the connections to the monitors. Close the runner first. */
  @Override
  public void close() {
    client.close();
  }

  private final class Sender implements Activity {
    private final Id id;
    private final TermContext context;
    private @Nullable Heartbeat attempted;
    private long dueNanos;
    private int failures;

    Sender(Id id, TermContext context) {
      this.id = id;
      this.context = context;
    }

    @Override
    public NextStep step() throws InterruptedException {
      if (!(context.state().resource(Kind.NOTIFICATION, id).orElse(null)
              instanceof Notification stored)
          || stored.spec().heartbeat() == null) {
        return NextStep.ON_CHANGE;
      }
      Heartbeat heartbeat = stored.spec().heartbeat();
      long now = nanoTime.getAsLong();
      if (!heartbeat.equals(attempted)) {
        failures = 0;
      } else if (dueNanos - now > 0) {
        return NextStep.after(Duration.ofNanos(dueNanos - now));
      }
      // An isolated or deposed leader must not hide the outage from the monitor.
      context.confirmedState();
      String problem = client.send(heartbeat, context.cluster()).problem();
      attempted = heartbeat;
      failures = problem.isEmpty() ? 0 : failures + 1;
      long interval = heartbeat.interval().toNanos();
      dueNanos =
          now
              + (failures == 0
                  ? interval
                  : Math.min(interval, BACKOFF.delayAfter(failures).toNanos()));
      if ((failures == 0 || failures >= FAILURE_THRESHOLD)
          && !problem.equals(stored.heartbeatProblem())) {
        context.commit(
            "notifications",
            (latest, request) ->
                NotificationAdmission.recordHeartbeat(latest, request, stored, problem));
      }
      return NextStep.NOW;
    }
  }
}
