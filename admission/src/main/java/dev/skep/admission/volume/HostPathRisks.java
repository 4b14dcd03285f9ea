package dev.skep.admission.volume;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.Node;
import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.state.VolumeUse;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Describes what a change to a node does to the services that a bind mount pins to it. */
public final class HostPathRisks {
  private HostPathRisks() {}

  /** Returns a message for each task that a drain leaves stopped, unless a volume pins it too. */
  public static Stream<String> ofDrain(ClusterState state, Node node) {
    return state
        .tasksOnNode(node.id())
        .filter(task -> task.shouldRun() && VolumeUse.bindings(state, task).isEmpty())
        .flatMap(task ->
            HostPathPins.find(state, task)
                .filter(pin -> pin.node().equals(node.id()))
                .map(pin ->
                    ("task %s stops and is not rescheduled, because its files are in %s on node %s;"
                            + " it starts again when you activate the node")
                        .formatted(
                            task.shortName(state.spec(task.service()).orElseThrow().name()),
                            pin.path(),
                            node.meta().name()))
                .stream());
  }

  /** Returns a warning for each host path that leaves with a node. The user must name the path. */
  static Stream<AdmissionWarning> ofRemoval(ClusterState state, Node node) {
    return state
        .activeServices()
        .sorted(Comparator.comparing(service -> service.meta().name()))
        .flatMap(service ->
            HostPathPins.of(state, service).stream()
                .filter(pin -> pin.node().equals(node.id()))
                .map(pin ->
                    new AdmissionWarning(
                        ChangeRisk.DATA_LOSS,
                        describeRemoval(state, service, pin, node),
                        true,
                        List.of(pin.path()))));
  }

  private static String describeRemoval(
      ClusterState state, Service service, HostPathUse pin, Node node) {
    return ("service %s has its files in %s on node %s. To keep them, copy them to another node and"
            + " move the service there first. After the removal, %s.")
        .formatted(
            service.meta().name(),
            pin.path(),
            node.meta().name(),
            state.featureLevel() >= FeatureLevel.HOST_PATHS
                ? "its task waits until you choose another node"
                : "its task continues with the files of another node");
  }
}
