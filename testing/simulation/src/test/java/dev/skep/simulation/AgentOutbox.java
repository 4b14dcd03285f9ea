package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Task.Status;
import dev.skep.api.wire.agent.SessionMessage.Reports;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Holds the latest status report of each task until the leader acknowledges it. */
final class AgentOutbox {
  private final Map<Id, Status> pending = new LinkedHashMap<>();
  private Map<Id, Status> inFlight = Map.of();
  private long batchNumber;

  void put(Id task, Status status) {
    pending.remove(task);
    pending.put(task, status);
  }

  void newSession() {
    batchNumber = 0;
    inFlight = Map.of();
  }

  /**
   * Returns the next batch to send, or empty if nothing is pending or a batch is already in flight.
   */
  Optional<Reports> next() {
    if (!inFlight.isEmpty() || pending.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(resend());
  }

  /** Returns a new batch that contains all unacknowledged reports. */
  Reports resend() {
    batchNumber++;
    inFlight = new LinkedHashMap<>(pending);
    List<TaskReport> reports =
        inFlight.entrySet().stream()
            .map(entry -> new TaskReport(entry.getKey(), entry.getValue()))
            .toList();
    return new Reports(batchNumber, reports);
  }

  boolean isInFlight(long sent) {
    return batchNumber == sent && !inFlight.isEmpty();
  }

  void acknowledged(long upTo) {
    if (upTo == batchNumber) {
      inFlight.forEach((task, status) -> pending.remove(task, status));
      inFlight = Map.of();
    }
  }
}
