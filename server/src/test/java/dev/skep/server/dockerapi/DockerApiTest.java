package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Bytes;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Scalar;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.dockerapi.DockerClient.Response;
import dev.skep.server.rest.InMemoryManager;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the Docker-compatible API from a client's point of view. The expected messages and status
 * codes are those of Docker Engine 28.5.
 */
class DockerApiTest {
  private static final String BUSYBOX =
      """
      {"Name":"%s","TaskTemplate":{"ContainerSpec":{"Image":"busybox:1"%s}},
       "Mode":{"Replicated":{"Replicas":1}}}\
      """;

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

  private static String idOf(Response created) {
    assertThat(created.status()).as(created.message()).isEqualTo(201);
    return created.body().at("ID").text();
  }

  private static long version(String path) {
    return ((Scalar) docker.get(path).body().at("Version").at("Index")).number();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "/v1.23/nodes | 400 | client version 1.23 is too old. Minimum supported API version is 1.24,"
            + " please upgrade your client to a newer version",
        "/v1.99/nodes | 400 | client version 1.99 is too new. Maximum supported API version is 1.51",
        "/v1.41/nodes?filters=xx | 400 | invalid filter",
        "/nodes?filters=%7B%22name%22%3A1%7D | 400 | invalid filter",
        "/nodes?filters=%7B%22foo%22%3A%5B%22a%22%5D%7D | 400 | invalid filter 'foo'",
        "/nodes/nosuch | 404 | node nosuch not found",
        "/services/nosuch | 404 | service nosuch not found",
        "/tasks/nosuch | 404 | task nosuch not found",
        "/secrets/nosuch | 404 | secret nosuch not found",
      })
  void errorMessagesMatchDockerEngine(String path, int status, String message) {
    Response response = docker.get(path);
    assertThat(response.status()).isEqualTo(status);
    assertThat(response.message()).isEqualTo(message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "notobject | 400 | invalid JSON: .*",
        "[] | 400 | invalid JSON: json: cannot unmarshal array into Go value of type"
            + " swarm.ServiceSpec",
        "{} | 400 | mismatched Runtime and \\*Spec fields",
        "{\"TaskTemplate\":{\"ContainerSpec\":{}}} | 400 | rpc error: code = InvalidArgument desc ="
            + " ContainerSpec: image reference must be provided",
      })
  void rejectsBodyThatIsNotValidServiceSpec(String body, int status, String message) {
    Response response = docker.post("/services/create", body);
    assertThat(response.status()).isEqualTo(status);
    assertThat(response.message()).matches(message);
  }

  @Test
  void rejectsOversizedBodyWithoutParsingIt() {
    Response response = docker.post("/configs/create", "x".repeat(5 << 20));
    assertThat(response.status()).isEqualTo(413);
    assertThat(response.message()).isEqualTo("request body is too large");
  }

  @Test
  void acceptsFiltersAsListOrMap() {
    docker.post("/services/create", BUSYBOX.formatted("filtered", ""));
    for (String filters : new String[] {"{\"name\":[\"filt\"]}", "{\"name\":{\"filt\":true}}"}) {
      String encoded = java.net.URLEncoder.encode(filters, java.nio.charset.StandardCharsets.UTF_8);
      assertThat(docker.get("/v1.41/services?filters=" + encoded).body().items()).hasSize(1);
    }
  }

  @Test
  void createsInspectsUpdatesAndRollsBackService() {
    String id = idOf(docker.post("/v1.50/services/create", BUSYBOX.formatted("web", "")));
    String path = "/services/" + id;
    long version = version(path);
    String changed = BUSYBOX.formatted("web", ",\"Env\":[\"A=1\"]");

    Response stale = docker.post(path + "/update?version=1", changed);
    assertThat(stale.status()).isEqualTo(500);
    assertThat(stale.message())
        .isEqualTo("rpc error: code = Unknown desc = update out of sequence");
    assertThat(docker.post(path + "/update?version=" + version, changed).status()).isEqualTo(200);
    Tree spec = docker.get("/services/web").body();
    assertThat(spec.at("Spec").at("TaskTemplate").at("ContainerSpec").at("Env").strings())
        .containsExactly("A=1");

    String rollback = path + "/update?rollback=previous&version=" + version(path);
    assertThat(docker.post(rollback, "{}").status()).isEqualTo(200);
    assertThat(JsonWriter.compact(docker.get(path).body().at("Spec"))).doesNotContain("A=1");
    assertThat(docker.delete("/services/web").status()).isEqualTo(200);
  }

  /** Both docker-py and Ansible, which is built on it, send the mode in lower case. */
  @Test
  void acceptsLowerCaseServiceMode() {
    String spec = BUSYBOX.formatted("lower", "").replace("Replicated\":", "replicated\":");
    idOf(docker.post("/services/create", spec.replace("\"Replicas\":1", "\"Replicas\":3")));
    Tree mode = docker.get("/services/lower").body().at("Spec").at("Mode");
    assertThat(mode.at("Replicated").at("Replicas").text()).isEqualTo("3");
  }

  @Test
  void updateBySwarmClientPreservesEngineOptions() {
    String options = ",\"Engine\":{\"tuning\":{\"cpuShares\":512}}";
    String id = idOf(docker.post("/services/create", BUSYBOX.formatted("own", options)));
    String path = "/services/" + id;
    String before =
        JsonWriter.compact(
            docker.get(path).body().at("Spec").at("TaskTemplate").at("ContainerSpec").at("Engine"));
    assertThat(before).contains("512");
    docker.post(
        path + "/update?version=" + version(path), BUSYBOX.formatted("own", ",\"Env\":[\"A=1\"]"));
    assertThat(JsonWriter.compact(docker.get(path).body().at("Spec"))).contains(before, "A=1");
  }

  @Test
  void storesRegistryCredentialsWithServiceAndNeverReturnsThem() {
    String image = BUSYBOX.replace("busybox:1", "reg:5000/team/app:1");
    String login = encoded("{\"username\":\"ann\",\"password\":\"s3cret\"}");
    String id = idOf(docker.post("/services/create", login, image.formatted("private", "")));
    PayloadVersion stored = loginOf("private");
    String path = "/services/" + id;
    assertThat(JsonWriter.compact(docker.get(path).body()))
        .doesNotContain(login, "s3cret", "login");
    assertThat(docker.manager().cluster().decrypt(stored)).isEqualTo(Bytes.utf8(login));

    String changed = image.formatted("private", ",\"Env\":[\"A=1\"]");
    docker.post(path + "/update?registryAuthFrom=spec&version=" + version(path), changed);
    assertThat(loginOf("private"))
        .as("an update without credentials keeps the stored ones")
        .isEqualTo(stored);
    String other = encoded("{\"identitytoken\":\"t\"}");
    docker.post(path + "/update?version=" + version(path), other, changed);
    assertThat(loginOf("private")).isNotEqualTo(stored);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "null", "bnVsbA=="})
  void ignoresMalformedRegistryCredentials(String login) {
    String name = "unread" + login.length();
    idOf(docker.post("/services/create", login, BUSYBOX.formatted(name, "")));
    assertThat(
            docker.manager().cluster().store().state().serviceByName(name).orElseThrow().logins())
        .isEmpty();
  }

  private static String encoded(String json) {
    return Base64.getUrlEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8));
  }

  private static PayloadVersion loginOf(String service) {
    List<RegistryLogin> logins =
        docker.manager().cluster().store().state().serviceByName(service).orElseThrow().logins();
    assertThat(logins).extracting(RegistryLogin::scope).containsExactly("reg:5000/team/app");
    return logins.getFirst().credentials();
  }

  @Test
  void serviceSpecReferencesNetworksById() {
    Response created =
        docker.post("/networks/create", "{\"Name\":\"back\",\"Driver\":\"overlay\"}");
    String network = created.body().at("Id").text();
    String service =
        """
        {"Name":"netted","TaskTemplate":{"ContainerSpec":{"Image":"busybox:1"},
         "Networks":[{"Target":"%s"}]}}\
        """
            .formatted(network);
    String id = idOf(docker.post("/services/create", service));
    Tree task = docker.get("/services/" + id).body().at("Spec").at("TaskTemplate");
    assertThat(task.at("Networks").items().getFirst().at("Target").text()).isEqualTo(network);
    Response inUse = docker.delete("/networks/back");
    assertThat(inUse.status()).isEqualTo(400);
    assertThat(inUse.message())
        .isEqualTo(
            "rpc error: code = FailedPrecondition desc = network "
                + network
                + " is in use by service "
                + id);
    assertThat(docker.get("/networks").body().items().stream().map(it -> it.at("Name").text()))
        .as("the engine's local network is not listed in addition to the cluster network")
        .containsOnlyOnce("back")
        .contains("bridge");
  }

  @Test
  void resolvesSecretThatServiceReferencesById() {
    String secret = idOf(docker.post("/secrets/create", "{\"Name\":\"key\",\"Data\":\"eA==\"}"));
    String file =
        """
        ,"Secrets":[{"File":{"Name":"key","UID":"0","GID":"0","Mode":292},
          "SecretID":"%s","SecretName":"key"}]\
        """
            .formatted(secret);
    idOf(docker.post("/services/create", BUSYBOX.formatted("reader", file)));
    assertThat(docker.delete("/secrets/key").message())
        .isEqualTo(
            "rpc error: code = InvalidArgument desc = secret 'key' is in use by the following"
                + " service: reader");

    String update = "/secrets/" + secret + "/update?version=" + version("/secrets/key");
    assertThat(docker.post(update, "{\"Name\":\"key\",\"Data\":\"eQ==\"}").message())
        .isEqualTo("rpc error: code = InvalidArgument desc = only updates to Labels are allowed");
    assertThat(
            docker
                .post(update, "{\"Name\":\"key\",\"Data\":\"eA==\",\"Labels\":{\"a\":\"b\"}}")
                .status())
        .as("docker stack deploy sends the unchanged content again")
        .isEqualTo(200);
    assertThat(docker.get("/secrets/key").body().at("Spec").at("Labels").stringMap())
        .containsEntry("a", "b");
  }

  @Test
  void engineNetworkNameTakesPrecedenceOverIdPrefix() {
    Response created =
        docker.post("/networks/create", "{\"Name\":\"kept\",\"Driver\":\"overlay\"}");
    String idPrefix = created.body().at("Id").text().substring(0, 8);
    assertThat(docker.get("/networks/" + idPrefix).body().at("Name").text()).isEqualTo("kept");
    docker.setEngineNetworks("[{\"Name\":\"%s\",\"Id\":\"e1\"}]".formatted(idPrefix));
    assertThat(docker.delete("/networks/" + idPrefix).status())
        .as("the request is forwarded to the fake engine, which has no such route")
        .isEqualTo(404);
    docker.setEngineNetworks("[{\"Name\":\"bridge\",\"Labels\":{}}]");
    assertThat(docker.get("/networks/kept").status()).isEqualTo(200);
  }

  /**
   * The engine removes its local network when the last task on the host is removed. This can happen
   * while a client is deleting the network by its engine ID.
   */
  @Test
  void deletesNetworkByEngineIdAfterEngineHasRemovedIt() {
    Response created =
        docker.post("/networks/create", "{\"Name\":\"part\",\"Driver\":\"overlay\"}");
    String engineId = "a".repeat(64);
    String localNetwork =
        "[{\"Name\":\"part\",\"Id\":\"%s\",\"Labels\":{\"dev.skep.network\":\"%s\"}}]";
    docker.setEngineNetworks(localNetwork.formatted(engineId, created.body().at("Id").text()));
    assertThat(docker.get("/networks/part").body().at("Id").text()).isEqualTo(engineId);
    assertThat(docker.get("/networks/part?scope=swarm").body().at("Id").text())
        .isEqualTo(created.body().at("Id").text());
    assertThat(docker.get("/networks").body().items().stream().map(it -> it.at("Id").text()))
        .as("Prometheus and Ansible use this list to resolve the network IDs in services")
        .contains(created.body().at("Id").text())
        .doesNotContain(engineId);
    docker.setEngineNetworks("[{\"Name\":\"bridge\",\"Labels\":{}}]");
    assertThat(docker.delete("/networks/" + engineId).status()).isEqualTo(204);
  }

  /** Sends the same requests as {@code docker stack rm}, with no delay between them. */
  @Test
  void removesStackResourcesOneByOne() {
    String label = "\"Labels\":{\"com.docker.stack.namespace\":\"app\"}";
    String network = "{\"Name\":\"app_net\",\"Driver\":\"overlay\"," + label + "}";
    String id = docker.post("/networks/create", network).body().at("Id").text();
    String config = idOf(docker.post("/configs/create", "{\"Name\":\"app_c\",\"Data\":\"eA==\"}"));
    String service =
        """
        {"Name":"app_web",%s,"TaskTemplate":{"Networks":[{"Target":"%s"}],"ContainerSpec":
         {"Image":"busybox:1","Configs":[{"File":{"Name":"c"},"ConfigID":"%s","ConfigName":"app_c"}]}}}\
        """
            .formatted(label, id, config);
    idOf(docker.post("/services/create", service));
    assertThat(docker.delete("/networks/" + id).status()).isEqualTo(400);

    assertThat(docker.delete("/services/app_web").status()).isEqualTo(200);
    assertThat(docker.delete("/configs/" + config).status()).isEqualTo(204);
    assertThat(docker.delete("/networks/" + id).status()).isEqualTo(204);
    assertThat(docker.get("/networks/app_net?scope=swarm").status()).isEqualTo(404);
  }

  @Test
  void updateBySwarmClientPreservesStaticAddress() {
    String network =
        "{\"Name\":\"fixed\",\"Driver\":\"overlay\",\"IPAM\":{\"Config\":[{\"Subnet\":\"10.77.0.0/24\"}]}}";
    String target = docker.post("/networks/create", network).body().at("Id").text();
    String attached = ",\"Networks\":[{\"Target\":\"" + target + "\"%s}]";
    String service =
        "{\"Name\":\"addressed\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"busybox:1\"%s}%s}}";
    String withStaticAddress = attached.formatted(",\"Address\":\"10.77.0.9\"");
    String path =
        "/services/"
            + idOf(docker.post("/services/create", service.formatted("", withStaticAddress)));
    String changed = service.formatted(",\"Env\":[\"A=1\"]", attached.formatted(""));
    assertThat(docker.post(path + "/update?version=" + version(path), changed).status())
        .isEqualTo(200);
    assertThat(JsonWriter.compact(docker.get(path).body().at("Spec"))).contains("10.77.0.9", "A=1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"ContainerSpec\":{\"Image\":\"a:1\"},\"Resources\":{\"Reservations\":{\"GenericResources\":[{\"NamedResourceSpec\":{\"Kind\":\"gpu\",\"Value\":\"a\"}}]}}}",
        "{\"ContainerSpec\":{\"Image\":\"a:1\",\"Privileges\":{\"CredentialSpec\":{\"Config\":\"c\"}}}}",
        "{\"ContainerSpec\":{\"Image\":\"a:1\",\"Mounts\":[{\"Source\":\"/a\",\"Target\":\"/a\",\"BindOptions\":{\"NonRecursive\":true}}]}}",
        "{\"ContainerSpec\":{\"Image\":\"a:1\",\"Mounts\":[{\"Source\":\"/a\",\"Target\":\"/a\",\"ReadOnly\":true,\"bindoptions\":{\"readonlyforcerecursive\":true}}]}}",
        "{\"ContainerSpec\":{\"Image\":\"a:1\"},\"Networks\":[{\"Target\":\"a\",\"DriverOpts\":{\"a\":\"b\"}}]}"
      })
  void rejectsUnsupportedFieldsInsteadOfDroppingThem(String task) {
    Response response =
        docker.post("/services/create", "{\"Name\":\"less\",\"TaskTemplate\":" + task + "}");
    assertThat(response.status()).isEqualTo(501);
    assertThat(response.message()).contains("not supported: ");
  }

  @Test
  void rejectsClusterVolumeAndForwardsLocalVolumeToEngine() {
    Response rejection =
        docker.post("/volumes/create", "{\"Name\":\"v\",\"ClusterVolumeSpec\":{\"Group\":\"g\"}}");
    assertThat(rejection.status()).isEqualTo(501);
    assertThat(rejection.message()).contains("cluster volumes are not supported");
    String localVolume = "{\"Name\":\"v\"}";
    assertThat(docker.post("/volumes/create", localVolume).body().at("Sent").text())
        .isEqualTo(localVolume);
  }

  @Test
  void changedRotationCounterStartsRootRotation() {
    String external = "{\"CAConfig\":{\"ExternalCAs\":[{\"URL\":\"https://ca\"}]}}";
    assertThat(docker.post("/swarm/update?version=" + version("/swarm"), external).status())
        .isEqualTo(501);
    Tree before = docker.get("/swarm").body().at("TLSInfo");

    String rotate = "{\"Name\":\"default\",\"CAConfig\":{\"ForceRotate\":1}}";
    assertThat(docker.post("/swarm/update?version=" + version("/swarm"), rotate).status())
        .isEqualTo(200);

    Tree swarm = docker.get("/swarm").body();
    Tree during = swarm.at("TLSInfo");
    assertThat(swarm.at("RootRotationInProgress").isTrue()).isTrue();
    assertThat(during.at("TrustRoot").text()).isEqualTo(before.at("TrustRoot").text());
    assertThat(during.at("CertIssuerPublicKey").text())
        .isNotEqualTo(before.at("CertIssuerPublicKey").text());
    docker.post("/swarm/update?version=" + version("/swarm"), rotate);
    assertThat(docker.get("/swarm").body().at("TLSInfo").at("CertIssuerPublicKey").text())
        .as("the issuer after an update with the same counter")
        .isEqualTo(during.at("CertIssuerPublicKey").text());
  }

  @Test
  void nodeUpdateRequiresVersionAndValidSpec() {
    String path = "/nodes/" + InMemoryManager.SELF;
    assertThat(docker.post(path + "/update", "{\"Role\":\"manager\"}").message())
        .isEqualTo("invalid node version '': strconv.ParseUint: parsing \"\": invalid syntax");
    String update = path + "/update?version=" + version(path);
    assertThat(docker.post(update, "{\"Role\":\"foo\"}").message())
        .isEqualTo("invalid Role: \"foo\"");
    docker.post(
        update, "{\"Role\":\"manager\",\"Availability\":\"active\",\"Labels\":{\"zone\":\"a\"}}");
    assertThat(docker.get(path).body().at("Spec").at("Labels").stringMap())
        .containsEntry("zone", "a");
  }

  @Test
  void mergesClusterEventsWithEngineEvents() {
    docker.post("/services/create", BUSYBOX.formatted("seen", ""));
    docker.delete("/services/seen");
    String filters = "%7B%22service%22%3A%5B%22seen%22%5D%7D";
    Tree events = docker.get("/events?since=1&until=99999999999&filters=" + filters).body();
    assertThat(
            events.items().stream().map(it -> it.at("Type").text() + " " + it.at("Action").text()))
        .contains("service create", "service remove")
        .doesNotContain("node create");
    assertThat(docker.get("/events").body().at("Type").text())
        .as("past events are not sent unless a start time is specified")
        .isEqualTo("container");
  }

  @Test
  void rejectsTimesWithAnExponent() {
    // Expanding a large exponent would block the event loop for minutes.
    assertThat(docker.get("/events?since=1e5").status()).isEqualTo(400);
    assertThat(docker.get("/events?since=1e100000000").status()).isEqualTo(400);
  }

  @Test
  void hidesEngineSwarmModeNetworks() {
    docker.setEngineNetworks(
        """
        [{"Name": "bridge", "Id": "b1", "Scope": "local"},
         {"Name": "ingress", "Id": "i1", "Scope": "swarm"}]
        """);
    assertThat(docker.get("/networks").body().items().stream().map(it -> it.at("Id").text()))
        .contains("b1")
        .doesNotContain("i1");
  }

  @Test
  void infoAndPingCombineEngineDataWithClusterState() {
    Response info = docker.get("/v1.41/info");
    assertThat(info.body().at("NCPU").text()).isEqualTo("2");
    assertThat(info.body().at("Swarm").at("LocalNodeState").text()).isEqualTo("active");
    Response ping = docker.get("/_ping");
    assertThat(ping.headers().get("Api-Version")).isEqualTo("1.41");
    assertThat(ping.headers().get("Swarm")).isEqualTo("active/manager");
  }
}
