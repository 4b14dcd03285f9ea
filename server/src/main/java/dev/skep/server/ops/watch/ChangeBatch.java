package dev.skep.server.ops.watch;

import dev.skep.api.Id;
import dev.skep.api.model.Resource;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.state.Revision;
import dev.skep.api.store.CommitResult;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Merges consecutive commits, keeping only the final change to each object. A client may already
 * have seen some of a batch's changes if it listed the objects between those commits.
 */
final class ChangeBatch {
  /** Maximum number of events per batch. It matches the size of the dashboard's event history. */
  static final int MAX_EVENTS = 500;

  private final Map<Id, Change> objects = new LinkedHashMap<>();
  private final Map<Id, Change> waitReasons = new LinkedHashMap<>();
  private final ArrayDeque<HistoryEntry> events = new ArrayDeque<>();
  private ClusterState state = ClusterState.EMPTY;
  private Revision lastRevision = Revision.ZERO;

  /** Returns a batch without commits that ends at the given state. */
  static ChangeBatch emptyAt(ClusterState state) {
    ChangeBatch batch = new ChangeBatch();
    batch.state = state;
    batch.lastRevision = state.revision();
    return batch;
  }

  /** Merges the next commit into this batch. */
  void add(CommitResult committed) {
    state = committed.state();
    lastRevision = committed.revision();
    committed.changes().forEach(this::add);
  }

  private void add(Change change) {
    switch (change) {
      case Change.Created(Resource after) -> objects.put(after.id(), change);
      case Change.Updated(_, Resource after) ->
          objects.merge(after.id(), change, ChangeBatch::merge);
      case Change.Deleted(Resource before) -> objects.put(before.id(), change);
      case Change.WaitReasonChanged(_, Id id, _) -> waitReasons.put(id, change);
      case Change.EventRecorded(HistoryEntry entry) -> {
        if (entry.announced()) {
          events.add(entry);
        }
        if (events.size() > MAX_EVENTS) {
          events.remove();
        }
      }
      case Change.TermStarted _ -> {
        // A new term does not change any object.
      }
    }
  }

  /**
   * Merges two changes to the same object. The client may have seen the intermediate version, so
   * sending a diff would be unsafe. Instead, the update has identical old and new values, which
   * causes the encoder to send the full object.
   */
  private static Change merge(Change first, Change second) {
    return switch (first) {
      case Change.Created _ when second instanceof Change.Updated(_, Resource after) ->
          new Change.Created(after);
      case Change.Updated _ when second instanceof Change.Updated(_, Resource after) ->
          new Change.Updated(after, after);
      default -> second;
    };
  }

  /** Returns the cluster state after the last commit. */
  ClusterState state() {
    return state;
  }

  /** Returns the revision of the last commit. */
  Revision lastRevision() {
    return lastRevision;
  }

  /** Returns one change per object, plus one for each object whose wait reason changed. */
  List<Change> objects() {
    return Stream.of(objects, waitReasons).map(Map::values).flatMap(Collection::stream).toList();
  }

  /** Returns the most recent announced events, oldest first. */
  List<HistoryEntry> events() {
    return List.copyOf(events);
  }
}
