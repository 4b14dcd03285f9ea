package dev.skep.agent;

import dev.skep.agent.AssignmentCache.CachedState;
import dev.skep.agent.disk.DiskLimit;
import dev.skep.agent.disk.DiskMonitor;
import dev.skep.agent.disk.DiskReclaimer;
import dev.skep.agent.disk.DiskUsageReporter;
import dev.skep.agent.disk.ImageDownloader;
import dev.skep.agent.disk.ReclaimRules;
import dev.skep.agent.files.PayloadStore;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.SpareFiles;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.agent.timing.ExecutionContext;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The components that monitor a node's disks and keep them from filling up.
 *
 * @param downloader empty if the disk limit is disabled
 * @param evictor empty if the disk limit is disabled
 */
record DiskComponents(
    DiskMonitor monitor,
    DiskUsageReporter usage,
    Optional<ImageDownloader> downloader,
    Optional<DiskEvictor> evictor) {

  /**
   * The parts of the agent that the components use.
   *
   * @param tasks supplies the reconcilers, which are created later and are not needed before {@link
   *     #start}
   * @param rules supplies the rules for the node's current tasks
   * @param onReclaimed called after each cleanup, which can leave further images unused
   * @param onReportPending called when the monitor has a report to send
   * @param onStateChanged called when the agent must update its cache
   */
  record Callbacks(
      Supplier<TaskReconcilers> tasks,
      Supplier<ReclaimRules> rules,
      SpareFiles spareFiles,
      Runnable onReclaimed,
      Runnable onReportPending,
      Runnable onStateChanged) {}

  /** Creates inactive components, or returns empty if the runtime has no real disks. */
  static Optional<DiskComponents> create(
      ContainerRuntime runtime,
      DiskLimit limit,
      ExecutionContext context,
      AgentScheduler scheduler,
      PayloadStore payloads,
      Callbacks agent) {
    Optional<NodeStorage> found = runtime.storage();
    if (found.isEmpty()) {
      return Optional.empty();
    }
    NodeStorage storage = found.get();
    DiskReclaimer reclaimer =
        new DiskReclaimer(
            runtime,
            storage,
            agent.spareFiles(),
            limit,
            scheduler,
            agent.rules(),
            payloads,
            agent.onReclaimed());
    Runnable onPressureChanged =
        () -> {
          agent.onReportPending().run();
          agent.onStateChanged().run();
        };
    Optional<NodeStorage> limited = found.filter(_ -> limit.isEnabled());
    return Optional.of(
        new DiskComponents(
            new DiskMonitor(storage, limit, scheduler, reclaimer::reclaim, onPressureChanged),
            new DiskUsageReporter(runtime, storage, context, agent.rules(), reclaimer),
            limited.map(
                it -> new ImageDownloader(it, runtime.images(), limit, reclaimer, scheduler)),
            limited.map(it ->
                new DiskEvictor(
                    runtime,
                    it,
                    agent.spareFiles(),
                    limit,
                    scheduler,
                    agent.tasks(),
                    reclaimer::reclaim,
                    agent.onStateChanged()))));
  }

  /** Starts the checks, and resumes the pressure and the holds of the previous agent process. */
  void start(CachedState previous) {
    monitor.start(previous.pressure());
    evictor.ifPresent(it -> it.start(previous.holds()));
  }
}
