package dev.skep.controllers.rollingupdate;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.model.UpdateStatus.ImagePull;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.agent.SessionMessage.PullResult;
import dev.skep.controllers.Observations;
import dev.skep.controllers.placement.PlacementCheck;
import dev.skep.controllers.placement.ReplacementNodes;
import dev.skep.controllers.slots.Slot;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The progress of the image pull that precedes an update. The request is stored in the update
 * status. The results are only observed, and the nodes report them again to a new leader.
 *
 * @param request the request, which includes every node that has been needed so far
 * @param needed the number of nodes that the update currently needs; nodes that are down or no
 *     longer suitable do not count
 * @param pending the needed nodes that have not reported a result
 * @param failures the needed nodes that neither have the image nor can pull it
 */
record PullPhase(ImagePull request, int needed, List<Node> pending, List<Failure> failures) {
  /** Maximum number of nodes listed in one message. Additional nodes are only counted. */
  private static final int MAX_LISTED_NODES = 5;

  /** A node that cannot get the image, and the error that it reported. */
  record Failure(Node node, String error) {}

  /** Returns the pull that an update must wait for, or empty if it does not have to wait. */
  static Optional<PullPhase> of(
      Rollout rollout, RollingUpdateController.View view, PlacementCheck placement, Instant now) {
    UpdateStatus status = rollout.status();
    Optional<ImagePull> stored = Optional.ofNullable(status.pull());
    if (status.isRollback() || stored.filter(ImagePull::finished).isPresent()) {
      return Optional.empty();
    }
    List<Slot> outdated = rollout.outdated();
    if (stored.isEmpty() && !runsOtherImage(outdated, view)) {
      return Optional.empty();
    }
    List<Task> replaced = outdated.stream().map(PullPhase::representative).toList();
    List<Node> nodes =
        ReplacementNodes.of(view.state(), placement, replaced, rollout.policy()).stream()
            .filter(node -> node.description().pullsBeforeUpdates())
            .toList();
    Id id = Id.derive(status.revision(), "pull", view.slots().revision());
    ImagePull request = stored.orElseGet(() -> new ImagePull(id, now, List.of(), false));
    return nodes.isEmpty()
        ? Optional.empty()
        : Optional.of(of(request, nodes, view.observations()));
  }

  private static PullPhase of(ImagePull request, List<Node> nodes, Observations observations) {
    List<Node> pending = new ArrayList<>();
    List<Failure> failures = new ArrayList<>();
    for (Node node : nodes) {
      Optional<PullResult> result = observations.pullResult(node.id(), request.id());
      if (result.isEmpty()) {
        pending.add(node);
      } else if (!result.get().error().isEmpty()) {
        failures.add(new Failure(node, result.get().error()));
      }
    }
    List<Id> requested =
        Stream.concat(request.nodes().stream(), nodes.stream().map(Node::id)).distinct().toList();
    return new PullPhase(request.withNodes(requested), nodes.size(), pending, failures);
  }

  /** Returns whether the update would replace a running or restarting task of another image. */
  private static boolean runsOtherImage(List<Slot> outdated, RollingUpdateController.View view) {
    ClusterState state = view.state();
    String image = view.slots().spec().task().container().image();
    return outdated.stream()
        .flatMap(Slot::provenRevisions)
        .flatMap(revision -> state.serviceRevision(revision).stream())
        .anyMatch(revision -> !revision.spec().task().container().image().equals(image));
  }

  private static Task representative(Slot slot) {
    return slot.current().orElseThrow().task();
  }

  /** Returns whether the share of the nodes that failed is greater than the given ratio. */
  boolean exceeds(double maxFailureRatio) {
    return failures.size() > maxFailureRatio * needed;
  }

  /** Returns the time after which the update continues without the pending nodes. */
  Instant deadline() {
    return request.startedAt().plus(ImagePull.TIMEOUT);
  }

  /** Returns the finished request. It omits the nodes that failed, so that none is preferred. */
  ImagePull finish() {
    List<Id> nodes = new ArrayList<>(request.nodes());
    failures.forEach(failure -> nodes.remove(failure.node().id()));
    return request.withNodes(nodes).withFinished(true);
  }

  /** Returns the reason for the first failure. There must be one. */
  Reason firstFailure() {
    Failure first = failures.getFirst();
    return ReasonCode.IMAGE_PULL_FAILED.of(first.node().meta().name(), first.error());
  }

  /** Lists the pending nodes, as in {@code nodes a, b}. There must be at least one. */
  String describePending() {
    int omitted = pending.size() - MAX_LISTED_NODES;
    return pending.stream()
        .limit(MAX_LISTED_NODES)
        .map(node -> node.meta().name())
        .collect(
            Collectors.joining(
                ", ",
                pending.size() == 1 ? "node " : "nodes ",
                omitted > 0 ? " and " + omitted + " more" : ""));
  }
}
