package dev.skep.controllers.alert;

import dev.skep.api.Id;
import dev.skep.api.model.AlertMessage;
import dev.skep.api.model.AlertState;
import dev.skep.api.model.AlertState.Cause;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Event;
import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Notification;
import dev.skep.api.model.RouteFailure;
import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.controllers.alert.AlertTimers.Observation;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides which messages one notification sends after an evaluation of the cluster's problems. */
public final class AlertPlanner {
  /**
   * Maximum number of stored causes besides those of nodes, which keeps a write at about 200 kB.
   */
  static final int MAX_CAUSES = 1_000;

  /** The time for an object to recover after its cause has. It allows for the restart back-off. */
  static final Duration EFFECT_DELAY = Duration.ofMinutes(3);

  /** Replaces {@link #EFFECT_DELAY} for a backup or job that is running again. */
  private static final Duration RETRY_DELAY = Duration.ofMinutes(15);

  /** The cause that represents all problems beyond {@link #MAX_CAUSES}. */
  private static final Cause OVERFLOW =
      ProblemGroup.newCause("cluster", "overflow", Cluster.NAME, "TooManyProblems");

  private final ProblemIndex index;
  private final Instant now;
  private final Notification notification;
  private final AlertOutbox outbox;
  private final AlertFormatter formatter;
  private final Set<Problem> effects = new HashSet<>();
  private final Map<String, Cause> causes = new LinkedHashMap<>();

  /** The current groups that match the filters, by the key of their cause. */
  private final Map<String, ProblemGroup> groups = new LinkedHashMap<>();

  /** The keys of the effects whose timers run, although they cannot open an alert yet. */
  private final Set<String> timedEffects = new HashSet<>();

  private AlertPlanner(ProblemIndex index, Notification notification) {
    this.index = index;
    this.now = index.now();
    this.notification = notification;
    this.outbox = new AlertOutbox(AlertState.of(notification));
    this.formatter = new AlertFormatter(index);
    AlertState.of(notification).causes().forEach(this::put);
  }

  /** Returns the notifications that send alerts, sorted by ID. */
  public static List<Notification> notifications(ClusterState state) {
    return state
        .resources(Kind.NOTIFICATION)
        .map(Notification.class::cast)
        .filter(it -> it.spec().alerts() && it.spec().hasDestination())
        .sorted(Comparator.comparing(Notification::id))
        .toList();
  }

  /**
   * Returns the new versions of the notifications whose alerts change. The mere passing of time
   * changes none.
   */
  public static List<Notification> plan(ProblemIndex index) {
    List<Notification> notifications = notifications(index.state());
    List<ProblemGroup> groups = notifications.isEmpty() ? List.of() : ProblemGroup.all(index);
    return notifications.stream()
        .flatMap(stored ->
            Stream.of(new AlertPlanner(index, stored).next(groups))
                .filter(it -> !it.equals(stored)))
        .toList();
  }

  private Notification next(List<ProblemGroup> all) {
    for (ProblemGroup group : all) {
      effects.addAll(group.effects());
      if (group.problems().stream().anyMatch(it -> index.matches(notification.spec(), it))) {
        groups.put(group.key(), group);
      }
    }
    addCauses();
    timeFailingRequests();
    observe();
    fire();
    long lastEvent = reportLosses();
    resolve();
    outbox.reportDropped(count -> formatter.dropped(newId("dropped"), count));
    causes
        .values()
        .removeIf(
            it -> !it.hasAlert() && AlertTimers.hasExpired(it.timer(), now) && !awaitsEffects(it));
    return outbox
        .toState(List.copyOf(causes.values()))
        .applyTo(notification)
        .withLastSentEvent(lastEvent);
  }

  /**
   * Starts to track new causes. An object whose reason changes before its alert keeps its timer.
   */
  private void addCauses() {
    Map<String, Cause> superseded = new HashMap<>();
    causes.forEach((key, cause) -> {
      if (!cause.hasAlert()
          && !groups.containsKey(key)
          && !AlertTimers.isHealthyFor(cause.timer(), AlertTimers.DELAY, now)) {
        superseded.put(ProblemIndex.key(cause), cause);
      }
    });
    List<Problem> excess = new ArrayList<>();
    for (ProblemGroup group : List.copyOf(groups.values())) {
      if (causes.containsKey(group.key())) {
        continue;
      }
      @Nullable Cause previous = superseded.remove(ProblemIndex.key(group.cause()));
      if (previous != null) {
        causes.remove(ProblemGroup.key(previous));
        put(previous.withReason(group.cause().reason()));
      } else if (causes.size() < MAX_CAUSES || group.cause().kind().equals("node")) {
        put(withWaitedTime(group.cause()));
      } else {
        excess.addAll(group.problems());
        groups.remove(group.key());
      }
    }
    if (!excess.isEmpty()) {
      groups.put(ProblemGroup.key(OVERFLOW), new ProblemGroup(OVERFLOW, excess, false));
      causes.putIfAbsent(ProblemGroup.key(OVERFLOW), OVERFLOW);
    }
  }

