package dev.skep.agent.floating;

import dev.skep.agent.runtime.MoveHookHost;
import dev.skep.api.Id;
import dev.skep.api.util.AtomicFile;
import dev.skep.api.wire.agent.AssignedHook;
import dev.skep.api.wire.agent.SessionMessage.AssignedHooks;
import dev.skep.api.wire.codec.SessionCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the hooks that the leader has sent to this node. They are also kept on the tmpfs of the
 * tasks' secrets, so they survive a restart of the daemon, but not a reboot. Thread-safe.
 */
public final class MoveHookManager implements MoveHooks, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MoveHookManager.class);

  /** Maximum time for which an engine that hangs delays the daemon's exit. */
  private static final long STOP_TIMEOUT_SECONDS = 3;

  private final HookExecutor executor;
  private final MoveHookHost host;
  private final InstantSource clock;
  private final Map<Id, AssignedHook> hooks = new HashMap<>();
  private final Map<Id, HookReconciler> reconcilers = new HashMap<>();
  private volatile Runnable listener = () -> {};
  private boolean closed;

  /**
   * Loads the hooks of the previous daemon process.
   *
   * @param nanoTime a monotonic clock, in nanoseconds
   */
  public MoveHookManager(HookExecutor executor, LongSupplier nanoTime) {
    this.executor = executor;
    this.host = executor.host();
    this.clock = () -> Instant.EPOCH.plusNanos(nanoTime.getAsLong());
    load().forEach(hook -> hooks.put(hook.address(), hook));
  }

  /** Replaces the hooks. An empty list deletes all of their secrets from the node. */
  public void assign(List<AssignedHook> assigned) {
    synchronized (this) {
      hooks.clear();
      assigned.forEach(hook -> hooks.put(hook.address(), hook));
      save(assigned);
    }
    listener.run();
  }

  @Override
  public synchronized Map<Id, Status> apply(Map<Id, Input> addresses) {
    if (closed) {
      return NONE.apply(addresses);
    }
    reconcilers
        .entrySet()
        .removeIf(it -> !addresses.containsKey(it.getKey()) && retire(it.getValue()));
    Map<Id, Status> statuses = new HashMap<>();
    addresses.forEach((id, input) ->
        statuses.put(
            id, reconcilers.computeIfAbsent(id, this::create).reconcile(hooks.get(id), input)));
    return statuses;
  }

  private HookReconciler create(Id address) {
    return new HookReconciler(address, executor, clock, () -> listener.run());
  }

  /** Kills the hook of an address that is no longer assigned, and returns whether it has ended. */
  private static boolean retire(HookReconciler reconciler) {
    reconciler.reconcile(null, HookReconciler.UNASSIGNED);
    return reconciler.isIdle();
  }

  @Override
  public synchronized void metOtherHolder(Id address) {
    reconcilers.computeIfAbsent(address, this::create).metOtherHolder();
  }

  @Override
  public void setListener(Runnable listener) {
    this.listener = listener;
  }

  private List<AssignedHook> load() {
    try {
      if (Files.exists(host.file())
          && SessionCodec.decode(Files.readAllBytes(host.file())) instanceof AssignedHooks saved) {
        return saved.hooks();
      }
    } catch (IOException | IllegalArgumentException e) {
      // The message of a decoding error can quote the content.
      LOG.warn(
          "ignoring unreadable hooks in {}; the managers will resend them: {}",
          host.file(),
          e instanceof IOException ? e.toString() : "the file is corrupt");
    }
    return List.of();
  }

  private void save(List<AssignedHook> assigned) {
    try {
      // If the write fails, the next daemon process must not run an outdated hook.
      Files.deleteIfExists(host.file());
      AtomicFile.deleteTemporary(host.file());
      if (!assigned.isEmpty()) {
        host.prepareTmpfs();
        AtomicFile.writeWithoutSync(host.file(), SessionCodec.encode(new AssignedHooks(assigned)));
      }
    } catch (IOException e) {
      LOG.warn("cannot save the onMove hooks, so they need a manager after a restart", e);
    }
  }

  /** Kills the running hooks, because the address can move while no daemon is running. */
  @Override
  public void close() {
    CompletableFuture<?>[] stopped;
    synchronized (this) {
      closed = true;
      stopped =
          reconcilers.values().stream()
              .map(HookReconciler::stop)
              .toArray(CompletableFuture<?>[]::new);
    }
    CompletableFuture.allOf(stopped)
        .thenApply(_ -> true)
        .completeOnTimeout(false, STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .join();
  }
}
