package dev.skep.agent.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Network;
import dev.skep.api.model.NodeNetworkStatus;
import dev.skep.api.model.NodeNetworkStatus.ClosedPort;
import dev.skep.api.model.Task;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.agent.NodeNetworks;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the monitor with a manual clock and the socket tables of a little-endian host. */
class RoutedPortMonitorTest {
  private static final Id SERVICE = new Id(0, 1);
  private static final Id TASK = new Id(0, 2);
  private static final Ipv4 ADDRESS = Ipv4.parse("10.0.0.5");
  private static final String ANY_8000 = "00000000:1F40";

  @TempDir Path proc;
  private Path net;
  private RoutedPortMonitor monitor;
  private final Map<Id, Task.Status> statuses = new HashMap<>();
  private final List<Runnable> timers = new ArrayList<>();
  private Instant now = Instant.EPOCH;
  private int changes;

  @BeforeEach
  void start() throws IOException {
    net = Files.createDirectories(proc.resolve("42/net"));
    Files.writeString(net.resolve("fib_trie"), "Local:\n     |-- 10.0.0.5\n");
    listen("tcp");
    setState(TaskState.RUNNING);
    monitor =
        new RoutedPortMonitor(
            proc, () -> statuses, () -> now, (_, tick) -> timers.add(tick), () -> changes++);
    route(8000);
  }

  private void setState(TaskState state) {
    statuses.put(
        TASK, Task.Status.of(state, "").withContainer(new Task.ContainerStatus("c1", 42, 0)));
  }

  private void route(Integer... ports) {
    Backend task = new Backend(TASK, "web.1", "", ADDRESS, Backend.State.SERVING, "");
    NodeNetworks.Service service =
        new NodeNetworks.Service(
            SERVICE,
            "web",
            List.of(),
            null,
            List.of(),
            List.of(task),
            List.of(ports),
            null,
            null,
            "",
            List.of());
    Overlay ingress =
        new Overlay(
            new Id(0, 3),
            Network.INGRESS,
            4096,
            List.of(),
            Ipv4.parse("10.0.0.2"),
            false,
            null,
            0,
            List.of(),
            List.of(service),
            false,
            List.of());
    monitor.setNetworks(new NodeNetworks(1, 4789, List.of(ingress)));
  }

  /** Writes a table with the listening sockets, followed by a connection on port 8000. */
  private void listen(String file, String... sockets) throws IOException {
    List<String> lines = new ArrayList<>(List.of("  sl  local_address rem_address   st"));
    for (String socket : sockets) {
      lines.add("   0: " + socket + " 00000000:0000 0A 00000000:00000000");
    }
    lines.add("   1: 0500000A:1F40 0600000A:C000 01 00000000:00000000");
    Files.write(net.resolve(file), lines);
  }

  private List<ClosedPort> after(int seconds) {
    for (int i = 0; i < seconds && !timers.isEmpty(); i++) {
      now = now.plus(RoutedPortMonitor.TICK_INTERVAL);
      timers.removeFirst().run();
    }
    return monitor.addTo(NodeNetworkStatus.healthy(1500)).closedPorts();
  }

  @Test
  void taskCountsAsCheckedOnlyWhenItsPortIsOpenOrReported() throws IOException {
    listen("tcp", "00000000:2328");
    after(3);
    assertThat(monitor.addTo(NodeNetworkStatus.healthy(1500)).checkedTasks()).isEmpty();

    after(1);
    assertThat(monitor.addTo(NodeNetworkStatus.healthy(1500)).checkedTasks()).containsExactly(TASK);
  }

  @Test
  void portStaysClosedWhenItsProcessEnds() throws IOException {
    listen("tcp");
    assertThat(after(4)).hasSize(1);

    Files.move(net, net.resolveSibling("gone"));

    assertThat(after(1)).hasSize(1);
  }

  @Test
  void wrongPortIsReportedOnceAfterTheGracePeriod() throws IOException {
    listen("tcp", "00000000:2328", "0B00007F:A001");

    assertThat(after(3)).isEmpty();
    assertThat(after(1))
        .containsExactly(new ClosedPort(SERVICE, 8000, List.of(9000), false, List.of(TASK)));
    assertThat(after(60)).hasSize(1);
    assertThat(changes).isEqualTo(1);

    route(9000);
    assertThat(after(1)).isEmpty();
    assertThat(timers).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "tcp, 00000000",
    "tcp, 0500000A",
    "tcp6, 00000000000000000000000000000000",
    "tcp6, 0000000000000000FFFF00000500000A"
  })
  void openPortIsNotCheckedAgain(String file, String address) throws IOException {
    listen(file, address + ":1F40");
    assertThat(after(5)).isEmpty();

    listen(file);
    assertThat(after(60)).isEmpty();
    assertThat(changes).isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource({
    "tcp, 0100007F, true",
    "tcp6, 00000000000000000000000001000000, true",
    "tcp6, 0000000000000000FFFF00000100007F, true",
    "tcp, 0501000A, false"
  })
  void portOnAnotherAddressIsClosed(String file, String address, boolean loopback)
      throws IOException {
    listen(file, address + ":1F40");

    assertThat(after(4))
        .containsExactly(new ClosedPort(SERVICE, 8000, List.of(8000), loopback, List.of(TASK)));
  }

  @Test
  void closedPortIsCheckedLessOftenAfterStartup() throws IOException {
    assertThat(after(31)).hasSize(1);
    listen("tcp", ANY_8000);

    assertThat(after(9)).hasSize(1);
    assertThat(after(1)).isEmpty();
  }

  @Test
  void onlyRunningTasksAreChecked() {
    setState(TaskState.STARTING);
    assertThat(after(10)).isEmpty();
    setState(TaskState.RUNNING);
    assertThat(after(3)).isEmpty();
    assertThat(after(1)).hasSize(1);
    setState(TaskState.FAILED);
    assertThat(after(1)).isEmpty();
  }

  @Test
  void removingTheLastRouteClearsTheReportAndStopsTheTimer() {
    assertThat(after(4)).hasSize(1);
    route();

    assertThat(after(1)).isEmpty();
    assertThat(timers).isEmpty();
  }

  @Test
  void unreadableOrOversizedTableReportsNothing() throws IOException {
    Files.delete(net.resolve("tcp"));
    assertThat(after(5)).isEmpty();

    listen(
        "tcp",
        Collections.nCopies(TaskListeners.MAX_LINES, "00000000:0050").toArray(String[]::new));
    assertThat(after(1)).isEmpty();
  }

  @Test
  void namespaceWithoutTheTaskAddressReportsNothing() throws IOException {
    Files.writeString(net.resolve("fib_trie"), "Local:\n     |-- 10.0.0.50\n");

    assertThat(after(5)).isEmpty();
  }

  @Test
  void readsTheSocketsOfARealProcess() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThat(
              TaskListeners.read(Path.of("/proc/self/net"), Ipv4.parse("127.0.0.1")).orElseThrow())
          .contains(new InetSocketAddress(socket.getInetAddress(), socket.getLocalPort()));
    }
  }
}
