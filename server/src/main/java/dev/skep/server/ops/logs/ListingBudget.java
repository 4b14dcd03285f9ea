package dev.skep.server.ops.logs;

import java.util.HashMap;
import java.util.Map;

/**
 * Limits the listed logs that all sessions of a manager have yet to open. One client can hold half
 * of the entries, the next one half of the rest, and so on. This class is thread-safe.
 */
final class ListingBudget {
  private final Map<String, Integer> held = new HashMap<>();
  private int free;

  ListingBudget(int entries) {
    free = entries;
  }

  /** One client's access to the budget. */
  final class Share {
    private final String client;

    private Share(String client) {
      this.client = client;
    }

    /** Reserves as many of the wanted entries as the client can have, and returns their number. */
    int reserve(int wanted) {
      synchronized (ListingBudget.this) {
        int granted = Math.clamp((free - held.getOrDefault(client, 0)) / 2, 0, wanted);
        add(granted);
        return granted;
      }
    }

    /** Returns reserved entries to the budget. */
    void release(int entries) {
      add(-entries);
    }

    private void add(int entries) {
      synchronized (ListingBudget.this) {
        free -= entries;
        held.merge(client, entries, Integer::sum);
        held.remove(client, 0);
      }
    }
  }

  Share shareOf(String client) {
    return new Share(client);
  }
}
