package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.agent.AssignedVolume;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks that a prune never deletes a bound volume, that a copy has only one writer, and that no
 * task runs on a volume that has taken the place of the bound instance. It assumes that one slot
 * mounts each volume.
 */
final class VolumeInstanceInvariant implements Invariant {
  /** The instances that their nodes know to be stamped. */
  private final Set<VolumeStamp> confirmed = new HashSet<>();

  /** The confirmed instances that a user has deleted. */
  private final Set<VolumeStamp> deleted = new HashSet<>();

  /** The instances that have had no writer at some time since they were bound. */
  private final Set<VolumeStamp> wereIdle = new HashSet<>();

  /** The stamps that were recorded before a restore of the cluster state, which can lack them. */
  private final Set<VolumeStamp> recordedEarlier = new HashSet<>();

  /** The services whose replicas share a volume, and therefore count as one writer. */
  private final Set<Id> sharingServices = new HashSet<>();

  @Override
  public void onClusterRestored(ClusterState lost, ClusterState restored) {
    recordedEarlier.addAll(confirmed);
    lost.volumes().filter(Volume::stamped).map(Volume::stamp).forEach(recordedEarlier::add);
    // A state that lacks the report of a stamp cannot notice that the volume was deleted.
    for (Volume volume : restored.volumes().filter(it -> !it.stamped()).toList()) {
      confirmed.remove(volume.stamp());
      deleted.remove(volume.stamp());
    }
  }

  /** Checks a volume that a prune has deleted. */
  void checkPruned(ClusterState state, SimVolume pruned) {
    if (state
        .volumeByName(pruned.name)
        .filter(volume -> volume.stamp().equals(pruned.stamp) && !volume.missing())
        .map(Volume::node)
        .filter(node -> node.equals(pruned.stampedBy))
        .isPresent()) {
      throw new InvariantViolation("a bound volume survives a prune", pruned.name);
    }
  }

  @Override
  public void onVolumesAssigned(SimHost host, List<AssignedVolume> volumes) {
    volumes.stream()
        .filter(volume -> volume.requirement() == AssignedVolume.Requirement.STAMPED)
        .forEach(volume -> Optional.ofNullable(volume.stamp()).ifPresent(confirmed::add));
  }

  @Override
  public void onVolumeDeleted(SimHost host, SimVolume volume) {
    Optional.ofNullable(volume.stamp).filter(confirmed::contains).ifPresent(deleted::add);
  }

  /** A restored cluster state can name an instance that was replaced, even under another ID. */
  private static boolean hasLaterInstance(SimHost host, Volume volume) {
    return host.engine()
        .volume(volume.name())
        .map(it -> it.stamp)
        .filter(it -> it.generation() > volume.generation())
        .isPresent();
  }

  private void checkSingleWriter(SimHost host) {
    Map<String, Id> writers = new HashMap<>();
    for (SimEngine.Container container : host.engine().containers()) {
      Id service = container.task().service();
      Id writer = sharingServices.contains(service) ? service : container.task().id();
      if (container.phase() == SimEngine.Phase.RUNNING
          && !container.volumes().stream()
              .allMatch(name -> writers.computeIfAbsent(name, _ -> writer).equals(writer))) {
        throw new InvariantViolation(
            "a copy has only one writer", container.volumes() + " on " + host.name());
      }
    }
  }

  @Override
  public void checkContainers(ClusterState state, List<SimHost> hosts) {
    state
        .services()
        .map(Service::id)
        .filter(id -> state.spec(id).filter(ServiceSpec::sharesVolumes).isPresent())
        .forEach(sharingServices::add);
    hosts.forEach(this::checkSingleWriter);
    for (Volume volume :
        state
            .volumes()
            .filter(it -> !it.stamped() && !recordedEarlier.contains(it.stamp()))
            .toList()) {
      for (SimHost host : hosts) {
        if (!host.node().equals(volume.node())) {
          continue;
        }
        // A volume can be bound again while an earlier task is still using it.
        if (!host.engine().hasWriter(volume.name())) {
          wereIdle.add(volume.stamp());
        } else if (wereIdle.contains(volume.stamp())) {
          throw new InvariantViolation(
              "no task starts before its volume's stamp is recorded",
              volume.name() + " on " + host.name());
        }
      }
    }
    for (Volume volume : state.volumes().filter(it -> deleted.contains(it.stamp())).toList()) {
      for (SimHost host : hosts) {
        if (host.name().equals(volume.hostname())
            && host.engine().hasWriter(volume.name())
            && !hasLaterInstance(host, volume)) {
          throw new InvariantViolation(
              "no task runs on a re-created volume", volume.name() + " on " + host.name());
        }
      }
    }
  }
}
