package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.dockerapi.DockerClient.Response;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code docker network inspect} and {@code docker network prune}. */
class NetworkHandlersTest {
  private static final String CONTAINER = "{\"c1\":{\"Name\":\"shell\"}}";

  private DockerClient docker;

  @BeforeEach
  void start(@TempDir Path directory) {
    docker = new DockerClient(directory);
    docker.manager().init(InitRequest.defaults()).toCompletableFuture().join();
    setEngineNetworks();
  }

  @AfterEach
  void stop() {
    docker.close();
  }

  private String createNetwork(String name, String fields) {
    return docker
        .post(
            "/networks/create",
            "{\"Name\":\"%s\",\"Driver\":\"overlay\"%s}".formatted(name, fields))
        .body()
        .at("Id")
        .text();
  }

  private void createService(String network, int replicas) {
    String spec =
        """
        {"Name":"web","Mode":{"Replicated":{"Replicas":%d}},
         "TaskTemplate":{"ContainerSpec":{"Image":"a:1"},"Networks":[{"Target":"%s"}]}}\
        """;
    assertThat(docker.post("/services/create", spec.formatted(replicas, network)).status())
        .isEqualTo(201);
  }

  private static String engineNetwork(String name, String labels, String containers) {
    return """
    {"Name":"%1$s","Id":"engine-%1$s","Created":"2020-05-01T12:00:00.5+02:00",
     "Labels":{%2$s},"Containers":%3$s}\
    """
        .formatted(name, labels, containers);
  }

  private static String bridgeOf(String name, String id, String containers) {
    return engineNetwork(name, "\"dev.skep.network\":\"" + id + "\"", containers);
  }

  private void setEngineNetworks(String... networks) {
    docker.setEngineNetworks("[" + String.join(",", networks) + "]");
  }

  private Response sendPrune(String filters) {
    return docker.post(
        "/v1.41/networks/prune?filters="
            + URLEncoder.encode(filters.replace('\'', '"'), StandardCharsets.UTF_8),
        "");
  }

  private List<String> prune(String filters) {
    Response response = sendPrune(filters);
    assertThat(response.status()).as(response.message()).isEqualTo(200);
    return response.body().at("NetworksDeleted").strings();
  }

  @Test
  void inspectListsLocalContainersAndPeers() {
    String id = createNetwork("back", "");
    setEngineNetworks(bridgeOf("back", id, "{}"));
    assertThat(JsonWriter.compact(docker.get("/networks/back").body()))
        .contains("\"Containers\":null")
        .doesNotContain("Peers");
    assertThat(JsonWriter.compact(docker.get("/networks/ingress").body()))
        .contains("\"Containers\":{}", "Peers");

    setEngineNetworks(bridgeOf("back", id, CONTAINER));
    for (String ref : List.of("back", id, "engine-back", "back?scope=swarm")) {
      Tree network = docker.get("/networks/" + ref).body();
      assertThat(JsonWriter.compact(network.at("Containers"))).as(ref).isEqualTo(CONTAINER);
      assertThat(network.at("Peers").items())
          .map(peer -> peer.at("IP").text())
          .containsExactly("10.0.0.1");
    }
  }

  @Test
  void verboseInspectListsServicesAndTheirTasks() {
    createService(createNetwork("back", ""), 2);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            docker
                    .get("/networks/back?verbose=true")
                    .body()
                    .at("Services")
                    .at("web")
                    .at("Tasks")
                    .items()
                    .size()
                == 2);

    Tree service = docker.get("/networks/back?verbose=true").body().at("Services").at("web");
    assertThat(service.at("VIP").text()).startsWith("10.0.");
    assertThat(service.at("Tasks").items())
        .allSatisfy(task -> {
          assertThat(task.at("Name").text()).startsWith("web.");
          assertThat(task.at("EndpointIP").text()).startsWith("10.0.");
          assertThat(task.at("Info").at("Host IP").text()).isEqualTo("10.0.0.1");
        });
    assertThat(docker.get("/networks/back").body().fields()).doesNotContainKey("Services");
  }

  @Test
  void pruneRemovesOnlyUnusedNetworks() {
    String attachable = ",\"Attachable\":true";
    String named = createNetwork("named", attachable);
    createService(named, 0);
    createNetwork("unused", "");
    setEngineNetworks(
        bridgeOf("ingress", createNetwork("ingress", ""), "{}"),
        bridgeOf("named", named, "{}"),
        bridgeOf("attached", createNetwork("attached", attachable), CONTAINER),
        bridgeOf("empty", createNetwork("empty", attachable), "{}"),
        engineNetwork("bridge", "", "{}"),
        engineNetwork("local-used", "", CONTAINER),
        engineNetwork("local-unused", "", "{}"));

    assertThat(prune("{}")).containsExactly("empty", "unused", "local-unused");

    assertThat(docker.deletedNetworks()).containsExactly("engine-local-unused");
    assertThat(docker.get("/networks").body().items())
        .filteredOn(it -> it.at("Scope").text().equals("swarm"))
        .map(it -> it.at("Name").text())
        .containsExactlyInAnyOrder("ingress", "named", "attached");
  }

  @Test
  void pruneKeepsAttachableNetworksIfNodeCannotBeChecked() {
    createNetwork("attachable", ",\"Attachable\":true");
    createNetwork("plain", "");
    docker.breakTunnels();
    assertThat(prune("{}")).containsExactly("plain");
  }

  @Test
  void pruneAppliesFiltersToLocalAndClusterNetworks() {
    createNetwork("kept", ",\"Labels\":{\"keep\":\"yes\"}");
    createNetwork("other", "");
    setEngineNetworks(
        engineNetwork("local-kept", "\"keep\":\"yes\"", "{}"), engineNetwork("local", "", "{}"));

    for (String until :
        List.of("2020-04-01", "2020-04-01T10:00", "2020-05-01T10:00:00Z", "1500000000")) {
      assertThat(prune("{'until':['" + until + "']}")).as(until).isEmpty();
    }
    assertThat(sendPrune("{'until':['soon']}").message()).startsWith("invalid until filter 'soon'");
    assertThat(sendPrune("{'name':['a']}").message()).isEqualTo("invalid filter 'name'");
    assertThat(prune("{'until':['1h']}")).containsExactly("local-kept", "local");
    assertThat(prune("{'label!':['keep']}")).containsExactly("other", "local");
    assertThat(prune("{'label':['keep=yes']}")).containsExactly("kept", "local-kept");
  }
}
