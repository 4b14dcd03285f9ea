package dev.skep.simulation;

import dev.skep.admission.volume.BackupAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.JobHistory;
import dev.skep.api.model.JobHistory.Run;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ScheduledBackup.Result;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.Verification;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.controllers.backup.BackupPlanner;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks backup runs, holds and restores. */
final class BackupInvariant implements Invariant {
  /** Time in milliseconds within which a stable leader must release an obsolete hold. */
  private static final long RELEASE_TIMEOUT = 20_000;

  private final Map<String, Integer> runByDueTime = new HashMap<>();
  private final Map<String, Source> openSnapshots = new HashMap<>();
  private final Set<String> inconsistentSnapshots = new HashSet<>();

  /** Whether each capture has the consistency that the volume's service asks for. */
  private final Map<String, Boolean> captures = new HashMap<>();

  private final Map<Volume.Hold, Long> obsoleteSince = new HashMap<>();
  private final Set<String> verified = new HashSet<>();
  private final Set<String> observed = new TreeSet<>();

  private record Source(SimHost host, List<String> volumes) {
    boolean isInUse() {
      return host.engine().containers().stream()
          .filter(container -> container.phase() == SimEngine.Phase.RUNNING)
          .map(SimEngine.Container::task)
          .flatMap(task ->
              VolumeInvariant.mountOf(task.spec().container().mounts(), task.slot()).stream())
          .anyMatch(mount -> volumes.contains(mount.source()));
    }
  }

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    return observed;
  }

  void onSnapshotStarted(String snapshot, SimHost host, List<String> volumes) {
    observed.add("read in place");
    openSnapshots.put(snapshot, new Source(host, volumes));
    markInconsistentSnapshots();
  }

  /** A pause is enough for a volume, unless its service asks for a stop. */
  void onCaptured(String capture, SimHost host, String volume, ClusterState state) {
    boolean stops =
        state
            .activeServices()
            .anyMatch(service -> {
              ServiceSpec spec = state.spec(service.id()).orElseThrow();
              return spec.backup() != null
                  && spec.backup().stop()
                  && VolumeUse.isMountedBy(service.id(), spec, volume);
            });
    captures.put(capture, !stops || !new Source(host, List.of(volume)).isInUse());
    observed.add(stops ? "captured during a stop" : "captured during a pause");
  }

  void onCaptureRead(String snapshot, String capture) {
    if (!captures.getOrDefault(capture, false)) {
      inconsistentSnapshots.add(snapshot);
    }
  }

  void onVerified(Id verification, SavedSnapshot snapshot) {
    verified.add(verification + " " + snapshot.id());
  }

  void checkConsistent(SavedSnapshot snapshot) {
    require(
        !snapshot.consistent() || !inconsistentSnapshots.contains(snapshot.id()),
        "a consistent snapshot is of a capture, or of a volume that no container uses",
        snapshot);
    if (!snapshot.captureError().isEmpty()) {
      observed.add(snapshot.consistent() ? "stayed stopped" : "saved live files");
    }
  }

  void onSnapshotFinished(String snapshot) {
    openSnapshots.remove(snapshot);
  }

  @Override
  public void checkContainers(ClusterState state, List<SimHost> hosts) {
    markInconsistentSnapshots();
  }

  private void markInconsistentSnapshots() {
    openSnapshots.forEach((snapshot, source) -> {
      if (source.isInUse()) {
        observed.add("write during a save");
        inconsistentSnapshots.add(snapshot);
      }
    });
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(ScheduledBackup before, ScheduledBackup after) -> {
          checkRuns(after, commit.after());
          checkVerifications(before, after, commit.after());
          after.results().forEach(this::checkResult);
          after.restores().stream()
              .filter(restore ->
                  before
                      .restore(restore.id())
                      .filter(old -> old.phase() != restore.phase())
                      .isPresent())
              .forEach(restore -> checkNewPhase(restore, commit));
        }
        case Change.Updated(Volume before, Volume after)
            when before.node() != null && (before.hold() != null || after.hold() != null) ->
            require(
                isSameInstance(before, after) || isRestored(after, commit.after()),
                "only a successful restore changes the binding of a held volume",
                after);
        case Change.Deleted(ScheduledBackup backup)
            when commit
                .after()
                .volumes()
                .anyMatch(volume -> backup.operations().stream().anyMatch(volume::isHeldBy)) ->
            observed.add("deleted during a hold");
        case Change.TermStarted _ when commit.after().volumes().anyMatch(Volume::blocksTasks) ->
            observed.add("new leader during a hold");
        default -> {}
      }
    }
  }

  /** The restored state does not have the later runs, so their due times start again. */
  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    runByDueTime.clear();
    obsoleteSince.clear();
  }

  private void checkRuns(ScheduledBackup backup, ClusterState state) {
    for (Run run : backup.history().runs()) {
      observed.add("run " + run.state().wireName());
      int first = runByDueTime.computeIfAbsent(backup.id() + " " + run.due(), _ -> run.number());
      require(run.due().isEmpty() || first == run.number(), "a due time starts one run", run);
    }
    List<Run> running =
        state
            .backups()
            .filter(other -> other.spec().repository().equals(backup.spec().repository()))
            .flatMap(other ->
                Stream.concat(
                    other.history().runs().stream(),
                    other.verification().history().runs().stream()))
            .filter(run -> run.state() == JobHistory.State.RUNNING)
            .toList();
    require(running.size() <= 1, "runs on one repository do not overlap", running);
  }

  private void checkVerifications(
      ScheduledBackup before, ScheduledBackup after, ClusterState state) {
    Verification verification = after.verification();
    verification
        .history()
        .runs()
        .forEach(run -> observed.add("verification " + run.state().wireName()));
    List<Id> running = state.backups().flatMap(it -> it.verificationId().stream()).toList();
    require(running.size() <= 1, "verifications do not overlap", running);
    if (before.verificationId().isPresent()
        && verification.running().isEmpty()
        && verification.history().lastFinished().orElseThrow().state()
            == JobHistory.State.SUCCEEDED) {
      require(
          !verification.results().isEmpty()
              && verification.results().stream()
                  .allMatch(
                      it -> verified.contains(before.verificationId().get() + " " + it.snapshot())),
          "a successful verification has restored its snapshots",
          verification);
    }
  }

  private void checkResult(Result result) {
    Optional.ofNullable(result.snapshot()).ifPresent(this::checkConsistent);
    if (result.error().equals(BackupPlanner.DOWNTIME_EXCEEDED)) {
      observed.add("hold expired");
    }
  }

  private void checkNewPhase(VolumeRestore restore, Commit commit) {
    observed.add("restore " + restore.phase().wireName());
    ClusterState state = commit.after();
    if (restore.phase() == VolumeRestore.Phase.SWITCHING) {
      // A node that was down can reconnect between the admission and the commit.
      List<String> users =
          state
              .nodes()
              .filter(node ->
                  !node.isDown()
                      && (node.id().equals(restore.node()) || node.status().downTimes().isEmpty()))
              .flatMap(node -> state.tasksOnNode(node.id()))
              .filter(Task::occupiesNode)
              .filter(task ->
                  VolumeInvariant.pinnedMount(task, state)
                      .filter(mount -> mount.source().equals(restore.volume()))
                      .isPresent())
              .map(TraceFormatter::describe)
              .toList();
      require(users.isEmpty(), "a restore switches after the tasks have stopped", users);
    }
  }

  /** A host that has joined again takes over its volumes under another node ID. */
  private static boolean isSameInstance(Volume before, Volume after) {
    return Objects.equals(before.node(), after.node()) || before.stamp().equals(after.stamp());
  }

  private static boolean isRestored(Volume volume, ClusterState state) {
    return state
        .backups()
        .flatMap(backup -> backup.restores().stream())
        .anyMatch(restore ->
            volume.isHeldBy(restore.id())
                && restore.phase() == VolumeRestore.Phase.SUCCEEDED
                && restore.node().equals(volume.node()));
  }

  @Override
  public void checkProgress(SimWorld world, long stableMillis) {
    ClusterState state = world.consensus().state();
    long now = world.eventQueue().millis();
    if (world.faultSettings().conflictRate > 0) {
      // The store can reject the release any number of times.
      obsoleteSince.clear();
    }
    for (Volume volume : state.volumes().toList()) {
      Volume.@Nullable Hold hold = volume.hold();
      if (hold != null
          && (BackupAdmission.ownerOf(state, hold.operation()).isEmpty()
              || (hold.until() != null && hold.until().isBefore(world.consensus().time())))) {
        long overdue = now - obsoleteSince.computeIfAbsent(hold, _ -> now);
        require(
            Math.min(overdue, stableMillis) < RELEASE_TIMEOUT, "every hold ends in time", volume);
      }
    }
  }

  private static void require(boolean condition, String invariant, Object subject) {
    if (!condition) {
      throw new InvariantViolation(invariant, subject.toString());
    }
  }
}
