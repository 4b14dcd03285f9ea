package dev.skep.api.state;

import dev.skep.api.model.Event;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec.RestartPolicy;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import java.util.Optional;

/**
 * Records a warning when a task terminates unexpectedly, runs out of memory, loses its readiness,
 * fails a hook, or starts with {@link UnmountedVolumes}. The state machine records it together with
 * the status report, because no controller acts on every failure, or acts without delay.
 */
final class TaskEvents {
  private static final String SOURCE = "status";

  private TaskEvents() {}

  /** Records the event, if any, for a status report that changed a task. */
  static void afterReport(StateDraft draft, Task before, Task after) {
    if (before.state().isTerminal()) {
      return;
    }
    long kills = (long) after.status().oomKills() - before.status().oomKills();
    if (kills > 0) {
      long limit = draft.specOf(after.revision()).task().resources().limits().memoryBytes();
      String cause =
          "the kernel killed %s (%s)"
              .formatted(
                  kills == 1 ? "a process" : kills + " processes",
                  limit == 0 ? "the task has no memory limit" : "limit: " + (limit >> 20) + " MiB");
      emit(draft, after, EventReason.TASK_OUT_OF_MEMORY, "ran out of memory", cause);
    }
    afterLifecycleReport(draft, before, after);
    // One replica is enough to report the image.
    if (after.state() == TaskState.RUNNING
        && before.state() != TaskState.RUNNING
        && after.slot() <= 1) {
      ServiceSpec spec = draft.specOf(after.revision());
      UnmountedVolumes.findWarning(spec, UnmountedVolumes.of(after, spec))
          .ifPresent(message ->
              draft.emit(
                  Event.of(
                      SOURCE,
                      Kind.SERVICE,
                      after.service(),
                      spec.name(),
                      EventReason.UNMOUNTED_VOLUME,
                      message)));
    } else if (after.state() == TaskState.FAILED || after.state() == TaskState.REJECTED) {
      Task.Status status = after.status();
      String cause = status.error().isEmpty() ? status.message() : status.error();
      emit(draft, after, EventReason.TASK_FAILED, after.state().wireName(), cause);
    } else if (after.state() == TaskState.COMPLETE
        && after.desired() == TaskState.RUNNING
        && draft.specOf(after.revision()).restart().condition() == RestartPolicy.Condition.ANY) {
      emit(
          draft,
          after,
          EventReason.TASK_EXITED,
          "exited",
          "exit code 0, but the task must keep running");
    }
  }

  /** Every task starts unready, so only a loss of readiness or a timeout is a problem. */
  private static void afterLifecycleReport(StateDraft draft, Task before, Task after) {
    Task.Status status = after.status();
    if (status.cause() == Task.StatusCause.PRE_STOP_FAILED) {
      emit(draft, after, EventReason.PRE_STOP_FAILED, "stopped", status.message());
    } else if (!before.status().failsReadiness() && status.failsReadiness()) {
      emit(draft, after, EventReason.TASK_NOT_READY, "is not serving", status.message());
    } else if (before.status().failsReadiness() && after.isServing()) {
      emit(draft, after, EventReason.TASK_READY, "is serving", "the readiness check passes");
    }
  }

  private static void emit(
      StateDraft draft, Task task, EventReason reason, String verb, String cause) {
    String service = draft.findService(task.service()).map(found -> found.meta().name()).orElse("");
    String location =
        Optional.ofNullable(task.node())
            .flatMap(draft::findNode)
            .map(node -> " on node " + node.meta().name())
            .orElse("");
    String message = verb + location + ": " + cause;
    draft.emit(Event.of(SOURCE, Kind.TASK, task.id(), task.shortName(service), reason, message));
  }
}
