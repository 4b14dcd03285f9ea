package dev.skep.server.leader.backup;

import dev.skep.api.value.ContainerId;
import dev.skep.controllers.backup.BackupObservation.CommandStatus;
import dev.skep.controllers.backup.BackupStep;
import dev.skep.controllers.volume.StepFailure;
import dev.skep.server.leader.runtime.TermContext;
import dev.skep.server.leader.volume.NodeVolumes;
import dev.skep.server.leader.volume.VolumeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Runs the services' commands of one run, each on its own thread, so that one that hangs does not
 * block the run. Only the activity's thread may call the methods.
 */
final class HookCommands {
  private final TermContext context;
  private final NodeVolumes.Connector connector;
  private final Map<ContainerId, CommandStatus> statuses = new ConcurrentHashMap<>();
  private final List<Thread> threads = new ArrayList<>();

  HookCommands(TermContext context, NodeVolumes.Connector connector) {
    this.context = context;
    this.connector = connector;
  }

  /** Returns the status of each command that has been started. */
  Map<ContainerId, CommandStatus> statuses() {
    return Map.copyOf(statuses);
  }

  /** Starts a command, and returns its thread. The context is woken up when it has ended. */
  Thread start(BackupStep.RunCommand step, Instant now) {
    Duration remaining = Duration.between(now, step.deadline());
    Duration timeout =
        remaining.compareTo(step.hook().timeout()) < 0 ? remaining : step.hook().timeout();
    statuses.put(step.container(), new CommandStatus.Running());
    Thread thread =
        Thread.ofVirtual()
            .name("backup-command")
            .start(() -> {
              statuses.put(step.container(), run(step, timeout));
              context.wakeUp();
            });
    threads.removeIf(it -> !it.isAlive());
    threads.add(thread);
    return thread;
  }

  private CommandStatus run(BackupStep.RunCommand step, Duration timeout) {
    if (!timeout.isPositive()) {
      return new CommandStatus.Exited(CommandStatus.Exited.TIMED_OUT);
    }
    try (NodeVolumes node = new NodeVolumes(connector, step.node())) {
      return new CommandStatus.Exited(
          node.get(store ->
                  store
                      .containers()
                      .exec(step.container().toString(), step.hook().invocation(), timeout))
              .code());
    } catch (RuntimeException e) {
      StepFailure failure = VolumeException.failureOf(e);
      return new CommandStatus.Failed(failure.error(), failure.unreachable());
    }
  }

  /** Removes the commands whose node was unreachable, so that they are started again. */
  void clearTemporaryFailures() {
    statuses
        .values()
        .removeIf(it -> it instanceof CommandStatus.Failed failed && failed.temporary());
  }

  /** Stops waiting for the commands. The engine cannot stop the commands themselves. */
  void cancel() {
    threads.forEach(Thread::interrupt);
  }
}
