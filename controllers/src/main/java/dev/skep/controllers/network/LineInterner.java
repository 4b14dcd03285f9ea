package dev.skep.controllers.network;

import dev.skep.api.Id;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.wire.agent.NetworkStateLine;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Interns network configuration entries, so that unchanged entries are shared between consecutive
 * cluster states.
 */
final class LineInterner {
  private final Map<NetworkStateLine, NetworkStateLine> previous;
  private final Map<NetworkStateLine, NetworkStateLine> current = new HashMap<>();

  /** The results of {@link HealthCheckHosts}, by service revision. */
  private final Map<Id, List<String>> previousCheckedNames;

  private final Map<Id, List<String>> checkedNames = new HashMap<>();

  private LineInterner(
      Map<NetworkStateLine, NetworkStateLine> previous,
      Map<Id, List<String>> previousCheckedNames) {
    this.previous = previous;
    this.previousCheckedNames = previousCheckedNames;
  }

  static LineInterner empty() {
    return new LineInterner(Map.of(), Map.of());
  }

  /** Returns the interner to use for the next cluster state. */
  LineInterner next() {
    return new LineInterner(current, checkedNames);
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

  /** Returns the names that a revision's health check connects to, and parses it only once. */
  List<String> checkedNames(Id revision, ServiceSpec spec) {
    return checkedNames.computeIfAbsent(
        revision,
        _ -> {
          List<String> known = previousCheckedNames.get(revision);
          return known != null ? known : HealthCheckHosts.ownNames(spec);
        });
  }
}
