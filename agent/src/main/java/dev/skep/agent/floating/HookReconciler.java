package dev.skep.agent.floating;

import dev.skep.agent.floating.MoveHooks.Input;
import dev.skep.agent.floating.MoveHooks.Status;
import dev.skep.agent.runtime.ContainerRunner.Request;
import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.util.Backoff;
import dev.skep.api.wire.agent.AssignedHook;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the image of one address's hook on the node, and runs the hook on its {@link HookSchedule}.
 * At most one job runs at a time, on its own thread. Not thread-safe.
 */
final class HookReconciler {
  /** The input for an address that is not assigned to this node. */
  static final Input UNASSIGNED = new Input(0, false, false, Set.of(), List.of());

  private static final Logger LOG = LoggerFactory.getLogger(HookReconciler.class);

  /** Interval between the checks of the image, which a prune can remove. */
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(30);

  /** Registries limit the rate of pulls. */
  private static final Backoff PULL = new Backoff(Duration.ofSeconds(2), Duration.ofMinutes(2));

  /** The number of failed runs after which a new holder lets another node try. */
  private static final int MAX_FAILURES = 3;

  /** A hook that fails on every node must not keep moving the address at a high rate. */
  private static final Backoff YIELD = new Backoff(Duration.ofMinutes(1), Duration.ofMinutes(30));

  private final Id address;
  private final HookExecutor executor;
  private final InstantSource clock;
  private final Runnable onJobDone;
  private @Nullable AssignedHook hook;
  private @Nullable Job job;

  /** Why the image is missing, an empty string if it is present, or null before the first check. */
  private @Nullable String imageError;

  private int pullFailures;
  private Instant nextCheck = Instant.MIN;

  /** The container to run, or null if the node does not hold the address or has no usable hook. */
  private @Nullable Request request;

  private HookSchedule schedule = HookSchedule.start(Duration.ZERO, Instant.EPOCH);
  private @Nullable Reason failure;

  /**
   * Whether any version of the hook has succeeded since this node became the holder. A node that
   * held the address before the daemon started, or before the hook was added, counts as successful.
   */
  private boolean receivesTraffic = true;

  /**
   * The failure because of which other nodes are preferred. It outlasts the loss of the address.
   */
  private @Nullable Reason repeatedFailure;

  private Instant yieldsUntil = Instant.MIN;

  /** How often this node has yielded since the hook last succeeded or changed. */
  private int yields;

  private Input previous = UNASSIGNED;

  private enum Kind {
    PREPARE,
    RUN,
    KILL
  }

  private record Job(
      Kind kind, Thread thread, CompletableFuture<String> error, Consumer<String> onResult) {}

  HookReconciler(Id address, HookExecutor executor, InstantSource clock, Runnable onJobDone) {
    this.address = address;
    this.executor = executor;
    this.clock = clock;
    this.onJobDone = onJobDone;
  }

  /** Starts or cancels a job. The hook is null if the node has not received one. */
  Status reconcile(@Nullable AssignedHook assigned, Input input) {
    if (job != null && job.error().isDone()) {
      job.onResult().accept(job.error().join());
      job = null;
    }
    Instant now = clock.instant();
    setHook(assigned);
    setRequest(
        input.holding() && assigned != null && assigned.error().isEmpty()
            ? HookExecutor.request(assigned, input.nodeAddresses())
            : null,
        now);
    receivesTraffic &= input.holding();
    if (endsPartition(previous, input)) {
      // The partition may have caused the failures.
      repeatedFailure = null;
    }
    previous = input;
    schedule = schedule.withUnreachable(input.unreachableCandidates(), now);
    if (job == null && assigned != null) {
      @Nullable Request due = schedule.isDue(input.hasLeader(), now) ? request : null;
      if (!now.isBefore(nextCheck)) {
        start(Kind.PREPARE, () -> executor.prepare(assigned), this::onPrepared);
      } else if (due != null && "".equals(imageError)) {
        start(Kind.RUN, () -> executor.run(assigned, due), error -> onExit(error, now));
      }
    }
    return status(input);
  }

  private static boolean endsPartition(Input before, Input after) {
    return (after.hasLeader() && !before.hasLeader())
        || !after.unreachableCandidates().containsAll(before.unreachableCandidates());
  }

  void metOtherHolder() {
    schedule = schedule.afterOtherHolder(clock.instant());
  }

  /** Returns whether no job is running or has a pending result. */
  boolean isIdle() {
    return job == null;
  }

  /** Kills the hook. The stage completes when its container is gone. */
  CompletableFuture<String> stop() {
    if (job != null) {
      cancel();
    }
    return job == null ? CompletableFuture.completedFuture("") : job.error();
  }

