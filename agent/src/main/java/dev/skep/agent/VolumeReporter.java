package dev.skep.agent;

import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.wire.agent.SessionMessage.VolumeReport;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the node's volume inventory up to date, and reports it once per session and after each
 * change. It lists the volumes only after an event, because a listing queries every volume plugin.
 */
final class VolumeReporter {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeReporter.class);

  private final ContainerRuntime runtime;
  private final Runnable wakeSender;
  private final CoalescingTask listing;
  private final AtomicBoolean unreported = new AtomicBoolean();
  private volatile @Nullable VolumeInventory inventory;
  private volatile boolean failed;

  VolumeReporter(ContainerRuntime runtime, AgentScheduler scheduler, Runnable wakeSender) {
    this.runtime = runtime;
    this.wakeSender = wakeSender;
    this.listing = scheduler.coalescing(this::list);
  }

  /** Lists the volumes in the background. */
  void refresh() {
    listing.request();
  }

  /** Lists the volumes again if the latest attempt failed. */
  void retryIfFailed() {
    if (failed) {
      refresh();
    }
  }

  private void list() {
    try {
      VolumeInventory found = runtime.volumes();
      failed = false;
      if (!found.equals(inventory)) {
        inventory = found;
        unreported.set(true);
        wakeSender.run();
      }
    } catch (RuntimeFailure e) {
      if (!failed) {
        LOG.warn("cannot list the volumes; will retry: {}", e.message());
      }
      failed = true;
    }
  }

  /** Returns the latest inventory, or null if no listing has succeeded yet. */
  @Nullable VolumeInventory inventory() {
    return inventory;
  }

  /** Repeats the report, because the previous session may have lost it. */
  void onSessionStart() {
    unreported.set(true);
  }

  /** Returns the report to send, or empty if the manager already has the latest inventory. */
  Optional<VolumeReport> pollReport() {
    return unreported.getAndSet(false)
        ? Optional.ofNullable(inventory).map(VolumeReport::new)
        : Optional.empty();
  }
}
