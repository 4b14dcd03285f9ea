package dev.skep.cli.client;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Aborts the open connections to a manager that no longer responds. Thread-safe.
 *
 * <p>Streams such as exec have no read timeout, and writes never have one. TCP keepalive does not
 * detect a frozen process, and sends no probes while data is unacknowledged. While a connection is
 * silent, this class therefore checks that the manager still accepts new ones.
 */
final class LivenessMonitor {
  /** Delay between two checks. With two failed probes, a manager is given up within a minute. */
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /** Number of consecutive failed probes after which a silent connection is aborted. */
  private static final int MAX_FAILURES = 2;

  /** A monitored connection. */
  interface Connection {
    /** Returns whether the connection has shown that its peer is alive since the last call. */
    boolean pollActivity();

    /** Closes the connection, so that blocked reads and writes fail. */
    void abort();
  }

  private final BooleanSupplier probe;
  private final Runnable delay;

  /** The open connections, each with its number of consecutive failed probes. */
  private final Map<Connection, Integer> connections = new HashMap<>();

  private boolean running;

  /**
   * Creates a monitor, which runs a thread only while it has connections.
   *
   * @param probe returns whether the manager accepts a new connection; must have a timeout
   */
  LivenessMonitor(BooleanSupplier probe) {
    this(probe, () -> LockSupport.parkNanos(INTERVAL.toNanos()));
  }

  /** Creates a monitor with a custom delay before each check. */
  LivenessMonitor(BooleanSupplier probe, Runnable delay) {
    this.probe = probe;
    this.delay = delay;
  }

  synchronized void add(Connection connection) {
    connections.put(connection, 0);
    if (!running) {
      running = true;
      Thread.ofPlatform().daemon().name("skep-liveness").start(this::run);
    }
  }

  synchronized void remove(Connection connection) {
    connections.remove(connection);
  }

  private void run() {
    do {
      delay.run();
      check();
    } while (continuesRunning());
  }

  private synchronized boolean continuesRunning() {
    running = !connections.isEmpty();
    return running;
  }

  private void check() {
    Set<Connection> silent = silentConnections();
    boolean failed = !silent.isEmpty() && !probe.getAsBoolean();
    countFailures(failed ? silent : Set.of()).forEach(Connection::abort);
  }

  private synchronized Set<Connection> silentConnections() {
    return connections.keySet().stream()
        .filter(connection -> !connection.pollActivity())
        .collect(Collectors.toSet());
  }

  /** Updates the failure counts, and removes and returns the connections that reached the limit. */
  private synchronized List<Connection> countFailures(Set<Connection> failed) {
    connections.replaceAll((connection, count) -> failed.contains(connection) ? count + 1 : 0);
    List<Connection> dead =
        failed.stream()
            .filter(connection -> connections.getOrDefault(connection, 0) == MAX_FAILURES)
            .toList();
    dead.forEach(connections::remove);
    return dead;
  }
}
