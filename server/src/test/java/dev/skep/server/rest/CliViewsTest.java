package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.value.Kind;
import dev.skep.api.value.Protocol;
import dev.skep.api.value.SkepVersion;
import dev.skep.api.value.TaskState;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the CLI output for objects that are managed by real controllers. */
class CliViewsTest {
  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  @Test
  void describeShowsEventsForNetworksApplySetsAndCluster() throws IOException {
    cli.runOk("network", "create", "shared");
    Polling.until(() -> cli.runOk("describe", "network", "shared").contains("10.0.1.0/24"));
    assertThat(cli.runOk("describe", "networks", "shared"))
        .contains("Name:\t\tshared\n", "NetworkCreated");

    cli.write(
        "set.yml",
        "apiVersion: skep.dev/v1\nkind: Cluster\nmetadata: {name: default}\n"
            + "spec: {heartbeatPeriod: 2s}\n");
    cli.runOk("apply", "-f", "set.yml", "--set", "prod");
    assertThat(cli.runOk("describe", "set", "prod"))
        .startsWith("Name:\t\tprod\n")
        .contains("cluster   default   heartbeatPeriod\n", "\nEvents:\nTIME ");
    assertThat(cli.runOk("describe", "cluster"))
        .containsPattern("Drain timeout:\\s+4m")
        .contains(
            "Heartbeat:\tevery 2s (node is down after ", "ClusterInitialized", "ClusterUpdated");
    assertThat(cli.skep("describe", "cluster", "other").err())
        .isEqualTo("Error: cluster other not found\n");
  }

  @Test
  void waitsForAllStacksAndReportsEveryFailure() throws IOException {
    String broken =
        "services: {web: {image: 'broken:1', deploy: {restart_policy: {condition: none}}}}\n";
    for (String stack : List.of("a", "c")) {
      Files.createDirectories(directory.resolve("all/" + stack));
      cli.write("all/" + stack + "/stack.yml", broken);
    }
    Files.createDirectories(directory.resolve("all/b"));
    cli.write("all/b/stack.yml", "services: {web: {image: 'web:1'}}\n");
    CliResult result = cli.skep("apply", "-R", "-f", "all", "--wait");
    assertThat(result.code()).isEqualTo(3);
    assertThat(result.out()).contains("b_web: overall progress: 1 out of 1 tasks\n");
    assertThat(result.err())
        .contains("service a_web cannot converge", "service c_web cannot converge")
        .doesNotContain("b_web", "in the background");
  }

  @Test
  void waitWarnsAboutPortThatOnlySomeNodesCanOpen() throws IOException {
    cli.manager().reportConflictingPorts(InMemoryManager.OTHER, new Node.Port(Protocol.TCP, 8080));
    cli.write(
        "port.yml",
        "services: {web: {image: 'web:1', ports: ['8080:80'], deploy: {update_config: {monitor: 1ms}}}}");

    CliResult result = cli.skep("apply", "-f", "port.yml", "-s", "a", "--wait");

    assertThat(result.code()).isZero();
    assertThat(result.err())
        .contains("warning: service a_web: port 8080/tcp is unavailable on node-2 because");
  }

  @Test
  void describeNeverPrintsControlCharactersFromTaskStatus() {
    cli.runOk("service", "create", "-d", "--name=web", "--restart-condition=none", "web:1");
    Polling.until(() -> cli.runOk("service", "ls").contains("1/1"));
    Task task = cli.manager().store().state().tasks().findFirst().orElseThrow();
    String hostile = "unable to find user \033]0;title\007\u009b2J\rroot";
    Task.Status failed =
        task.status().withState(TaskState.FAILED).withMessage(hostile).withError(hostile);
    cli.manager()
        .commit(new Mutation.ReportTask(task.id(), Objects.requireNonNull(task.node()), failed));

    assertThat(cli.runOk("describe", "task", "web.1") + cli.runOk("describe", "service", "web"))
        .contains("Error:\t\tunable to find user ")
        .doesNotContainPattern("[\\p{Cc}&&[^\\n\\t]]");
  }