  /** Requests that hang count as errors only at their timeout, so their outage began earlier. */
  private Cause withWaitedTime(Cause cause) {
    return cause.reason().equals(HealthReason.REQUESTS_FAILING.wireName())
            && index.owner(cause.kind(), cause.id()).orElse(null) instanceof Service service
        ? cause.withTimer(
            AlertTimers.degradedFor(
                Duration.ofMillis(
                    service.routeFailures().stream()
                        .mapToLong(RouteFailure::waitedMillis)
                        .max()
                        .orElse(0))))
        : cause;
  }

  /**
   * Times the failing requests of unreported causes, so that a series of short causes cannot hide a
   * long outage.
   */
  private void timeFailingRequests() {
    groups.values().stream()
        .filter(group -> !causeOf(group).hasAlert())
        .flatMap(group -> group.effects().stream())
        .filter(it -> it.kind().equals("service") && it.health().is(HealthReason.REQUESTS_FAILING))
        .map(it -> ProblemGroup.newCause(it.kind(), it.id(), it.name(), it.health().reason()))
        .limit(Math.max(0, MAX_CAUSES - causes.size()))
        .forEach(effect -> {
          causes.putIfAbsent(ProblemGroup.key(effect), effect);
          timedEffects.add(ProblemGroup.key(effect));
        });
  }

  private void observe() {
    Set<String> ongoing =
        causes.values().stream()
            .filter(it -> it.timer().healthySince() == null)
            .map(Cause::alert)
            .collect(Collectors.toSet());
    causes.replaceAll((key, stored) -> {
      @Nullable ProblemGroup group = groups.get(key);
      // An alert that another cause has kept open must not hide the return of this one.
      boolean returned =
          group != null
              && ongoing.contains(stored.alert())
              && AlertTimers.hasRecovered(stored.timer(), now);
      Cause cause = returned ? stored.withAlert("") : stored;
      // Maintenance counts as reported, so that its effects also get time to recover.
      boolean reported = cause.hasAlert() || (group != null && group.planned());
      Cause observed = withAffected(cause, group != null && reported ? group.effects() : List.of());
      return observed.withTimer(
          AlertTimers.observe(cause.timer(), observation(cause), cause.hasAlert(), now));
    });
  }

  private Observation observation(Cause cause) {
    String key = ProblemGroup.key(cause);
    if (groups.containsKey(key) || timedEffects.contains(key)) {
      return Observation.DEGRADED;
    }
    boolean concealed =
        index.of(ProblemIndex.key(cause)).stream()
            .anyMatch(it ->
                it.health().is(HealthView.PROGRESSING)
                    || effects.contains(it)
                    || it.health().reason().equals(cause.reason()));
    return concealed || index.isUnchecked(cause) ? Observation.UNDECIDED : Observation.HEALTHY;
  }

  private Cause withAffected(Cause cause, List<Problem> more) {
    return cause.withAffected(
        Stream.concat(cause.affected().stream(), more.stream().map(ProblemIndex::key))
            .filter(key -> !index.of(key).isEmpty())
            .distinct()
            .limit(AlertMessage.MAX_OBJECTS)
            .toList());
  }

  private void fire() {
    Set<String> recovering = new HashSet<>();
    causes.values().forEach(cause -> recovering.addAll(cause.affected()));
    for (ProblemGroup group : groups.values()) {
      if (AlertTimers.isDue(causeOf(group).timer(), delay(group, recovering), now)
          && outbox.makeRoom()) {
        ProblemGroup root = rootOf(group, recovering);
        open(root, recovering);
        recovering.addAll(causeOf(root).affected());
      }
    }
  }

  /** Returns the first of the pending causes that share an alert, which need not be the oldest. */
  private ProblemGroup rootOf(ProblemGroup due, Set<String> recovering) {
    Set<String> tags = due.tags(index);
    return groups.values().stream()
        .filter(it -> !causeOf(it).hasAlert())
        .filter(it -> delay(it, recovering).equals(delay(due, recovering)))
        .filter(it -> !Collections.disjoint(tags, it.tags(index)))
        .findFirst()
        .orElse(due);
  }

