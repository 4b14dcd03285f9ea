package dev.skep.server.notification;

import dev.skep.admission.Admission;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.Notification;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.server.access.ClusterAccess;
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
 * On the leader, sends events to whom notifications name. What was sent is written down now and
 * then, so a new leader repeats the last few rather than leaving any out.
 */
public final class Notifier implements AutoCloseable {
  /** How soon an event is noticed. */
  private static final Duration INTERVAL = Duration.ofMillis(250);

  /** How soon the first notification is noticed; it still gets all events since it was made. */
  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(2);

  /** Between two writes that only say how far notifications are. */
  private static final Duration REST = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);

  private final ClusterAccess access;
  private final BooleanSupplier leads;
  private final Function<WebhookMessage, CompletionStage<DeliveryResult>> client;
  private final InstantSource clock;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("skep-notifier").factory());
  private final Map<Id, Delivery> deliveries = new HashMap<>();
  private final Set<Id> underWay = new HashSet<>();
  private Instant written = Instant.EPOCH;
  private boolean writing;

  /**
   * @param leads whether this manager is the leader
   */
  public Notifier(
      ClusterAccess access, BooleanSupplier leads, WebhookClient client, InstantSource clock) {
    this.access = access;
    this.leads = leads;
    this.client = client::send;
    this.clock = clock;
  }

  /** Begins to look. */
  public void start() {
    lookAfter(INTERVAL);
  }

  /** Goes on until the executor is shut down. */
  private void lookAfter(Duration pause) {
    executor.schedule(
        () -> {
          look();
          lookAfter(access.store().state().count(Kind.NOTIFICATION) > 0 ? INTERVAL : IDLE_INTERVAL);
        },
        pause.toMillis(),
        TimeUnit.MILLISECONDS);
  }

  private void look() {
    try {
      if (!leads.getAsBoolean()) {
        deliveries.clear();
        return;
      }
      ClusterState state = access.store().state();
      Map<Id, Notification> stored =
          state
              .resources(Kind.NOTIFICATION)
              .map(Notification.class::cast)
              .collect(Collectors.toMap(Notification::id, Function.identity()));
      deliveries.keySet().retainAll(stored.keySet());
      if (!stored.isEmpty()) {
        List<Event> history = state.events().toList();
        stored.values().forEach(each -> goOn(state, history, each));
        write(stored);
      }
    } catch (RuntimeException e) {
      // A scheduled task that throws once never runs again.
      LOG.error("looking after the notifications failed", e);
    }
  }

  private void goOn(ClusterState state, List<Event> history, Notification stored) {
    Id id = stored.id();
    Delivery known = deliveries.get(id);
    Delivery delivery = known == null ? Delivery.of(stored) : known.with(stored);
    deliveries.put(id, delivery);
    if (underWay.contains(id)
        || delivery.isUntold(stored)
        || clock.instant().isBefore(delivery.due())) {
      return;
    }
    delivery
        .next(history)
        .ifPresentOrElse(
            event -> {
              underWay.add(id);
              send(state, stored, event)
                  .whenCompleteAsync((result, _) -> ended(id, event, result), executor);
            },
            () -> deliveries.put(id, delivery.passed(history)));
  }

  private CompletionStage<DeliveryResult> send(ClusterState state, Notification to, Event event) {
    try {
      return client.apply(
          WebhookMessage.of(to.spec(), event, name -> secret(state, name), clock.instant()));
    } catch (RuntimeException e) {
      // What others say may have what a secret holds.
      return CompletableFuture.completedStage(
          new DeliveryResult.Failed(
              e instanceof IllegalStateException
                  ? String.valueOf(e.getMessage())
                  : "cannot be sent: " + e.getClass().getSimpleName()));
    }
  }

  private Bytes secret(ClusterState state, String name) {
    return state
        .named(Kind.SECRET, name)
        .flatMap(id -> state.payload(Kind.SECRET, id))
        .map(secret -> access.reveal(secret.versions().getLast()))
        .orElseThrow(() -> new IllegalStateException("there is no secret " + name));
  }

  private void ended(Id id, Event event, DeliveryResult result) {
    underWay.remove(id);
    deliveries.computeIfPresent(
        id, (_, delivery) -> delivery.ended(event, result, clock.instant()));
    look();
  }

  private void write(Map<Id, Notification> stored) {
    Instant now = clock.instant();
    boolean rested = !now.isBefore(written.plus(REST));
    List<Notification> news = new ArrayList<>();
    for (Notification each : stored.values()) {
      Delivery delivery = deliveries.get(each.id());
      if (delivery != null && delivery.isNews(each, rested)) {
        news.add(delivery.notification());
      }
    }
    if (writing || news.isEmpty()) {
      return;
    }
    writing = true;
    written = now;
    access
        .submit("notifications", (state, request) -> Admission.noteDeliveries(state, request, news))
        .whenCompleteAsync(
            (_, failure) -> {
              writing = false;
              if (failure != null) {
                LOG.warn("how far notifications are is written later: {}", failure.getMessage());
              }
            },
            executor);
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
