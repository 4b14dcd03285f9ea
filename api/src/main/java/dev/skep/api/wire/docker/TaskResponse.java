package dev.skep.api.wire.docker;

import dev.skep.api.model.Network;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Mapping;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.NetworkView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Builds the response of the Docker API's {@code tasks/ID} endpoint. */
public final class TaskResponse {
  private TaskResponse() {}

  /**
   * Returns the response body for a task.
   *
   * @param jobIteration the iteration of the job that the task belongs to, or empty if its service
   *     is not a job
   * @param redaction hides the values that the client may not see
   * @param networks returns the view of a network that the task is attached to
   */
  public static Mapping of(
      ClusterState state,
      Task task,
      OptionalLong jobIteration,
      UnaryOperator<ServiceSpec> redaction,
      Function<Network, NetworkView> networks) {
    Optional<ServiceSpec> spec =
        state.serviceRevision(task.revision()).map(ServiceRevision::spec).map(redaction);
    JsonObjectBuilder json =
        ObjectResponse.of(
                task.id().toString(),
                task.meta().version(),
                task.meta().createdAt(),
                task.meta().updatedAt())
            .put("Labels", Tree.ofSortedStringMap(task.meta().labels()))
            .put(
                "Spec",
                spec.map(value -> taskSpec(state, value)).orElseGet(TaskResponse::emptyObject))
            .put("ServiceID", Tree.of(task.service().toString()))
            .putIfNotEmpty("Slot", Tree.of(task.slot()))
            .putIfNotEmpty("NodeID", Tree.of(task.node() == null ? "" : task.node().toString()))
            .put("Status", status(task.status(), state.waitMessage(task.id())))
            .put("DesiredState", Tree.of(task.desired().wireName()))
            .putIfNotEmpty(
                "NetworksAttachments",
                spec.map(value -> attachments(state, task, value, networks))
                    .orElse(Tree.of(List.of())));
    spec.filter(_ -> task.node() != null)
        .map(TaskResponse::assignedAmounts)
        .ifPresent(amounts ->
            json.putIfNotEmpty(
                "GenericResources", NodeResponse.generic(amounts, task.namedResources())));
    jobIteration.ifPresent(
        number -> json.nested("JobIteration", true).putIfNotEmpty("Index", Tree.of(number)));
    return json.put("Volumes", Scalar.NULL_VALUE).build();
  }

  /** As in Swarm, a reservation of zero assigns nothing. */
  private static Map<String, Long> assignedAmounts(ServiceSpec spec) {
    Map<String, Long> amounts = new HashMap<>(spec.task().resources().reservations().generic());
    amounts.values().removeIf(amount -> amount == 0);
    return amounts;
  }

  private static Mapping emptyObject() {
    return new JsonObjectBuilder().build();
  }

  private static Mapping taskSpec(ClusterState state, ServiceSpec spec) {
    FieldWriter writer = new FieldWriter();
    TaskCodec.task(writer, ReferenceResolver.toSwarm(state, spec.task()));
    // Swarm includes the runtime only in service responses.
    return writer.build().without("Runtime");
  }

  /**
   * Builds the task status. A failing readiness check or the wait reason goes in the error field,
   * where Swarm reports "no suitable node".
   */
  private static Mapping status(Task.Status status, String waitReason) {
    String problem = status.failsReadiness() ? status.message() : waitReason;
    JsonObjectBuilder json =
        new JsonObjectBuilder()
            .put("Timestamp", Tree.of(status.at().toString()))
            .put("State", Tree.of(status.state().wireName()))
            .putIfNotEmpty("Message", Tree.of(status.message()))
            .putIfNotEmpty("Err", Tree.of(status.error().isEmpty() ? problem : status.error()));
    Task.ContainerStatus container = status.container();
    if (container != null) {
      json.put("ContainerStatus.ContainerID", Tree.of(container.id().toString()))
          .put("ContainerStatus.PID", Tree.of(container.pid()))
          .put("ContainerStatus.ExitCode", Tree.of(container.exitCode()));
    }
    json.nested("PortStatus", true)
        .putIfNotEmpty("Ports", Tree.of(status.ports().stream().map(TaskResponse::port).toList()));
    return json.build();
  }

  private static Mapping port(Task.HostPort port) {
    return new JsonObjectBuilder()
        .put("Protocol", Tree.of(port.protocol().wireName()))
        .put("TargetPort", Tree.of(port.target()))
        .put("PublishedPort", Tree.of(port.published()))
        .put("PublishMode", Tree.of("host"))
        .build();
  }

  private static Tree attachments(
      ClusterState state, Task task, ServiceSpec spec, Function<Network, NetworkView> networks) {
    List<String> names = spec.addressedNetworks();
    List<Mapping> attachments = new ArrayList<>();
    for (int i = 0; i < Math.min(names.size(), task.addresses().size()); i++) {
      Ipv4 address = task.addresses().get(i);
      state
          .networkByName(names.get(i))
          .map(network -> attachment(network, networks.apply(network), address))
          .ifPresent(attachments::add);
    }
    return Tree.of(attachments);
  }

  private static Mapping attachment(Network network, NetworkView view, Ipv4 address) {
    String suffix =
        network.cidrs().stream()
            .filter(block -> block.contains(address))
            .findFirst()
            .map(block -> "/" + block.prefix())
            .orElse("");
    return new JsonObjectBuilder()
        .put("Network", NetworkResponse.forAttachment(view))
        .put("Addresses", Tree.of(List.of(Tree.of(address + suffix))))
        .build();
  }
}