  private Duration delay(ProblemGroup group, Set<String> recovering) {
    if (group.isNodeOutage()) {
      return group.planned() ? VolumeRecovery.MAX_REBOOT_TIME : AlertTimers.DELAY;
    }
    String key = ProblemIndex.key(group.cause());
    if (!recovering.contains(key)) {
      return AlertTimers.DELAY;
    }
    return index.isRetrying(key) ? RETRY_DELAY : EFFECT_DELAY;
  }

  /** Opens an alert for a cause, and for the related causes that are pending. */
  private void open(ProblemGroup first, Set<String> recovering) {
    String id = newId(first.key());
    Set<String> tags = first.tags(index);
    Set<Problem> listed = new LinkedHashSet<>(first.problems());
    List<Problem> suspected = new ArrayList<>();
    for (ProblemGroup group : groups.values()) {
      Cause cause = causeOf(group);
      if (cause.hasAlert() || delay(group, recovering).compareTo(delay(first, recovering)) > 0) {
        continue;
      }
      Set<String> others = group.tags(index);
      if (!Collections.disjoint(tags, others)) {
        if (!group.key().equals(first.key())) {
          // The recovery is named after the earliest member, which must be the same as in the
          // alert.
          causes.remove(group.key());
        }
        tags.addAll(others);
        listed.addAll(group.problems());
        put(
            withAffected(cause, group.effects())
                .withAlert(id)
                .withTimer(AlertTimers.reported(cause.timer())));
      } else if (first.isNodeOutage()) {
        // A node can affect anything. The message names these problems, which get their own alert
        // if they last.
        suspected.addAll(group.problems());
      }
    }
    put(withAffected(causeOf(first), suspected));
    listed.addAll(suspected);
    outbox.add(formatter.firing(id, List.copyOf(listed)));
  }

  private void resolve() {
    Map<String, List<Cause>> alerts =
        causes.values().stream()
            .filter(Cause::hasAlert)
            .collect(Collectors.groupingBy(Cause::alert, LinkedHashMap::new, Collectors.toList()));
    alerts.forEach((id, members) -> {
      if (members.stream().allMatch(this::hasRecovered) && outbox.makeRoom()) {
        outbox.add(formatter.resolved(id, members));
        members.forEach(cause -> put(cause.withAlert("").withAffected(List.of())));
      }
    });
  }

  private boolean hasRecovered(Cause cause) {
    return observation(cause) == Observation.HEALTHY
        && AlertTimers.hasRecovered(cause.timer(), now)
        && !awaitsEffects(cause);
  }

  /** Returns whether an affected object may still recover, or get its own alert. */
  private boolean awaitsEffects(Cause cause) {
    Duration limit =
        cause.affected().stream().anyMatch(index::isRetrying) ? RETRY_DELAY : AlertTimers.MAX_HOLD;
    if (cause.affected().isEmpty() || AlertTimers.isHealthyFor(cause.timer(), limit, now)) {
      return false;
    }
    Set<String> reported =
        groups.values().stream()
            .filter(group -> causeOf(group).hasAlert())
            .flatMap(group -> group.problems().stream())
            .map(ProblemIndex::key)
            .collect(Collectors.toSet());
    return !reported.containsAll(cause.affected());
  }

  /** Returns the number of the last loss that has been handled. */
  private long reportLosses() {
    List<Event> losses = LossEvents.due(index, notification.lastSentEvent());
    if (losses.isEmpty() || !outbox.makeRoom()) {
      return notification.lastSentEvent();
    }
    Notification.Spec spec = notification.spec();
    List<Event> matching =
        losses.stream()
            .filter(event ->
                spec.matches(event.kind().displayName(), event.name())
                    || index
                        .state()
                        .resource(event.kind(), event.object())
                        .filter(it -> index.matches(spec, it))
                        .isPresent())
            .toList();
    if (!matching.isEmpty()) {
      outbox.add(formatter.notice(newId("loss"), matching));
    }
    return losses.getLast().number();
  }

  private String newId(String purpose) {
    return Id.derive(notification.id(), purpose, index.state().revision().value()).toString();
  }

  private Cause causeOf(ProblemGroup group) {
    return Objects.requireNonNull(causes.get(group.key()));
  }

  private void put(Cause cause) {
    causes.put(ProblemGroup.key(cause), cause);
  }
}
