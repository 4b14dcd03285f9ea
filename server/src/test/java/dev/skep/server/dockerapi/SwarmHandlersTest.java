package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Cluster;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.dockerapi.DockerClient.Response;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the cluster settings and status in {@code /swarm} and {@code /info}. */
class SwarmHandlersTest {
  private DockerClient docker;

  @BeforeEach
  void start(@TempDir Path directory) {
    docker = new DockerClient(directory);
  }

  @AfterEach
  void stop() {
    docker.close();
  }

  private void init(String body) {
    Response response = docker.post("/swarm/init", body);
    assertThat(response.status()).as(response.message()).isEqualTo(200);
  }

  private int update(String spec) {
    String version = docker.get("/swarm").body().at("Version").at("Index").text();
    return docker.post("/swarm/update?version=" + version, spec).status();
  }

  private String unlockKey() {
    return docker.get("/swarm/unlockkey").body().at("UnlockKey").text();
  }

  @Test
  void unlockKeyChangesOnlyOnRequest() {
    String on = "{\"EncryptionConfig\":{\"AutoLockManagers\":true}}";
    init("{\"AutoLockManagers\":true}");
    String first = unlockKey();
    assertThat(first).startsWith("SWMKEY-1-");
    assertThat(JsonWriter.compact(docker.get("/swarm").body()))
        .contains("\"AutoLockManagers\":true")
        .doesNotContain(first);

    assertThat(update(on)).isEqualTo(200);
    assertThat(update("{}")).isEqualTo(200);
    assertThat(docker.post("/swarm/update?version=0&rotateManagerUnlockKey=true", on).message())
        .endsWith("update out of sequence");
    assertThat(unlockKey()).isEqualTo(first);

    String version = docker.get("/swarm").body().at("Version").at("Index").text();
    docker.post("/swarm/update?rotateManagerUnlockKey=true&version=" + version, on);
    assertThat(unlockKey()).startsWith("SWMKEY-1-").isNotEqualTo(first);

    assertThat(update(on.replace("true", "false"))).isEqualTo(200);
    assertThat(unlockKey()).isEmpty();
    assertThat(update(on)).isEqualTo(200);
    assertThat(unlockKey()).startsWith("SWMKEY-1-").isNotEqualTo(first);
  }

  @Test
  void returnsAllAddressPools() {
    init("{\"DefaultAddrPool\":[\"10.8.0.0/16\",\"172.30.0.0/16\"]}");
    assertThat(docker.get("/swarm").body().at("DefaultAddrPool").strings())
        .containsExactly("10.8.0.0/16", "172.30.0.0/16");
  }

  @Test
  void returnsSettingsThatHaveNoEffect() {
    init(
        """
        {"Spec":{"Raft":{"SnapshotInterval":5000,"KeepOldSnapshots":2},
         "CAConfig":{"ForceRotate":6000000000000}}}\
        """);
    String spec = JsonWriter.compact(docker.get("/swarm").body().at("Spec"));
    assertThat(spec)
        .contains(
            "{\"SnapshotInterval\":5000,\"KeepOldSnapshots\":2,", "\"ForceRotate\":6000000000000");

    String changed = spec.replace("\"KeepOldSnapshots\":2", "\"KeepOldSnapshots\":0");
    assertThat(update(changed)).isEqualTo(200);
    assertThat(JsonWriter.compact(docker.get("/info").body().at("Swarm").at("Cluster").at("Spec")))
        .isEqualTo(changed);
  }

  @Test
  void updatePreservesNetworkEncryption() {
    init("{}");
    var store = docker.manager().store();
    Cluster cluster = store.state().cluster().orElseThrow();
    Mutation encrypt = new Mutation.Put(cluster.withSpec(cluster.spec().withEncryptNetworks(true)));
    store.commit(Transaction.of(Samples.id("encrypt"), List.of(encrypt)));

    assertThat(update("{\"Orchestration\":{\"TaskHistoryRetentionLimit\":2}}")).isEqualTo(200);

    assertThat(store.state().settings().taskHistoryLimit()).isEqualTo(2);
    assertThat(store.state().settings().encryptNetworks()).isTrue();
  }

