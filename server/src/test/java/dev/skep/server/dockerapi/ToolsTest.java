package dev.skep.server.dockerapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.model.Task;
import dev.skep.api.model.Task.HostPort;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.json.JsonWriter;
import dev.skep.api.wire.json.Tree;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.dockerapi.DockerClient.Response;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replays the requests of third-party Swarm tools, with the API versions and filters that they use,
 * and checks the response fields that they read. Most of these tools crash if a field is missing.
 */
class ToolsTest {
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

  private static String create(String kind, String body) {
    Response created = docker.post("/" + kind + "/create", body);
    assertThat(created.status()).as(created.message()).isEqualTo(201);
    return created.body().at(kind.equals("networks") ? "Id" : "ID").text();
  }

  /**
   * Creates a service with one task on the first node and an automatically assigned published port.
   */
  private static String service(String name, String network) {
    String service =
        create(
            "services",
            """
            {"Name":"%s","Labels":{"tool":"%s","com.docker.stack.namespace":"shop"},
             "TaskTemplate":{"ContainerSpec":{"Image":"web:1","Labels":{"tier":"a"}},
             "Networks":[{"Target":"%s"}],"Placement":{"Constraints":["node.hostname==node-1"]}},
             "EndpointSpec":{"Ports":[{"TargetPort":80}]}}\
            """
                .formatted(name, name, network));
    await().atMost(Duration.ofMinutes(1)).until(() -> running(service).size() == 1);
    return service;
  }

  private static List<Tree> running(String service) {
    String filters = "{\"service\":{\"%s\":true},\"desired-state\":{\"running\":true}}";
    return list("/v1.24/tasks", filters.formatted(service)).stream()
        .filter(task -> text(task, "Status.State").equals("running"))
        .toList();
  }

  private static List<Tree> list(String path, String filters) {
    return docker
        .get(path + "?filters=" + URLEncoder.encode(filters, StandardCharsets.UTF_8))
        .body()
        .items();
  }

  private static Tree get(String path) {
    return docker.get(path).body();
  }

  private static Tree byId(String path, String id) {
    return get(path).items().stream()
        .filter(each -> text(each, "ID").equals(id) || text(each, "Id").equals(id))
        .findFirst()
        .orElseThrow();
  }

  private static Tree at(Tree tree, String path) {
    Tree found = tree;
    for (String key : path.split("\\.")) {
      found = found.at(key);
    }
    return found;
  }

  private static String text(Tree tree, String path) {
    return at(tree, path).text();
  }

  /** Sends the service's spec back as an update, with one substring replaced. */
  private static Response update(
      Tree service, String parameters, String target, String replacement) {
    String spec = JsonWriter.compact(service.at("Spec"));
    assertThat(spec).contains(target);
    return docker.post(
        "/services/%s/update?version=%s%s"
            .formatted(text(service, "ID"), text(service, "Version.Index"), parameters),
        spec.replace(target, replacement));
  }

  @Test
  void traefikDiscoversServiceAndTaskAddresses() {
    String network = create("networks", "{\"Name\":\"traefik\",\"Driver\":\"overlay\"}");
    String id = service("traefik", "traefik");

    assertThat(text(get("/v1.24/version"), "ApiVersion"))
        .as("Traefik filters networks by scope in API version 1.29 and later")
        .isEqualTo("1.41");
    assertThat(list("/v1.24/networks", "{\"scope\":{\"swarm\":true}}"))
        .anySatisfy(each -> {
          assertThat(text(each, "Id")).isEqualTo(network);
          assertThat(text(each, "Name")).isEqualTo("traefik");
        });
    Tree service = byId("/v1.24/services", id);
    assertThat(text(service, "Spec.EndpointSpec.Mode")).isEqualTo("vip");
    assertThat(at(service, "Spec.Labels").stringMap()).containsEntry("tool", "traefik");
    assertThat(at(service, "Endpoint.VirtualIPs").items())
        .anySatisfy(each -> {
          assertThat(text(each, "NetworkID")).isEqualTo(network);
          assertThat(text(each, "Addr")).matches("10\\.[0-9.]+/24");
        });

    Tree task = running(id).getFirst();
    assertThat(text(task, "Slot")).isEqualTo("1");
    Tree attachment = task.at("NetworksAttachments").items().getFirst();
    assertThat(text(attachment, "Network.ID")).isEqualTo(network);
    assertThat(attachment.at("Addresses").strings().getFirst()).matches("10\\.[0-9.]+/24");
    assertThat(text(get("/v1.24/nodes/" + text(task, "NodeID")), "Status.Addr"))
        .isEqualTo("10.0.0.1");
  }

