package dev.skep.agent.proxy;

import dev.skep.agent.proxy.MasterSocket.WorkerProcess;
import dev.skep.api.Id;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Controls the HAProxy of one task through its master socket. Not thread-safe. */
final class ProxyProcess {
  private static final Logger LOG = LoggerFactory.getLogger(ProxyProcess.class);

  /** Timeout for loading a configuration, which takes seconds with thousands of certificates. */
  private static final Duration RELOAD_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration RELOAD_POLL_INTERVAL = Duration.ofMillis(10);

  private final Id task;
  private final MasterSocket socket;
  private final String overridesMap;
  private final TrafficMeter meter;
  private final Map<WorkerProcess, SuspensionSync> enforced = new HashMap<>();
  private final Map<String, Long> drainingSinceNanos = new HashMap<>();
  private String failedVersion = "";
  private long failedAtNanos;

  ProxyProcess(Id task, MasterSocket socket, ProxyLayout layout, TrafficMeter meter) {
    this.task = task;
    this.socket = socket;
    this.overridesMap = layout.path(ServerSync.OVERRIDES_FILE);
    this.meter = meter;
  }

  /** Returns whether HAProxy has started. It may have exited since. */
  boolean hasStarted() {
    return socket.exists();
  }

  /**
   * Updates the servers of all worker processes and records their counters.
   *
   * @param awaited the draining tasks whose requests must finish
   * @return whether none of those tasks has a request in progress
   */
  boolean sync(ServerSync servers, Set<Id> awaited) throws IOException {
    List<WorkerProcess> workers = socket.workers();
    meter.retainWorkers(task, workers);
    boolean drained = true;
    for (WorkerProcess worker : workers) {
      try {
        drained &= !sync(worker, servers).hasRequests(awaited);
      } catch (IOException e) {
        // A stopping worker process exits when its last connection is closed.
        if (!worker.stopping()) {
          throw e;
        }
        drained &= !socket.workers().contains(worker);
      }
    }
    return drained;
  }

  /**
   * Applies the suspensions to all worker processes, and returns the hosts that still have requests
   * from before their suspension.
   */
  Set<String> enforce(SuspensionSync suspensions) throws IOException {
    List<WorkerProcess> workers = socket.workers();
    enforced
        .entrySet()
        .removeIf(it -> !workers.contains(it.getKey()) || !it.getValue().equals(suspensions));
    Set<String> draining = new HashSet<>();
    for (WorkerProcess worker : workers) {
      if (!enforced.containsKey(worker)) {
        Set<String> hosts = suspensions.apply(socket, worker, this::isOverdue);
        draining.addAll(hosts);
        if (hosts.isEmpty()) {
          enforced.put(worker, suspensions);
        }
      }
    }
    drainingSinceNanos.keySet().retainAll(draining);
    return draining;
  }

  private boolean isOverdue(String host) {
    long now = System.nanoTime();
    return now - drainingSinceNanos.computeIfAbsent(host, _ -> now)
        >= SuspensionSync.GRACE_PERIOD.toNanos();
  }

  /** Returns the worker process's state after the update. */
  private WorkerProcessStats sync(WorkerProcess worker, ServerSync servers) throws IOException {
    WorkerProcessStats stats = stats(worker);
    List<String> commands = commands(worker, stats, servers);
    if (!commands.isEmpty()) {
      for (String command : commands) {
        LOG.debug("proxy: {}", command);
        socket.send(worker, command);
      }
      // The responses differ between versions, so the result is checked instead.
      stats = stats(worker);
      List<String> remaining = commands(worker, stats, servers);
      if (!remaining.isEmpty()) {
        // After a stop signal, the master still lists its worker process as the current one.
        if (!worker.stopping() && socket.send(worker, "show info").contains("\nStopping: 1")) {
          return sync(new WorkerProcess(worker.pid(), true), servers);
        }
        throw new IOException("'" + remaining.getFirst() + "' had no effect");
      }
    }
    if (!worker.stopping()) {
      for (String command : servers.deletions(stats)) {
        socket.send(worker, command);
      }
    }
    return stats;
  }

  private List<String> commands(WorkerProcess worker, WorkerProcessStats stats, ServerSync servers)
      throws IOException {
    if (!worker.stopping()) {
      return servers.commands(stats);
    }
    String overrides = socket.send(worker, "show map " + overridesMap);
    return servers.overrideCommands(stats, overridesMap, ServerSync.parseOverrides(overrides));
  }

  private WorkerProcessStats stats(WorkerProcess worker) throws IOException {
    WorkerProcessStats stats =
        WorkerProcessStats.parse(
            socket.send(worker, WorkerProcessStats.COMMAND),
            BackendCounters.parse(socket.send(worker, BackendCounters.COMMAND)));
    if (meter.checksUpdates()) {
      // The table is read last, so that it includes every error in the counters.
      stats =
          new WorkerProcessStats(
              stats.backends(), BrokenRequests.parse(socket.send(worker, BrokenRequests.COMMAND)));
    }
    meter.record(task, worker, stats);
    return stats;
  }

  /**
   * Reloads HAProxy unless its current worker process has the given version of the main file.
   *
   * @return whether HAProxy was reloaded
   * @throws IOException if the previous worker process is still the current one
   */
  boolean ensureLoaded(String version) throws IOException, InterruptedException {
    // Without a current worker process, HAProxy is starting or stopping, and a reload would restart
    // it.
    if (loadedVersion().map(version::equals).orElse(true)) {
      return false;
    }
    if (!version.equals(failedVersion)
        || System.nanoTime() - failedAtNanos >= ConfigInstaller.RETRY_DELAY.toNanos()) {
      // The worker process's counters are lost when it exits, so they are read as late as possible.
      for (WorkerProcess worker : socket.workers()) {
        if (!worker.stopping()) {
          stats(worker);
        }
      }
      if (reload().equals(Optional.of(version))) {
        meter.recordReload();
        return true;
      }
      failedVersion = version;
      failedAtNanos = System.nanoTime();
    }
    throw new IOException("the reload failed");
  }

  /** Returns the version after the reload, during which the master may refuse connections. */
  private Optional<String> reload() throws InterruptedException {
    long deadline = System.nanoTime() + RELOAD_TIMEOUT.toNanos();
    try {
      socket.send("reload", RELOAD_TIMEOUT);
    } catch (IOException e) {
      LOG.debug("the proxy closed the connection during a reload", e);
    }
    while (true) {
      try {
        return loadedVersion();
      } catch (IOException e) {
        if (System.nanoTime() - deadline >= 0) {
          return Optional.empty();
        }
        Thread.sleep(RELOAD_POLL_INTERVAL);
      }
    }
  }

  private Optional<String> loadedVersion() throws IOException {
    for (WorkerProcess worker : socket.workers()) {
      if (!worker.stopping()) {
        String version = RenderedConfig.versionIn(socket.send(worker, "show info"));
        if (version.isEmpty()) {
          throw new IOException("unexpected response to 'show info'");
        }
        return Optional.of(version);
      }
    }
    return Optional.empty();
  }
}