  @Test
  void infoReportsLossOfQuorumInsteadOfNodeCounts() {
    init("{}");
    assertThat(docker.get("/info").body().at("Swarm").stringMap())
        .containsEntry("Error", "")
        .containsEntry("Nodes", "2");

    docker.manager().store().close();

    Tree swarm = docker.get("/info").body().at("Swarm");
    assertThat(swarm.at("Error").text()).contains("The swarm does not have a leader");
    assertThat(swarm.fields()).containsKey("NodeID").doesNotContainKeys("Nodes", "Managers");
  }

  @Test
  void rejectsClientThatIsTooOldForTheEngineOnEveryRoute() {
    init("{}");
    assertThat(docker.get("/v1.41/services").status()).isEqualTo(200);
    assertThat(docker.get("/version").body().at("MinAPIVersion").text()).isEqualTo("1.24");

    docker.replaceEngine("1.44", "1.54");

    for (String path :
        List.of("_ping", "version", "info", "services", "networks", "events", "containers/json")) {
      assertThat(docker.get("/v1.41/" + path).message())
          .isEqualTo(
              "client version 1.41 is too old. Minimum supported API version is 1.44, please upgrade your client to a newer version");
    }
    assertThat(docker.get("/v1.44/services").status()).isEqualTo(200);
    assertThat(docker.get("/version").body().at("MinAPIVersion").text()).isEqualTo("1.44");
  }

  @Test
  void ownRequestsToTheEngineUseTheNegotiatedVersion() {
    init("{}");
    docker.post("/networks/prune", "");
    assertThat(docker.engineRequests()).contains("/v1.41/networks");

    docker.replaceEngine("1.44", "1.54");
    docker.post("/networks/prune", "");
    docker.post("/containers/prune", "");

    assertThat(docker.engineRequests())
        .contains("/v1.51/networks", "/v1.51/containers/json?all=true");
  }

  @Test
  void containerPruneKeepsTheContainersOfThisNodesTasks() {
    init("{}");
    String node = docker.get("/info").body().at("Swarm").at("NodeID").text();
    String container =
        """
        {"Id":"%s","Names":["/%s"],"State":"exited","Created":1,"Mounts":[],
         "Labels":{"dev.skep.node":"%s","com.docker.swarm.task.name":"web.1.a"}}\
        """;
    docker.setEngineContainers(
        List.of(
                container.formatted("task", "web.1.a", node),
                container.formatted("committed", "mine", node),
                container.formatted("orphan", "web.1.a", "other"))
            .toString());

    assertThat(docker.post("/containers/prune", "").status()).isEqualTo(200);

    assertThat(docker.engineRequests())
        .anyMatch(uri -> uri.contains("/containers/committed"))
        .anyMatch(uri -> uri.contains("/containers/orphan"))
        .noneMatch(uri -> uri.contains("/containers/task"));
  }

  @Test
  void acceptsApiVersion152OnlyIfEngineSupportsIt() {
    init("{}");
    assertThat(docker.get("/v1.52/nodes").message()).endsWith("API version is 1.51");

    docker.replaceEngine("1.44", "1.54");

    assertThat(docker.get("/_ping").headers().get("Api-Version")).isEqualTo("1.52");
    assertThat(docker.get("/v1.53/nodes").message()).endsWith("API version is 1.52");
    assertThat(docker.get("/v1.52/nodes").status()).isEqualTo(200);
    assertThat(docker.post("/v1.52/configs/create", "{\"Name\":\"c\",\"Data\":\"eA==\"}").status())
        .isEqualTo(201);
    assertThat(docker.post("/v1.52/images/create", "proxied").body().text())
        .contains("\"Sent\":\"proxied\"");
  }
}
