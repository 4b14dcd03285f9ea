package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.dockerapi.DockerClient.Response;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that responses include and omit the same fields as those of Docker Engine 28.5. */
class ResponseFormatTest {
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

  private static void create(String name, String extraFields) {
    Response created =
        docker.post(
            "/services/create",
            "{\"Name\":\"%s\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a:1\"}}%s}"
                .formatted(name, extraFields));
    assertThat(created.status()).as(created.message()).isEqualTo(201);
  }

  private static String json(Tree tree) {
    return JsonWriter.compact(tree);
  }

  @Test
  void includesPoliciesOnlyIfSetOrDefaultsAreRequested() {
    create("plain", "");
    String withoutDefaults = json(docker.get("/services/plain").body());
    assertThat(withoutDefaults).doesNotContain("RestartPolicy", "UpdateConfig", "StopGracePeriod");
    assertThat(json(docker.get("/services/plain?insertDefaults=true").body()))
        .contains("\"RestartPolicy\":{\"Condition\":\"any\"", "UpdateConfig", "StopGracePeriod")
        .doesNotContain("\"Init\"");

    create("careful", ",\"UpdateConfig\":{\"Parallelism\":2}");
    assertThat(json(docker.get("/services/careful").body()))
        .contains("\"UpdateConfig\":{\"Parallelism\":2,")
        .doesNotContain("RollbackConfig");
  }

  @Test
  void jobIterationIsEmptyOnFirstRun() {
    create("job", ",\"Mode\":{\"ReplicatedJob\":{\"MaxConcurrent\":1,\"TotalCompletions\":1}}");
    Tree job = docker.get("/services/job?insertDefaults=true").body();
    assertThat(json(job.at("JobStatus"))).startsWith("{\"JobIteration\":{},");
    assertThat(json(job.at("Spec"))).contains("\"UpdateConfig\":{\"Parallelism\":1,");
    assertThat(json(job.at("Endpoint"))).isEqualTo("{\"Spec\":{}}");
  }

  @Test
  void serviceListMatchesInspectResponseOnRepeatedRequests() {
    create("listed", "");
    String filter = "/services?filters=%7B%22name%22%3A%5B%22listed%22%5D%7D";
    String first = json(docker.get(filter).body());
    assertThat(first).isEqualTo("[" + json(docker.get("/services/listed").body()) + "]");
    assertThat(json(docker.get(filter).body())).isEqualTo(first);
    assertThat(json(docker.get(filter + "&status=true").body()))
        .contains("\"ServiceStatus\":{\"RunningTasks\":", "\"DesiredTasks\":1,");

    String update =
        "/services/listed/update?version="
            + docker.get("/services/listed").body().at("Version").at("Index").text();
    docker.post(
        update,
        "{\"Name\":\"listed\",\"Labels\":{\"a\":\"b\"},\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a:1\"}}}");
    assertThat(json(docker.get(filter).body())).contains("\"Labels\":{\"a\":\"b\"}");
  }

  @Test
  void ingressNetworkIsListedBeforeUseAndCannotBeRemovedWhileInUse() {
    assertThat(json(docker.get("/networks").body())).contains("\"Name\":\"ingress\"");
    create("published", ",\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,\"PublishedPort\":81}]}");
    docker.post("/networks/create", "{\"Name\":\"ingress\",\"Driver\":\"overlay\"}");
    Response inUse = docker.delete("/networks/ingress");
    assertThat(inUse.status()).isEqualTo(400);
    assertThat(inUse.message())
        .startsWith(
            "rpc error: code = FailedPrecondition desc = ingress network cannot be removed because"
                + " service ");
  }

  @Test
  void serviceCanAttachToPredefinedNetwork() {
    Tree host = docker.get("/networks/host?scope=swarm").body();
    assertThat(host.at("Driver").text()).isEqualTo("host");
    assertThat(host.at("Labels").stringMap()).containsEntry("com.docker.swarm.predefined", "true");
    Response created =
        docker.post(
            "/services/create",
            "{\"Name\":\"h\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a:1\"},\"Networks\":[{\"Target\":\"%s\"}]}}"
                .formatted(host.at("Id").text()));
    assertThat(created.status()).as(created.message()).isEqualTo(201);
  }

  @Test
  void networkAndInitErrorsMatchDockerEngine() {
    String network = "{\"Name\":\"twice\",\"Driver\":\"overlay\"}";
    docker.post("/networks/create", network);
    assertThat(docker.post("/networks/create", network).message())
        .isEqualTo("network with name twice already exists");
    assertThat(docker.post("/networks/create", network.replace("twice", "a b")).message())
        .endsWith("desc = name must be valid as a DNS name component");
    assertThat(docker.post("/swarm/init", "{\"DefaultAddrPool\":[\"10.0.0.0/30\"]}").message())
        .isEqualTo("invalid CIDR: \"10.0.0.0/30\". Subnet size is too small for pool: 24");
    assertThat(docker.post("/swarm/init", "{\"DataPathPort\":80}").message())
        .isEqualTo("Datapath port number is not in valid range (1024-49151) : 80");
  }

  @Test
  void unlockKeyIsEmptyWhileAutolockIsOff() {
    assertThat(json(docker.get("/swarm/unlockkey").body())).isEqualTo("{\"UnlockKey\":\"\"}");
  }

  @Test
  void infoIncludesTlsIssuer() {
    assertThat(docker.get("/info").body().at("Swarm").at("Cluster").at("TLSInfo").isPresent())
        .isTrue();
  }
}
