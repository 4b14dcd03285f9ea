package dev.skep.agent;

import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.ContainerSpecBuilder;
import dev.skep.api.model.EngineOptions;
import dev.skep.api.model.IsolationPolicy;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.value.Cidr;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.AssignedTask.NetworkAddress;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.SessionMessage.Assignments;
import dev.skep.api.wire.agent.SessionMessage.Payload;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Factory methods for the tasks and assignments used in tests. */
public final class Tasks {
  public static final Id NODE = new Id(7, 7);
  public static final Node.Description HOST =
      Node.Description.unknown("host1")
          .withOs("linux")
          .withArchitecture("x86_64")
          .withRuntime("simulated");
  private static final Id SERVICE = new Id(1, 1);

  private Tasks() {}

  /** Returns a task of the service {@code web} whose desired state is running. */
  public static AssignedTask task(int number) {
    return task(number, container -> container);
  }

  /** Sets an image that is pulled only if it is missing, like one that has a digest. */
  public static ContainerSpecBuilder withFixedImage(ContainerSpecBuilder container, String image) {
    return container
        .image(image)
        .engine(EngineOptions.none().withPull(EngineOptions.PullPolicy.MISSING));
  }

  /** Returns a task with a customized container spec. */
  public static AssignedTask task(int number, UnaryOperator<ContainerSpecBuilder> container) {
    return task(number, container, List.of(), List.of(), TaskSpec.Resources.none());
  }

  /**
   * Returns a task with a customized container spec and the given networks, ports and resources.
   */
  public static AssignedTask task(
      int number,
      UnaryOperator<ContainerSpecBuilder> container,
      List<TaskSpec.NetworkAttachment> networks,
      List<PublishedPort> hostPorts,
      TaskSpec.Resources resources) {
    TaskSpec spec =
        new TaskSpec(
            container.apply(ContainerSpec.of("busybox:1")).build(),
            resources,
            TaskSpec.RestartPolicy.defaults(),
            TaskSpec.Placement.unconstrained(),
            networks,
            0,
            IsolationPolicy.keep());
    return new AssignedTask(
        new Id(100, number),
        SERVICE,
        "web",
        Map.of("tier", "front"),
        number,
        NODE,
        TaskState.RUNNING,
        spec,
        hostPorts,
        List.of(),
        List.of(),
        false,
        false,
        false);
  }

  /** Returns an overlay network with the subnet {@code 10.77.<number>.0/24}. */
  public static Overlay overlay(int number, String name) {
    Network.Subnet subnet = Network.Subnet.of(Cidr.parse("10.77." + number + ".0/24"));
    return new Overlay(
        new Id(3, number),
        name,
        4096 + number,
        List.of(subnet),
        subnet.gateway().plus(1),
        false,
        null,
        0,
        List.of(),
        List.of(),
        false,
        List.of());
  }

  /** Returns a copy of the network that is internal and has an MTU of 1400. */
  public static Overlay internal(Overlay overlay) {
    return new Overlay(
        overlay.id(),
        overlay.name(),
        overlay.vni(),
        overlay.subnets(),
        overlay.loadBalancer(),
        true,
        overlay.standaloneBlock(),
        1400,
        overlay.endpoints(),
        overlay.services(),
        false,
        List.of());
  }

  /** Returns a copy of the network with an address block for standalone containers. */
  public static Overlay attachable(Overlay overlay, String standaloneBlock) {
    return new Overlay(
        overlay.id(),
        overlay.name(),
        overlay.vni(),
        overlay.subnets(),
        overlay.loadBalancer(),
        overlay.internal(),
        Cidr.parse(standaloneBlock),
        overlay.mtu(),
        overlay.endpoints(),
        overlay.services(),
        false,
        List.of());
  }

  /**
   * Returns a task attached to the given networks. On each network, the last octet of its address
   * is 100 plus the task number.
   */
  public static AssignedTask onNetwork(int number, Overlay... networks) {
    return onNetwork(task(number), networks);
  }

  /** Returns a copy of the task that is attached to the networks. */
  public static AssignedTask onNetwork(AssignedTask task, Overlay... networks) {
    return task.withSpec(
            task.spec()
                .withNetworks(
                    Stream.of(networks)
                        .map(network -> new TaskSpec.NetworkAttachment(network.name(), List.of()))
                        .toList()))
        .withAddresses(
            Stream.of(networks)
                .map(network ->
                    new NetworkAddress(
                        network.id(),
                        network.name(),
                        network.subnets().getFirst().range().first().plus(100 + task.slot())))
                .toList());
  }

  /** Returns a reference to a secret or config. Its digest is derived from the name. */
  public static FileReference file(String name, String target, String uid, String gid, int mode) {
    return new FileReference(name, new Id(2, 2), "digest-" + name, target, uid, gid, mode, "");
  }

  /** Returns the data of the secret or config with the given name. */
  public static Payload payload(String name, String content) {
    return new Payload("digest-" + name, Bytes.utf8(content));
  }

  /** Returns a full assignment message with the given tasks. */
  public static Assignments fullAssignment(AssignedTask... tasks) {
    return fullAssignment(List.of(), tasks);
  }

  /** Returns a full assignment message with the given payloads and tasks. */
  public static Assignments fullAssignment(List<Payload> payloads, AssignedTask... tasks) {
    return new Assignments(1, true, List.of(tasks), List.of(), payloads);
  }

  /** Returns an incremental assignment message with the given sequence number. */
  public static Assignments incrementalAssignment(long number, AssignedTask... tasks) {
    return new Assignments(number, false, List.of(tasks), List.of(), List.of());
  }
}
