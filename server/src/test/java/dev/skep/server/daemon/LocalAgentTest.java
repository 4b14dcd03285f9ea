package dev.skep.server.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.Agent;
import dev.skep.agent.docker.DockerRuntime;
import dev.skep.agent.fencing.LeaseManager;
import dev.skep.agent.floating.AddressHost;
import dev.skep.agent.runtime.SimulatedRuntime;
import dev.skep.agent.usage.SimulatedUsageSource;
import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.value.Cidr;
import dev.skep.api.wire.agent.NetworkEdit;
import dev.skep.api.wire.agent.NetworkStateLine;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.api.wire.agent.SessionMessage.Networks;
import dev.skep.net.DataPlane;
import dev.skep.net.DataPlane.Drift;
import dev.skep.server.cluster.membership.NodeAgent.DataPath;
import dev.skep.server.metrics.AgentMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalAgentTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** A data plane that applies changes after a delay and ignores them once it is closed. */
  private static final class SlowDataPlane implements DataPlane {
    private volatile NodeNetworks applied = new NodeNetworks(0, 0, List.of());
    private volatile boolean closed;

    @Override
    public CompletionStage<Drift> reconcile(NodeNetworks desired) {
      return CompletableFuture.supplyAsync(
          () -> {
            applied = closed ? applied : desired;
            return new Drift(0, 0, 0);
          },
          CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS));
    }

    @Override
    public void close() {
      closed = true;
    }
  }

  private static Overlay front() {
    Network.Subnet subnet = Network.Subnet.of(Cidr.parse("10.0.1.0/24"));
    return new Overlay(
        new Id(1, 1),
        "front",
        4097,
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

  @Test
  void leavingClusterRemovesAllNetworks(@TempDir Path directory) {
    SlowDataPlane dataPlane = new SlowDataPlane();
    LocalAgent agent =
        new LocalAgent(
            Agent.Settings.defaults(),
            new SimulatedRuntime(Node.Description.unknown("host1")),
            true,
            new SimulatedUsageSource(),
            directory.resolve("assignments"),
            LeaseManager.withoutWatchdog(() -> 0),
            new HostNetwork(
                dataPlane,
                DockerRuntime::defaultMtu,
                List::of,
                true,
                any -> {},
                List::of,
                List::of,
                Optional::empty,
                _ -> {},
                AddressHost.NONE),
            new DataPath("10.0.0.1", false),
            Map.of(),
            new AgentMetrics(new PrometheusRegistry()),
            () -> {});
    List<NetworkStateLine> lines = NetworkStateLine.of(new NodeNetworks(0, 0, List.of(front())));
    assertThat(
            agent.applyNetworks(
                new Networks(1, 7, 4789, 7946, List.of(new NetworkEdit(0, 0, lines)))))
        .isTrue();

    assertThat(agent.drain(TIMEOUT)).isTrue();
    agent.close();

    assertThat(dataPlane.applied).isEqualTo(new NodeNetworks(7, 4789, List.of()));
  }

  @Test
  void engineSettingIsAConditionOnlyFromFeatureLevel2() {
    assertThat(LocalAgent.settingConditions(List.of("ip"), 1)).isEmpty();
    assertThat(LocalAgent.settingConditions(List.of("ip"), 2))
        .containsExactly(new Condition(Condition.Type.ENGINE_SETTING, "ip"));
  }
}
