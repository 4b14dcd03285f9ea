package dev.skep.agent;

import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.ForeignWriter;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.wire.agent.AssignedTask;
import java.time.Duration;
import java.time.Instant;

/** Keeps one task from starting while a {@link ForeignWriter} uses one of its volumes. */
final class ForeignWriterWait {
  /** Time between two checks. The agent receives no events for the containers of others. */
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

  private final ContainerRuntime runtime;
  private final AgentScheduler scheduler;
  private String reason = "";
  private Instant checkedAt = Instant.EPOCH;

  ForeignWriterWait(ContainerRuntime runtime, AgentScheduler scheduler) {
    this.runtime = runtime;
    this.scheduler = scheduler;
  }

  /** Asks the runtime, and returns whether the task must wait. */
  boolean blocksStart(AssignedTask task) throws RuntimeFailure {
    reason = runtime.findForeignWriter(task).map(ForeignWriter::describeWait).orElse("");
    checkedAt = scheduler.now();
    return !reason.isEmpty();
  }

  /** Returns why the task waits, or an empty string if it may attempt to start. */
  String holdReason() {
    Duration age = Duration.between(checkedAt, scheduler.now());
    return !age.isNegative() && age.compareTo(CHECK_INTERVAL) < 0 ? reason : "";
  }
}
