package dev.skep.manifests.swarmimport;

import dev.skep.api.engine.VolumeOptions;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.wire.json.Tree;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Translates the placement constraints of a Swarm service so that they work in a new cluster on the
 * same hosts. Node IDs must be replaced because they change in the new cluster. The host that holds
 * a service's volume is inferred from the service's running task.
 */
record PlacementReader(SwarmSnapshot swarm, ImportReport report) {
  private static final Pattern CONSTRAINT = Pattern.compile("\\s*(\\S+?)\\s*(==|!=)\\s*(.*?)\\s*");
  private static final String LABEL_PREFIX = "node.labels.";

  /** Returns the placement constraints for the new cluster. */
  List<String> constraints(ServiceSpec spec) {
    List<String> constraints = new ArrayList<>();
    for (String constraint : spec.task().placement().constraints()) {
      translate(spec.name(), constraint).ifPresent(constraints::add);
    }
    if (hasOneReplica(spec)
        && spec.task().container().mounts().stream().anyMatch(PlacementReader::isHostLocalVolume)
        && constraints.stream().noneMatch(this::selectsOneNode)) {
      swarm.nodeOf(spec.name()).ifPresent(node -> pinToNode(spec.name(), node, constraints));
    }
    return constraints;
  }

  private Optional<String> translate(String service, String constraint) {
    Matcher parts = CONSTRAINT.matcher(constraint);
    if (!parts.matches() || !parts.group(1).equals("node.id")) {
      return Optional.of(constraint);
    }
    Optional<String> hostname = swarm.node(parts.group(3)).flatMap(this::uniqueHostname);
    if (hostname.isEmpty()) {
      report.notImported(
          "service " + service,
          "`"
              + constraint
              + "` refers to a node that does not exist or whose hostname is not unique: add a"
              + " label to the node and use it in a constraint");
    }
    return hostname.map(name -> "node.hostname" + parts.group(2) + name);
  }

  private void pinToNode(String service, Tree node, List<String> constraints) {
    String host = SwarmSnapshot.hostname(node);
    if (uniqueHostname(node).isEmpty()) {
      report.notImported(
          "service " + service,
          "its volume is on one of several nodes named "
              + host
              + ": add a label to that node and use it in a constraint");
      return;
    }
    constraints.add("node.hostname==" + host);
    report.manualStep(
        "Services pinned to the host that holds their volume", service + " is pinned to " + host);
  }

  private Optional<String> uniqueHostname(Tree node) {
    String name = SwarmSnapshot.hostname(node);
    long matchingNodes =
        swarm.nodes().stream().filter(it -> SwarmSnapshot.hostname(it).equals(name)).count();
    return matchingNodes == 1 ? Optional.of(name) : Optional.empty();
  }

  private static boolean hasOneReplica(ServiceSpec spec) {
    return spec.mode() instanceof ServiceSpec.Mode.Replicated mode && mode.replicas() == 1;
  }

  private static boolean isHostLocalVolume(Mount mount) {
    return mount.type() == Mount.Type.VOLUME
        && !mount.source().isEmpty()
        && VolumeOptions.storesDataOnNode(mount.volumeDriver(), mount.volumeOptions());
  }

  /**
   * Returns whether exactly one node satisfies a constraint, both in the swarm and in the new
   * cluster.
   */
  private boolean selectsOneNode(String constraint) {
    Matcher parts = CONSTRAINT.matcher(constraint);
    if (!parts.matches() || !parts.group(2).equals("==")) {
      return false;
    }
    String key = parts.group(1);
    return key.equals("node.hostname")
        || key.startsWith(LABEL_PREFIX)
            && swarm.nodes().stream()
                    .map(node ->
                        node.at("Spec").at("Labels").at(key.substring(LABEL_PREFIX.length())))
                    .filter(label -> label.text().equals(parts.group(3)))
                    .count()
                == 1;
  }
}
