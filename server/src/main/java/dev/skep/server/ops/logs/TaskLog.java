package dev.skep.server.ops.logs;

import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Futures;
import dev.skep.api.value.ContainerId;
import dev.skep.server.engineproxy.EngineAddress;
import dev.skep.server.engineproxy.EngineAddressResolver;
import io.vertx.core.Context;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Consumer;

/** The state of one task's log within a log session. */
final class TaskLog implements ContainerLogStream.Listener {
  /** Timeout for the engine's response, long enough for a busy node. */
  static final long RESPONSE_TIMEOUT_MILLIS = 10_000;

  /**
   * Idle timeout for requests without follow mode. An engine can take a long time to find the first
   * matching line in a log of several gigabytes.
   */
  static final long IDLE_TIMEOUT_MILLIS = 60_000;

  /**
   * Delay before reopening a log that has ended. If the task has terminated, this leaves time for
   * its status to be updated.
   */
  private static final long RETRY_DELAY_MILLIS = 5_000;

  /** How long to wait for remaining lines after the end of the requested time range. */
  private static final long GRACE_PERIOD_MILLIS = 2_000;

  private final LoggedTask task;
  private final LogQuery query;
  private final LogDecoder decoder;
  private final ContainerLogStream log;
  private final LogMerger.Input mergeInput;
  private final Consumer<LogGap> gaps;
  private final Runnable onProgress;
  private final InstantSource clock;
  private final long openedAt;
  private Runnable onRemoved = () -> {};
  private boolean fromDaemon;
  private boolean archived;
  private long lastDataAt;
  private boolean responded;
  private boolean open = true;
  private boolean permanentlyFailed;
  private boolean incomplete;
  private long endedAt;

  /**
   * @param framed whether the stream is framed, which is the case if the task has no TTY
   * @param timeout how long other logs wait for this log's first line, in milliseconds
   * @param gaps notified when the log cannot be read
   * @param onProgress called when more lines may be available
   */
  TaskLog(
      Context loop,
      LoggedTask task,
      boolean framed,
      LogQuery query,
      LogMerger merger,
      long timeout,
      Consumer<LogGap> gaps,
      Runnable onProgress,
      InstantSource clock) {
    this.clock = clock;
    this.openedAt = clock.millis();
    this.task = task;
    this.query = query;
    this.decoder = new LogDecoder(task, framed, query.details());
    this.log = new ContainerLogStream(loop, decoder, this);
    this.mergeInput = merger.open(log::next, openedAt + timeout);
    this.gaps = gaps;
    this.onProgress = onProgress;
  }

  private long now() {
    return clock.millis();
  }

  /**
   * Requests the log from the engine. The request is sent on the event loop.
   *
   * @param onRemoved called before this log ends if the container no longer exists
   */
  void open(
      Context loop, EngineAddressResolver engines, ContainerId container, Runnable onRemoved) {
    this.onRemoved = onRemoved;
    connect(loop, engines, engine -> log.open(engine, query.path(container)));
  }

  /**
   * Requests the log from the node's daemon, which searches it and can read its archive.
   *
   * @param archived whether the container is known to have been removed
   * @param onMissing called before this log ends if the node has neither the container nor its log
   */
  void openOnDaemon(
      Context loop,
      EngineAddressResolver daemons,
      String container,
      boolean archived,
      Runnable onMissing) {
    this.onRemoved = onMissing;
    this.archived = archived;
    fromDaemon = true;
    connect(loop, daemons, daemon -> log.openOnDaemon(daemon, query.nodePath(container)));
  }

  private void connect(
      Context loop, EngineAddressResolver resolver, Consumer<EngineAddress> request) {
    resolver
        .addressOf(task.node())
        .whenComplete((address, failure) ->
            loop.runOnContext(_ -> {
              if (failure != null) {
                String message = String.valueOf(Futures.unwrap(failure).getMessage());
                onEnd(Optional.of(new ContainerLogStream.ReadFailure(0, false, message)));
              } else if (open) {
                request.accept(address);
              }
            }));
  }