  @Test
  void prometheusDiscoversTargetsByPortAndJoinsListResponses() {
    String network = create("networks", "{\"Name\":\"metrics\",\"Driver\":\"overlay\"}");
    String id = service("prometheus", "metrics");
    reportHostPort(id, 9100);

    Tree service = byId("/v1.41/services", id);
    Tree port = at(service, "Endpoint.Ports").items().getFirst();
    assertThat(port.stringMap())
        .containsEntry("Protocol", "tcp")
        .containsEntry("PublishMode", "ingress")
        .containsKey("PublishedPort");
    assertThat(text(service, "Spec.TaskTemplate.ContainerSpec.Image")).isEqualTo("web:1");
    assertThat(at(service, "Spec.Mode.Replicated").isPresent()).isTrue();

    Tree task = byId("/v1.41/tasks", text(running(id).getFirst(), "ID"));
    assertThat(at(task, "Status.PortStatus.Ports").items().getFirst().stringMap())
        .containsAllEntriesOf(
            Map.of("Protocol", "tcp", "PublishedPort", "9100", "PublishMode", "host"));
    assertThat(text(task, "Status.ContainerStatus.ContainerID")).isNotEmpty();
    assertThat(at(task, "Spec.ContainerSpec.Labels").stringMap()).containsEntry("tier", "a");
    assertThat(byId("/v1.41/networks", network).stringMap())
        .containsAllEntriesOf(Map.of("Scope", "swarm", "Internal", "false", "Ingress", "false"));

    Tree node = byId("/v1.41/nodes", text(task, "NodeID"));
    for (String field :
        List.of(
            "Spec.Role",
            "Spec.Availability",
            "Description.Hostname",
            "Description.Platform.Architecture",
            "Description.Platform.OS",
            "Description.Engine.EngineVersion",
            "Status.State",
            "Status.Addr",
            "ManagerStatus.Leader",
            "ManagerStatus.Reachability",
            "ManagerStatus.Addr")) {
      assertThat(text(node, field)).as(field).isNotEmpty();
    }
  }

  /** Reports a host-mode port for the service's task, as an agent would. */
  private static void reportHostPort(String service, int port) {
    Task task =
        docker
            .manager()
            .store()
            .state()
            .tasks()
            .filter(each -> each.service().toString().equals(service))
            .findFirst()
            .orElseThrow();
    Task.Status status = task.status().withPorts(List.of(new HostPort(Protocol.TCP, port, 80)));
    var report = new Mutation.ReportTask(task.id(), task.node(), status);
    docker
        .manager()
        .store()
        .commit(Transaction.of(task.id(), List.of(report)))
        .toCompletableFuture()
        .join();
  }

  @Test
  void portainerReadsStacksAndNodesAndUpdatesService() {
    create("networks", "{\"Name\":\"portainer\",\"Driver\":\"overlay\"}");
    String id = service("portainer", "portainer");
    assertThat(text(get("/info"), "Swarm.ControlAvailable")).isEqualTo("true");
    assertThat(get("/v1.41/nodes").items())
        .allSatisfy(node ->
            assertThat(at(node, "Description.Resources").stringMap())
                .containsKeys("NanoCPUs", "MemoryBytes"));
    Tree service = byId("/v1.41/services", id);
    assertThat(at(service, "Spec.Labels").stringMap())
        .containsEntry("com.docker.stack.namespace", "shop");

    Response scaled =
        update(service, "", "\"Mode\":", "\"Networks\":[],\"UpdateConfig\":{},\"Mode\":");
    assertThat(scaled.status()).as(scaled.message()).isEqualTo(200);
    assertThat(at(get("/services/" + id), "Spec.TaskTemplate.Networks").items())
        .as("an empty list in the deprecated Networks field does not remove any network")
        .hasSize(1);
  }

