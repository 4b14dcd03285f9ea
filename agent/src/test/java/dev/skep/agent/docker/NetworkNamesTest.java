package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.dockerjava.api.model.Network;
import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NetworkNamesTest {
  private static final Overlay PUBLIC = Tasks.overlay(1, "public");

  @TempDir Path files;

  @ParameterizedTest
  @CsvSource({"inactive, public", "active, skep-public", "pending, skep-public"})
  void prefixesNetworkNameWhenEngineIsInSwarm(String state, String name)
      throws IOException, RuntimeFailure {
    try (FakeEngine fake =
            new FakeEngine(files.resolve("engine"))
                .stub("/info", 200, "{\"Swarm\":{\"LocalNodeState\":\"" + state + "\"}}");
        DockerEngine engine = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults())) {
      assertThat(NetworkNames.choose(engine, PUBLIC)).isEqualTo(name);
    }
  }

  @Test
  void readsManagerAddressesFromSwarmWorker() throws IOException, RuntimeFailure {
    String info =
        """
        {"Swarm":{"LocalNodeState":"active","ControlAvailable":false,
                  "RemoteManagers":[{"NodeID":"n1","Addr":"10.0.0.5:2377"}]}}
        """;
    try (FakeEngine fake = new FakeEngine(files.resolve("engine")).stub("/info", 200, info);
        DockerEngine engine = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults())) {
      assertThat(EngineSwarmInfo.of(engine).addresses(engine)).containsExactly("10.0.0.5");
    }
  }

  @Test
  void keepsOriginalNameOfExistingNetwork() {
    NetworkNames names = new NetworkNames();
    assertThat(names.nameOf(PUBLIC)).isEqualTo("public");
    names.register(PUBLIC, "skep-public");
    assertThat(names.nameOf(PUBLIC)).isEqualTo("skep-public");

    Network older = EngineJson.read("{'Name':'public'}", Network.class);
    names.update(Map.of(PUBLIC.id().toString(), older));
    assertThat(names.nameOf(PUBLIC)).isEqualTo("public");
  }
}
