package dev.skep.agent.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.agent.Tasks;
import dev.skep.agent.runtime.ContainerRuntime.NetworkResult;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Id;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a new network whose name belongs to a deleted one that the engine does not remove. */
class OverlayNetworksTest {
  private static final Id NODE = new Id(1, 1);
  private static final Overlay OLD = Tasks.overlay(1, "shop");
  private static final Overlay NEW = Tasks.overlay(2, "shop");

  private FakeEngine fake;
  private DockerEngine engine;
  private OverlayNetworks networks;

  private static String json(String id, String name, Overlay overlay) {
    return """
    {"Id":"%s","Name":"%s","Labels":{"%s":"%s","%s":"%s"},
     "IPAM":{"Config":[{"Subnet":"%s","IPRange":"%s/32"}]}}\
    """
        .formatted(
            id,
            name,
            Labels.NODE,
            NODE,
            OverlayNetworks.NETWORK_LABEL,
            overlay.id(),
            overlay.subnets().getFirst().range(),
            overlay.subnets().getFirst().gateway());
  }

  @BeforeEach
  void start(@TempDir Path files) throws IOException {
    fake =
        new FakeEngine(files.resolve("engine"))
            .stub("/info", 200, "{}")
            .stub("/networks?", 200, "[" + json("old", "shop", OLD) + "]")
            .stub("/networks/old", 403, "{\"message\":\"network shop has active endpoints\"}")
            .stub("/networks/create", 201, "{\"Id\":\"new\"}")
            .stub("/containers/json", 200, "[]");
    engine = new DockerEngine(fake.address(), DockerEngine.Timeouts.defaults());
    networks = new OverlayNetworks(engine, NODE, _ -> 1450, files);
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
    fake.close();
  }

  @Test
  void usesAnotherNameIfTheOldNetworkHasNoContainers() throws RuntimeFailure {
    String name = "shop-" + NEW.vni();

    assertThat(networks.reconcile(List.of(NEW)).available()).containsExactly(NEW);
    assertThat(networks.nameOf(NEW)).isEqualTo(name);

    fake.stub(
            "/networks?", 200, "[" + json("old", "shop", OLD) + "," + json("new", name, NEW) + "]")
        .stub("/containers/json", 200, "[{\"Id\":\"attached\"}]");
    assertThat(networks.reconcile(List.of(NEW)).available()).containsExactly(NEW);
    assertThat(networks.nameOf(NEW)).isEqualTo(name);
  }

  @Test
  void waitsForContainersOfTheOldNetwork() throws RuntimeFailure {
    fake.stub("/containers/json", 200, "[{\"Id\":\"attached\"}]");

    assertThat(delay(NEW)).contains("remove the container");
  }

  @Test
  void advisesRestartIfTheNameOrTheSubnetIsNeeded() throws RuntimeFailure {
    assertThat(delay(Tasks.attachable(NEW, "10.77.2.240/29")))
        .endsWith("restart the Docker Engine");

    fake.stub(
        "/networks?", 200, "[" + json("old", "shop", OLD).replace("10.77.1.", "10.77.2.") + "]");
    assertThat(delay(NEW)).endsWith("restart the Docker Engine");
  }

  private String delay(Overlay overlay) throws RuntimeFailure {
    NetworkResult result = networks.reconcile(List.of(overlay));
    assertThat(result.available()).isEmpty();
    return result.delayed().getOrDefault(overlay.id(), "");
  }
}
