package dev.skep.cli.text;

import dev.skep.api.wire.rest.HostView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.text.TextTable.Column;
import java.util.ArrayList;
import java.util.List;

/** Formats nodes for {@code node ls}. */
public final class NodeTable {
  private NodeTable() {}

  private static final List<Column<NodeView>> DEFAULT_COLUMNS =
      List.of(
          new Column<>("ID", node -> node.id() + (node.self() ? " *" : "  ")),
          new Column<>("HOSTNAME", NodeView::hostname),
          new Column<>("STATUS", node -> DockerFormat.capitalize(node.state())),
          new Column<>("AVAILABILITY", node -> DockerFormat.capitalize(node.availability())),
          new Column<>("MANAGER STATUS", NodeTable::managerStatus),
          new Column<>("ENGINE VERSION", node -> engine(node.host())),
          new Column<>("SKEP VERSION", node -> node.host().skepVersion()),
          new Column<>("HEALTH", node -> HealthFormatter.summary(node.health())));
  private static final List<Column<NodeView>> WIDE_COLUMNS =
      List.of(
          new Column<>("TASKS", node -> String.valueOf(node.tasks())),
          new Column<>("ADDRESS", NodeView::address),
          new Column<>("LABELS", node -> ObjectTables.labels(node.labels())));

  /**
   * Builds the table, sorted by hostname. The node that served the request is marked with an
   * asterisk. The message and alarm columns are added if any node has a message, a condition or an
   * alarm.
   */
  public static TextTable of(List<NodeView> nodes, boolean wide) {
    List<Column<NodeView>> columns = new ArrayList<>(DEFAULT_COLUMNS);
    if (nodes.stream().anyMatch(node -> !node.dedicated().isEmpty())) {
      columns.add(new Column<>("DEDICATED", NodeView::dedicated));
    }
    if (wide) {
      columns.addAll(WIDE_COLUMNS);
    }
    if (wide || nodes.stream().anyMatch(node -> !node.messageWithConditions().isEmpty())) {
      columns.add(new Column<>("MESSAGE", NodeView::messageWithConditions));
    }
    if (nodes.stream().anyMatch(node -> !alarm(node).isEmpty())) {
      columns.add(new Column<>("ALARM", NodeTable::alarm));
    }
    return TextTable.of(columns, sorted(nodes));
  }

  /** Sorts nodes by hostname. */
  public static List<NodeView> sorted(List<NodeView> nodes) {
    // The lambdas of Comparator.comparing are serializable, so the class cache cannot hold them.
    return nodes.stream()
        .sorted((left, right) -> {
          int order = NaturalOrder.ORDER.compare(left.hostname(), right.hostname());
          return order != 0 ? order : left.id().compareTo(right.id());
        })
        .toList();
  }

  /**
   * Returns {@code Leader}, {@code Reachable}, {@code Unreachable} or {@code Unknown} for a
   * manager, and an empty string for a worker.
   */
  static String managerStatus(NodeView node) {
    NodeView.ManagerStatus manager = node.manager();
    if (manager == null) {
      return "";
    }
    return manager.leader() ? "Leader" : DockerFormat.capitalize(manager.reachability());
  }

  /** Returns a manager's alarm, or an empty string for a healthy manager or a worker. */
  static String alarm(NodeView node) {
    NodeView.ManagerStatus manager = node.manager();
    return manager == null ? "" : manager.alarm();
  }

  /**
   * Returns the engine version. A simulated runtime is labeled as such, so that it is not mistaken
   * for a real engine.
   */
  static String engine(HostView host) {
    return host.runtime().equals(HostView.SIMULATED) ? HostView.SIMULATED : host.engineVersion();
  }
}
