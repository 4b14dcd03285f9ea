package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.PortProbe;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A loopback port never answers another host, whatever faults are in progress. The requests from
 * its own host are checked like those to a route.
 */
final class LoopbackPortCheck implements Check {
  @Override
  public List<Violation> violations(History history) {
    Map<String, Violation> byMessage = new LinkedHashMap<>();
    for (PortProbe probe : history.all(PortProbe.class)) {
      if (probe.answered()) {
        String message =
            "the loopback port of %s answered a client from %s"
                .formatted(probe.node(), probe.source());
        byMessage.putIfAbsent(message, new Violation(probe.start(), message));
      }
    }
    return List.copyOf(byMessage.values());
  }
}
