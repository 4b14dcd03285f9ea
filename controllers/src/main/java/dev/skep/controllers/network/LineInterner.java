package dev.skep.controllers.network;

import dev.skep.api.wire.agent.NetworkStateLine;
import java.util.HashMap;
import java.util.Map;

/**
 * Interns network configuration entries, so that unchanged entries are shared between consecutive
 * cluster states.
 */
final class LineInterner {
  private final Map<NetworkStateLine, NetworkStateLine> previous;
  private final Map<NetworkStateLine, NetworkStateLine> current = new HashMap<>();

  private LineInterner(Map<NetworkStateLine, NetworkStateLine> previous) {
    this.previous = previous;
  }

  static LineInterner empty() {
    return new LineInterner(Map.of());
  }

  /** Returns the interner to use for the next cluster state. */
  LineInterner next() {
    return new LineInterner(current);
  }

  /**
   * Returns an equal entry from the previous cluster state if there is one, or the given entry
   * otherwise.
   */
  <T extends NetworkStateLine> T intern(T candidate) {
    @SuppressWarnings("unchecked") // The cast is safe because equal records have the same class.
    T interned = (T) previous.getOrDefault(candidate, candidate);
    current.put(interned, interned);
    return interned;
  }
}
