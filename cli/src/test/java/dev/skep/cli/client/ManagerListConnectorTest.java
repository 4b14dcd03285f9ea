package dev.skep.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManagerListConnectorTest {
  private Instant now = Instant.EPOCH;

  private static ScriptedDaemon manager(Path directory, String name) throws IOException {
    ScriptedDaemon manager = new ScriptedDaemon(directory.resolve(name));
    manager.responsesPerConnection = 10;
    return manager.json("GET /cluster", 200, "{}").json("GET /name", 200, "\"" + name + "\"");
  }

  private static Connector connectorFor(ScriptedDaemon manager) {
    return new UnixSocketConnector(manager.socket(), Duration.ofMinutes(1));
  }

  private Connector listConnector(List<Connector> managers, Path home) {
    List<DaemonHost> hosts = DaemonHost.parseList("ssh://first,ssh://second");
    Map<String, String> environment = Map.of("HOME", home.toString(), "TMPDIR", home.toString());
    return new ManagerListConnector(
        managers, new LastHostCache(hosts, environment), _ -> {}, () -> now);
  }

  @Test
  void usesAnAdministratorHostLastAndWarnsEveryTime(@TempDir Path directory) throws IOException {
    try (ScriptedDaemon first = manager(directory, "first");
        ScriptedDaemon second = manager(directory, "second");
        ScriptedDaemon admin = manager(directory, "admin")) {
      LastHostCache cache =
          new LastHostCache(
              DaemonHost.parseList("https://first,https://second,ssh://admin"),
              Map.of("HOME", directory.toString(), "TMPDIR", directory.toString()));
      List<Connector> managers =
          List.of(connectorFor(first), connectorFor(second), connectorFor(admin));
      List<String> warnings = new ArrayList<>();
      Supplier<String> command =
          () -> {
            warnings.clear();
            Connector list = new ManagerListConnector(managers, cache, warnings::add, () -> now);
            return new RequestExecutor(list, () -> {}).json("GET", "/name", null).text();
          };
      String noQuorum = "{\"code\":\"no-quorum\",\"message\":\"no quorum\"}";
      cache.save(1);
      second.json("GET /cluster", 503, noQuorum);
      assertThat(command.get()).isEqualTo("first");

      first.json("GET /cluster", 503, noQuorum);
      for (int i = 0; i < 2; i++) {
        assertThat(command.get()).isEqualTo("admin");
        assertThat(warnings).singleElement().asString().contains("you act as an administrator");
      }

      first.json("GET /cluster", 200, "{}");
      int requests = first.requests().size();
      assertThat(command.get()).isEqualTo("admin");
      assertThat(first.requests()).hasSize(requests);

      try (Stream<Path> entries = Files.list(directory.resolve(".cache/skep"))) {
        Files.setLastModifiedTime(entries.findFirst().orElseThrow(), FileTime.fromMillis(0));
      }
      assertThat(command.get()).isEqualTo("first");
      assertThat(warnings).isEmpty();
    }
  }

  @Test
  void pollingOnOneConnectionLeavesAManagerThatLostTheLeader(@TempDir Path directory)
      throws IOException {
    try (ScriptedDaemon first = manager(directory, "first");
        ScriptedDaemon second = manager(directory, "second")) {
      List<Connector> managers = List.of(connectorFor(first), connectorFor(second));
      Connector connector = new KeepAliveConnector(listConnector(managers, directory));
      RequestExecutor requests = new RequestExecutor(connector, () -> {});
      assertThat(requests.json("GET", "/name", null).text()).isEqualTo("first");

      first.json("GET /cluster", 503, "{\"code\":\"no-quorum\",\"message\":\"no quorum\"}");
      now = now.plusSeconds(1);

      assertThat(requests.json("GET", "/name", null).text()).isEqualTo("second");
      connector.disconnect();
    }
  }

  @Test
  void idleConnectionIsNotReusedAfterAnotherThreadFailedOver(@TempDir Path directory)
      throws IOException {
    try (ScriptedDaemon first = manager(directory, "first");
        ScriptedDaemon second = manager(directory, "second")) {
      List<Connector> managers = List.of(connectorFor(first), connectorFor(second));
      Connector list = listConnector(managers, directory);
      Connector connector = new KeepAliveConnector(list);
      RequestExecutor requests = new RequestExecutor(connector, () -> {});
      assertThat(requests.json("GET", "/name", null).text()).isEqualTo("first");

      Files.delete(first.socket()); // The idle connection stays open.
      list.connect().disconnect();

      assertThat(requests.json("GET", "/name", null).text()).isEqualTo("second");
      connector.disconnect();
    }
  }

  @Test
  void requestDoesNotInheritTheTimeoutOfTheHealthCheck(@TempDir Path directory) throws IOException {
    try (ScriptedDaemon first = manager(directory, "first");
        DaemonChannel channel = listConnector(List.of(connectorFor(first)), directory).connect()) {
      assertThat(channel.timeout()).isEqualTo(Duration.ofMinutes(1));
    }
  }
}
