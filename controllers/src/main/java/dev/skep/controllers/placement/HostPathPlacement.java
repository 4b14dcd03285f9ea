package dev.skep.controllers.placement;

import dev.skep.api.Id;
import dev.skep.api.model.HostPathInventory.Content;
import dev.skep.api.model.HostPathInventory.Finding;
import dev.skep.api.model.HostPathUse;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.HostPathFindings;
import dev.skep.api.state.HostPathHistory;
import dev.skep.api.state.HostPathPins;
import dev.skep.api.volume.HostPaths;
import dev.skep.controllers.placement.VolumeRequirement.AnyNode;
import dev.skep.controllers.placement.VolumeRequirement.Blocked;
import dev.skep.controllers.placement.VolumeRequirement.OnNode;
import dev.skep.controllers.placement.VolumeRequirement.WithFiles;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Determines where the writable bind mounts of a single replica allow it to run. The task returns
 * to the node on which its service last used a path, and the first task goes where the files are.
 * An instance is bound to one cluster state and remembers the assignments of one scheduling pass.
 */
final class HostPathPlacement {
  private final ClusterState state;
  private final Set<Writer> assignedInPass = new HashSet<>();

  private record Writer(Id service, String path, Id node) {}

  HostPathPlacement(ClusterState state) {
    this.state = state;
  }

  /** Narrows the requirement of a task's volumes to the nodes that have its host paths. */
  VolumeRequirement narrow(VolumeRequirement volumes, Id service, ServiceSpec spec) {
    List<String> written = HostPathHistory.writtenPaths(spec);
    if (written.isEmpty() || state.spec(service).filter(HostPathPins::appliesTo).isEmpty()) {
      return volumes;
    }
    List<String> kept = HostPathPins.keptPaths(state, service, spec);
    List<HostPathUse> pins = HostPathPins.of(state, service, spec);
    if (volumes instanceof OnNode bound && pins.stream().anyMatch(it -> failedOver(bound, it))) {
      return volumes;
    }
    Narrowing narrowing = new Narrowing(service, spec, volumes);
    pins.forEach(narrowing::pin);
    for (String path : written) {
      if (!kept.contains(path)) {
        narrowing.requireNetworkMount(path);
      } else if (pins.stream().noneMatch(pin -> pin.path().equals(path))) {
        narrowing.locate(path);
      }
    }
    return narrowing.requirement;
  }

  /** The user who forces a failover accepts the files that the standby's node has. */
  private boolean failedOver(OnNode bound, HostPathUse pin) {
    return !bound.node().id().equals(pin.node())
        && bound.volumes().stream()
            .flatMap(name -> state.volumeByName(name).stream())
            .anyMatch(it -> it.promotedRound() != null && it.generation() > pin.since());
  }

  /** The requirement of one task, to which one path after the other is added. */
  private final class Narrowing {
    private final Id service;
    private final ServiceSpec spec;
    private VolumeRequirement requirement;

    Narrowing(Id service, ServiceSpec spec, VolumeRequirement requirement) {
      this.service = service;
      this.spec = spec;
      this.requirement = requirement;
    }

    void pin(HostPathUse pin) {
      UnaryOperator<Reason> explain =
          cause -> HostPaths.unavailable(state, service, spec, pin, cause);
      state
          .node(pin.node())
          .ifPresentOrElse(
              node -> restrict(pin.path(), List.of(node), explain),
              () -> block(explain.apply(ReasonCode.NODE_REMOVED.of(""))));
    }

    /** On a node that has not mounted the file system, the path is a local directory. */
    void requireNetworkMount(String path) {
      List<Node> mounted =
          eligibleNodes().filter(it -> HostPathFindings.on(it, path) == Content.NETWORK).toList();
      if (!mounted.isEmpty() && !HostPathPins.isDeclared(state, service, spec, path)) {
        restrictToHolders(path, mounted);
      }
    }

    /** Finds the files of a path that the service has not used yet. */
    void locate(String path) {
      Optional<Node> silent =
          eligibleNodes()
              .filter(node -> !node.isDown() && HostPathFindings.find(node, path).isEmpty())
              .findFirst()
              .filter(_ -> HostPathFindings.requestedPaths(state).contains(path));
      if (silent.isPresent()) {
        block(ReasonCode.HOST_PATH_NOT_INSPECTED.of(path, silent.get().meta().name()));
        return;
      }
      // An earlier deployment may have written its first file after the node's last report.
      Set<Id> used = lastUsedBy(state.services().filter(Service::isRemoving), List.of(path));
      List<Node> holders =
          eligibleNodes().filter(node -> used.contains(node.id()) || hasFiles(node, path)).toList();
      if (holders.isEmpty()) {
        avoidMissing(path);
        return;
      }
      restrictToHolders(path, holders);
      if (requirement instanceof WithFiles files && !haveSameFiles(files.nodes(), path)) {
        block(
            ReasonCode.HOST_PATH_AMBIGUOUS.of(
                path, VolumeWaitReasons.hostnames(files.nodes()), spec.name()));
      }
    }

    /** The engine rejects a bind mount whose source does not exist. */
    private void avoidMissing(String path) {
      List<Node> prepared =
          eligibleNodes().filter(it -> HostPathFindings.on(it, path) == Content.EMPTY).toList();
      if (requirement instanceof AnyNode
          && prepared.stream().anyMatch(Node::acceptsTasks)
          && eligibleNodes().anyMatch(it -> HostPathFindings.on(it, path) == Content.MISSING)) {
        restrictToHolders(path, prepared);
      }
    }

