package dev.skep.cli.client;

import dev.skep.api.wire.rest.ErrorResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Connects to one of the managers that a user has listed, and stays with it until it fails a health
 * check. The manager is selected before a request is sent, so no request is ever repeated.
 * Thread-safe.
 */
final class ManagerListConnector implements Connector {
  /** A small read that succeeds only on a manager that is in contact with the leader. */
  private static final String HEALTH_CHECK_PATH = "/cluster?fresh=true";

  /** Timeout for a health check. It is longer than a typical leader election. */
  private static final Duration HEALTH_CHECK_TIMEOUT = Duration.ofSeconds(4);

  /** Time for which a selection is used without another health check. */
  private static final Duration HEALTH_CHECK_INTERVAL = Duration.ofSeconds(1);

  /**
   * The manager for a request.
   *
   * @param checked the open connection of its health check, which saves the request a handshake
   */
  private record Selection(Connector manager, Optional<DaemonChannel> checked) {
    Selection(Connector manager) {
      this(manager, Optional.empty());
    }

    DaemonChannel connect() {
      return checked.orElseGet(manager::connect);
    }
  }

  private final List<Connector> managers;
  private final LastHostCache lastHost;
  private final Consumer<String> warnings;
  private final InstantSource clock;

  /** The index of the manager that last passed a health check, in this or an earlier command. */
  private int remembered;

  private volatile Connector current;
  private Instant nextCheck = Instant.MIN;

  /**
   * Creates a connector.
   *
   * @param lastHost selects the manager to try first, and records each switch to a healthy one
   * @param warnings receives a message if the first request has to use another manager, or if any
   *     command uses a manager that grants other permissions
   */
  ManagerListConnector(
      List<Connector> managers,
      LastHostCache lastHost,
      Consumer<String> warnings,
      InstantSource clock) {
    this.managers = List.copyOf(managers);
    this.clock = clock;
    this.lastHost = lastHost;
    this.warnings = warnings;
    this.remembered = lastHost.load();
    this.current = managers.get(remembered);
  }

  @Override
  public DaemonChannel connect() {
    Selection selection = select(false);
    try {
      return selection.connect();
    } catch (DaemonException e) {
      return select(true).connect();
    }
  }

  /** A manager that has lost the leader keeps its connections open, and serves stale reads. */
  @Override
  public synchronized boolean allowsReuse() {
    return !isHealthCheckDue();
  }

  private boolean isHealthCheckDue() {
    return !clock.instant().isBefore(nextCheck);
  }

  private synchronized Selection select(boolean force) {
    if (force || isHealthCheckDue()) {
      Selection selection = findManager();
      Connector selected = selection.manager();
      boolean isNew = nextCheck.equals(Instant.MIN) || !selected.equals(current);
      if (isNew && !lastHost.hasSamePermissions(managers.indexOf(selected))) {
        warnings.accept(
            ("warning: using %s because %s was not available. Only https hosts use the token, and"
                    + " on other hosts you act as an administrator.")
                .formatted(selected.describeTarget(), managers.getFirst().describeTarget()));
      }
      current = selected;
      nextCheck = clock.instant().plus(HEALTH_CHECK_INTERVAL);
      return selection;
    }
    return new Selection(current);
  }

  /**
   * Returns the first healthy manager, trying the current one and then the others in order. If
   * there is none, it returns the first manager that responded, which can still serve stale reads
   * and report its own errors. A host that is not a manager is returned only if that is true of all
   * hosts.
   */
  private Selection findManager() {
    List<Connector> responding = new ArrayList<>();
    List<String> reasons = new ArrayList<>();
    boolean allForeign = true;
    int nonManagers = 0;
    List<Connector> candidates = new ArrayList<>(managers);
    candidates.remove(current);
    candidates.addFirst(current);
    for (Connector manager : candidates) {
      try {
        Selection selection = checkHealth(manager);
        remember(managers.indexOf(manager));
        return selection;
      } catch (DaemonException e) {
        if (e.hasCode(ErrorResponse.UNAUTHENTICATED, ErrorResponse.RATE_LIMITED)) {
          throw e; // Every manager would reject the token, and count it as a failed attempt.
        } else if (e.hasCode(DaemonException.UNREACHABLE, DaemonException.WRONG_CLUSTER)) {
          allForeign &= e.hasCode(DaemonException.WRONG_CLUSTER);
          reasons.add(e.getMessage());
        } else if (e.hasCode(ErrorResponse.NOT_MANAGER, ErrorResponse.MANAGER_UNAVAILABLE)) {
          allForeign = false;
          nonManagers++;
          reasons.add(describeNonManager(manager, e));
        } else {
          responding.add(manager);
        }
      }
    }
    if (nonManagers == managers.size()) {
      return new Selection(current);
    }
    if (responding.isEmpty()) {
      String code = allForeign ? DaemonException.WRONG_CLUSTER : DaemonException.UNREACHABLE;
      throw new DaemonException(
          ErrorResponse.of(code, "no manager is reachable:\n  " + String.join("\n  ", reasons)));
    }
    return new Selection(responding.getFirst());
  }

  private void remember(int index) {
    if (index == remembered) {
      return;
    }
    // Later, a warning would disturb the output of the command, which reports outages itself.
    if (nextCheck.equals(Instant.MIN) && lastHost.hasSamePermissions(index)) {
      warnings.accept(
          "warning: %s is not available; using %s from now on"
              .formatted(current.describeTarget(), managers.get(index).describeTarget()));
    }
    remembered = index;
    lastHost.save(index);
  }

  /**
   * Omits Docker Swarm's advice to create a cluster or promote the node, which does not help during
   * an outage. Other messages are kept, such as the reason why a manager cannot open its store.
   */
  private static String describeNonManager(Connector host, DaemonException failure) {
    return host.describeTarget()
        + (failure.hasCode(ErrorResponse.NOT_MANAGER)
            ? " is not a manager"
            : ": " + failure.getMessage());
  }

  private static Selection checkHealth(Connector manager) {
    DaemonChannel channel = manager.connect();
    boolean kept = false;
    try {
      Duration timeout = channel.timeout();
      channel.setTimeout(HEALTH_CHECK_TIMEOUT);
      HttpResponse response =
          HttpRequestSender.requestKeepAlive(
                  channel, "GET", DaemonClient.PREFIX + HEALTH_CHECK_PATH, null)
              .requireSuccess();
      if (!response.isKeepAlive()) {
        return new Selection(manager);
      }
      response.body().transferTo(OutputStream.nullOutputStream());
      channel.setTimeout(timeout);
      kept = true;
      return new Selection(manager, Optional.of(channel));
    } catch (IOException e) {
      throw DaemonException.unreachable(
          "connection to " + manager.describeTarget() + " failed: " + e.getMessage());
    } finally {
      if (!kept) {
        channel.disconnect();
      }
    }
  }

  @Override
  public void disconnect() {
    managers.forEach(Connector::disconnect);
  }

  /** Describes the manager currently in use. */
  @Override
  public String describeTarget() {
    return current.describeTarget();
  }
}
