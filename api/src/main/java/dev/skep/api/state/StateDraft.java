package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceRoute;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.Snapshot.WaitReasonEntry;
import dev.skep.api.state.index.Indexes;
import dev.skep.api.state.index.NetworkAllocations;
import dev.skep.api.state.index.NetworkIndex;
import dev.skep.api.state.index.NodeReservations;
import dev.skep.api.state.index.PersistentIterators;
import dev.skep.api.value.ClusterTime;
import dev.skep.api.value.Kind;
import io.vavr.collection.Map;
import io.vavr.collection.Queue;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The mutable working copy of a state while a {@link Commit} applies a transaction. It is discarded
 * if the transaction is rejected. All modifications go through this class, which keeps the indexes
 * and the change list in sync with the resources. Callers must validate a modification first.
 */
final class StateDraft {
  private final ClusterState before;
  private final List<Change> changes = new ArrayList<>();
  private ResourceMaps resources;
  private Map<Id, WaitReasonEntry> waitReasons;
  private @Nullable Reason lastWaitReason;
  private Queue<Event> events;
  private EventHistory history;
  private Indexes indexes;
  private long term;
  private @Nullable Id leader;
  private int featureLevel;
  private Revision revision;
  private Instant time;
  private Instant proposedAt = Instant.EPOCH;

  StateDraft(ClusterState before) {
    this.before = before;
    StateTables tables = before.tables();
    resources = tables.resources();
    waitReasons = tables.waitReasons();
    events = tables.events();
    history = tables.history();
    indexes = before.indexes();
    term = tables.term();
    leader = tables.leader();
    featureLevel = tables.featureLevel();
    revision = tables.revision();
    time = tables.time();
  }

  /**
   * Starts a commit by assigning the next revision and a commit time that is not earlier than the
   * previous one.
   */
  void begin(Instant proposedAt) {
    this.proposedAt = proposedAt;
    revision = revision.next();
    time = proposedAt.isAfter(time) ? proposedAt : time;
  }

  /**
   * Builds the resulting state, with the transaction's outcome recorded in the deduplication
   * window.
   */
  ClusterState finish(Id transaction, TransactionOutcome outcome) {
    DeduplicationWindow window = before.tables().window().add(transaction, outcome);
    return before.next(
        new StateTables(
            revision,
            term,
            leader,
            featureLevel,
            time,
            resources,
            waitReasons,
            events,
            history,
            window),
        indexes);
  }

  Revision revision() {
    return revision;
  }

  Instant time() {
    return time;
  }

  List<Change> changes() {
    return changes;
  }

  Optional<Resource> find(Kind kind, Id id) {
    return Optional.ofNullable(resources.find(kind, id));
  }

  Optional<Task> findTask(Id id) {
    return find(Kind.TASK, id).map(Task.class::cast);
  }

  Optional<Service> findService(Id id) {
    return find(Kind.SERVICE, id).map(Service.class::cast);
  }

  Optional<Network> findNetwork(Id id) {
    return find(Kind.NETWORK, id).map(Network.class::cast);
  }

  Optional<Node> findNode(Id id) {
    return find(Kind.NODE, id).map(Node.class::cast);
  }

  ServiceSpec specOf(Id serviceRevision) {
    return revisionOf(serviceRevision).spec();
  }

  ServiceRevision revisionOf(Id id) {
    @Nullable Resource found = resources.find(Kind.SERVICE_REVISION, id);
    return (ServiceRevision)
        Objects.requireNonNull(found, "a referenced service revision is missing");
  }

  Stream<Resource> all(Kind kind) {
    return PersistentIterators.stream(resources.of(kind).valuesIterator());
  }

  Optional<Id> idByName(Kind kind, String name) {
    return indexes.idByName(kind, name);
  }

  /** Returns the routes of a host. */
  Stream<ServiceRoute> routes(String host) {
    return indexes.routes().get(host).stream();
  }

  /**
   * Returns the ID of the service that publishes the given port through the routing mesh, if any.
   */
  Optional<Id> ingressPortOwner(Node.Port port) {
    return indexes.ports().ingress(port.protocol(), port.number());
  }

  Stream<Task> tasksOfService(Id service) {
    return indexes.tasks().forService(service).flatMap(id -> findTask(id).stream());
  }

  Stream<Task> tasksOnNode(Id node) {
    return indexes.tasks().byNode().get(node).flatMap(id -> findTask(id).stream());
  }

  NodeReservations reservations(Id node) {
    return indexes.tasks().reservationsOf(node);
  }

  NetworkIndex networkIndex() {
    return indexes.networks();
  }

  NetworkAllocations allocations() {
    return indexes.allocations();
  }

  void insert(Resource created) {
    Resource resource = created instanceof Task task ? withSharedIds(task) : created;
    resources = resources.with(resource);
    indexes = indexes.added(resource, this::specOf);
    changes.add(new Change.Created(resource));
  }

  /**
   * Replaces the ID instances of a deserialized task with those already in the state, to save
   * memory.
   */
  private Task withSharedIds(Task task) {
    @Nullable Resource revision = resources.find(Kind.SERVICE_REVISION, task.revision());
    @Nullable Id id = task.node();
    @Nullable Resource node = id == null ? null : resources.find(Kind.NODE, id);
    return revision instanceof ServiceRevision serviceRevision
        ? task.withSharedIds(
            serviceRevision.service(), serviceRevision.id(), node == null ? id : node.id())
        : task;
  }

