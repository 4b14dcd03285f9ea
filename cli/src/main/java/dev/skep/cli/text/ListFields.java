package dev.skep.cli.text;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.NetworkView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.PayloadView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.StackView;
import dev.skep.api.wire.rest.TaskView;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * Provides the fields that {@code --format} templates can use in lists: the table columns under
 * Docker's names, and a few additional fields.
 */
public final class ListFields {
  private ListFields() {}

  /** Returns the template fields of a node. */
  public static Tree of(NodeView node) {
    return new JsonObjectBuilder()
        .put("ID", Tree.of(node.id()))
        .put("Self", Tree.of(node.self()))
        .put("Hostname", Tree.of(node.hostname()))
        .put("Status", Tree.of(DockerFormat.capitalize(node.state())))
        .put("Availability", Tree.of(DockerFormat.capitalize(node.availability())))
        .put("ManagerStatus", Tree.of(NodeTable.managerStatus(node)))
        .put("EngineVersion", Tree.of(NodeTable.engine(node.host())))
        .put("Alarm", Tree.of(NodeTable.alarm(node)))
        .put("Address", Tree.of(node.address()))
        .put("Message", Tree.of(node.message()))
        .put("Labels", Tree.of(ObjectTables.labels(node.labels())))
        .put("Health", Tree.of(node.health().state()))
        .put("Reason", Tree.of(node.health().reason()))
        .build();
  }

  /** Returns the template fields of a service. */
  public static Tree of(ServiceView service) {
    return new JsonObjectBuilder()
        .put("ID", Tree.of(DockerFormat.id(service.id(), false)))
        .put("Name", Tree.of(service.name()))
        .put("Mode", Tree.of(service.mode().replace('-', ' ')))
        .put("Replicas", Tree.of(ServiceTable.replicas(service)))
        .put("Image", Tree.of(DockerFormat.image(service.image(), false)))
        .put("Ports", Tree.of(PortsFormatter.formatServicePorts(service.ports())))
        .put("WaitingOn", Tree.of(service.waitingOn()))
        .put("Health", Tree.of(service.health().state()))
        .put("Reason", Tree.of(service.health().reason()))
        .build();
  }

  /**
   * Returns the template fields of a task.
   *
   * @param noTrunc whether IDs, images and errors are left untruncated
   */
  public static Tree of(TaskView task, Instant now, boolean noTrunc) {
    return new JsonObjectBuilder()
        .put("ID", Tree.of(DockerFormat.id(task.id(), noTrunc)))
        .put("Name", Tree.of(task.name()))
        .put("Image", Tree.of(DockerFormat.image(task.image(), noTrunc)))
        .put("Node", Tree.of(task.node()))
        .put("DesiredState", Tree.of(DockerFormat.capitalize(task.desired())))
        .put("CurrentState", Tree.of(TaskTable.currentState(task, now)))
        .put("Error", Tree.of(TaskTable.reason(task, now, noTrunc)))
        .put("Ports", Tree.of(PortsFormatter.formatTaskPorts(task.ports())))
        .build();
  }

  /** Returns the template fields of a stack. */
  public static Tree of(StackView stack) {
    return new JsonObjectBuilder()
        .put("Name", Tree.of(stack.name()))
        .put("Services", Tree.of(String.valueOf(stack.services())))
        .put("Health", Tree.of(stack.health().state()))
        .put("Reason", Tree.of(stack.health().reason()))
        .put("ExpiresAt", Tree.of(Objects.toString(stack.expiresAt(), "")))
        .build();
  }

  /**
   * Returns the template fields of a network.
   *
   * @param noTrunc whether the ID is left untruncated
   */
  public static Tree of(NetworkView network, boolean noTrunc) {
    return withLabels(network.labels())
        .put("ID", Tree.of(DockerFormat.id(network.id(), noTrunc)))
        .put("Name", Tree.of(network.name()))
        .put("Driver", Tree.of(network.driver()))
        .put("Scope", Tree.of("swarm"))
        .put("IPv6", Tree.of(String.valueOf(network.ipv6())))
        .put("Internal", Tree.of(String.valueOf(network.internal())))
        .put("CreatedAt", Tree.of(network.createdAt().toString()))
        .build();
  }

  /** Returns the template fields of a secret or config. The driver is always empty. */
  public static Tree of(PayloadView payload, Instant now) {
    return withLabels(payload.labels())
        .put("ID", Tree.of(payload.id()))
        .put("Name", Tree.of(payload.name()))
        .put("Driver", Tree.of(""))
        .put("Services", Tree.of(String.join(", ", payload.services())))
        .put("OutdatedServices", Tree.of(String.join(", ", payload.outdatedServices())))
        .put(
            "CreatedAt",
            Tree.of(DockerFormat.capitalize(HumanDuration.since(payload.createdAt(), now))))
        .put(
            "UpdatedAt",
            Tree.of(DockerFormat.capitalize(HumanDuration.since(payload.updatedAt(), now))))
        .build();
  }

  /** Adds the labels both as a single string and by name, for {@code {{.Label "tier"}}}. */
  private static JsonObjectBuilder withLabels(Map<String, String> labels) {

    return new JsonObjectBuilder()
        .put("Labels", Tree.of(ObjectTables.labels(labels)))
        .putHidden("Label", Tree.ofSortedStringMap(labels));
  }

  /** Builds a table with the given fields as its columns. */
  public static TextTable table(String kind, List<String> columns, List<Tree> objects) {
    TextTable table = TextTable.of(columns.stream().map(column -> title(kind, column)).toList());
    objects.forEach(
        object -> table.addRow(columns.stream().map(column -> object.at(column).text()).toList()));
    return table;
  }

  /**
   * Returns the column heading for a field, for example {@code CURRENT STATE} for {@code
   * CurrentState}.
   */
  public static String title(String kind, String field) {
    return switch (field) {
      case "ID" -> kind.equals("network") ? "NETWORK ID" : field;
      case "CreatedAt" -> "CREATED";
      case "UpdatedAt" -> "UPDATED";
      default -> field.replaceAll("(?<=[a-z])(?=[A-Z])", " ").toUpperCase(Locale.ROOT);
    };
  }
}