    private void restrictToHolders(String path, List<Node> holders) {
      Node first = holders.getFirst();
      HostPathUse files = new HostPathUse(path, first.id(), first.meta().name(), 0, 0, false);
      restrict(path, holders, cause -> HostPaths.unavailable(state, service, spec, files, cause));
    }

    private void restrict(String path, List<Node> nodes, UnaryOperator<Reason> explain) {
      switch (requirement) {
        case Blocked _ -> {}
        case AnyNode any -> requirement = new WithFiles(any.volumes(), nodes, explain);
        case OnNode bound -> {
          if (!nodes.contains(bound.node())) {
            block(elsewhere(path, nodes, List.of(bound.node())));
          }
        }
        case WithFiles files -> {
          List<Node> common = files.nodes().stream().filter(nodes::contains).toList();
          if (common.isEmpty()) {
            block(elsewhere(path, nodes, files.nodes()));
          } else if (common.size() < files.nodes().size()) {
            restrictAgain(files, path, common);
          }
        }
      }
    }

    /** The explanation names the first node, which may no longer be one of the choices. */
    private void restrictAgain(WithFiles files, String path, List<Node> nodes) {
      requirement = new AnyNode(files.volumes(), List.of());
      restrictToHolders(path, nodes);
    }

    private Reason elsewhere(String path, List<Node> holders, List<Node> others) {
      return ReasonCode.HOST_PATH_ELSEWHERE.of(
          path,
          VolumeWaitReasons.hostnames(holders),
          VolumeWaitReasons.hostnames(others),
          spec.name(),
          HostPaths.unpinningLabel(state, service, spec));
    }

    private void block(Reason reason) {
      if (!(requirement instanceof Blocked)) {
        requirement = new Blocked(reason);
      }
    }

    /** A node that is down or drained counts, because it may have the only files. */
    private Stream<Node> eligibleNodes() {
      return state.nodesById().stream().filter(NodeEligibility.of(spec)::matches);
    }
  }

  private static boolean hasFiles(Node node, String path) {
    Content content = HostPathFindings.on(node, path);
    return content == Content.FILES || content == Content.NETWORK;
  }

  private static boolean haveSameFiles(List<Node> nodes, String path) {
    Set<String> digests =
        nodes.stream()
            .map(node -> HostPathFindings.find(node, path).map(Finding::digest).orElse(""))
            .collect(Collectors.toSet());
    return nodes.size() == 1 || (digests.size() == 1 && !digests.contains(""));
  }

  private Set<Id> lastUsedBy(Stream<Service> services, List<String> paths) {
    return services
        .map(Service::id)
        .flatMap(service ->
            paths.stream()
                .flatMap(path ->
                    Stream.concat(
                        HostPathHistory.lastUse(state, service, path)
                            .map(HostPathUse::node)
                            .stream(),
                        assignedInPass.stream()
                            .filter(it -> it.service.equals(service) && it.path.equals(path))
                            .map(Writer::node))))
        .collect(Collectors.toSet());
  }

  /**
   * Returns those of the nodes on which the task's stack uses its kept paths, or else all of them.
   * The services of a stack must share the files, even if there are none yet.
   */
  List<CandidateNode> preferStack(Task task, ServiceSpec spec, List<CandidateNode> nodes) {
    List<String> paths = HostPathPins.keptPaths(state, task);
    String stack = Stack.nameIn(spec.labels());
    if (paths.isEmpty() || stack.isEmpty() || nodes.size() < 2) {
      return nodes;
    }
    Set<Id> used =
        lastUsedBy(
            state.activeServices().filter(it -> Stack.nameIn(it.meta().labels()).equals(stack)),
            paths);
    List<CandidateNode> preferred =
        nodes.stream().filter(it -> used.contains(it.node().id())).toList();
    return preferred.isEmpty() ? nodes : preferred;
  }

  /**
   * Returns why a task must not write to a kept path yet. Its predecessors are the other tasks of
   * its service, and those of services that are being removed. One that is slow to stop is awaited
   * without a time limit.
   */
  Optional<Reason> findPathInUse(Task task) {
    for (String path : HostPathPins.keptPaths(state, task)) {
      Stream<Id> running =
          Stream.concat(
                  Stream.of(task.service()),
                  state.services().filter(Service::isRemoving).map(Service::id))
              .flatMap(state::tasksOfService)
              .filter(other -> other.occupiesNode() && writtenPaths(other).contains(path))
              .map(Task::node);
      Stream<Id> assigned =
          assignedInPass.stream()
              .filter(it -> it.service.equals(task.service()) && it.path.equals(path))
              .map(Writer::node);
      Optional<Reason> reason =
          Stream.concat(running, assigned)
              .sorted()
              .flatMap(id -> state.node(id).stream())
              .filter(Node::acceptsTasks)
              .findFirst()
              .map(node -> ReasonCode.HOST_PATH_IN_USE.of(path, node.meta().name()));
      if (reason.isPresent()) {
        return reason;
      }
    }
    return Optional.empty();
  }

  /** Records that this pass assigned a task to a node. */
  void recordAssignment(Task task, Node node) {
    HostPathPins.keptPaths(state, task)
        .forEach(path -> assignedInPass.add(new Writer(task.service(), path, node.id())));
  }

  private List<String> writtenPaths(Task task) {
    return HostPathHistory.writtenPaths(
        state.serviceRevision(task.revision()).orElseThrow().spec());
  }
}
