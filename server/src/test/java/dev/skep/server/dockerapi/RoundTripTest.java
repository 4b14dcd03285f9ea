package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.EngineOptions.Tuning;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.json.JsonReader;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.dockerapi.DockerClient.Response;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the read-modify-write cycle in which a client reads an object, changes part of it, and
 * sends the whole object back.
 */
class RoundTripTest {
  private static final String MINIMAL_SERVICE =
      "{\"Name\":\"%s\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a:1\"}}}";

  private static final String FAST_UPDATE_SERVICE =
      MINIMAL_SERVICE.replace("}}}", "}},\"UpdateConfig\":{\"Monitor\":1000000}}");

  private static DockerClient docker;

  @BeforeAll
  static void start(@TempDir Path directory) {
    docker = new DockerClient(directory);
    docker.manager().init(InitRequest.defaults()).toCompletableFuture().join();
  }

  @AfterAll
  static void stop() {
    docker.close();
  }

  private static String create(String path, String body) {
    Response created = docker.post(path, body);
    assertThat(created.status()).as(created.message()).isEqualTo(201);
    return created.body().at("ID").text();
  }

  private static void change(String path, String target, String replacement) {
    Tree read = docker.get(path).body();
    String spec = JsonWriter.compact(read.at("Spec"));
    assertThat(spec).contains(target);
    String version = read.at("Version").at("Index").text();
    Response changed =
        docker.post(path + "/update?version=" + version, spec.replace(target, replacement));
    assertThat(changed.status()).as(changed.message()).isEqualTo(200);
  }

  private static Tree spec(String path) {
    return docker.get(path).body().at("Spec");
  }

