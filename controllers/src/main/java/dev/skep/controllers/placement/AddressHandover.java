package dev.skep.controllers.placement;

import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Node;
import dev.skep.api.model.ProxyService;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Task;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.AddressReports.Report;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.TaskState;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Tracks the move of a floating address off a leaving node. The move is complete when another node
 * is the only holder and its hook has succeeded. Until then, clients can reach the leaving node.
 */
public record AddressHandover(AddressReports reports, AddressCandidates candidates) {
  /** Returns the handover of one address. */
  public static AddressHandover of(ClusterState state, FloatingAddress address) {
    return new AddressHandover(
        AddressReports.of(state, address), AddressCandidates.of(state, address));
  }

  /** Returns whether a node must keep serving, because an address is moving off it. */
  public static boolean isInProgress(ClusterState state, Node node) {
    return state
        .floatingAddresses()
        .filter(address -> receivesClients(address, node))
        .map(address -> of(state, address))
        .anyMatch(it -> it.candidates.isLeaving(node) && it.successor().isPresent());
  }

  /** Returns whether a task is the running proxy of a node that must keep serving. */
  public static boolean keepsRunning(ClusterState state, Task task, Node node) {
    return task.slotNode() != null
        && task.state() == TaskState.RUNNING
        && state
            .idByName(Kind.SERVICE, ProxyService.NAME)
            .filter(task.service()::equals)
            .isPresent()
        && isInProgress(state, node);
  }

  /**
   * Returns whether a node that is up holds an address, or its successor is not established yet.
   */
  public static boolean receivesClients(FloatingAddress address, Node node) {
    return !node.isDown()
        && (isLastHolder(address, node)
            || node.floatingAddress(address.id())
                .filter(FloatingAddressStatus::holding)
                .isPresent());
  }

  /** Returns whether the last complete move of an address led to a node. */
  public static boolean isLastHolder(FloatingAddress address, Node node) {
    return address.lastHolder() != null && address.lastHolder().node().equals(node.id());
  }

  /** Returns the nodes that are not leaving, and that hold the address or are ready to take it. */
  public Stream<Report> successors() {
    return reports.reports().stream()
        .filter(it -> it.status().holding() || it.status().readiness() == Readiness.READY)
        .filter(it -> !candidates.isLeaving(it.node()));
  }

  /**
   * Returns the node for which a leaving node waits. That can be one that is not ready yet, such as
   * the node that was drained before it. The leaving node's own readiness is irrelevant, because it
   * still serves clients after its hook has failed or while its daemon restarts.
   */
  public Optional<Report> successor() {
    return successors()
        .max(Comparator.comparing(it -> it.status().holding()))
        .or(() ->
            reports.reports().stream()
                .filter(it -> !candidates.isLeaving(it.node()) && isRecovering(it.status()))
                .findFirst());
  }

  private static boolean isRecovering(FloatingAddressStatus status) {
    return status.readiness() != Readiness.UNABLE
        || (status.problem() != null && status.problem().is(ReasonCode.ADDRESS_PROBING));
  }
}
