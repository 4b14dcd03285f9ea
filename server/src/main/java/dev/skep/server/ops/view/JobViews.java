package dev.skep.server.ops.view;

import dev.skep.admission.service.JobAdmission;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobSpec;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.SlotKey;
import dev.skep.api.wire.rest.JobView;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds the API views of triggered jobs. */
public final class JobViews {
  private JobViews() {}

  /** Returns the jobs of one stack or of all stacks, sorted by name. */
  public static List<JobView> all(ClusterState state, Optional<String> stack) {
    return state
        .activeServices()
        .filter(service -> service.jobHistory() != null)
        .filter(service -> stack.map(ObjectViews.stackOf(service)::equals).orElse(true))
        .map(service -> of(state, service))
        .sorted(Comparator.comparing(JobView::name))
        .toList();
  }

  /** Returns the job with the given name or ID, or rejects the reference. */
  public static JobView of(ClusterState state, String reference) {
    return of(state, JobAdmission.find(state, reference));
  }

  private static JobView of(ClusterState state, Service service) {
    JobSpec job = state.spec(service.id()).map(ServiceSpec::job).orElseThrow();
    JobHistory history = service.jobHistoryOrEmpty();
    return new JobView(
        service.meta().name(),
        ObjectViews.stackOf(service),
        job.cron(),
        job.timezone(),
        history.suspended(),
        nextRun(job, history),
        history.runs().reversed().stream()
            .map(run -> of(run, message(state, service, run), tasks(state, service, run)))
            .toList());
  }

  private static String message(ClusterState state, Service service, JobHistory.Run run) {
    String waiting = run.isFinished() ? "" : waitReason(state, service, run);
    return waiting.isEmpty() ? run.message() : waiting;
  }

  static JobView.RunView of(JobHistory.Run run, String message, List<String> tasks) {
    return new JobView.RunView(
        run.number(),
        run.state().wireName(),
        run.due().orElse(null),
        run.startedAt(),
        run.finishedAt(),
        message,
        tasks);
  }

  /** Returns the next due time, or null if there is no schedule or it is suspended. */
  static @Nullable Instant nextRun(JobSpec job, JobHistory history) {
    return job.schedule()
        .filter(_ -> !history.suspended())
        .map(schedule -> schedule.next(history.handledUntil()))
        .filter(Instant.MAX::isAfter)
        .orElse(null);
  }

  private static List<String> tasks(ClusterState state, Service service, JobHistory.Run run) {
    return state
        .tasksInSlot(service.id(), SlotKey.numbered(run.number()))
        .sorted(Comparator.comparingLong(task -> task.meta().version()))
        .map(task -> task.id().toString())
        .toList();
  }

  private static String waitReason(ClusterState state, Service service, JobHistory.Run run) {
    return state
        .tasksInSlot(service.id(), SlotKey.numbered(run.number()))
        .filter(Task::shouldRun)
        .flatMap(task -> state.waitReason(task.id()).stream())
        .findFirst()
        .map(Reason::message)
        .orElse("");
  }
}
