package dev.skep.server.cluster.dispatcher;

import dev.skep.api.Id;
import dev.skep.api.wire.agent.SessionMessage;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A connection from a node. The first message must be a hello, after which the connection becomes a
 * session. Incoming messages are handed to the dispatcher thread, with a limit on how many can be
 * queued.
 */
public final class SessionConnection {
  /**
   * Maximum number of queued incoming messages. A small limit is enough because a node waits for an
   * acknowledgment before it reports again.
   */
  private static final int MAX_QUEUED_MESSAGES = 32;

  /**
   * Number of lease periods after which a connection is closed if the node has sent nothing or has
   * stopped reading.
   */
  private static final int TIMEOUT_LEASES = 2;

  private final Dispatcher dispatcher;
  private final SessionChannel channel;
  private final ScheduledExecutorService executor;
  private final AtomicInteger queued = new AtomicInteger();
  private volatile Optional<NodeSession> session = Optional.empty();
  private volatile long lastReceivedNanos = System.nanoTime();
  private volatile OptionalLong stuckSinceNanos = OptionalLong.empty();

  SessionConnection(
      Dispatcher dispatcher, SessionChannel channel, ScheduledExecutorService executor) {
    this.dispatcher = dispatcher;
    this.channel = channel;
    this.executor = executor;
  }

  /** Returns the node ID from the peer's certificate. */
  Id node() {
    return channel.peer().node();
  }

  SessionChannel channel() {
    return channel;
  }

  Optional<NodeSession> session() {
    return session;
  }

  void open(NodeSession opened) {
    session = Optional.of(opened);
  }

  /** Handles an incoming message. Called in order on the connection's thread. */
  public void onMessage(SessionMessage message) {
    lastReceivedNanos = System.nanoTime();
    if (message instanceof SessionMessage.Heartbeat heartbeat) {
      if (session.isPresent()) {
        dispatcher.onHeartbeat(node(), heartbeat);
      }
    } else if (message instanceof SessionMessage.Describe(var description)) {
      // Record the description before the heartbeat that follows it.
      if (session.isPresent()) {
        dispatcher.onDescribed(node(), description);
      }
    } else if (message instanceof SessionMessage.PullReport report) {
      // The pulls of a large stack can finish in a burst, which must not fill the queue.
      if (session.isPresent()) {
        dispatcher.onPullReport(node(), report);
      }
    } else if (message instanceof SessionMessage.DepartureNotice(var kind)) {
      // A node repeats the notice, which must not fill the queue of a busy dispatcher.
      if (session.isPresent()) {
        dispatcher.onDeparture(this, kind);
      }
    } else if (message instanceof SessionMessage.TunnelRequest request) {
      // Tunnel requests can arrive in bursts and must not wait behind assignments.
      if (session.isPresent()) {
        dispatcher.onTunnelRequest(this, request);
      }
    } else if (queued.incrementAndGet() > MAX_QUEUED_MESSAGES) {
      close(SessionCloseCode.BUSY);
    } else {
      execute(() -> {
        queued.decrementAndGet();
        handle(message);
      });
    }
  }

  private void handle(SessionMessage message) {
    switch (message) {
      case SessionMessage.Hello hello when session.isEmpty() -> dispatcher.hello(this, hello);
      case SessionMessage.Reports reports when session.isPresent() ->
          dispatcher.onReports(this, reports);
      case SessionMessage.LeaseRequest request when session.isPresent() ->
          dispatcher.onRequest(this, request);
      case SessionMessage.ImageUsageRequest request when session.isPresent() ->
          dispatcher.onRequest(this, request);
      case SessionMessage.ImageFetchRequest request when session.isPresent() ->
          dispatcher.onRequest(this, request);
      case SessionMessage.VolumeReport report when session.isPresent() ->
          dispatcher.onDescriptionUpdate(node(), old -> old.withVolumes(report.volumes()));
      case SessionMessage.HostPathReport report when session.isPresent() ->
          dispatcher.onDescriptionUpdate(node(), old -> old.withHostPaths(report.hostPaths()));
      case SessionMessage.DiskReport report when session.isPresent() ->
          dispatcher.onDescriptionUpdate(node(), old -> old.withDiskPressure(report.pressure()));
      case SessionMessage.NetworkReport report when session.isPresent() ->
          dispatcher.onDescriptionUpdate(node(), old -> old.withNetwork(report.status()));
      default -> close(SessionCloseCode.MALFORMED);
    }
  }

  /** Handles the loss of the connection. */
  public void onClosed() {
    execute(() -> dispatcher.onClosed(this));
  }

  void close(SessionCloseCode reason) {
    channel.close(reason);
    onClosed();
  }

  /** Records whether the last send attempt left data unsent. */
  void recordSendResult(boolean incomplete) {
    if (!incomplete) {
      stuckSinceNanos = OptionalLong.empty();
    } else if (stuckSinceNanos.isEmpty()) {
      stuckSinceNanos = OptionalLong.of(System.nanoTime());
    }
  }

  /** Returns whether the last send attempt found the channel full. */
  boolean isStuck() {
    return stuckSinceNanos.isPresent();
  }

  void closeIfTimedOut(Duration lease) {
    long now = System.nanoTime();
    long timeout = lease.toNanos() * TIMEOUT_LEASES;
    OptionalLong since = stuckSinceNanos;
    boolean stuck = since.isPresent() && now - since.getAsLong() > timeout;
    if (now - lastReceivedNanos > timeout || stuck) {
      close(SessionCloseCode.SLOW);
    }
  }

  private void execute(Runnable step) {
    try {
      executor.execute(step);
    } catch (RejectedExecutionException stopping) {
      // The dispatcher has been closed, which also closes all channels.
      return;
    }
  }
}
