package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.Event;
import dev.skep.api.state.Snapshot.WaitReasonEntry;
import io.vavr.collection.HashMap;
import io.vavr.collection.Map;
import io.vavr.collection.Queue;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The primary data of a state, from which all indexes can be derived. This is the data stored in a
 * snapshot.
 *
 * @param revision the number of accepted transactions
 * @param term the term of the most recent leader
 * @param leader the node ID of that leader, or null if there has been no leader
 * @param featureLevel the feature level that all managers support
 * @param time the commit time
 * @param resources all resources
 * @param waitReasons the wait reasons, by object ID
 * @param events the most recent events, oldest first
 * @param history the folded event history
 * @param window the outcomes of recent transactions
 */
@Withers
public record StateTables(
    Revision revision,
    long term,
    @Nullable Id leader,
    int featureLevel,
    Instant time,
    ResourceMaps resources,
    Map<Id, WaitReasonEntry> waitReasons,
    Queue<Event> events,
    EventHistory history,
    DeduplicationWindow window)
    implements StateTablesBuilder.With {

  static final StateTables EMPTY =
      new StateTables(
          Revision.ZERO,
          0,
          null,
          FeatureLevel.INITIAL,
          Instant.EPOCH,
          ResourceMaps.EMPTY,
          HashMap.empty(),
          Queue.empty(),
          EventHistory.EMPTY,
          DeduplicationWindow.EMPTY);
}
