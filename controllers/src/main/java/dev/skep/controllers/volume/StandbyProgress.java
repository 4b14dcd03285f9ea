package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Quantities;
import dev.skep.api.value.StoredVolume;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The progress of a leader on one group of volumes. It is lost in an election, after which the next
 * leader starts a new attempt. Times are on the leader's clock. This class is not thread-safe.
 */
public final class StandbyProgress {
  /** How long a node that has kept failing does not replace a target that works. */
  private static final Duration FAILURE_MEMORY = Duration.ofHours(1);

  private final String volume;
  private final long term;

  /** The attempt in progress, or null. */
  @Nullable Attempt attempt;

  /** The start of the latest attempt that has completed a round in this term, or null. */
  @Nullable Instant completedStart;

  /** The attempts that have failed since the latest round. */
  Failures failures = Failures.NONE;

  /** The end of the latest {@link StandbyStep.Check}, or null. */
  @Nullable Instant checkedAt;

  /** Whether the latest check has succeeded. */
  boolean checked;

  /** The number of captures that have begun, which makes their IDs unique. */
  long captures;

  /** The time at which each node last failed too often as the target, by node ID. */
  private final Map<Id, Instant> keptFailing = new HashMap<>();

  /** The rounds that the latest step has listed, newest first. */
  Map<Location, List<Held>> held = Map.of();

  /** The latest measurement of each node, by node ID. */
  final Map<Id, Measurement> measurements = new HashMap<>();

  /** The result of the latest {@link StandbyStep.Reopen} of each volume, by name. */
  final Map<String, Reopening> reopenings = new HashMap<>();

  private @Nullable InheritFailures inheritFailures;

  /**
   * The failed attempts to inherit the round of a copy.
   *
   * @param refusals how many of them have reached the node
   * @param since the time of the first one
   * @param at the time of the latest one
   */
  record InheritFailures(
      Standby.Copy copy, int refusals, Instant since, Instant at, Reason reason) {}

  /** An attempt to reopen a copy. It is refused if the node has another volume with that name. */
  record Reopening(Instant at, boolean refused) {}

  /** A round that a copy holds. */
  public record Held(Id capture, Instant capturedAt, @Nullable VolumeMark mark) {
    /** Creates a round whose primary was not marked. */
    public Held(Id capture, Instant capturedAt) {
      this(capture, capturedAt, null);
    }
  }

  /**
   * A target, as its node has shown it.
   *
   * @param rounds the rounds that it holds, newest first
   * @param existing the node's volume with that name. It is not inspected if there are rounds.
   */
  public record Observation(List<Held> rounds, Optional<StoredVolume> existing) {}

  /**
   * A capture of all volumes.
   *
   * @param at the capture has every write that was acknowledged before this time
   * @param bytes the disk usage of each volume, by name
   * @param marks the mark that each volume has received after the capture, by name
   */
  public record Captured(
      Id id, Instant at, Duration pause, Map<String, Long> bytes, Map<String, VolumeMark> marks) {}

  record Location(String volume, Standby.Copy copy) {}

  /** The result of a measurement, which has no problem if the copies fit. */
  record Measurement(Instant at, @Nullable Reason problem) {}

  /**
   * Consecutive failed attempts.
   *
   * @param onTarget how many of them failed in a step that involves the target
   * @param paused whether the latest one may have frozen the writers
   */
  record Failures(
      StandbyStep.@Nullable Plan plan, int count, int onTarget, boolean paused, Instant at) {
    static final Failures NONE = new Failures(null, 0, 0, false, Instant.EPOCH);
  }

  /** One attempt to complete a round. */
  static final class Attempt {
    final StandbyStep.Plan plan;
    final Instant startedAt;
    final Map<String, Observation> observed = new HashMap<>();
    final Set<String> created = new HashSet<>();
    final Set<String> sent = new HashSet<>();
    boolean measured;
    boolean paused;
    @Nullable Captured captured;
    @Nullable StandbyStep failedStep;
    @Nullable StepFailure failure;

    Attempt(StandbyStep.Plan plan, Instant startedAt) {
      this.plan = plan;
      this.startedAt = startedAt;
    }
  }

  /** Creates the progress for one of {@link StandbyPlanner#keys}. */
  public StandbyProgress(String volume, long term) {
    this.volume = volume;
    this.term = term;
  }

  /** Returns the name of the group's first volume. */
  public String volume() {
    return volume;
  }

  /** Returns the leader term. */
  public long term() {
    return term;
  }

  /** Returns whether an attempt to complete a round is in progress. */
  public boolean isAttempting() {
    return attempt != null;
  }

  /** Records that a step begins. It is complete after this unless it is an update or a call. */
  public void begin(StandbyStep step, Instant now) {
    held = Map.of();
    switch (step) {
      case StandbyStep.Wait _ -> attempt = null;
      case StandbyStep.Retry _ -> fail(now);
      case StandbyStep.Inspect(StandbyStep.Plan plan) -> attempt = new Attempt(plan, now);
      case StandbyStep.Capture _ -> {
        attempt().paused = true;
        captures++;
      }
      default -> {}
    }
  }

  /** Records that an update has been submitted. The state shows whether it had an effect. */
  public void afterUpdate(StandbyStep.Update update, ClusterState state, Instant now) {
    boolean applied =
        update.volumes().stream()
            .allMatch(it ->
                Objects.equals(
                    it.standby(), state.volumeByName(it.name()).map(Volume::standby).orElse(null)));
    if (update.outcome() == StandbyStep.Update.Outcome.FAILED) {
      fail(now);
    } else if (update.outcome() == StandbyStep.Update.Outcome.NONE) {
      attempt = null;
    } else if (applied) {
      completedStart = attempt().startedAt;
      failures = Failures.NONE;
      attempt = null;
    }
  }

