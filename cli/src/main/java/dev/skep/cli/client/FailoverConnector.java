package dev.skep.cli.client;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Connects to the local manager, fails over to another manager while the local one is unavailable,
 * and switches back when it recovers. Thread-safe.
 */
final class FailoverConnector implements Connector {
  /** Minimum interval between health checks of the local manager. */
  private static final Duration HEALTH_CHECK_INTERVAL = Duration.ofSeconds(1);

  /**
   * Multiplier applied to the duration of the last health check to compute the delay before the
   * next one. This limits the time spent on health checks while the local manager is unresponsive.
   */
  private static final int HEALTH_CHECK_BACKOFF_FACTOR = 10;

  private final Connector local;
  private final BooleanSupplier localHealthCheck;
  private final Supplier<List<Connector>> remotes;
  private final InstantSource clock;

  /** The remote manager currently in use, or empty while the local manager is used. */
  private Optional<Connector> fallback = Optional.empty();

  private Instant nextCheck = Instant.MIN;

  /**
   * Creates a connector with failover.
   *
   * @param localHealthCheck checks whether the local manager responds and has the cluster state;
   *     must return quickly even if the manager hangs
   * @param remotes supplies connectors for all other managers; throws a {@link DaemonException} if
   *     the user or node is not allowed to use them
   */
  FailoverConnector(
      Connector local,
      BooleanSupplier localHealthCheck,
      Supplier<List<Connector>> remotes,
      InstantSource clock) {
    this.local = local;
    this.localHealthCheck = localHealthCheck;
    this.remotes = remotes;
    this.clock = clock;
  }

  @Override
  public DaemonChannel connect() {
    List<String> reasons = new ArrayList<>();
    // The kernel accepts connections even if the manager hangs, so a real request is needed to
    // check it.
    boolean localFirst = isHealthCheckDue() ? checkLocalHealth() : !isFailedOver();
    // Try an unhealthy local manager last: it may only be slow, or it may return a useful error.
    Optional<DaemonChannel> found =
        localFirst
            ? tryConnect(local, reasons).or(() -> tryRemotes(reasons))
            : tryRemotes(reasons).or(() -> tryConnect(local, reasons));
    return found.orElseThrow(() -> DaemonException.unreachable(String.join("; ", reasons)));
  }

  private synchronized boolean isFailedOver() {
    return fallback.isPresent();
  }

  /**
   * Returns whether the caller should run a health check now. Only one of several concurrent
   * callers runs it, and the others do not wait for the result.
   */
  private synchronized boolean isHealthCheckDue() {
    Instant now = clock.instant();
    if (now.isBefore(nextCheck)) {
      return false;
    }
    nextCheck = now.plus(HEALTH_CHECK_INTERVAL);
    return true;
  }

  private boolean checkLocalHealth() {
    Instant start = clock.instant();
    boolean healthy = localHealthCheck.getAsBoolean();
    postponeHealthCheck(
        Duration.between(start, clock.instant()).multipliedBy(HEALTH_CHECK_BACKOFF_FACTOR));
    return healthy;
  }

  private synchronized void postponeHealthCheck(Duration delay) {
    Instant earliest = clock.instant().plus(delay);
    nextCheck = earliest.isAfter(nextCheck) ? earliest : nextCheck;
  }

  private synchronized void use(Connector connector) {
    fallback = connector.equals(local) ? Optional.empty() : Optional.of(connector);
  }

  /**
   * Attempts to open a connection through the given connector.
   *
   * @param reasons collects the error message on failure; errors from the local host are listed
   *     first
   */
  private Optional<DaemonChannel> tryConnect(Connector connector, List<String> reasons) {
    try {
      DaemonChannel channel = connector.connect();
      use(connector);
      return Optional.of(channel);
    } catch (DaemonException e) {
      reasons.add(connector.equals(local) ? 0 : reasons.size(), e.getMessage());
      return Optional.empty();
    }
  }

  /** Tries to connect to each of the other managers in turn. */
  private Optional<DaemonChannel> tryRemotes(List<String> reasons) {
    try {
      for (Connector connector : lastUsedFirst(remotes.get())) {
        Optional<DaemonChannel> channel = tryConnect(connector, reasons);
        if (channel.isPresent()) {
          return channel;
        }
      }
    } catch (DaemonException e) {
      reasons.add(e.getMessage());
    }
    return Optional.empty();
  }

  /** Sorts the connectors so that the most recently used one comes first. */
  private List<Connector> lastUsedFirst(List<Connector> connectors) {
    String current = describeTarget();
    return connectors.stream()
        .sorted(Comparator.comparing(connector -> !connector.describeTarget().equals(current)))
        .toList();
  }

  /** Describes the manager currently in use, which may be a remote one. */
  @Override
  public synchronized String describeTarget() {
    return fallback.orElse(local).describeTarget();
  }
}