  LoggedTask task() {
    return task;
  }

  boolean isOpen() {
    return open;
  }

  /** Returns whether the engine has responded and the stream is still open. */
  boolean isStreaming() {
    return open && responded;
  }

  /** Returns the query for the part of the log that has not been received yet. */
  LogQuery remainingQuery() {
    return decoder.lastTimestamp() > 0 ? query.resumingAfter(decoder.lastTimestamp()) : query;
  }

  @Override
  public void onData() {
    responded = true;
    lastDataAt = now();
    mergeInput.onData(now());
    onProgress.run();
  }

  @Override
  public void onResume() {
    lastDataAt = now();
    mergeInput.onResume(now());
  }

  @Override
  public void onInvalid(String message) {
    String reason = OutputExcerpt.of(message);
    if (fromDaemon) {
      permanentlyFailed = true;
      gaps.accept(new LogGap.Unreadable(task, reason, archived));
    } else {
      toGap(new ContainerLogStream.ReadFailure(0, true, reason)).ifPresent(gaps);
    }
  }

  /** Returns whether the log has ended and all of its lines have been consumed. */
  boolean isDrained() {
    return mergeInput.isDrained();
  }

  @Override
  public void onEnd(Optional<ContainerLogStream.ReadFailure> failure) {
    if (open) {
      open = false;
      endedAt = now();
      failure.flatMap(this::toGap).ifPresent(gaps);
      mergeInput.end();
      onProgress.run();
    }
  }

  private Optional<LogGap> toGap(ContainerLogStream.ReadFailure failure) {
    permanentlyFailed = failure.status() > 0 && failure.status() != HTTP_UNAVAILABLE;
    // If a resumed stream fails again before it delivers a line, the log is corrupt.
    incomplete = !permanentlyFailed && (!failure.partial() || decoder.lastTimestamp() > 0);
    return switch (failure.status()) {
      case 0 ->
          Optional.of(
              failure.partial()
                  ? new LogGap.Interrupted(task, failure.message())
                  : new LogGap.NodeUnreachable(task, failure.message()));
      case HTTP_UNAVAILABLE -> Optional.of(new LogGap.NodeUnreachable(task, failure.message()));
      // The container has been removed or is being removed.
      case HTTP_NOT_FOUND, HTTP_CONFLICT -> {
        onRemoved.run();
        yield Optional.empty();
      }
      default -> Optional.of(new LogGap.Unreadable(task, failure.message(), archived));
    };
  }

  /** Closes the stream if no more data can be expected. */
  void check(ClusterState state, long now) {
    Optional<String> unreachableReason =
        open ? LogGap.NodeUnreachable.reason(state, task.node()) : Optional.empty();
    boolean timedOut =
        open
            && (responded
                ? !query.follow()
                    && mergeInput.isOverdue(now)
                    && now >= lastDataAt + IDLE_TIMEOUT_MILLIS
                : now > openedAt + RESPONSE_TIMEOUT_MILLIS);
    if (unreachableReason.isPresent() || timedOut) {
      log.close();
      onEnd(
          Optional.of(
              new ContainerLogStream.ReadFailure(
                  0,
                  responded,
                  unreachableReason.orElse(
                      "the engine is not responding, the node cannot reach this manager, or a file copy is blocking the container"))));
    } else if (open
        && responded
        && query.follow()
        && query.hasEnded(now - GRACE_PERIOD_MILLIS)
        && mergeInput.isOverdue(now)) {
      // Close the stream here, because the engine does not close it at the end of the time range
      // until the task writes another line.
      log.close();
      onEnd(Optional.empty());
    }
  }

  /**
   * Returns whether the log should be reopened after it has ended. This is the case if the task is
   * still running, for example after an engine restart, or if the log was not read to the end.
   */
  boolean shouldReopen(Task current, long time) {
    return !open
        && !permanentlyFailed
        && mergeInput.isDrained()
        && (incomplete || !current.state().isTerminal())
        && time > endedAt + RETRY_DELAY_MILLIS;
  }

  void close() {
    open = false;
    log.close();
  }
}
