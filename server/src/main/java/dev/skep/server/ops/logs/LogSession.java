package dev.skep.server.ops.logs;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.store.Store;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.value.ContainerId;
import dev.skep.api.value.TaskState;
import dev.skep.server.engineproxy.EngineAddressResolver;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Streams the logs of a set of tasks to one client. In follow mode, the session checks the cluster
 * state once per second to add new tasks and to resume interrupted logs whose engine is reachable
 * again.
 */
public final class LogSession implements AutoCloseable {
  /** Maximum number of open logs per session. Each uses a connection and up to 64 KiB of memory. */
  private static final int MAX_OPEN_LOGS = 1_000;

  /**
   * Reordering window when following logs. Lines written at the same time on different hosts are
   * expected to arrive within this window.
   */
  private static final long REORDER_WINDOW_MILLIS = 200;

  /**
   * How long to wait for each engine's first response in follow mode. It is limited so that an
   * unresponsive engine does not delay the other logs for long.
   */
  private static final long INITIAL_WAIT_MILLIS = 2_000;

  /**
   * Number of listed logs that are opened ahead of time, which hides the latency of a connection.
   * The others are opened when the output reaches the creation time of their containers.
   */
  private static final int READ_AHEAD_LOGS = 8;

  /**
   * Maximum number of logs per session that get a data connection. The size of a log is unknown in
   * advance, and the additional handshakes would slow down a request for many small logs.
   */
  private static final int MAX_BULK_LOGS = 4;

  private static final long RECONCILE_INTERVAL_MILLIS = 1_000;

  private static final Comparator<Task> NEWEST_FIRST =
      Comparator.comparing((Task task) -> task.meta().createdAt()).reversed();

  private final Vertx vertx;
  private final Context loop;
  private final EngineAddressResolver engines;
  private final EngineAddressResolver daemons;
  private final ListingBudget.Share budget;
  private final Store store;
  private final ClusterLogs.Selection selection;
  private final LogQuery query;
  private final LogSink sink;
  private final InstantSource clock;
  private final LogMerger merger;
  private final Map<Id, TaskLog> logs = new HashMap<>();

  /**
   * The listed logs that belong to no selected task and are not open yet, oldest first. Each is
   * reserved in the budget.
   */
  private final Deque<LogListing.Entry> unopened = new ArrayDeque<>();

  /** The listed logs that have been opened, until their lines are consumed. */
  private final List<TaskLog> listedLogs = new ArrayList<>();

  /** Nodes that have already been reported as unreachable. */
  private final Set<Id> unreachableNodes = new HashSet<>();

  /** Nodes that did not serve an archived log. Other logs also fail if only the engine is down. */
  private final Set<Id> unreachableArchives = new HashSet<>();

  /**
   * Tasks that already had a container when the session started. The tail limit does not apply to
   * tasks that start later.
   */
  private final Set<Id> initialTasks = new HashSet<>();

  /** Runs after the events that are already queued on the event loop. */
  private final CoalescingTask drainTask;

  private final CoalescingTask delayedDrainTask;
  private boolean firstPass = true;
  private boolean limitReported;
  private int bulkLogs;

  private boolean closed;
  private long reconcileTimerId;

  LogSession(
      Vertx vertx,
      EngineAddressResolver engines,
      EngineAddressResolver daemons,
      ListingBudget.Share budget,
      Store store,
      ClusterLogs.Selection selection,
      LogQuery query,
      LogSink sink,
      InstantSource clock) {
    this.vertx = vertx;
    this.loop = vertx.getOrCreateContext();
    this.drainTask = new CoalescingTask(run -> loop.runOnContext(_ -> run.run()), this::drain);
    this.delayedDrainTask =
        new CoalescingTask(
            run -> vertx.setTimer(REORDER_WINDOW_MILLIS / 4, _ -> run.run()), this::drain);
    this.engines = engines;
    this.daemons = daemons;
    this.budget = budget;
    this.store = store;
    this.selection = selection;
    this.query = query;
    this.sink = sink;
    this.clock = clock;
    this.merger =
        new LogMerger(query.follow() ? REORDER_WINDOW_MILLIS : TaskLog.IDLE_TIMEOUT_MILLIS);
  }