  @Test
  void findsObjectsWithoutTheirKind() throws IOException {
    cli.write(
        "shop.yml",
        """
        services:
          web:
            image: web:1
            volumes: ['data:/data']
            deploy: {update_config: {monitor: 1ms}}
        volumes: {data: {}}
        """);
    cli.runOk("apply", "-f", "shop.yml", "-s", "shop", "--wait");
    for (String object :
        List.of("stack/shop", "service/shop_web", "node/node-1", "task/shop_web.1")) {
      String[] parts = object.split("/", 2);
      for (String reference : List.of(object, parts[1])) {
        assertThat(cli.runOk("describe", reference, "-o", "json"))
            .startsWith("{\n    \"kind\": \"" + parts[0] + "\"");
      }
    }
    assertThat(cli.runOk("wait", "shop", "service/shop_web"))
        .containsSubsequence("stack shop is ", "service shop_web is ");
    assertThat(cli.skep("describe", "shop_wbe").err())
        .isEqualTo(
            "Error: no such stack, service, node or task: shop_wbe; did you mean 'shop_web'?\n");

    cli.runOk("service", "create", "-d", "--name", "shop", "web:1");
    assertThat(cli.skep("wait", "shop").err()).contains("use stack/shop or service/shop");

    assertThat(cli.runOk("get", "volumes", "--format", "{{.Name}}")).isEqualTo("shop_data\n");
    assertThat(cli.runOk("get", "volume", "shop_data", "-o", "name"))
        .isEqualTo("volume/shop_data\n");
    cli.runOk("token", "create", "--role", "viewer", "ci");
    assertThat(cli.runOk("get", "token", "ci", "-o", "name")).isEqualTo("token/ci\n");
    for (String kind : List.of("jobs", "registries", "decryption-keys")) {
      assertThat(cli.runOk("get", kind, "-q")).isEmpty();
    }
  }

  @Test
  void missingObjectIsAnErrorExceptWhenRemovingAStack() {
    for (String command :
        List.of(
            "stack ps",
            "stack services",
            "stack history",
            "stack rollback",
            "service ps",
            "service rm",
            "node ps",
            "job history",
            "backup history",
            "get stack",
            "get volume",
            "get token",
            "describe",
            "wait",
            "logs",
            "secret rm",
            "network rm",
            "git rm")) {
      assertThat(cli.skep((command + " missing").split(" ", -1)).code()).as(command).isEqualTo(1);
    }
    cli.runOk("stack", "rm", "missing");
    cli.runOk("delete", "missing");
  }

  @Test
  void printsVersionsForScripts() {
    assertThat(cli.runOk("version", "--format", "{{.Client.Version}}"))
        .isEqualTo(SkepVersion.current() + "\n");
    assertThat(cli.runOk("version", "--format", "{{.Server.Version}}"))
        .isEqualTo(InMemoryManager.VERSION + "\n");
    assertThat(cli.runOk("version", "-o", "json")).containsSubsequence("client", "server");
  }

  @Test
  void completedJobKeepsItsTaskNameAndIsShownAsDone() {
    cli.runOk(
        "service",
        "create",
        "--name",
        "once",
        "--mode",
        "replicated-job",
        "--timeout",
        "60s",
        InMemoryManager.COMPLETING_IMAGE);
    assertThat(cli.runOk("describe", "once"))
        .contains("once.0")
        .doesNotContainPattern("once\\.\\w{25}");
    assertThat(cli.runOk("top", "--once")).containsPattern("once +done");
    assertThat(cli.skep("job", "run", "once").err()).contains("'skep service update --force once'");
  }

