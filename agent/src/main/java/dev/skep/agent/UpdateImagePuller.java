package dev.skep.agent;

import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.PullDecision;
import dev.skep.agent.timing.AgentScheduler;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.util.CoalescingTask;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.SessionMessage.PullReport;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pulls the images of updates before their tasks are created, and reports the results. A result is
 * kept for as long as the managers request the image, so that a new leader receives it again.
 *
 * <p>The request of a standby's node lasts until the service changes. A pull is therefore repeated
 * if it has failed, or if its image has been deleted since.
 */
final class UpdateImagePuller {
  private static final Logger LOG = LoggerFactory.getLogger(UpdateImagePuller.class);

  /** Delay before a pull is attempted again because the engine was unavailable. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(2);

  /**
   * Interval between the checks of an image, and the first delay after a failure, which doubles.
   */
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);

  /** Longest delay after a failure. Registries limit the rate of pulls. */
  private static final Duration MAX_FAILURE_DELAY = Duration.ofMinutes(10);

  private final TaskExecutor executor;
  private final AgentScheduler scheduler;
  private final Runnable onReportPending;

  // The following fields, and those of each pull, are guarded by this object's monitor.
  private Map<Id, Pull> pulls = Map.of();
  private boolean reportPending;

  private final class Pull {
    private final AssignedTask template;
    private final CoalescingTask action = scheduler.coalescing(() -> run(this));
    private @Nullable Thread thread;
    private @Nullable PullResult result;
    private Duration failureDelay = CHECK_INTERVAL;

    Pull(AssignedTask template) {
      this.template = template;
    }

    boolean isRequested() {
      return equals(pulls.get(template.id()));
    }
  }

  /**
   * Creates a puller that has no requests.
   *
   * @param onReportPending called when {@link #pollReport} has a report to send
   */
  UpdateImagePuller(TaskExecutor executor, AgentScheduler scheduler, Runnable onReportPending) {
    this.executor = executor;
    this.scheduler = scheduler;
    this.onReportPending = onReportPending;
  }

  /** Replaces the requests. New ones are started, and those that are not listed are canceled. */
  void request(List<AssignedTask> templates) {
    List<Pull> added;
    synchronized (this) {
      Map<Id, Pull> before = pulls;
      pulls = new LinkedHashMap<>();
      for (AssignedTask template : templates) {
        Pull known = before.get(template.id());
        pulls.put(template.id(), known == null ? new Pull(template) : known);
      }
      for (Pull pull : before.values()) {
        if (!pull.isRequested() && pull.thread != null) {
          pull.thread.interrupt();
        }
      }
      added = pulls.values().stream().filter(p -> !before.containsKey(p.template.id())).toList();
      reportPending = pulls.values().stream().anyMatch(pull -> pull.result != null);
    }
    added.forEach(pull -> pull.action.request());
    onReportPending.run();
  }

  /** Returns the results if the managers might not have all of them. */
  synchronized Optional<PullReport> pollReport() {
    if (!reportPending) {
      return Optional.empty();
    }
    reportPending = false;
    return Optional.of(
        new PullReport(
            pulls.values().stream().flatMap(p -> Optional.ofNullable(p.result).stream()).toList()));
  }

  /** Returns the templates of the requested pulls. */
  synchronized List<AssignedTask> templates() {
    return pulls.values().stream().map(pull -> pull.template).toList();
  }

  /** Returns whether a task's image has been provided for the update of its service. */
  synchronized boolean hasProvided(AssignedTask task) {
    String image = task.spec().container().image();
    return pulls.values().stream()
        .filter(pull -> pull.result != null && pull.result.error().isEmpty())
        .map(pull -> pull.template)
        .anyMatch(template ->
            template.service().equals(task.service())
                && template.spec().container().image().equals(image));
  }

  private void run(Pull pull) {
    boolean provided;
    synchronized (this) {
      if (!pull.isRequested() || scheduler.isStopped()) {
        return;
      }
      pull.thread = Thread.currentThread();
      provided = pull.result != null && pull.result.error().isEmpty();
    }
    try {
      finish(pull, provided && executor.hasImage(pull.template) ? "" : provideImage(pull.template));
    } catch (RuntimeFailure.Rejected e) {
      finish(pull, e.message());
    } catch (RuntimeFailure | InterruptedException e) {
      // The retry does nothing if the pull was canceled.
      scheduler.schedule(RETRY_DELAY, pull.action::request);
    } catch (RuntimeException e) {
      // The runtime is closed when the agent stops, which must not fail the update.
      if (!scheduler.isStopped()) {
        LOG.error("service {}: internal agent error during a pull", pull.template.service(), e);
        // The result is stored in the Raft log, and an unknown message could contain credentials.
        String type = e.getClass().getSimpleName();
        finish(pull, "internal agent error (" + type + "); see the node's daemon log");
      }
    } finally {
      synchronized (this) {
        pull.thread = null;
        // Clear the interrupt flag, which was only intended to cancel the pull.
        Thread.interrupted();
      }
    }
  }

  private String provideImage(AssignedTask template) throws RuntimeFailure, InterruptedException {
    // The update's status already names the nodes that are pulling.
    try (TaskPermit permit = executor.acquirePermit(template.queueOwner(), _ -> {})) {
      return provideImage(template, permit);
    }
  }

  /**
   * Pulls the image as a task would. Returns why it is missing, or an empty string if it is not.
   */
  private String provideImage(AssignedTask template, TaskPermit permit)
      throws RuntimeFailure, InterruptedException {
    ContainerSpec container = template.spec().container();
    boolean mustPull =
        switch (PullDecision.of(container)) {
          case BEFORE_CREATE -> true;
          case IF_MISSING -> !executor.hasImage(template);
          case NEVER -> false;
        };
    String error = mustPull ? executor.pullImage(template, permit) : "";
    if (executor.hasImage(template)) {
      return "";
    }
    String note = PullDecision.missingImageNote(container);
    return error.isEmpty()
        ? "No such image: %s (%s)"
            .formatted(container.image(), note.isEmpty() ? "check 'pull_policy'" : note)
        : error;
  }

  private void finish(Pull pull, String error) {
    PullResult result =
        new PullResult(
            pull.template.id(),
            pull.template.service(),
            error,
            executor.findMissingPath(pull.template).orElse(""));
    Duration delay;
    synchronized (this) {
      reportPending |= pull.isRequested() && !result.equals(pull.result);
      pull.result = result;
      delay = error.isEmpty() ? CHECK_INTERVAL : pull.failureDelay;
      pull.failureDelay =
          error.isEmpty()
              ? CHECK_INTERVAL
              : Collections.min(List.of(delay.multipliedBy(2), MAX_FAILURE_DELAY));
    }
    scheduler.schedule(delay, pull.action::request);
    onReportPending.run();
  }
}
