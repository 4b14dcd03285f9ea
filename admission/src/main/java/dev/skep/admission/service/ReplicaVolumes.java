package dev.skep.admission.service;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.VolumeSharing;
import dev.skep.api.state.VolumeUse;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether the replicas of a service share one copy of their volumes. A stored service keeps
 * its answer, because a change would either split its data or take copies away from it.
 */
public final class ReplicaVolumes {
  private static final String ALTERNATIVES =
      "keep one replica, put {{.Task.Slot}} in the volume's name if each replica has its own data,"
          + " or declare the mount disposable with 'x-skep: {pin: false}' on the volume";

  private ReplicaVolumes() {}

  /** The way in which a user has asked for several replicas. */
  public enum Origin {
    /** A file states the number together with the volumes, which means what it does in Compose. */
    FILE,
    /** A command changes the number, and its user may not have the volumes in mind. */
    COMMAND
  }

  /**
   * Returns the spec to store for a desired one.
   *
   * @throws dev.skep.admission.decision.RejectedException if the replicas must share a volume, and
   *     the feature level or their placement rules that out
   */
  public static ServiceSpec resolve(
      ClusterState state, TransactionBuilder tx, ServiceSpec desired, Origin origin) {
    List<VolumeUse> volumes = VolumeSharing.candidates(desired);
    Optional<Service> service = state.serviceByName(desired.name());
    Optional<ServiceSpec> current = service.flatMap(it -> state.spec(it.id()));
    ServiceSpec spec = current.map(it -> VolumeSharing.inherit(it, desired)).orElse(desired);
    boolean starts = current.filter(ServiceSpec::sharesVolumes).isEmpty();
    if (!spec.sharesVolumes()
        || volumes.isEmpty()
        || (starts && service.filter(it -> hasCopies(state, it, volumes)).isPresent())) {
      return spec.withSharesVolumes(false);
    }
    List<String> written =
        volumes.stream().filter(VolumeUse::writable).map(VolumeUse::name).toList();
    if (written.isEmpty()) {
      return spec.withSharesVolumes(state.featureLevel() >= FeatureLevel.SHARED_VOLUMES);
    }
    requireLevel(state, spec, written.getFirst());
    requireOneNode(spec, written.getFirst());
    if (starts && current.isPresent()) {
      VolumeSharing.candidates(current.get()).stream()
          .filter(use -> use.writable() && written.contains(use.name()))
          .flatMap(use -> state.volumeByName(use.name()).stream())
          .filter(Volume::isEstablished)
          .forEach(volume -> tx.warn(secondWriter(spec, volume, origin)));
    }
    return spec;
  }

  /**
   * Returns whether a service uses a copy of one of the volumes on each node. That also holds while
   * it is scaled down, until the binding of the volume shows which copy remains.
   */
  private static boolean hasCopies(ClusterState state, Service service, List<VolumeUse> volumes) {
    ServiceSpec current = state.spec(service.id()).orElseThrow();
    return volumes.stream()
        .map(VolumeUse::name)
        .anyMatch(name ->
            VolumeSharing.hasCopyPerNode(current, name)
                || (state.volumeByName(name).map(Volume::node).isEmpty()
                    && state
                        .revisionsOf(service.id())
                        .anyMatch(it -> VolumeSharing.hasCopyPerNode(it.spec(), name))));
  }

  private static void requireLevel(ClusterState state, ServiceSpec spec, String volume) {
    if (state.featureLevel() < FeatureLevel.SHARED_VOLUMES) {
      throw Rejection.failedPrecondition(
          "the replicas of service %s cannot share volume %s until the cluster has feature level %d"
              .formatted(spec.name(), volume, FeatureLevel.SHARED_VOLUMES),
          "Upgrade all nodes, and run 'skep cluster finalize'. Otherwise, " + ALTERNATIVES + ".");
    }
  }

  private static void requireOneNode(ServiceSpec spec, String volume) {
    long replicas = spec.autoscale() == null ? spec.replicas().orElse(0) : spec.autoscale().max();
    if (replicas > 1) {
      findSeparation(spec, replicas)
          .ifPresent(setting -> {
            throw Rejection.failedPrecondition(
                "the replicas of service %s share volume %s on one node, but %s keeps them apart"
                    .formatted(spec.name(), volume, setting),
                "Remove that setting. Otherwise, " + ALTERNATIVES + ".");
          });
    }
  }

  private static Optional<String> findSeparation(ServiceSpec spec, long replicas) {
    TaskSpec.Placement placement = spec.task().placement();
    if (placement.maxReplicasPerNode() > 0 && placement.maxReplicasPerNode() < replicas) {
      return Optional.of("'max_replicas_per_node'");
    } else if (placement.antiAffinity().stream()
        .anyMatch(it -> it.isRule() && it.service().equals(spec.name()))) {
      return Optional.of("its 'apart' rule");
    }
    return spec.endpoint().ports().stream()
        .filter(port -> port.mode() == PublishedPort.PublishMode.HOST && port.published() != 0)
        .map(port -> "the host-mode port " + port.published())
        .findFirst();
  }

  private static AdmissionWarning secondWriter(ServiceSpec spec, Volume volume, Origin origin) {
    return new AdmissionWarning(
        ChangeRisk.VOLUME_SHARED,
        ("the replicas of service %s will write to the same files in volume %s on node %s, which"
                + " can corrupt a database; keep one replica unless the application supports that")
            .formatted(spec.name(), volume.name(), volume.hostname()),
        origin == Origin.COMMAND);
  }
}
