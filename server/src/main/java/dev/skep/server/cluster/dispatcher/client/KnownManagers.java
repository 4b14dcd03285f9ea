package dev.skep.server.cluster.dispatcher.client;

import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the manager addresses known to a node and selects the next manager to connect to.
 * Thread-safe.
 */
public final class KnownManagers {
  private final Consumer<List<ManagerAddress>> onChange;
  private final Random random;
  private List<ManagerAddress> managers;
  private List<String> untried = new ArrayList<>();
  private @Nullable String preferred;
  private @Nullable String lastFailed;
  private @Nullable String lastConnected;

  /**
   * @param managers the previously known managers; must not be empty
   * @param onChange persists an updated list for the next start
   * @param random randomizes the order of connection attempts
   */
  public KnownManagers(
      List<ManagerAddress> managers,
      Consumer<List<ManagerAddress>> onChange,
      RandomGenerator random) {
    this.managers = List.copyOf(managers);
    this.onChange = onChange;
    this.random = Random.from(random);
  }

  /** Returns all known managers, in the order in which they were received. */
  public synchronized List<ManagerAddress> all() {
    return managers;
  }

  /** Returns all known managers, starting with the one that accepted the latest session. */
  public synchronized List<ManagerAddress> leaderFirst() {
    return managers.stream()
        .sorted(Comparator.comparing(manager -> !manager.address().equals(lastConnected)))
        .toList();
  }

  /** Replaces the list with one received from a manager. An empty list is ignored. */
  void update(List<ManagerAddress> updated) {
    synchronized (this) {
      if (updated.isEmpty() || updated.equals(managers)) {
        return;
      }
      managers = List.copyOf(updated);
      untried = new ArrayList<>();
    }
    onChange.accept(updated);
  }

  /**
   * Sets the preferred address for the next connection attempt. It is ignored if the last attempt
   * to that address failed.
   */
  synchronized void prefer(String address) {
    if (!address.equals(lastFailed)) {
      preferred = address;
    }
  }

  /** Records a failed or lost connection, so that all other managers are tried first. */
  synchronized void markFailed(String address) {
    lastFailed = address;
    if (untried.remove(address)) {
      untried.addFirst(address);
    }
  }

  /** Records that a session was established at this address. */
  synchronized void markConnected(String address) {
    lastConnected = address;
    if (address.equals(lastFailed)) {
      lastFailed = null;
    }
  }

  /**
   * Returns the next address to try: the preferred address once, then the others in random order.
   */
  synchronized String next() {
    if (preferred != null) {
      String address = preferred;
      preferred = null;
      untried.remove(address);
      return address;
    }
    if (untried.isEmpty()) {
      managers.forEach(manager -> untried.add(manager.address()));
      Collections.shuffle(untried, random);
      if (lastFailed != null && untried.remove(lastFailed)) {
        untried.addFirst(lastFailed);
        lastFailed = null;
      }
    }
    return untried.removeLast();
  }
}
