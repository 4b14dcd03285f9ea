package dev.skep.agent;

import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.model.HostPathInventory;
import dev.skep.api.model.HostPathInventory.Content;
import dev.skep.api.model.HostPathInventory.Finding;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.wire.agent.SessionMessage.HostPathReport;
import dev.skep.api.wire.agent.SessionMessage.HostPathRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Inspects the host paths that the leader requests, and reports the findings when they change. Each
 * report is a write to the Raft log, so a digest is withdrawn for good once its files change.
 */
final class HostPathMonitor {
  /** Interval between inspections. A task that waits for files starts this soon after a copy. */
  static final Duration INTERVAL = Duration.ofSeconds(10);

  private final ContainerRuntime runtime;
  private final AgentScheduler scheduler;
  private final Runnable wakeSender;
  private final CoalescingTask inspection;
  private final AtomicBoolean started = new AtomicBoolean();
  private final AtomicBoolean unreported = new AtomicBoolean();

  private volatile HostPathRequest request = new HostPathRequest(List.of(), List.of());
  private volatile @Nullable HostPathInventory inventory;

  /** The paths that were requested at the previous inspection. Only that task uses the field. */
  private Set<String> inspected = Set.of();

  /**
   * @param wakeSender called when there is a report to send
   */
  HostPathMonitor(ContainerRuntime runtime, AgentScheduler scheduler, Runnable wakeSender) {
    this.runtime = runtime;
    this.scheduler = scheduler;
    this.wakeSender = wakeSender;
    this.inspection = scheduler.coalescing(this::inspect);
  }

  /** Replaces the request, and reports the findings even if they have not changed. */
  void request(HostPathRequest next) {
    request = next;
    unreported.set(true);
    if (started.compareAndSet(false, true)) {
      scheduler.schedulePeriodically(INTERVAL, inspection::request);
    }
    inspection.request();
  }

  /** Returns the report to send, or empty if the manager has the latest findings. */
  Optional<HostPathReport> pollReport() {
    return unreported.getAndSet(false)
        ? Optional.ofNullable(inventory).map(HostPathReport::new)
        : Optional.empty();
  }

  private void inspect() {
    HostPathRequest current = request;
    Map<String, Finding> before =
        Optional.ofNullable(inventory).map(HostPathInventory::paths).orElse(Map.of());
    Map<String, Finding> found = new HashMap<>();
    for (String path : current.paths()) {
      @Nullable Finding previous = inspected.contains(path) ? before.get(path) : null;
      Finding finding =
          runtime.inspectHostPath(path, previous == null || !previous.digest().isEmpty());
      found.put(
          path,
          previous == null || previous.equals(finding) ? finding : Finding.of(finding.content()));
    }
    // The managers must know about these files even if the node is down at the next deployment.
    Set<String> unused = new TreeSet<>(current.known());
    unused.addAll(before.keySet());
    unused.removeAll(found.keySet());
    for (String path : unused) {
      if (found.size() < HostPathInventory.MAX_PATHS
          && runtime.inspectHostPath(path, false).content() == Content.FILES) {
        found.put(path, Finding.of(Content.FILES));
      }
    }
    inspected = Set.copyOf(current.paths());
    if (inventory == null || !found.equals(before)) {
      inventory = new HostPathInventory(found);
      unreported.set(true);
    }
    if (unreported.get()) {
      wakeSender.run();
    }
  }
}
