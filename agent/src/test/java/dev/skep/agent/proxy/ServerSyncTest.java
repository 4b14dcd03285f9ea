package dev.skep.agent.proxy;

import static dev.skep.agent.proxy.ProxyFixtures.ingress;
import static dev.skep.agent.proxy.ProxyFixtures.task;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.DRAINING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.SERVING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.STARTING;
import static dev.skep.api.wire.agent.NodeNetworks.Backend.State.UNAVAILABLE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.proxy.WorkerProcessStats.ServerStats;
import dev.skep.api.Id;
import dev.skep.api.model.Route;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ServerSyncTest {
  private static final BackendName BACKEND =
      BackendName.of(ProxyFixtures.entry(Route.of("a.test", 80)));
  private static final ServerStats ENABLED = new ServerStats(true, 0);
  private static final ServerStats DISABLED = new ServerStats(false, 0);
  private static final String SECOND =
      task(2) + " 127.200.0.12:80 " + BACKEND.transport().serverOptions();

  private static WorkerProcessStats worker(Map<Id, ServerStats> servers) {
    return new WorkerProcessStats(
        Map.of(BACKEND, new WorkerProcessStats.BackendStats(servers, RouteCounts.ZERO, 0)));
  }

  @Test
  void fileListsOnlyServingTasks() {
    String header = "backend " + BACKEND + "\n";
    String before = ServerSync.of(ingress(SERVING)).withServers(header);

    assertThat(ServerSync.of(ingress(DRAINING, SERVING, STARTING)).withServers(before))
        .isEqualTo(header + "  server " + SECOND + "\n");
  }

  @Test
  void enablesNewServerBeforeDisablingOldOne() {
    assertThat(ServerSync.of(ingress(DRAINING, SERVING)).commands(worker(Map.of(task(1), ENABLED))))
        .containsExactly(
            "add server " + BACKEND + "/" + SECOND,
            "enable server " + BACKEND + "/" + task(2),
            "disable server " + BACKEND + "/" + task(1));
  }

  @Test
  void deletesOnlyIdleServersOfStoppedTasks() {
    WorkerProcessStats worker =
        worker(Map.of(task(1), DISABLED, task(2), new ServerStats(false, 1), task(3), DISABLED));

    assertThat(ServerSync.of(ingress(DRAINING, UNAVAILABLE)).deletions(worker))
        .containsExactly("del server " + BACKEND + "/" + task(3));
  }

  @Test
  void overridesStoppingWorkerOnlyIfItUsesOutdatedServer() {
    WorkerProcessStats worker = worker(Map.of(task(1), ENABLED));
    ServerSync replaced = ServerSync.of(ingress(DRAINING, SERVING));

    assertThat(ServerSync.of(ingress(SERVING, SERVING)).overrideCommands(worker, "m", Map.of()))
        .isEmpty();
    assertThat(replaced.overrideCommands(worker, "m", Map.of()))
        .containsExactly(
            "add server " + BACKEND + "/" + SECOND, "add map m " + BACKEND + " " + task(2));
    assertThat(replaced.overrideCommands(worker, "m", Map.of(BACKEND, task(2)))).isEmpty();
    assertThat(
            ServerSync.of(ingress(SERVING)).overrideCommands(worker, "m", Map.of(BACKEND, task(2))))
        .containsExactly("set map m " + BACKEND + " " + task(1));
  }
}
