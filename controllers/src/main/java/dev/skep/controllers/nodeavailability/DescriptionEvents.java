package dev.skep.controllers.nodeavailability;

import dev.skep.api.model.DiskPressure;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.state.Mutation;
import dev.skep.controllers.Controller;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Derives events from the problems that appear in or disappear from a node's description. */
final class DescriptionEvents {
  /** A large range of unavailable ports must not displace the other events. */
  private static final int MAX_PORT_EVENTS = 10;

  private DescriptionEvents() {}

  /**
   * Returns the events for the port conflicts, network conditions, disk pressure, and feature level
   * that differ between the node's stored description and the reported one.
   */
  static List<Mutation> of(Controller<?, ?> source, Node node, Node.Description reported) {
    Node.Description stored = node.description();
    List<Mutation> events = new ArrayList<>();
    Set<Node.Port> known = new HashSet<>(stored.conflictingPorts());
    for (Node.Port port : reported.conflictingPorts()) {
      if (!known.contains(port)
          && !reported.reachedOpenFileLimit()
          && events.size() < MAX_PORT_EVENTS) {
        String message = "another process on this node is using published port " + port;
        events.add(source.event(node, EventReason.PORT_CONFLICT, message));
      }
    }
    List<Condition> before = stored.networkConditions();
    List<Condition> after = reported.networkConditions();
    for (Condition resolved : Condition.resolved(before, after)) {
      events.add(
          source.event(
              node, EventReason.NETWORK_PROBLEM_RESOLVED, "resolved: " + resolved.message()));
    }
    for (Condition added : Condition.added(before, after)) {
      events.add(source.event(node, EventReason.NETWORK_PROBLEM, added.message()));
    }
    @Nullable DiskPressure pressure = reported.diskPressure();
    if (!Objects.equals(pressure, stored.diskPressure())) {
      events.add(
          pressure == null
              ? source.event(
                  node,
                  EventReason.DISK_PRESSURE_RESOLVED,
                  "all disks have enough free space again")
              : source.event(
                  node, EventReason.DISK_PRESSURE, pressure.message(node.meta().name())));
    }
    if (stored.featureLevel() != 0 && stored.featureLevel() != reported.featureLevel()) {
      String message =
          "now runs skep %s, which supports feature level %s"
              .formatted(reported.skepVersion(), reported.featureLevel());
      events.add(source.event(node, EventReason.NODE_LEVEL_CHANGED, message));
    }
    return events;
  }
}
