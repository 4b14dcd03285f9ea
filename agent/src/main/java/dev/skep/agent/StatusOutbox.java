package dev.skep.agent;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.agent.SessionMessage.TaskReport;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Queue of task status reports to be sent to the managers. A newer status replaces an older one for
 * the same task, and a status stays queued until a manager has committed it.
 *
 * <p>The queue holds at most one status per task, so its size is limited by the node's assignments.
 * The session calls {@link #newSession} when it opens, {@link #poll} when reports are available and
 * {@link #acknowledge} when the leader responds.
 */
public final class StatusOutbox {
  private final Runnable onAvailable;
  private final Map<Id, Task.Status> pending = new LinkedHashMap<>();
  private final Map<Id, InFlightReport> inFlight = new LinkedHashMap<>();
  private long lastNumber;

  private record InFlightReport(Task.Status status, long number) {}

  /**
   * Creates an empty outbox.
   *
   * @param onAvailable called on an arbitrary thread when there is something to send; it must not
   *     block
   */
  public StatusOutbox(Runnable onAvailable) {
    this.onAvailable = onAvailable;
  }

  /** Returns the next message to send, or empty if every report is in flight or acknowledged. */
  public synchronized Optional<SessionMessage.Reports> poll() {
    if (pending.isEmpty()) {
      return Optional.empty();
    }
    lastNumber++;
    List<TaskReport> reports = new ArrayList<>();
    Iterator<Map.Entry<Id, Task.Status>> next = pending.entrySet().iterator();
    while (next.hasNext() && reports.size() < SessionMessage.Reports.MAX_REPORTS) {
      Map.Entry<Id, Task.Status> entry = next.next();
      reports.add(new TaskReport(entry.getKey(), entry.getValue()));
      inFlight.put(entry.getKey(), new InFlightReport(entry.getValue(), lastNumber));
      next.remove();
    }
    return Optional.of(new SessionMessage.Reports(lastNumber, reports));
  }

  /**
   * Discards the reports up to the given sequence number, because the leader has committed them.
   */
  public synchronized void acknowledge(long number) {
    // Sequence numbers only increase, so the oldest reports come first.
    Iterator<InFlightReport> oldest = inFlight.values().iterator();
    while (oldest.hasNext() && oldest.next().number() <= number) {
      oldest.remove();
    }
  }

  /**
   * Starts a new session. Sequence numbers restart at 1, and unacknowledged reports are sent again.
   */
  public void newSession() {
    synchronized (this) {
      lastNumber = 0;
      Map<Id, Task.Status> newer = new LinkedHashMap<>(pending);
      pending.clear();
      inFlight.forEach((task, report) -> pending.put(task, report.status()));
      pending.putAll(newer);
      inFlight.clear();
      if (pending.isEmpty()) {
        return;
      }
    }
    onAvailable.run();
  }

  void put(Id task, Task.Status status) {
    synchronized (this) {
      inFlight.remove(task);
      pending.put(task, status);
    }
    onAvailable.run();
  }

  /**
   * Queues a status unless the task already has a queued or in-flight status, because that status
   * may be newer.
   */
  void putIfAbsent(Id task, Task.Status status) {
    synchronized (this) {
      if (inFlight.containsKey(task) || pending.putIfAbsent(task, status) != null) {
        return;
      }
    }
    onAvailable.run();
  }

  /** Returns whether a task has no status that is queued or in flight. */
  synchronized boolean isCommitted(Id task) {
    return !pending.containsKey(task) && !inFlight.containsKey(task);
  }

  synchronized void drop(Id task) {
    inFlight.remove(task);
    pending.remove(task);
  }

  /** Wakes the session because a message other than a status report is ready to send. */
  void wakeSender() {
    onAvailable.run();
  }
}
