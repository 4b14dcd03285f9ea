package dev.skep.controllers.alert;

import dev.skep.api.Id;
import dev.skep.api.model.AlertState.Timer;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.controllers.alert.AlertTimers.Observation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides when an object gets the events {@code Degraded} and {@code Recovered}. It has the delays
 * of alerts, but does not group problems. The timers are in memory, so a short problem causes no
 * write. Not thread-safe.
 */
public final class HealthEventPlanner {
  /** The source of the events. */
  public static final String SOURCE = "health";

  /**
   * Maximum number of events per evaluation, so that webhooks can keep up. The others follow later.
   */
  private static final int MAX_EVENTS = 100;

  private record Tracked(Kind kind, Timer timer, boolean open) {}

  private final Map<Id, Tracked> objects = new TreeMap<>();

  /** Continues from the event history of a state. */
  public HealthEventPlanner(ClusterState state) {
    state
        .history()
        .entries()
        .map(HistoryEntry::event)
        .filter(event -> event.is(EventReason.DEGRADED) || event.is(EventReason.RECOVERED))
        .sorted(Comparator.comparingLong(Event::number))
        .forEachOrdered(event ->
            objects.put(
                event.object(),
                new Tracked(
                    event.kind(),
                    AlertTimers.reported(AlertTimers.NEW),
                    event.is(EventReason.DEGRADED))));
    objects.values().removeIf(it -> !it.open());
  }

  /** Returns whether no timer is running. */
  public boolean isIdle() {
    return objects.isEmpty();
  }

  /** Returns the events that are due. If they cannot be committed, continue with a new planner. */
  public List<Event> plan(ProblemIndex index) {
    Map<Id, Problem> degraded = new HashMap<>();
    for (Problem problem : index.degraded()) {
      index
          .owner(problem)
          .ifPresent(owner -> {
            degraded.putIfAbsent(owner.id(), problem);
            objects.putIfAbsent(owner.id(), new Tracked(owner.kind(), AlertTimers.NEW, false));
          });
    }
    objects
        .entrySet()
        .removeIf(it -> index.state().resource(it.getValue().kind(), it.getKey()).isEmpty());
    List<Event> events = new ArrayList<>();
    objects.replaceAll((id, tracked) ->
        events.size() < MAX_EVENTS
            ? advance(index, id, tracked, degraded.get(id), events)
            : tracked);
    objects.values().removeIf(it -> !it.open() && AlertTimers.hasExpired(it.timer(), index.now()));
    return events;
  }

  private static Tracked advance(
      ProblemIndex index, Id id, Tracked tracked, @Nullable Problem problem, List<Event> events) {
    Resource object = index.state().resource(tracked.kind(), id).orElseThrow();
    boolean healthy = problem == null && index.of(ProblemIndex.key(object)).isEmpty();
    Observation otherwise = healthy ? Observation.HEALTHY : Observation.UNDECIDED;
    Timer timer =
        AlertTimers.observe(
            tracked.timer(),
            problem == null ? otherwise : Observation.DEGRADED,
            tracked.open(),
            index.now());
    if (problem != null && AlertTimers.isDue(timer, AlertTimers.DELAY, index.now())) {
      String route =
          problem.kind().equals(ProblemIndex.ROUTE) ? "route " + problem.name() + ": " : "";
      events.add(
          Event.of(
              SOURCE,
              object,
              EventReason.DEGRADED,
              problem.health().reason() + ": " + route + problem.health().message()));
      return new Tracked(tracked.kind(), AlertTimers.reported(timer), true);
    } else if (tracked.open() && healthy && AlertTimers.hasRecovered(timer, index.now())) {
      events.add(Event.of(SOURCE, object, EventReason.RECOVERED, "healthy again"));
      return new Tracked(tracked.kind(), timer, false);
    }
    return new Tracked(tracked.kind(), timer, tracked.open());
  }
}
