package dev.skep.net.dns;

import dev.skep.api.value.Ipv4;
import java.util.HashMap;
import java.util.Map;

/**
 * Limits the use of a resource both in total and per client, so that one client cannot starve the
 * others. Not thread-safe.
 */
final class ClientQuota {
  private final int maxTotal;
  private final int maxPerClient;
  private final Map<Ipv4, Integer> usedByClient = new HashMap<>();
  private int usedTotal;

  /**
   * Creates a quota with all permits available.
   *
   * @param maxTotal the maximum number of permits across all clients
   * @param maxPerClient the maximum number of permits per client
   */
  ClientQuota(int maxTotal, int maxPerClient) {
    this.maxTotal = maxTotal;
    this.maxPerClient = maxPerClient;
  }

  /** Acquires a permit. Returns false if the total limit or the client's limit has been reached. */
  boolean tryAcquire(Ipv4 client) {
    int used = usedByClient.getOrDefault(client, 0);
    if (usedTotal == maxTotal || used == maxPerClient) {
      return false;
    }
    usedByClient.put(client, used + 1);
    usedTotal++;
    return true;
  }

  /** Returns whether no permit is in use. */
  boolean isUnused() {
    return usedTotal == 0;
  }

  /** Releases a permit that the client acquired earlier. */
  void release(Ipv4 client) {
    usedByClient.compute(client, (key, used) -> used == null || used == 1 ? null : used - 1);
    usedTotal--;
  }
}
