package dev.skep.api.volume;

import dev.skep.api.Id;
import dev.skep.api.model.HostPathInventory.Content;
import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.DataMount;
import dev.skep.api.state.HostPathFindings;
import dev.skep.api.state.HostPathHistory;
import dev.skep.api.state.TaskData;
import dev.skep.api.value.Strings;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Explains why the data in a bind mount keeps a service and its volumes on a node. */
public final class HostPaths {
  private HostPaths() {}

  /**
   * Returns why the volumes of a service must not leave their node, or empty if it has no data in a
   * host path. The output of a job does not count.
   */
  public static Optional<Reason> findObstacle(ClusterState state, Id service, ServiceSpec spec) {
    return findObstacle(spec, TaskData.keptHostPaths(state, service, spec));
  }

  /** Returns the obstacle that a spec has if its host paths turn out to be local. */
  public static Optional<Reason> findObstacle(ServiceSpec spec) {
    return findObstacle(spec, TaskData.of(spec).kept(DataMount.Storage.HOST_PATH));
  }

  private static Optional<Reason> findObstacle(ServiceSpec spec, List<DataMount> kept) {
    return kept.isEmpty() || spec.isJob()
        ? Optional.empty()
        : Optional.of(
            ReasonCode.HOST_PATH_NOT_COPIED.of(
                spec.name(), kept.getFirst().source(), unpinningLabel(spec, kept)));
  }

  /** Returns whether a node has the files of all host paths in which a service keeps data. */
  public static boolean areOn(ClusterState state, Id service, ServiceSpec spec, Node node) {
    return TaskData.keptHostPaths(state, service, spec).stream()
        .map(mount -> Strings.normalizePath(mount.source()))
        .allMatch(path ->
            HostPathHistory.lastUse(state, service, path)
                .map(use -> use.node().equals(node.id()))
                .orElseGet(() -> HostPathFindings.on(node, path) == Content.FILES));
  }

  /** Returns the current name of the node of a use, or its last name if it has left the cluster. */
  public static String hostname(ClusterState state, HostPathUse use) {
    return state.node(use.node()).map(node -> node.meta().name()).orElse(use.hostname());
  }

  /**
   * Returns the wait reason of a task that cannot run on the node that has its files.
   *
   * @param cause what is wrong with the node, worded to follow its name
   */
  public static Reason unavailable(
      ClusterState state, Id service, ServiceSpec spec, HostPathUse use, Reason cause) {
    Optional<Node> node = state.node(use.node());
    return ReasonCode.HOST_PATH_UNAVAILABLE
        .of(
            use.path(),
            hostname(state, use),
            spec.name(),
            node.filter(it -> it.availability() != Node.Availability.ACTIVE && !it.isDown())
                .map(it -> it.meta().name())
                .orElse(""),
            node.isEmpty() ? "yes" : "",
            unpinningLabel(state, service, spec))
        .causedBy(cause);
  }

  /**
   * Returns the label, as {@code key=value}, that lifts the pins of all of a spec's bind mounts.
   */
  public static String unpinningLabel(ClusterState state, Id service, ServiceSpec spec) {
    return unpinningLabel(spec, TaskData.keptHostPaths(state, service, spec));
  }

  private static String unpinningLabel(ServiceSpec spec, List<DataMount> kept) {
    String listed = spec.labels().getOrDefault(TaskData.UNPINNED_LABEL, "");
    return Stream.concat(
            Arrays.stream(listed.split(",")).map(String::strip).filter(it -> !it.isEmpty()),
            kept.stream().map(DataMount::target))
        .distinct()
        .collect(Collectors.joining(",", TaskData.UNPINNED_LABEL + "=", ""));
  }
}
