package dev.skep.simulation;

import dev.skep.api.model.SavedSnapshot;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.LastBackup;
import dev.skep.api.volume.Standbys;
import dev.skep.simulation.SimVolume.Content;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Checks that newer data wins. It compares the content of the copies, which no planner can see.
 *
 * <ul>
 *   <li>A task starts only with all writes of the committed round and of the latest snapshot,
 *       unless a failover, restore, or release has given them up since.
 *   <li>A former primary that returns is not given up for a copy that no container has mounted.
 * </ul>
 */
final class NewestDataInvariant implements Invariant {
  private final SimWorld world;
  private final Set<String> observed = new TreeSet<>();

  /** The files of the snapshots of the current data, by the ID of the snapshot. */
  private final Map<String, Saved> snapshots = new HashMap<>();

  /** The former primaries whose promoted copies no container has mounted, by the volume's name. */
  private final Map<String, Former> formers = new TreeMap<>();

  /** The hosts whose disks have gone back in time or have lost a volume. */
  private final Set<String> damaged = new TreeSet<>();

  /** The IDs of the restores that may have exchanged a volume's data without binding the result. */
  private final Set<String> unfinished = new TreeSet<>();

  private record Saved(String volume, Content files) {}

  private record Former(SimHost host, SimVolume copy, SimHost successor) {}

  NewestDataInvariant(SimWorld world) {
    this.world = world;
  }

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    return observed;
  }

  @Override
  public void onSnapshotRead(SavedSnapshot snapshot, Content files) {
    snapshots.put(snapshot.id(), new Saved(snapshot.target(), files));
  }

  @Override
  public void onVolumeRewound(SimHost host, SimVolume volume) {
    onVolumeDeleted(host, volume);
  }

  @Override
  public void onVolumeDeleted(SimHost host, SimVolume volume) {
    damaged.add(host.name());
    formers.values().removeIf(former -> former.host().equals(host));
  }

  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    snapshots.clear();
    formers.clear();
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Volume before, Volume after) -> onUpdate(commit, before, after);
        case Change.Deleted(Volume volume) -> giveUp(volume.name());
        case Change.Updated(ScheduledBackup _, ScheduledBackup after) ->
            after
                .activeRestores()
                .filter(restore -> restore.phase() == VolumeRestore.Phase.SWITCHING)
                .forEach(restore -> {
                  giveUp(restore.volume());
                  unfinished.add(restore.id().toString());
                });
        default -> {}
      }
    }
    // No service waits to start if all of them are scaled to 0.
    ClusterState state = commit.after();
    formers
        .keySet()
        .removeIf(name ->
            state
                .servicesMounting(name)
                .allMatch(it -> VolumeCluster.replicas(state.spec(it.id()).orElseThrow()) == 0));
  }

  private void onUpdate(Commit commit, Volume before, Volume after) {
    if (after.missing() && copyOf(after).filter(it -> it.stamp != null).isPresent()) {
      observed.add("rewound primary detected");
    }
    if (before.generation() == after.generation()) {
      return;
    }
    unfinished.remove(String.valueOf(after.restore()));
    Former former = formers.remove(after.name());
    if (former != null && former.host().node().equals(after.node())) {
      observed.add("failed back");
    }
    boolean moved = before.move() != null && before.failover().isEmpty();
    if (!moved) {
      giveUp(after.name());
    }
    // The volumes of a group return together or not at all.
    formers.values().removeIf(_ -> before.failover().isEmpty());
    if (before.failover().isPresent()
        && before.former() == null
        && Standbys.members(commit.after(), after).stream()
            .flatMap(it -> commit.before().volumeByName(it.name()).stream())
            .allMatch(it -> it.failover().isPresent() && it.stamped() && !it.missing())
        && !damaged.contains(before.hostname())
        && world.consensus().restores() == 0) {
      copyOf(before)
          .ifPresent(
              copy -> formers.put(after.name(), new Former(hostOf(before), copy, hostOf(after))));
    }
  }

  private void giveUp(String volume) {
    snapshots.values().removeIf(saved -> saved.volume().equals(volume));
    formers.remove(volume);
  }

  @Override
  public void checkContainers(ClusterState state, List<SimHost> hosts) {
    formers
        .values()
        .removeIf(former ->
            former.successor().engine().containers().stream()
                .anyMatch(it -> it.volumes().contains(former.copy().name)));
    // The exchange of a failed restore has replaced the writes to which a group could return.
    List<SimHost> exchanged =
        formers.values().stream()
            .filter(former -> former.copy().exchanges.stream().anyMatch(unfinished::contains))
            .map(Former::host)
            .toList();
    formers.values().removeIf(former -> exchanged.contains(former.host()));
    formers.forEach((name, former) -> {
      if (!former.host().engine().volumes().contains(former.copy())) {
        throw new InvariantViolation("writes are given up only for a service that can start", name);
      }
    });
  }

  @Override
  public void onVolumeOpened(SimVolume opened) {
    ClusterState state = world.consensus().state();
    if (world.consensus().restores() == 0
        && state
            .volumeByName(opened.name)
            .filter(volume -> volume.former() != null && copyOf(volume).equals(Optional.of(opened)))
            .isPresent()) {
      throw new InvariantViolation("no task starts while its volume can fail back", opened.name);
    }
    state
        .volumeByName(opened.name)
        .filter(volume -> copyOf(volume).equals(Optional.of(opened)))
        // A user can replace the copy of a move just before the commit that binds it.
        .filter(_ -> world.consensus().restores() == 0 && !opened.recreated)
        .stream()
        .flatMap(
            volume -> Stream.concat(roundOf(volume).stream(), snapshotOf(state, volume).stream()))
        .filter(copy -> !opened.content.includes(copy))
        .findAny()
        .ifPresent(_ -> {
          throw new InvariantViolation(
              "no task starts without the writes of a round or snapshot", opened.name);
        });
  }

  private Optional<Content> roundOf(Volume volume) {

    return Optional.ofNullable(Standbys.of(volume).latest())
        .flatMap(round ->
            world
                .hostOf(round.copy().node())
                .flatMap(host -> host.engine().volume(volume.name()))
                .flatMap(copy -> copy.round(round.capture())))
        .map(SimVolume.Round::content)
        .filter(files -> files != Content.EMPTY);
  }

  private Optional<Content> snapshotOf(ClusterState state, Volume volume) {
    return LastBackup.of(state, volume.name())
        .map(last -> snapshots.get(last.snapshot().id()))
        .map(Saved::files)
        .filter(files -> files != Content.EMPTY);
  }

  private SimHost hostOf(Volume volume) {
    return world.hostOf(Objects.requireNonNull(volume.node())).orElseThrow();
  }

  private Optional<SimVolume> copyOf(Volume volume) {
    return Optional.ofNullable(volume.node())
        .flatMap(world::hostOf)
        .flatMap(host -> host.engine().volume(volume.name()));
  }
}
