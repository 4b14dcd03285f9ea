package dev.skep.simulation;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.VolumePositions;
import dev.skep.controllers.backup.BackupObservation;
import dev.skep.controllers.backup.BackupObservation.CaptureStatus;
import dev.skep.controllers.backup.BackupObservation.VolumeStatus;
import dev.skep.controllers.backup.BackupPlanner;
import dev.skep.controllers.backup.BackupStep;
import dev.skep.controllers.backup.RetentionPolicy;
import dev.skep.controllers.backup.WriterWatch;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Performs the steps that {@link BackupPlanner} chooses for one run. A step can fail or hang, and a
 * deposed leader still tries to report its result.
 */
final class SimBackupRun extends SimLeaderActivity {
  private static final int MAX_RETRIES = 5;

  private final BackupInvariant invariant;
  private final SimBackupRepository repository;
  private final Id operation;
  private Map<String, VolumeStatus> inspected = Map.of();
  private final Map<String, CaptureStatus> captures = new HashMap<>();
  private int retries;

  /** The files of the captures, by the name of their volume. */
  private final Map<String, Read> captured = new HashMap<>();

  private record Read(SimVolume.Content files, Instant time) {}

  SimBackupRun(
      SimWorld world,
      SimManager manager,
      BackupInvariant invariant,
      SimBackupRepository repository,
      Id operation) {
    super(world, manager, ScheduledBackup.EVENT_SOURCE);
    this.invariant = invariant;
    this.repository = repository;
    this.operation = operation;
  }

  @Override
  void step() {
    ClusterState state = state();
    BackupObservation observed =
        new BackupObservation(Map.of(), inspected, Map.copyOf(captures), Set.of());
    inspected = Map.of();
    BackupAdmission.ownerOf(state, operation)
        .filter(_ -> state.term() == term)
        .ifPresent(backup -> perform(backup, BackupPlanner.next(state, backup, observed)));
  }

  private void perform(ScheduledBackup backup, BackupStep step) {
    switch (step) {
      case BackupStep.Wait _ -> stepAfter(POLL_INTERVAL);
      case BackupStep.Fail fail -> fail(fail, fail.cause(), fail.temporary());
      case BackupStep.RunCommand _, BackupStep.SaveCluster _ ->
          throw new AssertionError("the simulation has only volumes without commands: " + step);
      case BackupStep.Stop stop ->
          work(() ->
              submit(
                  "hold " + stop.targets(),
                  (state, request) ->
                      BackupAdmission.hold(
                          state,
                          request,
                          operation,
                          stop.node(),
                          stop.targets(),
                          stop.downtime())));
      case BackupStep.Prepare prepare -> capture(prepare, prepare.node(), false);
      case BackupStep.Capture capture -> capture(capture, capture.node(), true);
      case BackupStep.Start start ->
          submit(
              "release " + start.targets(),
              (state, request) ->
                  BackupAdmission.release(state, request, operation, start.targets()));
      case BackupStep.Inspect inspect -> inspect(inspect);
      case BackupStep.Save save -> save(backup, save);
      case BackupStep.MarkComplete mark ->
          work(() -> {
            String error = isUnlucky(0.1) ? "the repository is locked" : "";
            if (error.isEmpty()) {
              mark.snapshots()
                  .forEach(snapshot -> {
                    invariant.checkConsistent(snapshot);
                    repository.markComplete(snapshot.id());
                  });
            }
            submit(
                "mark",
                (state, request) ->
                    BackupAdmission.recordMark(state, request, operation, step.targets(), error));
          });
      case BackupStep.Prune prune -> {
        List<String> obsolete =
            RetentionPolicy.obsolete(backup, prune.snapshots(), repository.list());
        String error = isUnlucky(0.1) ? "the repository is locked" : "";
        work(() -> {
          if (error.isEmpty()) {
            obsolete.forEach(id -> repository.forget(id, backup.spec()));
          }
          submit(
              "prune",
              (state, request) ->
                  error.isEmpty()
                      ? BackupAdmission.recordPrune(state, request, operation, step.targets(), "")
                      : BackupAdmission.deferPrune(
                          state, request, operation, step.targets(), error));
        });
      }
    }
  }

  private void inspect(BackupStep.Inspect step) {
    try {
      SimEngine engine = connect(step.node().id()).engine();
      inspected =
          step.targets().stream()
              .collect(
                  Collectors.toMap(
                      name -> name,
                      name ->
                          new VolumeStatus(
                              inspect(step.node().id(), name),
                              engine.hasWriter(name) ? List.of("writer") : List.of(),
                              false)));
      step();
    } catch (EngineException e) {
      fail(step, "the node is unreachable", true);
    }
  }

