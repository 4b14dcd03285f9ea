package dev.skep.server.leader.webhook;

import dev.skep.admission.notification.NotificationAdmission;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Notification;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.server.cluster.store.ClusterAccess;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends events to the configured webhooks while this manager is the leader. Delivery progress is
 * stored periodically, so a new leader may resend the last few events but does not skip any.
 */
public final class Notifier implements AutoCloseable {
  /** Interval at which to poll for new events. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /**
   * Poll interval while no notifications are configured. A new notification still receives all
   * events since its creation.
   */
  private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(2);

  /** Minimum interval between store writes that only record delivery progress. */
  private static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);

  private final ClusterAccess access;
  private final BooleanSupplier isLeader;
  private final WebhookClient client;
  private final InstantSource clock;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("skep-notifier").factory());
  private final Map<Id, DeliveryState> deliveries = new HashMap<>();
  private final Set<Id> inFlight = new HashSet<>();
  private Instant lastWriteAt = Instant.EPOCH;
  private boolean writing;
  private Instant lastPollAt = Instant.MIN;

  /**
   * @param isLeader returns whether this manager is the leader
   */
  public Notifier(
      ClusterAccess access, BooleanSupplier isLeader, WebhookClient client, InstantSource clock) {
    this.access = access;
    this.isLeader = isLeader;
    this.client = client;
    this.clock = clock;
  }

  /** Starts polling. */
  public void start() {
    schedulePoll(POLL_INTERVAL);
  }

  /** Schedules the next poll. Polling continues until the executor is shut down. */
  private void schedulePoll(Duration delay) {
    executor.schedule(
        () -> {
          poll();
          schedulePoll(
              access.store().state().count(Kind.NOTIFICATION) > 0
                  ? POLL_INTERVAL
                  : IDLE_POLL_INTERVAL);
        },
        delay.toMillis(),
        TimeUnit.MILLISECONDS);
  }

  private void poll() {
    try {
      if (!isLeader.getAsBoolean()) {
        deliveries.clear();
        return;
      }
      Instant now = clock.instant();
      if (now.isBefore(lastPollAt)) {
        // A new term has set the cluster's time back, so the retry times are invalid.
        deliveries.clear();
        lastWriteAt = now;
      }
      lastPollAt = now;
      ClusterState state = access.store().state();
      Map<Id, Notification> stored =
          state
              .resources(Kind.NOTIFICATION)
              .map(Notification.class::cast)
              .collect(Collectors.toMap(Notification::id, Function.identity()));
      deliveries.keySet().retainAll(stored.keySet());
      if (!stored.isEmpty()) {
        List<Event> history = state.events().toList();
        stored.values().forEach(notification -> deliverNext(state, history, notification));
        storeProgress(stored);
      }
    } catch (RuntimeException e) {
      // Catch everything, because an exception would stop the polling.
      LOG.error("failed to process notifications", e);
    }
  }

  private void deliverNext(ClusterState state, List<Event> history, Notification stored) {
    Id id = stored.id();
    DeliveryState previous = deliveries.get(id);
    DeliveryState delivery =
        previous == null ? DeliveryState.of(stored) : previous.mergeWith(stored);
    deliveries.put(id, delivery);
    if (inFlight.contains(id)
        || delivery.hasUnrecordedSkip(stored)
        || clock.instant().isBefore(delivery.nextAttemptAt())) {
      return;
    }
    delivery
        .next(history)
        .ifPresentOrElse(
            event -> {
              inFlight.add(id);
              send(state, stored, event)
                  .whenCompleteAsync((result, _) -> onAttemptFinished(id, event, result), executor);
            },
            () -> deliveries.put(id, delivery.skipToEnd(history)));
  }

  private CompletionStage<DeliveryResult> send(
      ClusterState state, Notification notification, Event event) {
    try {
      return client.send(
          WebhookMessage.of(
              notification.spec(), event, name -> secret(state, name), clock.instant()));
    } catch (RuntimeException e) {
      // Messages of other exceptions may contain secret values, so only their type is reported.
      return CompletableFuture.completedStage(
          new DeliveryResult.Failed(
              e instanceof IllegalStateException
                  ? String.valueOf(e.getMessage())
                  : "cannot send the message: " + e.getClass().getSimpleName()));
    }
  }

  private Bytes secret(ClusterState state, String name) {
    return state
        .idByName(Kind.SECRET, name)
        .flatMap(id -> state.payload(Kind.SECRET, id))
        .map(secret -> access.decrypt(secret.versions().getLast()))
        .orElseThrow(() -> new IllegalStateException("secret not found: " + name));
  }

  private void onAttemptFinished(Id id, Event event, DeliveryResult result) {
    inFlight.remove(id);
    deliveries.computeIfPresent(
        id, (_, delivery) -> delivery.afterAttempt(event, result, clock.instant()));
    poll();
  }

  private void storeProgress(Map<Id, Notification> stored) {
    Instant now = clock.instant();
    boolean intervalElapsed = !now.isBefore(lastWriteAt.plus(CHECKPOINT_INTERVAL));
    List<Notification> updates = new ArrayList<>();
    for (Notification notification : stored.values()) {
      DeliveryState delivery = deliveries.get(notification.id());
      if (delivery != null && delivery.needsWrite(notification, intervalElapsed)) {
        updates.add(delivery.notification());
      }
    }
    if (writing || updates.isEmpty()) {
      return;
    }
    writing = true;
    lastWriteAt = now;
    access
        .submit(
            "notifications",
            (state, request) -> NotificationAdmission.recordDeliveries(state, request, updates))
        .whenCompleteAsync(
            (_, failure) -> {
              writing = false;
              if (failure != null) {
                LOG.warn(
                    "failed to store the notification delivery progress; will retry: {}",
                    failure.getMessage());
              }
            },
            executor);
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
