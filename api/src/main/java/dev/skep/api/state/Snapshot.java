package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.SinceLevel;
import dev.skep.api.model.Event;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Resource;
import dev.skep.api.state.index.PersistentIterators;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Kind;
import io.vavr.collection.HashMap;
import io.vavr.collection.Queue;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Converts a state to and from its snapshot form: a small header followed by a stream of resources.
 * The order is canonical, so equal states have identical snapshots.
 */
public final class Snapshot {
  private Snapshot() {}

  /**
   * The snapshot header, which holds everything in a state except its resources.
   *
   * @param revision the state's revision; see {@link ClusterState#revision()}
   * @param term the latest term; see {@link ClusterState#term()}
   * @param leader the latest leader's node ID, or null if there has been no leader
   * @param featureLevel the feature level that all managers support
   * @param time the commit time; see {@link ClusterState#time()}
   * @param waitReasons the wait reasons, sorted by object ID
   * @param events the most recent events, oldest first
   * @param history the recent entries of the event history, oldest first
   * @param archive the archived entries of the event history, oldest first
   * @param window the transaction outcomes in the deduplication window, oldest first
   */
  public record Header(
      Revision revision,
      long term,
      @Nullable Id leader,
      int featureLevel,
      Instant time,
      List<WaitReasonEntry> waitReasons,
      List<Event> events,
      List<HistoryEntry> history,
      @SinceLevel(2) List<HistoryEntry> archive,
      List<RecordedOutcome> window) {
    public Header {
      history = Immutable.list(history);
      archive = Immutable.list(archive);
    }
  }

  /** The reason why an object is not progressing. */
  public record WaitReasonEntry(Kind kind, Id object, Reason reason) {}

  /** A transaction ID and its recorded outcome. */
  public record RecordedOutcome(Id transaction, TransactionOutcome outcome) {}

  /**
   * Indexes the wait reasons. Equal reasons share one instance, because many tasks have the same.
   */
  private static HashMap<Id, WaitReasonEntry> waitReasons(Header header) {
    Map<Reason, Reason> shared = new LinkedHashMap<>();
    return HashMap.ofAll(
        header.waitReasons().stream(),
        WaitReasonEntry::object,
        entry ->
            new WaitReasonEntry(
                entry.kind(), entry.object(), shared.computeIfAbsent(entry.reason(), it -> it)));
  }

  /** Returns the snapshot header for a state. */
  public static Header header(ClusterState state) {
    StateTables tables = state.tables();
    List<WaitReasonEntry> waitReasons =
        PersistentIterators.stream(tables.waitReasons().valuesIterator())
            .sorted(Comparator.comparing(WaitReasonEntry::object))
            .toList();
    List<RecordedOutcome> window =
        tables
            .window()
            .order()
            .toJavaStream()
            .map(id -> new RecordedOutcome(id, state.outcomeOf(id).orElseThrow()))
            .toList();
    return new Header(
        tables.revision(),
        tables.term(),
        tables.leader(),
        tables.featureLevel(),
        tables.time(),
        waitReasons,
        tables.events().toJavaList(),
        tables.history().recent().toList(),
        tables.history().archived().toList(),
        window);
  }

  /** Returns the resources of a state, sorted by kind and ID. */
  public static Stream<Resource> resources(ClusterState state) {
    return Arrays.stream(Kind.values())
        .flatMap(kind -> state.resources(kind).sorted(Comparator.comparing(Resource::id)));
  }

  /**
   * Returns a copy of a state from which a new Raft log can start. The copy has no term and no
   * leader.
   *
   * @param revision the revision of the copy, which must not be lower than that of the state
   */
  public static ClusterState fork(ClusterState state, Revision revision) {
    return state.next(
        state.tables().withRevision(revision).withTerm(0).withLeader(null), state.indexes());
  }

  /** Rebuilds a state from a snapshot header and its resources. */
  public static ClusterState restore(Header header, Iterable<Resource> resources) {
    return extend(ClusterState.EMPTY, header, resources);
  }

  /**
   * Adds the next part of a snapshot to a partially rebuilt state, and replaces its header. A
   * service revision must not be in a later part than its service or its tasks.
   */
  public static ClusterState extend(
      ClusterState partial, Header header, Iterable<Resource> resources) {
    StateTables tables =
        new StateTables(
            header.revision(),
            header.term(),
            header.leader(),
            header.featureLevel(),
            header.time(),
            StateTables.EMPTY.resources(),
            waitReasons(header),
            Queue.ofAll(header.events()),
            EventHistory.of(header.history().stream(), header.archive().stream()),
            new DeduplicationWindow(
                HashMap.ofAll(
                    header.window().stream(),
                    RecordedOutcome::transaction,
                    RecordedOutcome::outcome),
                Queue.ofAll(header.window().stream().map(RecordedOutcome::transaction))));
    return StateDraft.restore(partial, tables, resources);
  }
}
