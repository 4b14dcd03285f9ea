package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.api.wire.rest.StackView;
import dev.skep.server.InProcessCli;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.dockerapi.DockerClient.Response;
import dev.skep.server.ops.view.StackViews;
import dev.skep.server.rest.InMemoryManager;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the Docker API rejects changes that lose data, and accepts other harmful ones. */
class DockerSafeguardsTest {
  private static final String WEB =
      """
      {"Name":"shop_web","Labels":{"com.docker.stack.namespace":"shop"},
       "TaskTemplate":{"ContainerSpec":{"Image":"web:1"},"Placement":{"Constraints":["%s"]}},
       "Mode":{"Replicated":{"Replicas":1}}}\
      """;

  private static final String DB =
      """
      {"Name":"db","Mode":{"Replicated":{"Replicas":%d}},
       "TaskTemplate":{"Placement":{"Constraints":["node.hostname==node-2"]},
        "ContainerSpec":{"Image":"db:1","Mounts":[{"Type":"volume","Source":"data","Target":"/data"}]}}}\
      """;

  private DockerClient docker;

  @BeforeEach
  void runService(@TempDir Path directory) {
    docker = new DockerClient(directory);
    docker.manager().init(InitRequest.defaults()).toCompletableFuture().join();
    docker.post("/services/create", WEB.formatted("node.hostname==node-2"));
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> state().tasks().anyMatch(task -> task.state() == TaskState.RUNNING));
  }

  @AfterEach
  void stop() {
    docker.close();
  }

  private ClusterState state() {
    return docker.manager().store().state();
  }

  private Response update(String path, String body) {
    long version = docker.get(path).body().at("Version").at("Index").number();
    return docker.post(path + "/update?version=" + version, body);
  }

  @Test
  void serviceUpdateThatLeavesNoEligibleNodeIsRejected() {
    Response response = update("/services/shop_web", WEB.formatted("node.hostname==typo"));

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.body().at("message").text())
        .contains(
            "running service shop_web would have no eligible node",
            "'skep service update --accept-risk'",
            "'skep stack deploy --force'");
    assertThat(state().serviceByName("shop_web").orElseThrow().number()).isEqualTo(1);
  }

  @Test
  void serviceCreateAndUpdateReturnPolicyViolations(@TempDir Path directory) throws IOException {
    Path socket = directory.resolve("native.sock");
    docker.serveNativeApi(socket);
    Files.writeString(
        directory.resolve("policy.yml"),
        """
        apiVersion: skep.dev/v1
        kind: Policy
        metadata: {name: replicas}
        spec:
          enforce: warn
          message: run one replica
          schema: {properties: {deploy: {properties: {replicas: {maximum: 1}}}}}
        """);
    new InProcessCli(directory, Map.of("SKEP_SOCKET", socket.toString()))
        .run("apply", "-f", "policy.yml")
        .orThrow();

    for (Response response :
        List.of(
            docker.post("/services/create", DB.formatted(2)),
            update("/services/db", DB.formatted(3)))) {
      assertThat(response.body().at("Warnings").strings())
          .singleElement()
          .asString()
          .contains("run one replica");
    }
  }

  @Test
  void serviceCreateOmitsAdviceThatSwarmDoesNotGive() {
    assertThat(docker.post("/services/create", DB.formatted(2)).body().at("Warnings").isNull())
        .isTrue();
  }

  @Test
  void drainOfTheOnlyEligibleNodeIsRejected() {
    String drained = "{\"Role\":\"worker\",\"Availability\":\"drain\"}";

    Response response = update("/nodes/node-2", drained);

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.body().at("message").text())
        .contains("shop_web would have no eligible node", "'skep node update --force'");
    update("/services/shop_web", WEB.formatted("node.platform.os!=windows"));
    assertThat(update("/nodes/node-2", drained).status()).isEqualTo(200);
  }

  @Test
  void removingTheServicesOfAStackRetainsIt() {
    docker.delete("/services/shop_web");

    assertThat(StackViews.removed(state()))
        .extracting(StackView.Removed::name)
        .containsExactly("shop");
  }

  /** Creates the service db, and waits until it uses its volume on node-2. */
  private void runDatabase() {
    docker.post("/services/create", DB.formatted(1));
    awaitBinding();
  }

  private void awaitBinding() {
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> state().volumes().anyMatch(volume -> !volume.provisional()));
  }

  @Test
  void changeThatAbandonsABoundVolumeIsRejected() {
    runDatabase();
    String unmounted = DB.formatted(1).replaceFirst("\"Mounts\":\\[.*?]", "\"Mounts\":[]");
    String renamed = DB.formatted(1).replace("\"data\"", "\"dta\"");

    for (String spec : List.of(DB.formatted(2), unmounted, renamed)) {
      Response response = update("/services/db", spec);
      assertThat(response.status()).isEqualTo(400);
      assertThat(response.body().at("message").text())
          .contains("volume data", "is lost", "'skep service update --abandon-volume data'");
    }
    assertThat(state().serviceByName("db").orElseThrow().number()).isEqualTo(1);
  }

  @Test
  void changesThatKeepABoundVolumeSucceed() {
    runDatabase();

    for (String spec :
        List.of(DB.formatted(1).replace("db:1", "db:2"), DB.formatted(0), DB.formatted(1))) {
      assertThat(update("/services/db", spec).status()).isEqualTo(200);
    }
  }

  @Test
  void rollbackThatUnpinsABoundVolumeIsRejected() {
    docker.post("/services/create", DB.formatted(2));
    update("/services/db", DB.formatted(1));
    awaitBinding();
    long version = docker.get("/services/db").body().at("Version").at("Index").number();

    Response response =
        docker.post("/services/db/update?rollback=previous&version=" + version, DB.formatted(1));

    assertThat(response.body().at("message").text())
        .contains("would no longer be pinned", "'skep service rollback --abandon-volume data db'");
  }

  @Test
  void removingTheLostNodeOfAVolumeIsRejectedDespiteForce() {
    runDatabase();
    docker.manager().failNode(InMemoryManager.OTHER);
    Awaitility.await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofSeconds(60))
        .until(() -> {
          docker.manager().skipTime(Duration.ofMillis(200));
          return state().node(InMemoryManager.OTHER).orElseThrow().isDown();
        });

    assertThat(docker.delete("/nodes/node-2?force=true").body().at("message").text())
        .contains(
            "volume data is on node node-2",
            "its data is lost",
            "'skep node rm --force --abandon-volume data node-2'");
    assertThat(state().node(InMemoryManager.OTHER)).isPresent();
  }
}