  /** Starts reading the logs of the selected tasks, and the other logs in a listing. */
  void start(LogListing listing) {
    reconcileTimerId = vertx.setPeriodic(RECONCILE_INTERVAL_MILLIS, _ -> reconcile(store.state()));
    ClusterState state = store.state();
    reconcile(state);
    firstPass = false;
    List<Task> tasks = selection.select(state).toList();
    Set<Id> taskIds = tasks.stream().map(Task::id).collect(Collectors.toSet());
    Set<String> containers =
        tasks.stream()
            .flatMap(task -> Stream.ofNullable(task.status().container()))
            .map(container -> container.id().toString())
            .collect(Collectors.toSet());
    List<LogListing.Entry> entries =
        listing.entries().stream()
            .filter(entry -> !containers.contains(entry.log().container()))
            // A task that has not reported its container yet is picked up in follow mode.
            .filter(entry -> entry.log().archived() || !taskIds.contains(entry.task().id()))
            .toList();
    listing.entries().stream()
        .filter(entry -> entry.log().truncated() && containers.contains(entry.log().container()))
        .forEach(entry -> sink.gap(new LogGap.Truncated(entry.task())));
    int omitted = entries.size() - budget.reserve(entries.size());
    unopened.addAll(entries.subList(omitted, entries.size()));
    if (omitted > 0) {
      sink.gap(new LogGap.TooManyListed(omitted));
    }
    listing.gaps().forEach(sink::gap);
    drainTask.request();
  }

  private long now() {
    return clock.millis();
  }

  /** Reconciles the open logs with the selected tasks. */
  private void reconcile(ClusterState state) {
    long now = now();
    // A check that ends a log can replace it.
    Stream.concat(logs.values().stream(), listedLogs.stream())
        .toList()
        .forEach(log -> log.check(state, now));
    logs.values().stream()
        .filter(TaskLog::isStreaming)
        .forEach(log -> unreachableNodes.remove(log.task().node()));
    if (firstPass || query.follow() && !query.hasEnded(now)) {
      List<Task> tasks = selection.select(state).sorted(NEWEST_FIRST).toList();
      tasks.forEach(task -> reconcileTask(state, task, now));
      Set<Id> selectedIds = tasks.stream().map(Task::id).collect(Collectors.toSet());
      logs.values().removeIf(log -> !log.isOpen() && !selectedIds.contains(log.task().id()));
    } else if (query.follow()) {
      drainTask.request();
    }
  }

  private void reconcileTask(ClusterState state, Task task, long now) {
    Id node = task.node();
    Task.ContainerStatus container = task.status().container();
    TaskLog existing = logs.get(task.id());
    if (node == null) {
      if (firstPass && task.shouldRun()) {
        String service = state.service(task.service()).map(it -> it.meta().name()).orElse("");
        sink.gap(new LogGap.NotScheduled(task.id(), task.shortName(service)));
      }
    } else if (container != null && (existing == null || existing.shouldReopen(task, now))) {
      if (firstPass) {
        initialTasks.add(task.id());
      }
      LoggedTask loggedTask = LoggedTask.of(state, task, node);
      Optional<String> unreachableReason = LogGap.NodeUnreachable.reason(state, node);
      if (unreachableReason.isPresent()) {
        gap(new LogGap.NodeUnreachable(loggedTask, unreachableReason.get()));
      } else if (logs.values().stream().filter(TaskLog::isOpen).count() < MAX_OPEN_LOGS) {
        open(state, task, loggedTask, container.id());
      } else if (!limitReported) {
        limitReported = true;
        sink.gap(new LogGap.TooManyLogs(MAX_OPEN_LOGS));
      }
    }
  }

  private void open(ClusterState state, Task task, LoggedTask loggedTask, ContainerId container) {
    boolean terminal =
        state
            .serviceRevision(task.revision())
            .filter(revision -> revision.spec().task().container().tty())
            .isPresent();
    TaskLog existing = logs.get(task.id());
    LogQuery taskQuery =
        existing != null
            ? existing.remainingQuery()
            : initialTasks.contains(task.id()) ? query : query.withoutTail();
    if (query.grep().isPresent()) {
      openOnDaemon(loggedTask, taskQuery, container, false);
      return;
    }
    TaskLog log = newLog(loggedTask, !terminal, taskQuery, firstPass, this::gap);
    logs.put(task.id(), log);
    // A node can remove a container before its task is deleted, for example to free disk space.
    log.open(
        loop,
        selectTransport(engines),
        container,
        () -> openOnDaemon(loggedTask, taskQuery, container, true));
  }

