package dev.skep.agent;

import static dev.skep.agent.Tasks.fullAssignment;
import static dev.skep.agent.Tasks.onNetwork;
import static dev.skep.agent.Tasks.overlay;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.AssignmentCache.CachedState;
import dev.skep.agent.FaultyRuntime.Behavior;
import dev.skep.api.model.ContainerSpec.Dns;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NetworkEdit;
import dev.skep.api.wire.agent.NetworkStateLine;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the agent configures a node's networks and how tasks wait for them. */
class NetworksTest {
  private static final Map<String, Instant> IMAGES = Map.of("app:1", Instant.ofEpochSecond(7));

  private static final Overlay FRONT = overlay(1, "front");
  private static final Overlay BACK = overlay(2, "back");

  private final SimulatedNode node = new SimulatedNode();

  private static Networks networksMessage(long number, long revision, Overlay... overlays) {
    List<NetworkStateLine> lines = NetworkStateLine.of(new NodeNetworks(0, 0, List.of(overlays)));
    return new Networks(number, revision, 4789, 7946, List.of(new NetworkEdit(0, 0, lines)));
  }

  private static List<String> appliedNetworks(SimulatedNode node) {
    return node.dataPlane.applied().map(NodeNetworks::overlays).orElse(List.of()).stream()
        .map(Overlay::name)
        .toList();
  }

  @Test
  void taskWaitsUntilItsNetworksAreApplied() {
    AssignedTask task = onNetwork(1, FRONT, BACK);
    node.agent.assign(fullAssignment(task));
    assertThat(node.status(task).message()).isEqualTo("waiting for network front, back");

    node.agent.networks(networksMessage(1, 7, FRONT));
    assertThat(node.status(task).message()).isEqualTo("waiting for network back");
    assertThat(node.agent.networkRevision()).isEqualTo(7);

    node.agent.networks(networksMessage(2, 8, BACK));
    assertThat(node.state(task)).isEqualTo("running");
  }

  @Test
  void taskWaitsForANetworkThatReturnsWhileItIsBeingRemoved() {
    AssignedTask task = onNetwork(1, FRONT);
    node.agent.networks(networksMessage(1, 7, FRONT));
    List<String> messages = new ArrayList<>();
    node.dataPlane.duringNextReconciliation(() -> {
      node.agent.networks(networksMessage(1, 9, FRONT));
      node.agent.assign(fullAssignment(task));
      messages.add(node.status(task).message());
    });

    node.agent.networks(networksMessage(1, 8));

    assertThat(messages).containsExactly("waiting for network front");
    assertThat(node.state(task)).isEqualTo("running");
  }

  @Test
  void newSessionKeepsOnlyTheSegmentsThatItReuses() {
    node.agent.networks(networksMessage(1, 7, FRONT, BACK));
    List<String> back = List.of(node.agent.networkSegments().getLast());

    assertThat(node.agent.networks(new Networks(1, 8, 4789, 7946, List.of(), List.of("unknown"))))
        .isFalse();
    assertThat(appliedNetworks(node)).containsExactly("front", "back");

    assertThat(node.agent.networks(new Networks(1, 8, 4789, 7946, List.of(), back))).isTrue();
    assertThat(appliedNetworks(node)).containsExactly("back");
  }

  @Test
  void reportsAndRetriesDataPlaneFailure() {
    AssignedTask task = onNetwork(1, FRONT);
    node.dataPlane.fail("VXLAN is not supported");
    node.agent.networks(networksMessage(1, 7, FRONT));
    node.agent.assign(fullAssignment(task));

    assertThat(node.status(task).message())
        .isEqualTo("waiting for network front: VXLAN is not supported");
    assertThat(node.agent.networkRevision()).isZero();

    node.dataPlane.fail("");
    node.advance(Duration.ofSeconds(1));

    assertThat(node.state(task)).isEqualTo("running");
    assertThat(node.agent.networkRevision()).isEqualTo(7);
  }

  @Test
  void networkRejectedByKernelBlocksOnlyItsOwnTasks() {
    AssignedTask front = onNetwork(1, FRONT);
    AssignedTask back = onNetwork(2, BACK);
    node.dataPlane.reject(Map.of(BACK.id(), "VNI is already in use"));
    node.agent.networks(networksMessage(1, 7, FRONT, BACK));
    node.agent.assign(fullAssignment(front, back));

    assertThat(node.state(front)).isEqualTo("running");
    assertThat(node.status(back).message())
        .isEqualTo("waiting for network back: VNI is already in use");
    assertThat(node.agent.networkRevision()).isEqualTo(7);

    node.dataPlane.reject(Map.of());
    node.advance(Duration.ofSeconds(1));

    assertThat(node.state(back)).isEqualTo("running");
  }