  @Test
  void dokploySendsNonstandardFieldCaseAndWaitsForUpdate() {
    create("networks", "{\"Name\":\"dokploy-network\",\"Driver\":\"overlay\",\"Attachable\":true}");
    String spec =
        """
        {"Name":"dokploy","TaskTemplate":{"ContainerSpec":{"HealthCheck":{"Test":["CMD","ok"]},
         "Image":"web:1","Env":[],"Mounts":[]},"Networks":[{"Target":"dokploy-network"}],
         "RestartPolicy":{"Condition":"on-failure"},"Placement":{"Constraints":[]},
         "Resources":{"Limits":{},"Reservations":{}},"ForceUpdate":%s},"Mode":{"Replicated":{"Replicas":1}},
         "UpdateConfig":{"Parallelism":1,"Order":"start-first","Monitor":1000000},"EndpointSpec":{"Ports":[]}}\
        """;
    String path = "/services/" + create("services", spec.formatted(0));
    Tree before = get(path);
    assertThat(at(before, "Spec.TaskTemplate.ContainerSpec.Healthcheck.Test").strings())
        .containsExactly("CMD", "ok");
    await().atMost(Duration.ofMinutes(1)).until(() -> running("dokploy").size() == 1);

    docker.post(path + "/update?version=" + text(before, "Version.Index"), spec.formatted(1));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> text(get(path), "UpdateStatus.State").equals("completed"));
    Tree after = get(path);
    assertThat(text(after, "UpdateStatus.StartedAt")).isNotEmpty();
    assertThat(text(after, "Spec.TaskTemplate.ForceUpdate")).isEqualTo("1");
    assertThat(Long.parseLong(text(after, "Version.Index")))
        .isGreaterThan(Long.parseLong(text(before, "Version.Index")));
    assertThat(list("/tasks", "{\"service\":[\"dokploy\"]}"))
        .as("Dokploy uses this counter to identify the tasks of the update")
        .anyMatch(task -> text(task, "Spec.ForceUpdate").equals("1"));
  }

  @Test
  void swarmCronjobStartsIdleServiceWithForcedUpdate() {
    String id =
        create(
            "services",
            """
            {"Name":"cron","Labels":{"swarm.cronjob.enable":"true","swarm.cronjob.schedule":"* * * * *"},
             "TaskTemplate":{"ContainerSpec":{"Image":"web:1"},"RestartPolicy":{"Condition":"none"}},
             "Mode":{"Replicated":{"Replicas":0}}}\
            """);
    String labels = "{\"label\":{\"swarm.cronjob.enable\":true,\"swarm.cronjob.schedule\":true}}";
    Tree service = list("/v1.41/services", labels).getFirst();
    assertThat(text(service, "ID")).isEqualTo(id);
    assertThat(text(service, "Spec.Mode.Replicated.Replicas")).isEqualTo("0");
    assertThat(list("/v1.41/tasks", "{\"service\":{\"cron\":true}}")).isEmpty();

    String force = "\"ForceUpdate\":" + text(service, "Version.Index");
    Tree once = Tree.of(Map.of("Replicas", Tree.of(1)));
    Response started =
        update(
            service,
            "&registryAuthFrom=spec",
            "\"ForceUpdate\":0,\"Runtime\":\"container\"},\"Mode\":{\"Replicated\":{\"Replicas\":0}}",
            force + "},\"Mode\":{\"Replicated\":" + JsonWriter.compact(once) + "}");
    assertThat(started.status()).as(started.message()).isEqualTo(200);
    await().atMost(Duration.ofMinutes(1)).until(() -> running(id).size() == 1);
  }

  @Test
  void acceptsLineBreaksFromTheBase64Command() {
    String id = create("configs", "{\"Name\":\"wrapped\",\"Data\":\"aG\\r\\nk=\\n\"}");
    assertThat(text(get("/v1.41/configs/" + id), "Spec.Data")).isEqualTo("aGk=");
  }

  @Test
  void rejectsLabelsInListSyntax() {
    Response response =
        docker.post(
            "/v1.41/configs/create", "{\"Name\":\"l\",\"Data\":\"aGk=\",\"Labels\":[\"a=b\"]}");
    assertThat(response.status()).isEqualTo(400);
    assertThat(response.message()).isEqualTo("Labels must be an object, not a list");
  }

  @Test
  void swarmpitSendsUnencodedSecretsAndNetworkNames() {
    String network = create("networks", "{\"Name\":\"pit\",\"Driver\":\"overlay\",\"IPAM\":null}");
    Response plain =
        docker.post("/v1.30/secrets/create", "{\"Name\":\"pit\",\"Data\":\"a secret\"}");
    assertThat(plain.status()).isEqualTo(400);
    assertThat(plain.message())
        .as("after this error, Swarmpit resends the data in base64")
        .isEqualTo("illegal base64 data at input byte 1");
    String id = service("swarmpit", "pit");

    Tree service = get("/v1.30/services/" + id);
    assertThat(at(service, "Spec.TaskTemplate.Networks").items())
        .extracting(each -> text(each, "Target"))
        .containsExactly(network);
    assertThat(at(service, "Spec.Mode").fields().keySet()).containsExactly("Replicated");
    assertThat(list("/v1.30/tasks", "{\"node\":[\"node-1\"],\"desired-state\":[\"running\"]}"))
        .extracting(task -> text(task, "ServiceID"))
        .contains(id);

    String container = text(running(id).getFirst(), "Status.ContainerStatus.ContainerID");
    docker.containers().write(container, 1, 1, "hello");
    String log =
        docker
            .raw(
                "/v1.30/services/"
                    + id
                    + "/logs?details=true&stdout=true&stderr=true&timestamps=true&tail=2000")
            .body()
            .toString();
    assertThat(log).containsPattern("2026-[^ ]+ [^ ]*com.docker.swarm.task.id=[a-z0-9]+ hello");
  }

  @Test
  void visualizerReadsDesiredTaskStateAndNodeState() {
    create("networks", "{\"Name\":\"drawn\",\"Driver\":\"overlay\"}");
    String id = service("visualizer", "drawn");
    Tree task = byId("/tasks", text(running(id).getFirst(), "ID"));
    assertThat(text(task, "DesiredState")).isEqualTo("running");
    assertThat(text(task, "UpdatedAt")).isNotEmpty();
    assertThat(text(task, "Status.ContainerStatus.ContainerID")).isNotEmpty();
    assertThat(get("/nodes").items())
        .extracting(node -> text(node, "Status.State"))
        .containsOnly("ready");
  }

  @Test
  void dockerFlowFindsTaskAddressesByNetworkName() {
    create("networks", "{\"Name\":\"scraped\",\"Driver\":\"overlay\"}");
    String id = service("flow", "scraped");
    String current = "{\"service\":{\"%s\":true},\"_up-to-date\":{\"true\":true}}".formatted(id);
    Tree task = list("/v1.37/tasks", current).getFirst();
    assertThat(text(task.at("NetworksAttachments").items().getFirst(), "Network.Spec.Name"))
        .isEqualTo("scraped");
    assertThat(
            docker
                .get(
                    "/v1.37/events?since=1&until=99999999999&filters=%7B%22type%22%3A%5B%22node%22%5D%7D")
                .body()
                .items())
        .filteredOn(event -> text(event, "Type").equals("node") && event.at("Actor").isPresent())
        .isNotEmpty()
        .allSatisfy(event -> assertThat(text(event, "Actor.Attributes.name")).isNotEmpty());
  }

  /**
   * Shepherd and Gantry compare the previous image with the current one, and exit if either is
   * missing.
   */
  @Test
  void imageUpdatersFindPreviousSpecAfterNoOpUpdate() {
    create("networks", "{\"Name\":\"updated\",\"Driver\":\"overlay\"}");
    String id = service("updater", "updated");
    Tree service = list("/services", "{\"name\":{\"updater\":true}}").getFirst();
    assertThat(update(service, "", "web:1", "web:1").status()).isEqualTo(200);
    Tree after = get("/services/" + id);
    assertThat(text(after, "PreviousSpec.TaskTemplate.ContainerSpec.Image"))
        .isEqualTo(text(after, "Spec.TaskTemplate.ContainerSpec.Image"))
        .isEqualTo("web:1");
  }

  /**
   * Ouroboros uses docker-py. An update that changes only the image must preserve all other fields.
   */
  @Test
  void ouroborosFindsServicesByLabelAndResendsWholeSpec() {
    create("networks", "{\"Name\":\"eaten\",\"Driver\":\"overlay\"}");
    service("ouroboros", "eaten");
    Tree service = list("/v1.39/services", "{\"label\":[\"tool=ouroboros\"]}").getFirst();
    assertThat(update(service, "", "web:1", "web:2").status()).isEqualTo(200);
    Tree after = list("/v1.39/services", "{\"label\":[\"tool=ouroboros\"]}").getFirst();
    assertThat(JsonWriter.compact(after.at("Spec")))
        .isEqualTo(JsonWriter.compact(service.at("Spec")).replace("web:1", "web:2"));
  }
}
