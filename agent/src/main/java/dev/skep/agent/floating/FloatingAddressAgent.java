package dev.skep.agent.floating;

import dev.skep.agent.floating.AddressReconciler.Outcome;
import dev.skep.agent.floating.ReadinessRules.NodeState;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.net.DataPlane;
import dev.skep.net.vrrp.AddressElection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the floating addresses of this node, with or without a manager. Its threads exist only
 * while the node has an assigned address. Thread-safe.
 */
public final class FloatingAddressAgent implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FloatingAddressAgent.class);

  private final Timing timing;
  private final MoveHooks hooks;
  private final AddressElection election;
  private final ServingMonitor serving;
  private final AddressReconciler reconciler;
  private final Runnable onStatusChanged;
  private final Semaphore wakeups = new Semaphore(0);
  private volatile NodeNetworks networks = new NodeNetworks(0, 0, List.of());
  private volatile boolean hasLeader;

  // Guarded by this object's monitor.
  private Optional<Outcome> outcome = Optional.empty();
  private @Nullable Thread thread;
  private boolean cached = true;
  private boolean stopping;
  private boolean closed;
  private long requestedPass;
  private long completedPass;

  /** The inputs of one pass. */
  private record Pass(long number, NodeNetworks networks, NodeState node, boolean cached) {}

  /**
   * Creates an inactive agent.
   *
   * @param onStatusChanged called when {@link #statuses} has changed; must not block
   */
  public FloatingAddressAgent(
      AddressHost host, ServingChecks checks, MoveHooks hooks, Runnable onStatusChanged) {
    this(host, checks, hooks, onStatusChanged, Timing.DEFAULT);
  }

  FloatingAddressAgent(
      AddressHost host,
      ServingChecks checks,
      MoveHooks hooks,
      Runnable onStatusChanged,
      Timing timing) {
    this.timing = timing;
    this.hooks = hooks;
    this.onStatusChanged = onStatusChanged;
    this.election = host.election(new ElectionListener());
    this.serving = new ServingMonitor(checks, timing, this::wake);
    this.reconciler =
        new AddressReconciler(host, election, hooks, checks, serving, timing, this::wake);
    hooks.setListener(this::wake);
  }

  /** Returns a data plane that hands over the addresses before it withdraws the node's proxy. */
  public DataPlane guard(DataPlane delegate) {
    return new HandoverDataPlane(delegate);
  }

  /** A cache can be outdated, for example on a full disk, so an empty one removes nothing. */
  private synchronized void restoreCached(NodeNetworks saved) {
    if (cached && !saved.floatingAddresses().isEmpty()) {
      update(saved);
    }
  }

  /** Applies the networks that a manager has sent, without waiting for the engine or the kernel. */
  public synchronized void assign(NodeNetworks assigned) {
    update(assigned);
    cached = false;
  }

  private void update(NodeNetworks assigned) {
    networks = assigned;
    serving.onAssigned(assigned);
    // The first pass also removes what a previous process has left.
    if (thread == null && !closed && (cached || !assigned.floatingAddresses().isEmpty())) {
      // Virtual threads are not preempted, so a busy one could delay the passes.
      thread = Thread.ofPlatform().daemon().name("skep-addresses").start(this::run);
    }
    wake();
  }

  /** Sets whether the node has a session with the leader. */
  public void setHasLeader(boolean value) {
    hasLeader = value;
    wake();
  }

  private void wake() {
    if (wakeups.availablePermits() == 0) {
      wakeups.release();
    }
  }

  /** Returns the status of each assigned address, or empty while it is unknown after a restart. */
  public synchronized Optional<List<FloatingAddressStatus>> statuses() {
    return outcome.isEmpty() && networks.floatingAddresses().isEmpty()
        ? Optional.of(List.of())
        : outcome.map(Outcome::statuses);
  }

  /** Returns whether the node holds each address whose status is known, by name. */
  public synchronized Map<String, Boolean> holdings() {
    Map<String, Boolean> held = new HashMap<>();
    for (FloatingAddressStatus status : statuses().orElse(List.of())) {
      networks.floatingAddresses().stream()
          .filter(address -> address.id().equals(status.id()))
          .forEach(address -> held.put(address.name(), status.holding()));
    }
    return held;
  }

  /**
   * Lets other nodes take the addresses, because this one is about to stop serving. Blocks for at
   * most six seconds. The node keeps an address for as long as no other node is ready.
   */
  public void handOver() {
    synchronized (this) {
      stopping = true;
    }
    awaitHandover();
  }

  /** Waits, for at most six seconds, until the assignment is applied and no move is pending. */
  public void awaitHandover() {
    try {
      if (awaitRelease()) {
        Thread.sleep(timing.linger());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns whether the node held an address. */
  private synchronized boolean awaitRelease() throws InterruptedException {
    boolean held = statuses().orElse(List.of()).stream().anyMatch(FloatingAddressStatus::holding);
    long pass = ++requestedPass;
    wake();
    long deadline = System.nanoTime() + timing.handover().toNanos();
    while (thread != null
        && (completedPass < pass || outcome.filter(Outcome::handingOver).isPresent())) {
      long left = deadline - System.nanoTime();
      if (left <= 0) {
        LOG.warn("no other node has taken this node's floating addresses; see 'skep status'");
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    return held;
  }

  private void run() {
    Thread probe = Thread.ofVirtual().name("skep-address-proxy-probe").start(serving::probeProxy);
    String lastError = "";
    try {
      while (!isClosed()) {
        wakeups.drainPermits();
        try {
          Pass pass = nextPass();
          if (complete(pass, reconciler.reconcile(pass.networks(), pass.node(), pass.cached()))) {
            return;
          }
          lastError = "";
        } catch (RuntimeException e) {
          if (e.toString().equals(lastError)) {
            withdrawStatuses();
          } else {
            LOG.error("cannot update the floating addresses; will retry", e);
          }
          lastError = e.toString();
        }
        boolean _ = wakeups.tryAcquire(timing.interval().toNanos(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      probe.interrupt();
    }
  }

  /** An outdated status would be misleading, and an unknown one delays the node's other reports. */
  private synchronized void withdrawStatuses() {
    outcome = Optional.of(new Outcome(List.of(), false));
    onStatusChanged.run();
  }

  private synchronized boolean isClosed() {
    return closed;
  }

  private synchronized Pass nextPass() {
    return new Pass(requestedPass, networks, serving.state(stopping, hasLeader), cached);
  }

  /** Publishes the result of a pass, and returns whether the thread must end. */
  private synchronized boolean complete(Pass pass, Optional<Outcome> result) {
    Optional<List<FloatingAddressStatus>> before = statuses();
    outcome = result;
    completedPass = pass.number();
    if (pass.networks().floatingAddresses().isEmpty() && networks.floatingAddresses().isEmpty()) {
      thread = null;
    }
    notifyAll();
    if (!statuses().equals(before)) {
      onStatusChanged.run();
    }
    return thread == null;
  }

  /** Stops managing the addresses. keepalived keeps running, and the next daemon adopts it. */
  @Override
  public void close() {
    @Nullable Thread running;
    synchronized (this) {
      closed = true;
      running = thread;
    }
    wake();
    try {
      // An interrupt could leave the election half updated.
      if (running != null) {
        running.join(timing.handover());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    election.close();
  }

  private final class ElectionListener implements AddressElection.Listener {
    @Override
    public void holdersChanged() {
      wake();
    }

    @Override
    public void metOtherHolder(int routerId) {
      networks.floatingAddresses().stream()
          .filter(address -> address.routerId() == routerId)
          .forEach(address -> hooks.metOtherHolder(address.id()));
    }
  }

  /** The managers stop a draining task after the update is confirmed, so the proxy waits too. */
  private final class HandoverDataPlane implements DataPlane {
    private final DataPlane delegate;

    HandoverDataPlane(DataPlane delegate) {
      this.delegate = delegate;
    }

    @Override
    public CompletionStage<Drift> reconcile(NodeNetworks desired) {
      if (serving.needsHandover(desired)) {
        awaitHandover();
      }
      return delegate
          .reconcile(desired)
          .whenComplete((_, failure) -> {
            serving.onReconciled(desired, failure);
            wake();
          });
    }

    @Override
    public void restore(NodeNetworks saved) {
      delegate.restore(saved);
      restoreCached(saved);
    }

    @Override
    public boolean hasResourceConflict() {
      return delegate.hasResourceConflict();
    }

    @Override
    public void close() {
      delegate.close();
    }
  }
}