  @Test
  void delayedNetworkBlocksOnlyItsOwnTasks() {
    AssignedTask waiting = onNetwork(1, FRONT);
    AssignedTask running = onNetwork(2, BACK);
    node.runtime.delayNetworks(Map.of(FRONT.id(), "conflicts with an old network"));
    node.agent.networks(networksMessage(1, 7, FRONT, BACK));
    node.agent.assign(fullAssignment(waiting, running));

    assertThat(appliedNetworks(node)).containsExactly("back");
    assertThat(node.state(running)).isEqualTo("running");
    assertThat(node.status(waiting).message())
        .isEqualTo("waiting for network front: conflicts with an old network");

    node.runtime.delayNetworks(Map.of());
    node.advance(Duration.ofSeconds(1));

    assertThat(node.state(waiting)).isEqualTo("running");
  }

  @Test
  void partialNetworkUpdateIsNotAppliedUntilComplete() {
    node.agent.networks(networksMessage(1, 7, FRONT));
    assertThat(node.agent.networks(networksMessage(1, 0, BACK))).isTrue();
    assertThat(appliedNetworks(node)).containsExactly("front");

    assertThat(node.agent.networks(networksMessage(3, 9))).as("after a gap").isFalse();
    assertThat(node.agent.networks(networksMessage(2, 9))).isTrue();
    assertThat(appliedNetworks(node)).containsExactly("back");
  }

  @Test
  void restoresTasksAndNetworksAfterRebootWithoutManagers(@TempDir Path directory) {
    AssignmentCache cache = AssignmentCache.inFile(directory.resolve("assignments"));
    AssignedTask task = onNetwork(1, FRONT);
    SimulatedNode before = new SimulatedNode(any -> Behavior.DEFAULT, cache);
    before.agent.networks(networksMessage(1, 7, FRONT));
    before.agent.assign(fullAssignment(task));
    before.agent.close();

    SimulatedNode after = new SimulatedNode(any -> Behavior.DEFAULT, cache);
    assertThat(after.dataPlane.preloaded().map(NodeNetworks::overlays))
        .as("DNS records are loaded immediately")
        .contains(List.of(FRONT));
    assertThat(appliedNetworks(after)).isEmpty();
    after.advance(Duration.ofSeconds(10));

    assertThat(after.state(task)).isEqualTo("running");
    assertThat(appliedNetworks(after)).containsExactly("front");
  }

  @Test
  void readsOlderCacheFileWithoutNetworksSection(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("assignments");
    AssignmentCache cache = AssignmentCache.inFile(file);
    cache.save(() ->
        new CachedState(
            "boot", List.of(Tasks.task(1)), Map.of(), NetworkReconciler.EMPTY, List.of(), IMAGES));
    assertThat(cache.load().map(CachedState::images)).contains(IMAGES);
    byte[] currentFormat = Files.readAllBytes(file);
    ByteBuffer parts = ByteBuffer.wrap(currentFormat);
    parts.position(1 + Short.BYTES + "boot".length());
    for (int part = 0; part < 3; part++) {
      int length = parts.getInt();
      parts.position(parts.position() + length);
    }
    assertThat(parts.hasRemaining()).as("the file has a networks section").isTrue();
    assertThat(new String(currentFormat, ISO_8859_1))
        .as("a task without networks has no addresses field")
        .doesNotContain("addresses");

    Files.write(file, Arrays.copyOf(currentFormat, parts.position()));

    assertThat(cache.load())
        .contains(
            new CachedState(
                "boot",
                List.of(Tasks.task(1)),
                Map.of(),
                NetworkReconciler.EMPTY,
                List.of(),
                Map.of()));
  }

  @Test
  void looksUpCustomDnsServersByTaskAddress() {
    AssignedTask defaultDns = onNetwork(1, FRONT, BACK);
    AssignedTask customDns =
        onNetwork(
            Tasks.task(
                2, container -> container.dns(new Dns(List.of("1.1.1.1"), List.of(), List.of()))),
            FRONT,
            BACK);
    node.agent.assign(fullAssignment(defaultDns, customDns));

    assertThat(customDns.addresses())
        .allMatch(attachment -> node.agent.hasNameservers(attachment.address()));
    assertThat(defaultDns.addresses())
        .noneMatch(attachment -> node.agent.hasNameservers(attachment.address()));
  }

  @Test
  void leavingClusterRemovesAllNetworks() {
    node.agent.networks(networksMessage(1, 7, FRONT));

    node.agent.leaveNetworks();

    assertThat(appliedNetworks(node)).isEmpty();
  }
}