  void replace(Resource old, Resource changed) {
    resources = resources.with(changed);
    indexes = indexes.replaced(old, changed, this::specOf);
    changes.add(new Change.Updated(old, changed));
    if (changed instanceof Task task && !task.holdsAddresses()) {
      afterRelease(old);
    }
  }

  void remove(Resource removed) {
    indexes = indexes.removed(removed, this::specOf);
    resources = resources.without(removed.kind(), removed.id());
    changes.add(new Change.Deleted(removed));
    setWaitReason(removed.kind(), removed.id(), null);
    afterRelease(removed);
  }

  /**
   * Re-evaluates network wait reasons, because removing a task or node may have unblocked a
   * network.
   */
  private void afterRelease(Resource removed) {
    if (removed instanceof Task task && task.holdsAddresses()) {
      new Allocations(this).clearWaitReasons(specOf(task.revision()).addressedNetworks());
    } else if (removed instanceof Node) {
      new Allocations(this).clearWaitReasons();
    }
  }

  void setWaitReason(Kind kind, Id object, @Nullable Reason reason) {
    @Nullable Reason current = waitReasons.get(object).map(WaitReasonEntry::reason).getOrNull();
    if (Objects.equals(current, reason)) {
      return;
    }
    boolean exists = find(kind, object).isPresent();
    if (reason == null) {
      waitReasons = waitReasons.remove(object);
    } else if (exists) {
      // A commit often gives hundreds of tasks the same reason. Sharing it saves memory.
      if (lastWaitReason == null || !lastWaitReason.equals(reason)) {
        lastWaitReason = reason;
      }
      waitReasons = waitReasons.put(object, new WaitReasonEntry(kind, object, lastWaitReason));
    } else {
      return;
    }
    changes.add(new Change.WaitReasonChanged(kind, object, reason));
  }

  boolean isWaiting(Id object) {
    return waitReasons.containsKey(object);
  }

  private long lastEventNumber() {
    return events.isEmpty() ? 0 : events.last().number();
  }

  void emit(Event uncommitted) {
    long number = Math.max(lastEventNumber() + 1, uncommitted.number());
    Event event = uncommitted.committed(number, revision.value(), time);
    events = events.enqueue(event);
    if (events.size() > ClusterState.MAX_EVENTS) {
      events = events.tail();
    }
    EventHistory.Addition addition = history.add(event, scopeOf(event), featureLevel);
    history = addition.history();
    changes.add(new Change.EventRecorded(addition.entry()));
    if (addition.lost() > 0) {
      emitForCluster(
          EventReason.EVENT_ARCHIVE_FULL,
          "dropped %s events of the last %s days from the stacks and objects that have the most"
              .formatted(addition.lost(), EventArchive.RETENTION.toDays()));
    }
  }

  /** Returns the scope of an event's object, which this transaction may already have deleted. */
  private EventScope scopeOf(Event event) {
    return find(event.kind(), event.object())
        .or(() -> before.resource(event.kind(), event.object()))
        .map(resource -> EventScope.of(resource, this::findService))
        .orElseGet(() -> EventScope.standalone(event.object()));
  }

  @Nullable String startTerm(Mutation.StartTerm start) {
    if (start.term() < term) {
      return "term " + start.term() + " is stale; the current term is " + term;
    }
    term = start.term();
    leader = start.leader();
    changes.add(new Change.TermStarted(term, start.leader()));
    if (start.rewindsTime() && proposedAt.isBefore(time)) {
      rewindTime();
    }
    return null;
  }

  private void rewindTime() {
    List<Resource> all = Snapshot.resources(before).toList();
    Stream<Object> allEvents = Stream.concat(events.toJavaStream(), history.entries());
    TimeRewind rewind = TimeRewind.of(time, proposedAt, Stream.concat(all.stream(), allEvents));
    for (Resource resource : all) {
      Resource corrected =
          featureLevel >= FeatureLevel.VOLUME_HISTORY
              ? rewind.applyWithCopies(resource)
              : rewind.apply(resource);
      if (!corrected.equals(resource)) {
        replace(resource, corrected);
      }
    }
    events = events.map(rewind::apply);
    history =
        EventHistory.of(history.recent().map(rewind::apply), history.archived().map(rewind::apply));
    String message =
        "set back the time of the cluster, because the managers' clocks were "
            + ClusterTime.describeSkew(ClusterTime.skewSeconds(proposedAt, time));
    time = proposedAt;
    emitForCluster(EventReason.TIME_CORRECTED, message);
  }

  private void emitForCluster(EventReason reason, String message) {
    before.cluster().ifPresent(cluster -> emit(Event.of("managers", cluster, reason, message)));
  }

  int featureLevel() {
    return featureLevel;
  }

  @Nullable String raiseFeatureLevel(int level) {
    if (level > FeatureLevel.supported()) {
      throw new UnknownFeatureException(
          "the cluster uses feature level %s, but this build supports only level %s"
              .formatted(level, FeatureLevel.supported()));
    }
    featureLevel = Math.max(featureLevel, level);
    return null;
  }

  /** Adds the contents of a snapshot to a partially rebuilt state, and updates its indexes. */
  static ClusterState restore(ClusterState partial, StateTables header, Iterable<Resource> all) {
    StateDraft draft = new StateDraft(partial);
    // Insert revisions first because the task and service indexes look them up.
    List<Resource> remaining = new ArrayList<>();
    for (Resource resource : all) {
      if (resource instanceof ServiceRevision) {
        draft.insert(resource);
      } else {
        remaining.add(resource);
      }
    }
    remaining.forEach(draft::insert);
    return new ClusterState(header.withResources(draft.resources), draft.indexes);
  }
}