  private void setHook(@Nullable AssignedHook next) {
    if (hook != null && (next == null || !next.image().equals(hook.image()))) {
      cancel();
      imageError = null;
    }
    if (!Objects.equals(hook, next)) {
      hook = next;
      repeatedFailure = null;
      yields = 0;
      // New logins may fix a failed pull.
      imageError = "".equals(imageError) ? "" : null;
      checkImageNow();
    }
  }

  private void checkImageNow() {
    pullFailures = 0;
    nextCheck = Instant.MIN;
  }

  private void setRequest(@Nullable Request next, Instant now) {
    if (!Objects.equals(request, next)) {
      if (job != null && job.kind() == Kind.RUN) {
        cancel();
      }
      if (next != null && pullFailures > 0) {
        checkImageNow();
      }
      request = next;
      failure = null;
      schedule = HookSchedule.start(next == null ? Duration.ZERO : next.timeout(), now);
    }
  }

  private void onPrepared(String error) {
    imageError = error;
    pullFailures = error.isEmpty() ? 0 : pullFailures + 1;
    nextCheck =
        clock.instant().plus(error.isEmpty() ? CHECK_INTERVAL : PULL.delayAfter(pullFailures));
  }

  private void onExit(String error, Instant started) {
    if (error.isEmpty()) {
      if (!schedule.hasSucceeded() || failure != null) {
        LOG.info("floating address {}: the onMove hook has succeeded", address);
      }
      schedule = schedule.afterSuccess(started, clock.instant());
      failure = null;
      repeatedFailure = null;
      yields = 0;
      receivesTraffic = true;
    } else {
      schedule = schedule.afterFailure(clock.instant());
      failure = ReasonCode.MOVE_HOOK_FAILED.of(error);
      LOG.warn("floating address {}: {}", address, failure);
      if (schedule.failures() == MAX_FAILURES) {
        yields++;
      }
      if (schedule.failures() >= MAX_FAILURES) {
        repeatedFailure = failure;
        // The next holder must have time for its own attempts.
        yieldsUntil =
            clock
                .instant()
                .plus(YIELD.delayAfter(yields))
                .plus(schedule.timeout().multipliedBy(MAX_FAILURES));
      }
      // A prune may have removed the image.
      nextCheck = Instant.MIN;
    }
  }

  private void start(Kind kind, Supplier<String> work, Consumer<String> onResult) {
    CompletableFuture<String> error = new CompletableFuture<>();
    Runnable body =
        () -> {
          try {
            error.complete(work.get());
          } finally {
            error.complete("internal error; see the node's daemon log");
            onJobDone.run();
          }
        };
    job = new Job(kind, Thread.ofVirtual().name("skep-on-move").start(body), error, onResult);
  }

  /** Discards the result of the current job, and kills the container. */
  private void cancel() {
    @Nullable Job canceled = job;
    if (canceled != null && canceled.kind() == Kind.KILL) {
      return;
    }
    Supplier<String> kill =
        () -> {
          if (canceled != null) {
            // The interrupt alone would give the command ten more seconds.
            canceled.thread().interrupt();
            executor.kill(address);
            canceled.error().join();
          }
          executor.kill(address);
          return "";
        };
    start(Kind.KILL, kill, _ -> {});
  }

  private Status status(Input input) {
    String obstacle = obstacle(input);
    @Nullable Reason recent = clock.instant().isBefore(yieldsUntil) ? repeatedFailure : null;
    @Nullable Reason problem =
        obstacle.isEmpty() ? recent : ReasonCode.MOVE_HOOK_UNAVAILABLE.of(obstacle);
    if (!input.holding()) {
      return new Status(HookState.NONE, null, problem);
    }
    if (hook != null && hook.version() != input.version()) {
      // The result of one version must not be reported as that of another.
      return new Status(HookState.PENDING, null, receivesTraffic ? null : problem);
    }
    @Nullable Reason cause = obstacle.isEmpty() ? failure : problem;
    HookState progress = schedule.hasSucceeded() ? HookState.SUCCEEDED : HookState.PENDING;
    return new Status(
        cause == null ? progress : HookState.FAILED, cause, receivesTraffic ? null : problem);
  }

  /**
   * Returns why the hook cannot run, or an empty string. A holder may wait for the hook and its
   * image, so that neither a restart nor a new hook moves the address.
   */
  private String obstacle(Input input) {
    if (hook == null) {
      return input.holding() && input.hasLeader() ? "" : "waiting for a manager to send it";
    } else if (!hook.error().isEmpty()) {
      return hook.error();
    } else if (imageError == null) {
      return input.holding() ? "" : "waiting for its image";
    }
    return imageError;
  }
}
