package dev.skep.server.cluster.dispatcher.client;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.pki.RootReplacedException;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.util.Backoff;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Heartbeat;
import dev.skep.api.wire.agent.SessionMessage.Hello;
import dev.skep.api.wire.agent.SessionMessage.LeaseGrant;
import dev.skep.api.wire.agent.SessionMessage.Managers;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.api.wire.agent.SessionMessage.Redirect;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.ReportsAck;
import dev.skep.api.wire.agent.SessionMessage.RequestedPulls;
import dev.skep.api.wire.agent.SessionMessage.TunnelCommand;
import dev.skep.api.wire.agent.SessionMessage.TunnelRejected;
import dev.skep.api.wire.agent.SessionMessage.TunnelRequest;
import dev.skep.api.wire.agent.SessionMessage.UnusedImages;
import dev.skep.api.wire.agent.SessionMessage.Welcome;
import dev.skep.server.cluster.dispatcher.SessionCloseCode;
import dev.skep.server.cluster.dispatcher.client.ManagerLink.Event;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The node side of the agent session. It finds the leader, stays connected to it, passes its
 * messages to the agent, and sends the agent's reports. All work runs sequentially on one thread.
 */
public final class SessionClient implements AutoCloseable {
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2));

  /**
   * Maximum time that closing waits for the session thread, which may be blocked in a call to the
   * engine.
   */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Maximum number of redirects to follow without a delay. The limit is exceeded only while the
   * cluster has no leader.
   */
  private static final int MAX_REDIRECTS = 3;

  /** Time without a session after which the cause is logged. An election takes less. */
  private static final Duration WARNING_DELAY = Duration.ofSeconds(10);

  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(5);

  private static final Logger LOG = LoggerFactory.getLogger(SessionClient.class);

  private final Id node;
  private final SessionAgent agent;
  private final KnownManagers managers;
  private final ManagerLink.Connector connector;
  private final MembershipListener membership;
  private final TunnelRequestListener tunnels;
  private final InstantSource clock;
  private final RandomGenerator random;
  private long failures;
  private final AtomicReference<@Nullable ManagerLink> current = new AtomicReference<>();
  private final Id process;
  private final Thread thread;
  private volatile boolean established;
  private volatile boolean closed;
  private volatile @Nullable ManagerLink obsolete;
  private volatile @Nullable DepartureAnnouncer departure;
  private int redirects;
  private int slowAttempts;

  /** When a failure to connect is next logged as a warning. */
  private long nextWarningNanos = System.nanoTime() + WARNING_DELAY.toNanos();

  private ReconnectPacing pacing = ReconnectPacing.NONE;

  /** Callbacks for changes to the node's membership. Implementations may block. */
  public interface MembershipListener {
    /** Renews the node's certificate, which no longer matches its role or the cluster's root. */
    void renewCertificate() throws IOException;

    /** Called when a root rotation was finished without this node. */
    void onRootReplaced();

    /** Called when the node has been removed from the cluster. */
    void onRemoved();

    /** Called when another machine was already using this node's identity. */
    void onDuplicateIdentity();

    /**
     * Called when a manager's certificate is not valid at this host's current time.
     *
     * @param reason the certificate's validity period
     */
    void onCertificateOutsideValidity(String reason);

    /** Called when the leader has accepted a session, which clears any earlier membership error. */
    void onSessionEstablished();

    /** Called with the cluster's feature level when a session starts and when it is raised. */
    default void onFeatureLevel(int level) {}

    /** Called with the node's name in the cluster, or with an empty string if it is unchanged. */
    default void onName(String name) {}

    /** Called when this version of skepd does not support the cluster's feature level. */
    default void onOutdated() {}
  }

  /**
   * Creates a client that, once started, runs until it is closed.
   *
   * @param node this node's ID
   * @param managers the managers to connect to
   * @param connector opens connections to managers
   * @param clock this host's wall clock, which is compared with the cluster's time
   * @param random the source of backoff jitter
   */
  public SessionClient(
      Id node,
      SessionAgent agent,
      KnownManagers managers,
      ManagerLink.Connector connector,
      MembershipListener membership,
      TunnelRequestListener tunnels,
      InstantSource clock,
      RandomGenerator random) {
    this.node = node;
    this.agent = agent;
    this.managers = managers;
    this.connector = connector;
    this.membership = membership;
    this.tunnels = tunnels;
    this.clock = clock;
    this.random = random;
    this.process = Id.random(random);
    // Virtual threads are not preempted. On a host with one CPU, a busy one would delay heartbeats.
    this.thread = Thread.ofPlatform().daemon().name("skep-session").unstarted(this::run);
  }

  /** Starts the session thread. */
  public void start() {
    thread.start();
  }

  /** Replaces the current connection, if there is one. Non-blocking and thread-safe. */
  public void reconnect() {
    obsolete = current.get();
    reportsAvailable();
  }

  /** Signals that the agent has reports to send. Non-blocking and thread-safe. */
  public void reportsAvailable() {
    @Nullable ManagerLink link = current.get();
    if (link != null) {
      link.wake();
    }
  }

  /**
   * Sends this manager's tunnel request to the leader. Non-blocking and thread-safe.
   *
   * @return false if this node currently has no session with the leader
   */
  public boolean send(TunnelRequest request) {
    return sendIfEstablished(request);
  }

  /**
   * Announces that the daemon is about to exit, and blocks until the leader allows the exit or a
   * timeout of {@link DepartureAnnouncer} expires. The session continues in the meantime.
   *
   * @return whether the leader has allowed the exit
   */
  public boolean depart(Node.Departure.Kind kind) throws InterruptedException {
    DepartureAnnouncer announcer =
        new DepartureAnnouncer(kind, this::sendIfEstablished, System::nanoTime);
    departure = announcer;
    return announcer.announce();
  }

  private boolean sendIfEstablished(SessionMessage message) {
    @Nullable ManagerLink link = current.get();
    if (!established || link == null) {
      return false;
    }
    link.send(message);
    return true;
  }

  private void run() {
    while (!closed) {
      try {
        Thread.sleep(attempt(managers.next()));
      } catch (InterruptedException e) {
        // Only close() interrupts this thread.
        return;
      }
    }
  }

  /** Runs one connection until it ends, and returns the delay before the next attempt. */
  private Duration attempt(String address) throws InterruptedException {
    long startNanos = System.nanoTime();
    try {
      Duration delay = connect(address);
      Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      if (established) {
        slowAttempts = 0;
      } else if (ReconnectPacing.isSlow(elapsed)) {
        slowAttempts++;
      }
      return delay.plus(
          established ? pacing().afterSession(random) : pacing().afterFailure(elapsed, random));
    } finally {
      established = false;
      agent.onSessionEnd();
    }
  }

  private ReconnectPacing pacing() {
    boolean isManager = managers.all().stream().anyMatch(manager -> manager.node().equals(node));
    return pacing.forNode(isManager, agent.shortestLease().isPresent());
  }

  private Duration timeout() {
    return pacing().timeout(slowAttempts, managers.all().size());
  }

  private void logFailure(String address, IOException failure) {
    long now = System.nanoTime();
    if (established) {
      LOG.atInfo().addKeyValue("manager", address).log("session ended: {}", failure.getMessage());
      return;
    }
    boolean overdue = now - nextWarningNanos >= 0;
    if (overdue) {
      nextWarningNanos = now + WARNING_INTERVAL.toNanos();
    }
    LOG.atLevel(overdue ? Level.WARN : Level.DEBUG)
        .addKeyValue("manager", address)
        .log("cannot establish a session; will retry: {}", failure.getMessage());
  }

  private Duration connect(String address) throws InterruptedException {
    try (ManagerLink link = connector.open(address, timeout())) {
      current.set(link);
      return runSession(link, address);
    } catch (IOException e) {
      logFailure(address, e);
      ClusterTrustManager.findValidityError(e).ifPresent(membership::onCertificateOutsideValidity);
      if (RootReplacedException.caused(e)) {
        membership.onRootReplaced();
      }
    } catch (RuntimeException e) {
      if (closed) {
        // The agent may have converted the interrupt from close() into another exception.
        throw new InterruptedException();
      }
      LOG.atError().addKeyValue("manager", address).setCause(e).log("session failed");
    } finally {
      current.set(null);
    }
    managers.markFailed(address);
    return BACKOFF.jitteredDelayAfter(++failures, random);
  }

  private Duration runSession(ManagerLink link, String address)
      throws IOException, InterruptedException {
    String engineError = agent.heartbeat().engineError();
    Node.Departure.@Nullable Kind departing =
        Optional.ofNullable(departure).map(DepartureAnnouncer::kind).orElse(null);
    // The hello describes the current engine.
    agent.pollEngineRestart();
    link.send(
        new Hello(
            node,
            agent.describe(),
            process,
            engineError,
            agent.networkSegments(),
            departing,
            agent.terminatedTasks()));
    Event response = awaitHelloResponse(link);
    return switch (response) {
      case Event.Received(Welcome welcome) -> {
        LOG.atInfo().addKeyValue("manager", address).log("session opened");
        yield serve(new ActiveSession(link, welcome, engineError), welcome, address);
      }
      case Event.Received(Redirect redirect) -> followRedirect(redirect);
      case Event.Closed closedByManager -> handleClose(closedByManager, address);
      default -> throw new IOException("unexpected response to hello: " + response);
    };
  }

  private Event awaitHelloResponse(ManagerLink link) throws IOException, InterruptedException {
    Event event;
    do {
      event = link.next(timeout()).orElseThrow(() -> new IOException("no response to hello"));
    } while (event instanceof Event.Woken);
    return event;
  }

  private Duration followRedirect(Redirect redirect) {
    managers.update(redirect.managers());
    if (redirect.leaderAddress().isEmpty()) {
      return BACKOFF.jitteredDelayAfter(++failures, random);
    }
    managers.prefer(redirect.leaderAddress());
    return ++redirects <= MAX_REDIRECTS
        ? Duration.ZERO
        : BACKOFF.jitteredDelayAfter(++failures, random);
  }

  private Duration serve(ActiveSession session, Welcome welcome, String address)
      throws IOException, InterruptedException {
    membership.onFeatureLevel(welcome.featureLevel());
    agent.onFeatureLevel(welcome.featureLevel());
    membership.onName(welcome.nodeName());
    managers.update(welcome.managers());
    pacing = new ReconnectPacing(welcome.reconnectWindowMillis());
    membership.onSessionEstablished();
    managers.markConnected(address);
    failures = 0;
    redirects = 0;
    agent.onSessionStart();
    established = true;

    while (!closed) {
      nextWarningNanos = System.nanoTime() + WARNING_DELAY.toNanos();
      Event event = session.next();
      switch (event) {
        case Event.Received(Redirect redirect) -> {
          return followRedirect(redirect);
        }
        case Event.Received(SessionMessage message) -> session.handle(message);
        case Event.Woken woken -> {
          // Pending messages are sent before waiting for the next event.
        }
        case Event.Closed closedByManager -> {
          LOG.atInfo().addKeyValue("manager", address).log("session ended: {}", closedByManager);
          established = false;
          managers.markFailed(address);
          return handleClose(closedByManager, address);
        }
      }
    }
    return Duration.ZERO;
  }

  private Duration handleClose(Event.Closed end, String address) throws IOException {
    Optional<SessionCloseCode> reason = SessionCloseCode.of(end.code());
    if (reason.equals(Optional.of(SessionCloseCode.RENEW))) {
      // The leader did not fail, so return to it instead of trying a manager that may be down.
      managers.markConnected(address);
      membership.renewCertificate();
      managers.prefer(address);
      return Duration.ZERO;
    }
    if (reason.equals(Optional.of(SessionCloseCode.REMOVED))) {
      // The node's tasks have been rescheduled elsewhere or are no longer needed.
      stopAllTasks();
      membership.onRemoved();
      return BACKOFF.max();
    }
    if (reason.equals(Optional.of(SessionCloseCode.OUTDATED))) {
      membership.onOutdated();
      return BACKOFF.max();
    }
    if (reason.equals(Optional.of(SessionCloseCode.DUPLICATE_NODE))) {
      // The tasks are running on the original machine.
      stopAllTasks();
      membership.onDuplicateIdentity();
      return BACKOFF.max();
    }
    return BACKOFF.jitteredDelayAfter(++failures, random);
  }

  /**
   * Returns how long to wait for a silent manager. Even if the cluster tolerates many missed
   * heartbeats, the node must find a new leader before the lease of a task expires.
   */
  static Duration silenceTimeout(Duration period, Duration lease, Optional<Duration> taskLease) {
    return taskLease
        .map(shortest -> Collections.max(List.of(shortest.dividedBy(3), period.multipliedBy(3))))
        .filter(limit -> limit.compareTo(lease) < 0)
        .orElse(lease);
  }

  private void stopAllTasks() {
    agent.onRejected();
    agent.assign(new Assignments(1, true, List.of(), List.of(), List.of()));
  }

  /**
   * An established session. It sends heartbeats and reports, and checks that the manager is still
   * responsive.
   */
  private final class ActiveSession {
    private final ManagerLink link;
    private Duration period;
    private Duration lease;
    private long nextHeartbeatNanos = System.nanoTime();
    private long unacknowledgedReport;
    private Heartbeat lastHeartbeat;
    private final ClockSkewMeter clockSkew;

    /**
     * @param engineError the engine error that the hello message reported
     */
    ActiveSession(ManagerLink link, Welcome welcome, String engineError) {
      this.lastHeartbeat = new Heartbeat(0, List.of(), engineError, 0);
      this.clockSkew = new ClockSkewMeter(clock, System::nanoTime, welcome.time());
      this.link = link;
      this.period = welcome.heartbeatPeriod();
      this.lease = welcome.lease();
    }

    /** Sends any pending messages and waits for the next event. */
    Event next() throws IOException, InterruptedException {
      while (true) {
        if (link.equals(obsolete)) {
          throw new IOException("the addresses of this host have changed");
        }
        sendReports();
        long now = System.nanoTime();
        boolean due = now - nextHeartbeatNanos >= 0;
        agent.pendingRequests(due).forEach(link::send);
        Heartbeat heartbeat = agent.heartbeat().withClockSkewSeconds(clockSkew.measure());
        boolean restarted = agent.pollEngineRestart() || !lastHeartbeat.engineError().isEmpty();
        if (restarted && heartbeat.engineError().isEmpty()) {
          // The previous description is incomplete, or the engine may have been reconfigured.
          link.send(new SessionMessage.Describe(agent.describe()));
        }
        // Send a changed heartbeat immediately, because draining tasks wait until every node has
        // confirmed the network update.
        if (due || !heartbeat.equals(lastHeartbeat)) {
          lastHeartbeat = heartbeat;
          link.sendHeartbeat(heartbeat);
          nextHeartbeatNanos = now + period.toNanos();
        }
        Optional<Event> event = link.next(Duration.ofNanos(nextHeartbeatNanos - now));
        if (event.isPresent()) {
          return event.get();
        }
        Duration timeout = silenceTimeout(period, lease, agent.shortestLease());
        if (link.idleTime().compareTo(timeout) > 0) {
          throw new IOException("the manager has not responded for " + timeout.toMillis() + " ms");
        }
      }
    }

    /**
     * Sends the next reports. Only one message is in flight at a time, so a slow leader receives
     * fewer reports instead of a growing backlog.
     */
    private void sendReports() {
      if (unacknowledgedReport == 0) {
        Optional<Reports> reports = agent.nextReports();
        if (reports.isPresent()) {
          unacknowledgedReport = reports.get().number();
          link.send(reports.get());
        }
      }
    }

    void handle(SessionMessage message) throws IOException {
      switch (message) {
        case Assignments assignments -> {
          if (!agent.assign(assignments)) {
            throw new IOException(
                "assignments message " + assignments.number() + " is out of sequence");
          }
        }
        case Networks networks -> {
          if (!agent.applyNetworks(networks)) {
            throw new IOException("networks message " + networks.number() + " is out of sequence");
          }
        }
        case ReportsAck(long number) -> {
          agent.onAcknowledged(number);
          unacknowledgedReport = number >= unacknowledgedReport ? 0 : unacknowledgedReport;
        }
        case LeaseGrant grant -> {
          agent.onResponse(grant);
          Optional.ofNullable(departure).ifPresent(announcer -> announcer.onGrant(grant));
        }
        case UnusedImages _,
            SessionMessage.ImageFetchResult _,
            SessionMessage.ImageFetchStatus _,
            RequestedPulls _,
            SessionMessage.AssignedVolumes _,
            SessionMessage.AssignedHooks _,
            SessionMessage.HostPathRequest _,
            SessionMessage.LaggingNodes _,
            SessionMessage.ProxyUpdate _ ->
            agent.onResponse(message);
        case SessionMessage.DepartureAck ack ->
            Optional.ofNullable(departure).ifPresent(announcer -> announcer.onAck(ack));
        case TunnelCommand order -> tunnels.connectBack(order);
        case TunnelRejected rejection -> tunnels.onRejected(rejection);
        case Managers(List<SessionMessage.ManagerAddress> addresses) -> managers.update(addresses);
        case Welcome changed -> {
          membership.onFeatureLevel(changed.featureLevel());
          agent.onFeatureLevel(changed.featureLevel());
          membership.onName(changed.nodeName());
          if (changed.featureLevel() > FeatureLevel.supported()) {
            // The level was raised before the leader stored this node's downgrade.
            throw new IOException(SessionCloseCode.OUTDATED.description());
          }
          period = changed.heartbeatPeriod();
          lease = changed.lease();
          nextHeartbeatNanos = System.nanoTime();
          managers.update(changed.managers());
          pacing = new ReconnectPacing(changed.reconnectWindowMillis());
        }
        default ->
            throw new IOException(
                "unexpected message from the manager: " + message.getClass().getSimpleName());
      }
    }
  }

  /** Ends the session, blocking briefly. The agent keeps running but is no longer called. */
  @Override
  public void close() {
    closed = true;
    thread.interrupt();
    try {
      if (thread.isAlive()) {
        thread.join(CLOSE_TIMEOUT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
