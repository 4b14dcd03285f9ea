package dev.skep.store.atomix;

import dev.skep.api.Id;
import dev.skep.api.store.ManagerAlarm;
import dev.skep.api.store.StoreException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks this manager's alarm and the alarms reported by other managers. Managers exchange alarms
 * directly, because nothing can be committed while a majority of them have active alarms. Each
 * alarm is logged when it is raised and when it is cleared. This class is thread-safe.
 */
public final class ManagerAlarms {
  /**
   * Time after which another manager's alarm expires. Active alarms are reported twice per second,
   * but a manager that has crashed never clears its alarm.
   */
  private static final Duration ALARM_TTL = Duration.ofSeconds(5);

  /**
   * Maximum time that a request waits for a healthy leader while an alarm is active. After that,
   * the request fails with the alarm as the reason. The value is longer than an election but still
   * gives clients a response within 5 seconds.
   */
  private static final Duration HEALTHY_LEADER_TIMEOUT = Duration.ofMillis(4_500);

  private static final Logger LOG = LoggerFactory.getLogger(ManagerAlarms.class);

  private record PeerAlarm(ManagerAlarm alarm, long receivedAtNanos) {}

  private final Id self;
  private final String name;
  private final Supplier<Optional<String>> localAlarm;
  private final LongSupplier nanoTime;
  private final Map<String, PeerAlarm> peerAlarms = new TreeMap<>();
  private @Nullable ManagerAlarm lastLogged;
  private boolean hasHealthyQuorum = true;

  /**
   * Creates an alarm tracker.
   *
   * @param name this manager's display name
   * @param localAlarm supplies this manager's current alarm message, including the fix; called
   *     frequently
   */
  ManagerAlarms(
      Id self, String name, Supplier<Optional<String>> localAlarm, LongSupplier nanoTime) {
    this.self = self;
    this.name = name;
    this.localAlarm = localAlarm;
    this.nanoTime = nanoTime;
  }

  /** Returns this manager's alarm, or empty if it is healthy. */
  Optional<ManagerAlarm> localAlarm() {
    return localAlarm.get().map(message -> new ManagerAlarm(self, name, message));
  }

  /** Returns all known alarms, starting with this manager's. */
  public synchronized List<ManagerAlarm> all() {
    List<ManagerAlarm> all = new ArrayList<>(localAlarm().stream().toList());
    peerAlarms.values().forEach(peerAlarm -> all.add(peerAlarm.alarm));
    return all;
  }

  /**
   * Encodes this manager's alarm for other managers. Returns an empty array if this manager is
   * healthy.
   */
  byte[] encodeLocalAlarm() {
    return localAlarm()
        .map(alarm -> (name + "\n" + alarm.message()).getBytes(StandardCharsets.UTF_8))
        .orElse(new byte[0]);
  }

  /** Records the health status reported by another manager. */
  synchronized void recordPeerStatus(String peer, byte[] encodedAlarm) {
    if (encodedAlarm.length == 0) {
      clear(List.of(peer));
      return;
    }
    String[] parts = new String(encodedAlarm, StandardCharsets.UTF_8).split("\n", 2);
    ManagerAlarm alarm = new ManagerAlarm(Id.parse(peer), parts[0], parts[parts.length - 1]);
    if (peerAlarms.put(peer, new PeerAlarm(alarm, nanoTime.getAsLong())) == null) {
      LOG.warn("manager {} raised an alarm: {}", alarm.name(), alarm.message());
    }
  }

  private void clear(Collection<String> peers) {
    for (String peer : peers) {
      PeerAlarm cleared = peerAlarms.remove(peer);
      if (cleared != null) {
        LOG.info("manager {} no longer reports an alarm", cleared.alarm.name());
        // Assume that the quorum is healthy again, so that requests need not wait for the next
        // probe.
        hasHealthyQuorum = true;
      }
    }
  }

  /**
   * Expires stale alarms and logs changes to this manager's alarm. Must be called periodically.
   *
   * @param members the IDs of the other managers
   * @return whether the managers need to exchange their health status
   */
  synchronized boolean refresh(Collection<String> members) {
    long now = nanoTime.getAsLong();
    clear(
        peerAlarms.entrySet().stream()
            .filter(entry ->
                !members.contains(entry.getKey())
                    || now - entry.getValue().receivedAtNanos > ALARM_TTL.toNanos())
            .map(Map.Entry::getKey)
            .toList());
    @Nullable ManagerAlarm before = lastLogged;
    lastLogged = localAlarm().orElse(null);
    if (before == null && lastLogged != null) {
      LOG.warn(
          "this manager raised an alarm and is not accepting changes: {}", lastLogged.message());
    } else if (before != null && lastLogged == null) {
      LOG.info("this manager is healthy again");
    }
    boolean anyAlarm = lastLogged != null || !peerAlarms.isEmpty();
    hasHealthyQuorum |= !anyAlarm;
    return anyAlarm || before != null;
  }

  /** Records the result of a quorum probe. */
  synchronized void setHealthyQuorum(boolean healthyQuorum) {
    hasHealthyQuorum = healthyQuorum || peerAlarms.isEmpty();
  }

  /**
   * Returns the reason why a waiting request cannot succeed, or empty if it still can.
   *
   * @param leader the leader that should handle the request, or empty if there is no leader
   * @param waited how long the request has been waiting
   * @return a user-facing message that lists the affected managers and the fixes
   */
  synchronized Optional<String> blockingReason(Optional<Id> leader, Duration waited) {
    boolean leaderIsHealthy =
        leader.filter(id -> !peerAlarms.containsKey(id.toString())).isPresent();
    boolean canSucceed =
        hasHealthyQuorum && (leaderIsHealthy || waited.compareTo(HEALTHY_LEADER_TIMEOUT) < 0);
    return canSucceed && localAlarm().isEmpty() ? Optional.empty() : reason();
  }

  /**
   * Returns the reason why this manager cannot commit, regardless of which manager is the leader,
   * or empty if it can commit.
   */
  Optional<String> commitBlockingReason() {
    return blockingReason(Optional.empty(), Duration.ZERO);
  }

  /** Returns whether alarms prevent this manager from committing. */
  public boolean blocksCommits() {
    return commitBlockingReason().isPresent();
  }

  /**
   * Creates the exception for a request that cannot be committed. Its message lists any active
   * alarms.
   */
  public StoreException.NoQuorum noQuorum() {
    return reason().map(StoreException.NoQuorum::new).orElseGet(StoreException.NoQuorum::new);
  }

  private synchronized Optional<String> reason() {
    String prefix =
        localAlarm().isPresent()
            ? "this manager currently cannot commit or confirm changes; "
            : "changes cannot be committed or confirmed until a majority of the managers is online"
                + " and healthy; ";
    return all().stream()
        .map(ManagerAlarm::toString)
        .reduce((joined, next) -> joined + "; " + next)
        .map(prefix::concat);
  }
}
