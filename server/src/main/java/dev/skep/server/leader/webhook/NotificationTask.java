package dev.skep.server.leader.webhook;

import dev.skep.admission.notification.NotificationAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Notification;
import dev.skep.api.model.Resource;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends events to the configured webhooks. The keys are the IDs of the notifications. Delivery
 * progress is stored periodically, so a new leader may resend the last few events but does not skip
 * any. This class is thread-safe.
 */
public final class NotificationTask implements LeaderTask<Id>, AutoCloseable {
  /** Minimum interval between store writes that only record a notification's progress. */
  private static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(5);

  private final InstantSource clock;
  private final NotificationClient client;

  /**
   * @param clock the cluster's clock
   */
  public NotificationTask(Vertx vertx, HttpProxySettings httpProxy, InstantSource clock) {
    this.client = new NotificationClient(vertx, httpProxy, clock);
    this.clock = clock;
  }

  @Override
  public String name() {
    return "notification";
  }

  @Override
  public Set<Id> keys(ClusterState state) {
    return state
        .resources(Kind.NOTIFICATION)
        .filter(it -> ((Notification) it).spec().hasDestination())
        .map(Resource::id)
        .collect(Collectors.toSet());
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return switch (change) {
      case Change.EventRecorded _ -> state.count(Kind.NOTIFICATION) > 0;
      case Change.Updated(Notification before, Notification after) ->
          !before.spec().equals(after.spec()) || after.spec().alerts();
      default -> change.resource() instanceof Notification;
    };
  }

  @Override
  public Activity start(Id notification, TermContext context) {
    return new Sender(notification, context);
  }

  /** Closes the connections to the receivers. Close the runner first. */
  @Override
  public void close() {
    client.close();
  }

  private final class Sender implements Activity {
    private final Id id;
    private final TermContext context;
    private final AlertSender alerts;
    private @Nullable DeliveryState delivery;
    private Instant checkpointAt = Instant.EPOCH;

    Sender(Id id, TermContext context) {
      this.id = id;
      this.context = context;
      this.alerts = new AlertSender(client, context, clock);
    }

    @Override
    public NextStep step() throws InterruptedException {
      ClusterState state = context.state();
      if (!(state.resource(Kind.NOTIFICATION, id).orElse(null) instanceof Notification stored)) {
        return NextStep.ON_CHANGE;
      }
      if (stored.spec().alerts()) {
        return alerts.step(stored);
      }
      delivery = delivery == null ? DeliveryState.of(stored) : delivery.mergeWith(stored);
      List<Event> history = state.events().toList();
      Optional<Event> event = delivery.next(history);
      if (event.isEmpty()) {
        delivery = delivery.skipToEnd(history);
      }
      Instant now = clock.instant();
      // Writing comes first, because the next success clears the error of a skipped event.
      if (delivery.needsWrite(stored, !now.isBefore(checkpointAt))) {
        List<Notification> progress = List.of(delivery.notification());
        context.commit(
            "notifications",
            (latest, request) -> NotificationAdmission.recordDeliveries(latest, request, progress));
        checkpointAt = now.plus(CHECKPOINT_INTERVAL);
        return NextStep.NOW;
      } else if (event.isPresent() && !now.isBefore(delivery.nextAttemptAt())) {
        DeliveryResult result = client.send(stored.spec(), event.get(), context.cluster());
        delivery = delivery.afterAttempt(event.get(), result, clock.instant());
        return NextStep.NOW;
      }
      List<Instant> due = new ArrayList<>();
      if (event.isPresent()) {
        due.add(delivery.nextAttemptAt());
      }
      if (delivery.needsWrite(stored, true)) {
        due.add(checkpointAt);
      }
      return due.stream()
          .min(Instant::compareTo)
          .map(time -> NextStep.after(Duration.between(clock.instant(), time)))
          .orElse(NextStep.ON_CHANGE);
    }
  }
}
