package dev.skep.controllers.alert;

import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HistoryEntry;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Selects the events that report a loss of data or availability, but leave nothing degraded. */
final class LossEvents {
  private static final Set<EventReason> REASONS =
      Set.of(
          EventReason.VOLUME_FAILED_OVER,
          EventReason.VOLUME_RELEASED,
          EventReason.CLUSTER_FORCED,
          EventReason.CLUSTER_RESTORED,
          EventReason.QUORUM_RESTORED);

  /** How long losses are collected for one notice. */
  private static final Duration DELAY = Duration.ofSeconds(30);

  /** How long a notice waits for the other failovers from a lost node. */
  private static final Duration MAX_DELAY = Duration.ofMinutes(3);

  private LossEvents() {}

  /**
   * Returns the losses after the given event number, oldest first, or none while more may follow.
   */
  static List<Event> due(ProblemIndex index, long after) {
    ClusterState state = index.state();
    List<Event> losses =
        state
            .history()
            .entries()
            .map(HistoryEntry::event)
            .filter(event ->
                event.number() > after && event.knownReason().filter(REASONS::contains).isPresent())
            .sorted(Comparator.comparingLong(Event::number))
            .toList();
    if (losses.isEmpty()) {
      return losses;
    }
    boolean expectsMore =
        state
            .standbyVolumes()
            .flatMap(volume -> Stream.ofNullable(volume.node()))
            .flatMap(id -> state.node(id).stream())
            .anyMatch(Node::isDown);
    Duration age = Duration.between(losses.getFirst().at(), index.now()).abs();
    return age.compareTo(expectsMore ? MAX_DELAY : DELAY) >= 0 ? losses : List.of();
  }
}