  /** Prepares or takes a capture. The node sometimes has no room for it. */
  private void capture(BackupStep step, Node node, boolean take) {
    ClusterState planned = state();
    work(() -> {
      try {
        SimHost host = connect(node.id());
        boolean full = isUnlucky(0.25) || world.faultSettings().capturesFail;
        for (String volume : step.targets()) {
          if (full || !host.engine().hasVolume(volume)) {
            captures.put(volume, new CaptureStatus.Failed("no room"));
          } else if (take) {
            captures.put(volume, CaptureStatus.Taken.of(planned, volume, node.id()));
            invariant.onCaptured(captureOf(volume), host, volume, planned);
            captured.put(volume, read(host, volume).orElseThrow());
          } else {
            captures.put(volume, new CaptureStatus.Prepared());
          }
        }
        step();
      } catch (EngineException e) {
        fail(step, "the node is unreachable", true);
      }
    });
  }

  private Optional<Read> read(SimHost host, String volume) {
    return host.engine().volume(volume).map(it -> new Read(it.content, now()));
  }

  private String captureOf(String volume) {
    return operation + " " + term + " " + volume;
  }

  /** Ignores the expiry of the hold, because safety must not depend on the leader's clock. */
  private void save(ScheduledBackup backup, BackupStep.Save save) {
    SimHost host = world.hostOf(save.node().id()).orElseThrow();
    Map<String, SavedSnapshot> started = new HashMap<>();
    for (String target : save.targets()) {
      Optional<Read> source =
          Optional.ofNullable(captured.get(target))
              .filter(_ -> save.source() == BackupStep.Source.CAPTURE)
              .or(() -> read(host, target));
      SavedSnapshot snapshot =
          new SavedSnapshot(
              target,
              world.newId().toString(),
              host.node(),
              source.map(Read::time).orElse(now()),
              false,
              save.source() != BackupStep.Source.LIVE,
              save.captureError());
      started.put(target, snapshot);
      source.ifPresent(it -> world.invariants().onSnapshotRead(snapshot, it.files()));
      if (save.source() == BackupStep.Source.CAPTURE) {
        invariant.onCaptureRead(snapshot.id(), captureOf(target));
      } else {
        invariant.onSnapshotStarted(snapshot.id(), host, List.of(target));
      }
    }
    ClusterState planned = state();
    Map<String, WriterWatch> watches = new TreeMap<>();
    if (save.assumesNoWriter()) {
      save.targets()
          .forEach(
              it -> watches.put(it, new WriterWatch(manager.store(), planned, host.node(), it)));
    }
    work(() ->
        whenUnblocked(() -> {
          List<String> written =
              watches.entrySet().stream()
                  .filter(it -> it.getValue().hasSeenWriter())
                  .map(Map.Entry::getKey)
                  .toList();
          watches.values().forEach(WriterWatch::close);
          if (!written.isEmpty()) {
            started.values().forEach(snapshot -> invariant.onSnapshotFinished(snapshot.id()));
            written.forEach(it -> captures.putIfAbsent(it, new CaptureStatus.Required()));
            step();
            return;
          }
          record(
              save,
              target -> {
                SavedSnapshot snapshot = Objects.requireNonNull(started.get(target));
                invariant.onSnapshotFinished(snapshot.id());
                repository.add(planned, backup, snapshot);
                return isReachable(host) && !isUnlucky(0.1) && host.engine().hasVolume(target)
                    ? withMark(snapshot)
                    : Result.failed(target, "restic failed");
              });
        }));
  }

  private Result withMark(SavedSnapshot snapshot) {
    try {
      return Result.saved(
          snapshot.withMark(
              state()
                  .volumeByName(snapshot.target())
                  .filter(it ->
                      snapshot.node().equals(it.node()) && VolumePositions.appliesTo(state(), it))
                  .map(this::mark)
                  .orElse(null)));
    } catch (EngineException e) {
      return Result.failed(snapshot.target(), String.valueOf(e.getMessage()));
    }
  }

  private void whenUnblocked(Runnable action) {
    if (world.faultSettings().savesBlocked) {
      schedule(POLL_INTERVAL, () -> whenUnblocked(action));
    } else {
      action.run();
    }
  }

  private void fail(BackupStep step, String cause, boolean temporary) {
    if (temporary && ++retries <= MAX_RETRIES) {
      note("retries " + step.targets() + ": " + cause);
      stepAfter(RETRY_DELAY);
    } else {
      record(step, target -> Result.failed(target, cause));
    }
  }

  private void record(BackupStep step, Function<String, Result> outcome) {
    retries = 0;
    List<Result> results = step.targets().stream().map(outcome).toList();
    submit(
        "record " + results,
        (state, request) -> BackupAdmission.record(state, request, operation, results));
  }

  /** Runs an action after the duration of a step, or never if the step hangs. */
  private void work(Runnable action) {
    if (!isUnlucky(0.05)) {
      schedule(stepTime(), action);
    }
  }
}
