package dev.skep.server.ops.view;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Task;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.EventScope;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * Selects the entries of a watch stream.
 *
 * @param scope selects objects by their ID and scope; empty for the whole cluster
 * @param summary whether to select only events, leader elections and task starts, and to omit
 *     intermediate steps and frequent repeats
 * @param warnings whether to select only warnings
 * @param reasons the reasons of the events to select, even intermediate ones; empty for no
 *     restriction
 */
public record WatchFilter(
    Optional<BiPredicate<Id, EventScope>> scope,
    boolean summary,
    boolean warnings,
    Set<String> reasons) {
  /** Selects everything. */
  public static final WatchFilter ALL = new WatchFilter(Optional.empty(), false, false, Set.of());

  /** Returns whether an entry of the event history is selected. */
  public boolean accepts(HistoryEntry entry) {
    Event event = entry.event();
    boolean intermediate = event.knownReason().filter(EventReason::isIntermediate).isPresent();
    return (!warnings || event.isWarning())
        && (reasons.isEmpty() ? !(summary && intermediate) : reasons.contains(event.reason()))
        && scope.map(matcher -> matcher.test(event.object(), entry.scope())).orElse(true);
  }

  /** Returns whether a change is selected, given the state after its commit. */
  boolean accepts(ClusterState state, Change change) {
    if (change instanceof Change.EventRecorded(HistoryEntry entry)) {
      return accepts(entry) && (entry.announced() || !summary);
    }
    return !warnings
        && reasons.isEmpty()
        && (!summary || isMilestone(state, change))
        && (scope.isEmpty()
            || subject(state, change)
                .filter(it -> scope.get().test(it.id(), EventScope.of(it, state::service)))
                .isPresent());
  }

  /** Returns whether a change belongs in the summary although no event records it. */
  private static boolean isMilestone(ClusterState state, Change change) {
    return change instanceof Change.TermStarted
        || (change instanceof Change.Updated(Task before, Task after)
            && before.state() != TaskState.RUNNING
            && after.state() == TaskState.RUNNING
            && !state.history().isCrashLooping(after.service(), state.time()));
  }

  private static Optional<Resource> subject(ClusterState state, Change change) {
    return switch (change) {
      case Change.WaitReasonChanged(Kind kind, Id id, _) -> state.resource(kind, id);
      case Change.TermStarted(_, Id leader) -> state.resource(Kind.NODE, leader);
      default -> Optional.ofNullable(change.resource());
    };
  }
}
