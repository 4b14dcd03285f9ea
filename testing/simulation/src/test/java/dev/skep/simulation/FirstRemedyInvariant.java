package dev.skep.simulation;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Request;
import dev.skep.admission.volume.FailoverAdmission;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.Standbys;
import dev.skep.api.volume.VolumeAction;
import dev.skep.api.volume.VolumeRecovery;
import dev.skep.simulation.SimVolume.Content;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that the first remedy of a lost volume leaves no acknowledged writes in another copy or
 * snapshot, unless skep names that copy beforehand. It compares the content of the copies, and does
 * so whether or not a user follows the advice. Other invariants check that the commands bind the
 * data that they announce.
 *
 * <p>Writes that an earlier failover, restore, or release has given up do not count again.
 */
final class FirstRemedyInvariant implements Invariant {
  private final SimWorld world;
  private final Set<String> observed = new TreeSet<>();

  /** The files of each snapshot, by its ID. */
  private final Map<String, Content> snapshots = new HashMap<>();

  /** The latest version that each volume's service has had, by the volume's name. */
  private final Map<String, Content> latest = new HashMap<>();

  /**
   * Data with which a service could continue.
   *
   * @param name the ID of a snapshot, or the name of a host
   */
  private record Copy(String name, Content files) {}

  FirstRemedyInvariant(SimWorld world) {
    this.world = world;
  }

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    return observed;
  }

  @Override
  public void onSnapshotRead(SavedSnapshot snapshot, Content files) {
    snapshots.put(snapshot.id(), files);
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Volume before, Volume after)
          && (before.generation() != after.generation() || adoptsRecreatedCopy(before, after))) {
        latest.put(after.name(), filesOn(after.hostname(), after.name()).orElse(Content.EMPTY));
      }
    }
    for (Volume volume : commit.after().volumes().toList()) {
      String name = volume.name();
      filesOn(volume.hostname(), name)
          .filter(files ->
              files.includes(latest.getOrDefault(name, files))
                  || host(volume.hostname()).anyMatch(it -> it.engine().hasWriter(name)))
          .ifPresent(files -> latest.put(name, files));
    }
    commit
        .after()
        .backups()
        .flatMap(ScheduledBackup::activeRestores)
        .filter(restore -> restore.phase() == VolumeRestore.Phase.SWITCHING)
        .forEach(
            restore -> latest.put(restore.volume(), Content.download(restore.id().toString())));
  }

  /** Nothing reveals that a user has re-created a volume before its first stamp was committed. */
  private boolean adoptsRecreatedCopy(Volume before, Volume after) {
    return !before.stamped()
        && after.stamped()
        && host(after.hostname())
            .flatMap(host -> host.engine().volume(after.name()).stream())
            .anyMatch(copy -> copy.recreated);
  }

  @Override
  public void checkProgress(SimWorld world, long stableMillis) {
    ClusterState state = world.consensus().state();
    state.volumes().map(Volume::name).sorted().forEach(name -> checkAdvice(state, name));
  }

  /** Checks and returns the advice for a volume, unless it is available or is being recovered. */
  Optional<Reason> checkAdvice(ClusterState state, String name) {
    return state
        .volumeByName(name)
        .filter(it -> it.node() != null && Failovers.isPrimaryLost(state, List.of(it)))
        .filter(_ -> !VolumeAction.START_FAILOVER.isBlocked(state, name))
        .map(volume -> {
          Reason advice = VolumeRecovery.options(state, name);
          checkAdvice(state, volume, advice);
          return advice;
        });
  }

  private void checkAdvice(ClusterState state, Volume volume, Reason advice) {
    String name = volume.name();
    String text =
        advice
            .causedBy(
                advice.causes().stream()
                    .filter(it -> !it.is(ReasonCode.VOLUME_LAST_RESORT))
                    .toList())
            .message();
    Optional<Content> chosen =
        switch (ReasonCode.named(advice.code()).orElseThrow()) {
          case VOLUME_FAILOVER_AVAILABLE -> {
            checkFailover(state, volume, text);
            yield Optional.empty();
          }
          case VOLUME_RESTORABLE ->
              snapshotsOf(state, name)
                  .filter(it ->
                      Failovers.seconds(it.takenAt()).toString().equals(advice.argument("time")))
                  .findFirst()
                  .map(it -> snapshots.get(it.id()));
          case VOLUME_NEWER_COPY_AVAILABLE -> filesOn(advice.argument("node"), name);
          // A user can create another volume under that name, so the advice is to inspect it first.
          case VOLUME_DIVERGED_COPY_AVAILABLE ->
              host(advice.argument("node"))
                  .flatMap(host -> host.engine().volume(advice.argument("copy")).stream())
                  .filter(copy -> !copy.recreated)
                  .map(copy -> copy.content)
                  .findFirst();
          case VOLUME_EARLIER_FILES -> filesOn(volume.hostname(), name);
          case VOLUME_SNAPSHOT_UNKNOWN, VOLUME_WITHOUT_BACKUP -> Optional.of(Content.EMPTY);
          // Waiting gives up nothing.
          case VOLUME_STANDBY_NODE_DOWN, VOLUME_STANDBY_PENDING -> Optional.empty();
          default -> throw new AssertionError("unknown remedy: " + advice);
        };
    observed.add("first remedy is " + advice.code());
    chosen.ifPresent(files -> requireNamed(state, volume, files, text));
  }

  /** A failover replaces all volumes of a group, and names its risks before it accepts force. */
  private void checkFailover(ClusterState state, Volume volume, String advice) {
    String warnings;
    try {
      Request request = new Request(volume.id(), state.time(), "check");
      warnings =
          FailoverAdmission.start(state, request, volume.name(), null).warnings().stream()
              .filter(AdmissionWarning::requiresForce)
              .map(AdmissionWarning::message)
              .collect(Collectors.joining(" "));
    } catch (RejectedException _) {
      return;
    }
    List<Volume> group = Standbys.members(state, volume);
    for (Volume member : group) {
      // A failover promotes the newest common round, even if the cluster state has lost it.
      heldRounds(member)
          .filter(round ->
              group.stream()
                  .allMatch(other ->
                      heldRounds(other).anyMatch(it -> it.capture().equals(round.capture()))))
          .findFirst()
          .ifPresent(
              round -> requireNamed(state, member, round.content(), advice + " " + warnings));
    }
    // Naming the snapshots is not enough if they could replace the whole group.
    if (group.stream().allMatch(it -> hasSnapshotAfterRound(state, it))) {
      throw new InvariantViolation(
          "the first remedy loses the least", volume.name() + ": " + advice);
    }
  }

  private boolean hasSnapshotAfterRound(ClusterState state, Volume volume) {
    return roundOf(volume).stream()
        .anyMatch(round ->
            snapshotsOf(state, volume.name())
                .filter(SavedSnapshot::consistent)
                .anyMatch(it -> hasMoreWrites(volume, copyOf(it), round.files())));
  }

  /** The problem that precedes the advice names the bound copy. */
  private void requireNamed(ClusterState state, Volume volume, Content chosen, String text) {
    Stream.of(
            otherVolumes(state, volume),
            roundOf(volume).stream(),
            snapshotsOf(state, volume.name())
                // The lost history has already given up the writes of an outdated copy.
                .filter(it -> volume.newer() == null || !it.node().equals(volume.node()))
                .map(this::copyOf))
        .flatMap(copies -> copies)
        .filter(copy -> hasMoreWrites(volume, copy, chosen))
        .filter(copy -> !Pattern.compile("\\b" + copy.name() + "\\b").matcher(text).find())
        .findFirst()
        .ifPresent(copy -> {
          throw new InvariantViolation(
              "the first remedy names every copy that has more writes",
              "%s has more of volume %s: %s".formatted(copy.name(), volume.name(), text));
        });
  }

  private boolean hasMoreWrites(Volume volume, Copy copy, Content chosen) {
    Content shared = copy.files().commonVersion(latest.getOrDefault(volume.name(), Content.EMPTY));
    return shared != Content.EMPTY && !chosen.includes(shared);
  }

  /** Returns the complete volumes with the volume's name or a name after it, but the bound one. */
  private Stream<Copy> otherVolumes(ClusterState state, Volume volume) {
    return world.hosts().stream()
        .flatMap(host ->
            host.engine().volumes().stream()
                .filter(it -> !it.incomplete && it.name.startsWith(volume.name()))
                .filter(it -> canKnow(state, host, it))
                .filter(
                    it -> !it.name.equals(volume.name()) || !host.name().equals(volume.hostname()))
                .map(it -> new Copy(host.name(), it.content)));
  }

  /** The leader knows what a node has reported, and that a node has yet to report. */
  private static boolean canKnow(ClusterState state, SimHost host, SimVolume volume) {
    return state
        .node(host.node())
        .filter(node ->
            node.description().hasLocalVolume(volume.name) || node.status().reconnectBy() != null)
        .isPresent();
  }

  /** Returns the rounds in the standby copy of a volume, newest first. */
  private Stream<SimVolume.Round> heldRounds(Volume volume) {
    return roundOf(volume).stream()
        .flatMap(round -> host(round.name()))
        .flatMap(host -> host.engine().volume(volume.name()).stream())
        .flatMap(copy -> copy.rounds.stream());
  }

  private Optional<Copy> roundOf(Volume volume) {
    return Optional.ofNullable(Standbys.of(volume).latest())
        .flatMap(round ->
            host(round.copy().hostname())
                .flatMap(host -> host.engine().volume(volume.name()).stream())
                .flatMap(copy -> copy.round(round.capture()).stream())
                .map(held -> new Copy(round.copy().hostname(), held.content()))
                .findFirst());
  }

  /** A repository can have other snapshots, but skep cannot know them without listing it. */
  private static Stream<SavedSnapshot> snapshotsOf(ClusterState state, String volume) {
    return state.backups().flatMap(backup -> backup.lastSnapshot(volume).stream());
  }

  private Copy copyOf(SavedSnapshot snapshot) {
    return new Copy(snapshot.id(), snapshots.getOrDefault(snapshot.id(), Content.EMPTY));
  }

  private Optional<Content> filesOn(String hostname, String volume) {
    return host(hostname)
        .flatMap(host -> host.engine().volume(volume).stream())
        .map(it -> it.content)
        .findFirst();
  }

  private Stream<SimHost> host(String name) {
    return world.hosts().stream().filter(host -> host.name().equals(name));
  }
}