  private void openOnDaemon(
      LoggedTask task, LogQuery taskQuery, ContainerId container, boolean archived) {
    TaskLog log = newLog(task, true, taskQuery, firstPass, this::gap);
    logs.put(task.id(), log);
    log.openOnDaemon(
        loop, selectTransport(daemons), container.toString(), archived, () -> reportDeleted(task));
  }

  private EngineAddressResolver selectTransport(EngineAddressResolver nodes) {
    return query.mayBeLarge() && bulkLogs++ < MAX_BULK_LOGS ? nodes::bulkAddressOf : nodes;
  }

  /** Reports a missing log, unless its task is being removed or has no lines in the time range. */
  private void reportDeleted(LoggedTask task) {
    store
        .state()
        .task(task.id())
        .filter(it -> it.state().isTerminal() && it.desired() != TaskState.REMOVE)
        .filter(it ->
            it.status().runningSince() != null
                || it.state() == TaskState.FAILED
                || it.state() == TaskState.COMPLETE)
        .filter(it -> query.since().filter(it.status().at()::isBefore).isEmpty())
        .ifPresent(_ -> gap(new LogGap.Deleted(task)));
  }

  /**
   * Adds a log to the merge.
   *
   * @param initial whether the log has lines from before the session started
   */
  private TaskLog newLog(
      LoggedTask task, boolean framed, LogQuery taskQuery, boolean initial, Consumer<LogGap> gaps) {
    long timeout =
        query.follow()
            ? initial ? INITIAL_WAIT_MILLIS : REORDER_WINDOW_MILLIS
            : TaskLog.RESPONSE_TIMEOUT_MILLIS;
    return new TaskLog(
        loop, task, framed, taskQuery, merger, timeout, gaps, drainTask::request, clock);
  }

  /** Opens the listed logs that are read ahead, or that may have a line before the next one. */
  private void openListedLogs(long now) {
    listedLogs.removeIf(TaskLog::isDrained);
    while (!unopened.isEmpty() && (listedLogs.size() < READ_AHEAD_LOGS || isListedLogDue(now))) {
      LogListing.Entry entry = unopened.remove();
      budget.release(1);
      Id node = entry.task().node();
      boolean archived = entry.log().archived();
      // Each further attempt to reach the node could wait for a timeout.
      if (!unreachableNodes.contains(node) || (archived && !unreachableArchives.contains(node))) {
        if (entry.log().truncated()) {
          sink.gap(new LogGap.Truncated(entry.task()));
        }
        TaskLog log =
            newLog(
                entry.task(),
                true,
                query.withoutFollow(),
                true,
                archived ? this::archiveGap : this::gap);
        listedLogs.add(log);
        log.openOnDaemon(
            loop, selectTransport(daemons), entry.log().container(), archived, () -> {});
      }
    }
  }

  private boolean isListedLogDue(long now) {
    return !unopened.isEmpty()
        && listedLogs.size() < MAX_OPEN_LOGS
        && merger.hasReached(unopened.element().log().createdAt(), now);
  }

  /**
   * Reports missing logs to the sink. An unreachable node is reported only once, not once per task.
   */
  private void gap(LogGap gap) {
    if (!closed
        && !(gap instanceof LogGap.NodeUnreachable node
            && !unreachableNodes.add(node.task().node()))) {
      sink.gap(gap);
    }
  }

  private void archiveGap(LogGap gap) {
    if (gap instanceof LogGap.NodeUnreachable node) {
      unreachableArchives.add(node.task().node());
    }
    gap(gap);
  }

  /** Writes the available lines to the sink until it is full. */
  public void drain() {
    if (closed) {
      return;
    }
    long now = now();
    while (!sink.isFull()) {
      if (isListedLogDue(now)) {
        openListedLogs(now);
      }
      Optional<LogLine> line = merger.next(now);
      if (line.isEmpty()) {
        break;
      }
      sink.line(line.get());
    }
    openListedLogs(now);
    sink.flush();
    if ((!query.follow() || query.hasEnded(now)) && merger.isEmpty()) {
      close();
      sink.end();
    } else if (query.follow() && merger.hasPendingLines() && !sink.isFull()) {
      delayedDrainTask.request();
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      vertx.cancelTimer(reconcileTimerId);
      logs.values().forEach(TaskLog::close);
      listedLogs.forEach(TaskLog::close);
      budget.release(unopened.size());
      unopened.clear();
    }
  }
}
