package dev.skep.simulation;

import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Service;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.simulation.SimVolume.Content;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Checks that a restored or forced cluster does not return a volume to an outdated copy. The data
 * that was current before it must survive, and the next task must start with that data, unless a
 * user or a failover gives it up, or its node is marked down before it reconnects and is not known
 * to have the standby copy.
 */
final class ClusterRestoreInvariant implements Invariant {
  private final SimWorld world;
  private final Set<String> observed = new TreeSet<>();

  /** The data that the next task of each volume must have, by the volume's name. */
  private final Map<String, Current> current = new TreeMap<>();

  private record Current(SimHost host, SimVolume volume, Content content) {}

  ClusterRestoreInvariant(SimWorld world) {
    this.world = world;
  }

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    return observed;
  }

  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    boolean hasNewNode = restored.nodes().anyMatch(node -> lost.node(node.id()).isEmpty());
    observed.add(hasNewNode ? "cluster restored" : "cluster forced");
    for (Volume volume : lost.volumes().filter(it -> it.node() != null && it.stamped()).toList()) {
      SimHost host = world.hostOf(Objects.requireNonNull(volume.node())).orElseThrow();
      host.engine()
          .volume(volume.name())
          .filter(copy -> volume.matches(copy.stamp) && copy.content != Content.EMPTY)
          .ifPresent(copy -> current.put(volume.name(), new Current(host, copy, copy.content)));
    }
  }

  @Override
  public void onVolumeDeleted(SimHost host, SimVolume volume) {
    current
        .values()
        .removeIf(data ->
            data.volume().name.equals(volume.name) && volume.content.includes(data.content()));
  }

  @Override
  public void onVolumeRewound(SimHost host, SimVolume volume) {
    current.remove(volume.name);
  }

  @Override
  public void check(Commit commit) {
    current.values().removeIf(data -> isUsedWithoutNode(data, commit.after()));
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Volume before, Volume after) -> checkBinding(before, after, commit);
        case Change.Created(Volume volume) when commit.planned().isEmpty() ->
            giveUpWithCompanions(commit.after(), volume.name());
        case Change.Updated(ScheduledBackup _, ScheduledBackup after) ->
            after
                .activeRestores()
                .filter(restore -> restore.phase() == VolumeRestore.Phase.SWITCHING)
                .forEach(restore -> current.remove(restore.volume()));
        default -> {}
      }
    }
  }

  /**
   * Unless a node has the standby copy, the cluster waits for it only until it is marked down, and
   * then uses the binding.
   */
  private static boolean isUsedWithoutNode(Current data, ClusterState state) {
    String name = data.volume().name;
    return state
            .node(data.host().node())
            .filter(node -> node.isDown() && node.status().reconnectBy() != null)
            .isPresent()
        && state
            .volumeByName(name)
            .filter(volume -> volume.node() != null && !data.host().node().equals(volume.node()))
            .filter(volume -> volume.newer() == null && !hasStandbyOn(data.host(), volume))
            .filter(volume ->
                volume.failover().isPresent()
                    || !VolumeUse.usersOn(state, Objects.requireNonNull(volume.node()), name)
                        .isEmpty())
            .isPresent();
  }

  private static boolean hasStandbyOn(SimHost host, Volume volume) {
    return volume.standby() != null
        && volume
            .standby()
            .withRetained(List.of())
            .copies()
            .anyMatch(copy -> copy.node().equals(host.node()));
  }

  private void checkBinding(Volume before, Volume after, Commit commit) {
    Current data = current.get(after.name());
    if (data == null) {
      return;
    }
    if (after.newer() != null) {
      observed.add("outdated binding detected");
    }
    boolean released =
        (before.node() != null && after.node() == null) || isReleasedOn(data.host(), before, after);
    boolean chosenByUser =
        before.node() == null && after.node() != null && commit.planned().isEmpty();
    if (chosenByUser) {
      giveUpWithCompanions(commit.after(), after.name());
    } else if (released) {
      current.remove(after.name());
    } else if (before.failover().isPresent() && before.generation() != after.generation()) {
      current.remove(after.name());
      if (copyOf(before).filter(copy -> copy.content.includes(data.content())).isEmpty()) {
        throw new InvariantViolation("an outdated binding does not fail over", before.toString());
      }
    }
  }

  /** A user who chooses the copy of one volume also chooses the node of its service's others. */
  private void giveUpWithCompanions(ClusterState state, String name) {
    List<Service> services = state.servicesMounting(name).toList();
    current.remove(name);
    current
        .keySet()
        .removeIf(other ->
            state.volumeByName(other).map(Volume::node).isEmpty()
                && state.servicesMounting(other).anyMatch(services::contains));
  }

  private static boolean isReleasedOn(SimHost host, Volume before, Volume after) {
    return after.node() == null
        && !before.releasedNodes().contains(host.node())
        && after.releasedNodes().contains(host.node());
  }

  private Optional<SimVolume> copyOf(Volume volume) {
    return Optional.ofNullable(volume.node())
        .flatMap(world::hostOf)
        .flatMap(host -> host.engine().volume(volume.name()));
  }

  @Override
  public void checkContainers(ClusterState state, List<SimHost> hosts) {
    current.forEach((name, data) -> {
      if (hosts.stream()
          .flatMap(host -> host.engine().volumes().stream())
          .noneMatch(volume -> !volume.incomplete && volume.content.includes(data.content()))) {
        throw new InvariantViolation("the current data survives a restore of the cluster", name);
      }
    });
  }

  @Override
  public void onVolumeOpened(SimVolume volume) {
    Current data = current.remove(volume.name);
    if (data != null && !volume.content.includes(data.content())) {
      throw new InvariantViolation(
          "no task starts on an outdated copy after a restore of the cluster",
          volume.name + " has newer data on " + data.host().name());
    }
  }
}