  @Test
  void findsTasksByNameAndSuggestsSimilarNames() throws IOException {
    cli.write(
        "typo.yml", "services: {web: {image: 'web:1', deploy: {update_config: {monitor: 1ms}}}}\n");
    cli.runOk("apply", "-f", "typo.yml", "-s", "typo", "--wait");
    assertThat(cli.runOk("describe", "task", "typo_web.1")).contains("typo_web.1");
    for (String command : List.of("describe", "wait")) {
      assertThat(cli.skep(command, "service", "typo_wbe").err())
          .isEqualTo("Error: service typo_wbe not found; did you mean 'typo_web'?\n");
      assertThat(cli.skep(command, "stack", "tpyo").err()).contains("did you mean 'typo'?");
      assertThat(cli.skep(command, "node", "ndoe-1").err()).contains("did you mean 'node-1'?");
    }
  }

  @Test
  void revertingTheFileAfterAnAutomaticRollbackMakesTheStackHealthy() throws IOException {
    String stack =
        """
        services:
          web:
            image: %s
            deploy:
              update_config: {monitor: %s, failure_action: rollback}
              rollback_config: {monitor: 1ms}
              restart_policy: {delay: 10ms}
        """;
    cli.write("good.yml", stack.formatted("web:1", "1ms"));
    cli.write("bad.yml", stack.formatted("broken:1", "1m"));
    cli.runOk("apply", "-f", "good.yml", "-s", "b", "--wait");
    cli.runOk("apply", "-f", "bad.yml", "-s", "b");
    Polling.until(
        () -> cli.skep("wait", "stack", "b", "--timeout", "0s").err().contains("(RolledBack)"));

    cli.runOk("apply", "-f", "good.yml", "-s", "b");
    cli.runOk("wait", "stack", "b", "--timeout", "10s");
    assertThat(cli.runOk("describe", "stack", "b")).contains("service b_web already up to date");
    assertThat(cli.skep("rollback", "stack", "b", "--dry-run").err())
        .contains("the target is revision 1, because revision 2 was rolled back");

    cli.runOk("apply", "-f", "bad.yml", "-s", "b");
    Polling.until(
        () -> cli.skep("wait", "stack", "b", "--timeout", "0s").err().contains("(RolledBack)"));
    cli.runOk("service", "update", "--detach", "--label-add", "reviewed=1", "b_web");
    cli.runOk("wait", "service", "b_web", "--timeout", "10s");
  }

  /**
   * Creates a service directly through admission, bypassing the CLI's checks for unsupported
   * features.
   */
  private void create(ServiceSpec spec) {
    cli.manager()
        .cluster()
        .submit("test", (state, request) -> ServiceAdmission.create(state, request, spec))
        .toCompletableFuture()
        .join();
  }

  @Test
  void inspectShowsAllocatedPortsAndVirtualIps() {
    PublishedPort open = new PublishedPort(Protocol.TCP, 80, 0, PublishedPort.PublishMode.INGRESS);
    create(Samples.spec("web", 1, open));
    Polling.until(() -> cli.runOk("service", "inspect", "web").contains("VirtualIPs"));
    String ingress =
        cli.manager()
            .store()
            .state()
            .idByName(Kind.NETWORK, Network.INGRESS)
            .orElseThrow()
            .toString();
    assertThat(cli.runOk("service", "inspect", "web").replaceAll("\\s+", ""))
        .containsPattern(
            "\"Endpoint\":\\{\"Spec\":\\{\"Mode\":\"vip\",\"Ports\":\\[\\{\"Protocol\":\"tcp\","
                + "\"TargetPort\":80,\"PublishMode\":\"ingress\"}]},"
                + "\"Ports\":\\[\\{\"Protocol\":\"tcp\",\"TargetPort\":80,\"PublishedPort\":30000,"
                + "\"PublishMode\":\"ingress\"}],\"VirtualIPs\":\\[\\{\"NetworkID\":\""
                + ingress
                + "\",\"Addr\":\"10\\.0\\.1\\.\\d+/24\"}]}");
    assertThat(cli.runOk("service", "inspect", "--pretty", "web"))
        .containsPattern("Virtual IPs:\n ingress:\t10\\.0\\.1\\.\\d+/24\n")
        .contains(" PublishedPort = 30000\n");
  }
}