  @Test
  void fullServiceSpecIsReturnedUnchanged() {
    String sent =
        """
        {"Name":"full","Labels":{"a":"b"},"TaskTemplate":{
         "ContainerSpec":{"Image":"busybox:1","Labels":{"c":"d"},"Command":["/bin/top"],
          "Args":["-d","5"],"Hostname":"host","Env":["A=1"],"Dir":"/work","User":"root",
          "Groups":["staff"],"StopSignal":"SIGINT","TTY":true,"ReadOnly":true,
          "Mounts":[{"Type":"volume","Source":"data","Target":"/data"}],
          "StopGracePeriod":100000000,"Healthcheck":{"Test":["CMD","true"],"Interval":500000000,
          "Timeout":1000000000,"StartPeriod":3000000000,"Retries":3},"Hosts":["8.8.8.8 far"],
          "DNSConfig":{"Nameservers":["8.8.8.8"],"Search":["local"],"Options":["debug"]},
          "Isolation":"default","Sysctls":{"net.ipv4.ip_nonlocal_bind":"1"},
          "CapabilityAdd":["CAP_SYS_CHROOT"],"CapabilityDrop":["CAP_NET_RAW"],
          "Ulimits":[{"Name":"nofile","Hard":200,"Soft":100}]},
         "Resources":{"Limits":{"NanoCPUs":40000000,"MemoryBytes":3221225472,"Pids":300},
          "Reservations":{"NanoCPUs":35000000,"MemoryBytes":2147483648}},
         "RestartPolicy":{"Condition":"on-failure","Delay":100000000,"MaxAttempts":4},
         "Placement":{"Constraints":["node.role==manager"],
          "Preferences":[{"Spread":{"SpreadDescriptor":"node.labels.zone"}}],"MaxReplicas":2},
         "LogDriver":{"Name":"none"},"ForceUpdate":0,"Runtime":"container"},
         "Mode":{"Replicated":{"Replicas":2}},
         "UpdateConfig":{"Parallelism":2,"Delay":200000000000,"FailureAction":"continue",
          "Monitor":2000000000,"MaxFailureRatio":0.2,"Order":"stop-first"},
         "RollbackConfig":{"Parallelism":3,"Delay":300000000000,"FailureAction":"pause",
          "Monitor":3000000000,"MaxFailureRatio":0.3,"Order":"start-first"},
         "EndpointSpec":{"Mode":"vip","Ports":[{"Protocol":"udp","TargetPort":1990,
          "PublishedPort":12357,"PublishMode":"ingress"}]}}\
        """;
    create("/services/create", sent);
    assertThat(spec("/services/full").fields()).isEqualTo(JsonReader.read(sent).fields());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "labels | \"Labels\":{} | \"Labels\":{\"a\":\"b\"}",
        "pids | \"Limits\":{} | \"Limits\":{\"Pids\":100}",
        "ports | \"EndpointSpec\":{\"Mode\":\"vip\"} | \"EndpointSpec\":{\"Mode\":\"vip\",\"Ports\":"
            + "[{\"Protocol\":\"tcp\",\"TargetPort\":80,\"PublishedPort\":8082,\"PublishMode\":\"ingress\"}]}",
        "capabilities | \"default\" | \"default\",\"CapabilityDrop\":[\"CAP_NET_RAW\"]",
      })
  void removingAddedFieldRestoresOriginalSpec(String name, String without, String with) {
    String path = "/services/" + create("/services/create", MINIMAL_SERVICE.formatted(name));
    Tree before = spec(path);
    change(path, without, with);
    assertThat(spec(path)).isNotEqualTo(before);
    change(path, with, without);
    assertThat(JsonWriter.compact(spec(path))).isEqualTo(JsonWriter.compact(before));
  }

  @Test
  void addsAndRemovesSecretOnRunningService() {
    String secret = create("/secrets/create", "{\"Name\":\"late\",\"Data\":\"eA==\"}");
    String path = "/services/" + create("/services/create", FAST_UPDATE_SERVICE.formatted("kept"));
    // A service without tasks needs no rolling update.
    docker.manager().settledRevision();
    String file =
        """
        [{"File":{"Name":"late","UID":"0","GID":"0","Mode":384},"SecretID":"%s","SecretName":"late"}]\
        """
            .formatted(secret);
    change(path, "\"DNSConfig\":{}", "\"DNSConfig\":{},\"Secrets\":" + file);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            docker.get(path).body().at("UpdateStatus").at("State").text().equals("completed"));
    Tree secrets = spec(path).at("TaskTemplate").at("ContainerSpec").at("Secrets");
    assertThat(JsonWriter.compact(secrets)).isEqualTo(file);
    change(path, JsonWriter.compact(secrets), "[]");
    assertThat(docker.delete("/secrets/late").message())
        .as("the secret is still required for a rollback")
        .contains("is needed to roll back service kept");
  }

  @ParameterizedTest
  @CsvSource({"secrets", "configs"})
  void resolvesObjectByIdThenNameThenIdPrefix(String kind) {
    String body = "{\"Name\":\"%s\",\"Data\":\"eA==\"}";
    String first = create("/" + kind + "/create", body.formatted("first"));
    String namedAfterId = create("/" + kind + "/create", body.formatted(first));
    for (String ref : List.of(first, "first")) {
      assertThat(docker.get("/" + kind + "/" + ref).body().at("ID").text()).isEqualTo(first);
    }
    change("/" + kind + "/" + first, "\"Labels\":{}", "\"Labels\":{\"a\":\"b\"}");
    assertThat(docker.delete("/" + kind + "/" + first).status()).isEqualTo(204);
    assertThat(docker.get("/" + kind + "/" + first).body().at("ID").text())
        .as("the deleted object's ID now resolves as a name")
        .isEqualTo(namedAfterId);
    assertThat(docker.delete("/" + kind + "/" + first.substring(0, 9)).status())
        .as("a name prefix does not match")
        .isEqualTo(404);
    assertThat(docker.delete("/" + kind + "/" + namedAfterId.substring(0, 9)).status())
        .isEqualTo(204);
  }

  private static String serviceWith(String name, String taskFields) {
    return MINIMAL_SERVICE.formatted(name).replace("}}}", "}," + taskFields + "}}");
  }

  @Test
  void returnsExplicitRestartWindowOfZero() {
    String policy = "{\"Condition\":\"any\",\"Delay\":5,\"MaxAttempts\":5,\"Window\":0}";
    create("/services/create", serviceWith("window", "\"RestartPolicy\":" + policy));
    assertThat(JsonWriter.compact(spec("/services/window").at("TaskTemplate").at("RestartPolicy")))
        .isEqualTo(policy);
  }

  @Test
  void returnsAndUpdatesTopLevelNetworks() {
    List<String> lists =
        Stream.of("old-a", "old-b")
            .map(name ->
                docker.post(
                    "/networks/create", "{\"Name\":\"" + name + "\",\"Driver\":\"overlay\"}"))
            .map(created -> "[{\"Target\":\"" + created.body().at("Id").text() + "\"}]")
            .toList();
    String path =
        "/services/"
            + create(
                "/services/create",
                MINIMAL_SERVICE
                    .formatted("old")
                    .replace("}}}", "}},\"Networks\":" + lists.getFirst() + "}"));
    assertThat(JsonWriter.compact(spec(path).at("Networks"))).isEqualTo(lists.getFirst());

    // Only the top-level list is the last field of its object.
    change(path, lists.getFirst() + "}", lists.getLast() + "}");
    assertThat(JsonWriter.compact(spec(path).at("TaskTemplate").at("Networks")))
        .isEqualTo(lists.getLast());

    change(path, lists.getLast() + ",", lists.getFirst() + ",");
    assertThat(JsonWriter.compact(spec(path).at("Networks"))).isEqualTo(lists.getFirst());
  }

  @ParameterizedTest
  @CsvSource({"0, 64000000", "1000, 64001000", "-1, -1"})
  void mapsSwapSettingsToEngineOptions(long swap, long total) {
    String name = "swap" + swap;
    String settings = ",\"SwapBytes\":" + swap + ",\"MemorySwappiness\":0";
    String resources =
        "{\"Limits\":{\"MemoryBytes\":64000000},\"Reservations\":{}" + settings + "}";
    String path =
        "/services/" + create("/services/create", serviceWith(name, "\"Resources\":" + resources));
    // An older client drops the fields that it does not know.
    change(path, settings, "");

    assertThat(JsonWriter.compact(spec(path))).contains(resources).doesNotContain("Engine");
    ClusterState state = docker.manager().store().state();
    Tuning tuning =
        state
            .spec(state.serviceByName(name).orElseThrow().id())
            .orElseThrow()
            .task()
            .container()
            .engine()
            .tuning();
    assertThat(tuning).isEqualTo(Tuning.none().withMemorySwapBytes(total).withMemorySwappiness(0));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "\"SwapBytes\":1000 | requires a memory limit",
        "\"SwapBytes\":-2 | invalid SwapBytes",
        "\"MemorySwappiness\":101 | invalid MemorySwappiness"
      })
  void rejectsInvalidSwapSettings(String field, String message) {
    assertThat(
            docker
                .post("/services/create", serviceWith("bad", "\"Resources\":{" + field + "}"))
                .message())
        .contains(message);
  }

  @Test
  void ignoresSwapSettingsInOlderApiVersions() {
    String resources = "\"Resources\":{\"SwapBytes\":-1,\"MemorySwappiness\":0}";
    String id = create("/v1.51/services/create", serviceWith("older", resources));

    assertThat(JsonWriter.compact(spec("/services/" + id))).doesNotContain("Swap");
  }

  @Test
  void forcedUpdateRunsJobAgain() {
    String job =
        MINIMAL_SERVICE.formatted("job").replace("}}}", "}},\"Mode\":{\"ReplicatedJob\":{}}}");
    String path = "/services/" + create("/services/create", job);
    assertThat(spec(path).at("Mode").at("ReplicatedJob").stringMap())
        .containsEntry("MaxConcurrent", "1")
        .containsEntry("TotalCompletions", "1");
    change(path, "\"ForceUpdate\":0", "\"ForceUpdate\":1");
    Tree iteration = docker.get(path).body().at("JobStatus").at("JobIteration");
    assertThat(iteration.at("Index").text()).isEqualTo("1");
  }

  @Test
  void updatesSwarmSettingsAndRotatesTokenInOneRequest() {
    Tree swarm = docker.get("/swarm").body();
    String version = swarm.at("Version").at("Index").text();
    Response changed =
        docker.post(
            "/swarm/update?rotateWorkerToken=true&version=" + version,
            """
            {"Orchestration":{"TaskHistoryRetentionLimit":3},"Raft":{"SnapshotInterval":5000},
             "Dispatcher":{"HeartbeatPeriod":2000000000}}\
            """);
    assertThat(changed.status()).as(changed.message()).isEqualTo(200);
    Tree after = docker.get("/swarm").body();
    assertThat(after.at("Version").at("Index").text()).isNotEqualTo(version);
    assertThat(JsonWriter.compact(after.at("Spec")))
        .contains("\"TaskHistoryRetentionLimit\":3", "\"HeartbeatPeriod\":2000000000");
  }
}
