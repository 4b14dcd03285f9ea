package dev.skep.server.ops.view;

import dev.skep.api.model.FloatingAddressStatus;
import dev.skep.api.model.FloatingAddressStatus.HookState;
import dev.skep.api.model.FloatingAddressStatus.Readiness;
import dev.skep.api.model.Node;
import dev.skep.api.model.Reason;
import dev.skep.api.state.AddressReports;
import dev.skep.api.state.AddressReports.Report;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.rest.NodeView.Address;
import dev.skep.controllers.placement.AddressCandidates;
import dev.skep.controllers.placement.AddressHandover;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Describes a node's part in each floating address. */
final class NodeAddressViews {
  private NodeAddressViews() {}

  static List<Address> of(ClusterState state, Node node) {
    return state
        .floatingAddresses()
        .map(it -> describe(AddressHandover.of(state, it), node))
        .toList();
  }

  private static Address describe(AddressHandover handover, Node node) {
    AddressReports reports = handover.reports();
    AddressCandidates candidates = handover.candidates();
    String name = reports.address().meta().name();
    boolean serving = AddressHandover.receivesClients(reports.address(), node);
    Optional<FloatingAddressStatus> status = reports.from(node.id()).map(Report::status);
    if (candidates.isLeaving(node)) {
      if (serving) {
        return describeMove(name, handover.successor());
      }
    } else if (node.availability() == Node.Availability.ACTIVE
        && status.filter(it -> it.readiness() == Readiness.READY).isEmpty()
        && !candidates.isUnsuitable(node)
        && candidates.nodes().contains(node)) {
      return new Address(
          name,
          Address.UNREADY,
          status
              .map(FloatingAddressStatus::problem)
              .map(Reason::message)
              .orElse("the node has not reported that it is ready"));
    }
    return new Address(
        name,
        serving ? Address.SERVING : Address.IDLE,
        "held by " + reports.holder().map(it -> it.node().meta().name()).orElse("no node"));
  }

  private static Address describeMove(String name, Optional<Report> next) {
    if (next.isEmpty()) {
      return new Address(name, Address.STRANDED, "no other node is ready to take it");
    }
    FloatingAddressStatus status = next.get().status();
    if (!status.holding()) {
      return status.readiness() == Readiness.READY
          ? new Address(name, Address.MOVING, "waiting for another node to take it")
          : new Address(
              name,
              Address.BLOCKED,
              "waiting for " + next.get().node().meta().name() + " to become ready");
    }
    String moving = "moving to " + next.get().node().meta().name();
    @Nullable Reason failure = status.hookFailure();
    return failure != null
        ? new Address(name, Address.BLOCKED, moving + ", where " + failure.message())
        : new Address(
            name,
            Address.MOVING,
            moving + (status.hook() == HookState.PENDING ? ", which runs the onMove hook" : ""));
  }
}