  /** Records the rounds that a check has listed, by the name of their volume. */
  public void afterCheck(StandbyStep.Check check, Map<String, List<Held>> rounds, Instant now) {
    checkedAt = now;
    checked = true;
    held = new HashMap<>();
    check
        .copies()
        .forEach((name, copy) ->
            held.put(new Location(name, copy), Objects.requireNonNull(rounds.get(name))));
  }

  /** Records the targets that an inspection has shown, by the name of their volume. */
  public void afterInspection(Map<String, Observation> observed) {
    attempt().observed.putAll(observed);
    held = new HashMap<>();
    attempt()
        .plan
        .targets()
        .forEach((name, copy) ->
            held.put(
                new Location(name, copy), Objects.requireNonNull(observed.get(name)).rounds()));
  }

  /** Records the space that the copies of all volumes need on a node, and the space that it has. */
  public void afterMeasurement(
      StandbyStep.Measure step,
      String hostname,
      long neededBytes,
      long availableBytes,
      Instant now) {
    if (neededBytes > Math.max(0, availableBytes)) {
      Reason full =
          ReasonCode.STANDBY_NODE_FULL.of(
              hostname,
              Quantities.bytes(neededBytes),
              Quantities.bytes(Math.max(0, availableBytes)));
      afterFailure(step, new StepFailure(full.message(), false, full), now);
      return;
    }
    measurements.put(step.node(), new Measurement(now, null));
    if (attempt != null) {
      attempt.measured = true;
    }
  }

  /** Records whether a copy has become incomplete again. */
  public void afterReopening(StandbyStep.Reopen step, boolean reopened, Instant now) {
    reopenings.put(step.volume(), new Reopening(now, !reopened));
  }

  /** Records the rounds that the copy of a former primary holds. */
  public void afterInheriting(StandbyStep.Inherit step, List<Held> rounds) {
    held = Map.of(new Location(step.volume(), step.round().copy()), rounds);
  }

  /** Returns the failed attempts to inherit a round, or null if there are none. */
  @Nullable InheritFailures inheritFailures(Standby.Round round) {
    return inheritFailures != null && inheritFailures.copy().equals(round.copy())
        ? inheritFailures
        : null;
  }

  /** Records a capture. */
  public void afterCapture(Captured captured) {
    attempt().captured = captured;
  }

  /** Records that a volume's copy exists. */
  public void afterCreation(String name) {
    attempt().created.add(name);
  }

  /** Records that a volume's copy holds the capture. */
  public void afterSend(String name) {
    attempt().sent.add(name);
  }

  /** Records that a call has failed. */
  public void afterFailure(StandbyStep.Call step, StepFailure failure, Instant now) {
    if (step instanceof StandbyStep.Check) {
      checkedAt = now;
      checked = false;
      return;
    } else if (step instanceof StandbyStep.Reopen reopen) {
      reopenings.put(reopen.volume(), new Reopening(now, !failure.unreachable()));
      return;
    } else if (step instanceof StandbyStep.Inherit inherit) {
      @Nullable InheritFailures earlier = inheritFailures(inherit.round());
      inheritFailures =
          new InheritFailures(
              inherit.round().copy(),
              (earlier == null ? 0 : earlier.refusals()) + (failure.unreachable() ? 0 : 1),
              earlier == null ? now : earlier.since(),
              now,
              failure.reason());
      return;
    } else if (step instanceof StandbyStep.Measure measure) {
      // A node that has not responded yet, as after an election, is measured again sooner.
      Instant at =
          failure.unreachable()
              ? now.minus(StandbyPlanner.MEASUREMENT_LIFETIME).plus(StandbyPlanner.CHECK_INTERVAL)
              : now;
      measurements.put(measure.node(), new Measurement(at, failure.reason()));
    }
    if (attempt != null) {
      attempt.failedStep = step;
      attempt.failure = failure;
    }
  }

  /** Records that the step from {@link StandbyPlanner#interruption} has replaced a call. */
  public void afterInterruption(StandbyStep.Call call, StandbyStep replacement, Instant now) {
    if (replacement instanceof StandbyStep.Abort(StepFailure failure)) {
      afterFailure(call, failure, now);
    } else {
      begin(replacement, now);
    }
  }

  /** Returns whether one of the rounds is of the given capture. */
  static boolean holds(List<Held> held, Id capture) {
    return held.stream().anyMatch(round -> round.capture().equals(capture));
  }

  /** Returns the failed attempts. They do not count once the volumes or the target have changed. */
  Failures failuresOf(StandbyStep.Plan plan) {
    return failures.plan() != null && plan.hasSameCopies(failures.plan())
        ? failures
        : Failures.NONE;
  }

  /** Returns whether a node has recently failed too often as the target. */
  boolean hasKeptFailing(Id node, Instant now) {
    @Nullable Instant at = keptFailing.get(node);
    return at != null && Duration.between(at, now).abs().compareTo(FAILURE_MEMORY) < 0;
  }

  private void fail(Instant now) {
    Attempt failed = attempt();
    boolean onTarget = !(failed.failedStep instanceof StandbyStep.Capture);
    Failures earlier = failuresOf(failed.plan);
    failures =
        new Failures(
            failed.plan,
            earlier.count() + 1,
            onTarget ? earlier.onTarget() + 1 : 0,
            failed.paused,
            now);
    if (failures.onTarget() >= StandbyPlanner.MAX_TARGET_FAILURES) {
      keptFailing.put(failed.plan.target(), now);
    }
    attempt = null;
  }

  private Attempt attempt() {
    return Objects.requireNonNull(attempt);
  }
}
