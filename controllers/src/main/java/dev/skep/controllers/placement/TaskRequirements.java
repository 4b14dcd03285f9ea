package dev.skep.controllers.placement;

import dev.skep.api.model.EngineFeature;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.TaskSpec.Amount;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The scheduling requirements of the tasks of one revision, computed once for all nodes. Most tasks
 * need neither reservations nor host ports, so those checks can be skipped.
 *
 * @param spec the service spec
 * @param plugins the required engine plugins; see {@link PluginFilter}
 * @param engineFeatures the settings that require a minimum engine version
 * @param constraints the parsed placement constraints
 * @param needsEncryption whether the tasks are attached to an encrypted network
 * @param hasReservations whether the tasks reserve resources
 * @param usesHostPorts whether the tasks need a specific host port
 * @param maxPerNode the maximum number of the service's tasks per node, or 0 for no limit
 * @param bindsNodes whether each task pins a volume, so that its first node is permanent
 * @param terms the preferences, and the rules about other tasks once {@link PlacementModel} has
 *     added them for a slot
 */
record TaskRequirements(
    ServiceSpec spec,
    List<String> plugins,
    List<EngineFeature> engineFeatures,
    List<Constraint> constraints,
    boolean needsEncryption,
    boolean hasReservations,
    boolean usesHostPorts,
    int maxPerNode,
    boolean bindsNodes,
    PlacementTerms terms) {

  static TaskRequirements of(ServiceSpec spec, ClusterState state) {
    return of(spec, state, new TaskLayout(state));
  }

  static TaskRequirements of(ServiceSpec spec, ClusterState state, TaskLayout layout) {
    return new TaskRequirements(
        spec,
        PluginFilter.requiredBy(spec),
        EngineFeature.usedBy(spec.task().container()),
        Constraint.of(spec),
        spec.addressedNetworks().stream().anyMatch(network -> isEncrypted(network, state)),
        !spec.task().resources().reservations().equals(Amount.zero()),
        spec.endpoint().ports().stream()
            .anyMatch(port -> port.mode() == PublishMode.HOST && port.published() != 0),
        spec.task().placement().maxReplicasPerNode(),
        VolumeUse.pinsVolumes(spec),
        new PlacementTerms(layout, spec));
  }

  TaskRequirements withTerms(PlacementTerms changed) {
    return new TaskRequirements(
        spec,
        plugins,
        engineFeatures,
        constraints,
        needsEncryption,
        hasReservations,
        usesHostPorts,
        maxPerNode,
        bindsNodes,
        changed);
  }

  private static boolean isEncrypted(String network, ClusterState state) {
    return state.settings().encryptNetworks()
        || state
            .networkByName(network)
            .filter(found -> found.spec().requestsEncryption())
            .isPresent();
  }

  /** Returns a required feature that the node's engine lacks, or null if there is none. */
  @Nullable EngineFeature findUnsupportedFeature(Node node) {
    for (EngineFeature feature : engineFeatures) {
      if (!feature.isSupportedBy(node.description().engineVersion())) {
        return feature;
      }
    }
    return null;
  }

  /** Returns whether a task consumes resources or host ports that other tasks then cannot use. */
  boolean consumesCapacity() {
    return hasReservations || usesHostPorts;
  }

  /** Returns the resources that each task reserves. */
  Amount reservation() {
    return spec.task().resources().reservations();
  }
}
