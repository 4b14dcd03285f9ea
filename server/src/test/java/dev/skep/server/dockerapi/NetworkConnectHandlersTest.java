package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.wire.json.Tree;
import dev.skep.server.cluster.membership.InitRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that standalone containers can connect to networks by the IDs that {@code docker network
 * ls} shows.
 */
class NetworkConnectHandlersTest {
  private static final String ENGINE_NETWORK_ID = "e".repeat(64);
  private static final String CONTAINER =
      """
      {"Image":"a:1", "HostConfig":{"NetworkMode":"%1$s"},
       "NetworkingConfig":{"EndpointsConfig":{"%1$s":{"Aliases":["b"]}}}}\
      """;

  private static final String ENGINE_NETWORKS =
      """
      {"Name":"bridge","Id":"b1","Labels":{}},
      {"Name":"new_default","Id":"b2","Labels":{}},
      {"Name":"joined","Id":"%s","Labels":{"dev.skep.network":"%s"}}\
      """;

  private static DockerClient docker;
  private static String id;

  @BeforeAll
  static void start(@TempDir Path directory) {
    docker = new DockerClient(directory);
    docker.manager().init(InitRequest.defaults()).toCompletableFuture().join();
    String network = "{\"Name\":\"joined\",\"Driver\":\"overlay\",\"Attachable\":true}";
    id = docker.post("/networks/create", network).body().at("Id").text();
    docker.setEngineNetworks("[" + ENGINE_NETWORKS.formatted(ENGINE_NETWORK_ID, id) + "]");
  }

  @AfterAll
  static void stop() {
    docker.close();
  }

  @Test
  void translatesNetworkIdWhenCreatingContainer() {
    for (String listedId : new String[] {id, id.substring(0, 12)}) {
      Tree forwarded =
          docker.post("/v1.41/containers/create?name=c", CONTAINER.formatted(listedId)).body();
      assertThat(forwarded.at("Asked").text()).isEqualTo("/v1.41/containers/create?name=c");
      assertThat(forwarded.at("Sent").text())
          .contains(
              "\"NetworkMode\":\"" + ENGINE_NETWORK_ID + "\"",
              "{\"" + ENGINE_NETWORK_ID + "\":{\"Aliases\":[\"b\"]}}")
          .doesNotContain(listedId);
    }
  }

  @Test
  void forwardsRequestUnchangedWhenNetworkExistsInEngine() {
    for (String known :
        new String[] {"joined", "bridge", "b1", "default", "container:x", ENGINE_NETWORK_ID}) {
      String sent = CONTAINER.formatted(known);
      assertThat(docker.post("/containers/create", sent).body().at("Sent").text()).isEqualTo(sent);
    }
    assertThat(docker.post("/containers/create", "{}").body().at("Sent").text()).isEqualTo("{}");
  }

  @Test
  void translatesNetworkIdWhenConnectingContainer() {
    String sent = "{\"Container\":\"c\"}";
    Tree forwarded = docker.post("/v1.41/networks/" + id + "/connect", sent).body();
    assertThat(forwarded.at("Asked").text())
        .isEqualTo("/v1.41/networks/" + ENGINE_NETWORK_ID + "/connect");
    assertThat(forwarded.at("Sent").text()).isEqualTo(sent);
  }

  @Test
  void waitsUntilNewNetworkExistsInEngine() {
    String network = "{\"Name\":\"new\",\"Driver\":\"overlay\",\"Attachable\":true}";
    String networkId = docker.post("/networks/create", network).body().at("Id").text();
    CompletableFuture<Tree> forwarded =
        CompletableFuture.supplyAsync(
            () -> docker.post("/containers/create", CONTAINER.formatted("new")).body(),
            Thread::startVirtualThread);

    int before = docker.networkListCount();
    await().atMost(Duration.ofMinutes(1)).until(() -> docker.networkListCount() > before + 1);
    assertThat(forwarded).isNotDone();
    docker.setEngineNetworks(
        "[%s,{\"Name\":\"new\",\"Id\":\"f1\",\"Labels\":{\"dev.skep.network\":\"%s\"}}]"
            .formatted(ENGINE_NETWORKS.formatted(ENGINE_NETWORK_ID, id), networkId));

    assertThat(forwarded.join().at("Sent").text()).isEqualTo(CONTAINER.formatted("new"));
  }
}
