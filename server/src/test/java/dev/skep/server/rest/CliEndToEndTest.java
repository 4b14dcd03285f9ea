package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;
import dev.skep.cli.command.RootCommand;
import dev.skep.cli.command.base.Invocation;
import dev.skep.server.InProcessCli;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.http.UnixListener;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the CLI against the native API on a real socket, with real admission and controllers. */
class CliEndToEndTest {
  private static final String HELLO =
      """
      version: "3.8"
      services:
        web:
          image: ${IMAGE:-web:1}
          deploy:
            replicas: 3
            update_config:
              monitor: 100ms
          configs: [motd]
      configs:
        motd:
          file: ./motd.txt
      """;

  @TempDir private Path files;
  private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
  private final InMemoryManager manager = new InMemoryManager();
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private InputStream in = InputStream.nullInputStream();

  @BeforeEach
  void start() throws IOException {
    UnixListener.listen(
            vertx,
            files.resolve("skep.sock"),
            new NativeApi(vertx, manager.operations(vertx)).router())
        .await();
    Files.createDirectories(files.resolve("Hello World"));
    Files.writeString(files.resolve("Hello World/motd.txt"), "welcome");
    Files.writeString(files.resolve("Hello World/stack.yml"), HELLO);
  }

  @AfterEach
  void stop() {
    vertx.close().await();
    manager.close();
  }

  private int skep(String... arguments) {
    return skep(Map.of(), arguments);
  }

  private int skep(Map<String, String> environment, String... arguments) {
    return skep(files.resolve("Hello World"), environment, arguments);
  }

  private int skep(Path directory, Map<String, String> environment, String... arguments) {
    out.reset();
    err.reset();
    String[] all = java.util.Arrays.copyOf(arguments, arguments.length + 1);
    all[arguments.length] = "--socket=" + files.resolve("skep.sock");
    return RootCommand.run(
        new Invocation(
            in,
            new PrintStream(out, false, StandardCharsets.UTF_8),
            new PrintStream(err, false, StandardCharsets.UTF_8),
            false,
            environment,
            directory,
            manager.clock(),
            manager::sleep,
            action -> () -> {}),
        InProcessCli.detached(all));
  }

  private String out() {
    return out.toString(StandardCharsets.UTF_8);
  }

  private String err() {
    return err.toString(StandardCharsets.UTF_8);
  }

  private void init() {
    assertThat(skep("swarm", "init", "--advertise-addr", "10.0.0.1")).as(err()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"C:\\", "\\\\host\\share\\"})
  void windowsPathsAndLineEndingsProduceSameStack(String root) throws IOException {
    String stack =
        """
        services:
          web:
            image: web:1
            env_file: %s
            configs: [motd]
            labels:
              note: |
                one
                two
        configs:
          motd:
            file: %s
        """;
    init();
    Files.writeString(files.resolve("web.env"), "A=1\n");
    Files.writeString(
        files.resolve("Hello World/stack.yml"), stack.formatted("../web.env", "motd.txt"));
    assertThat(skep("apply", "-f", "stack.yml")).as(err()).isZero();

    try (FileSystem windows =
        Jimfs.newFileSystem(
            Configuration.windows().toBuilder()
                .setRoots(root, "D:\\")
                .setWorkingDirectory(root)
                .build())) {
      Path directory = Files.createDirectory(windows.getPath(root, "Hello World"));
      Map<String, String> environment = Map.of("HOME", "D:\\ann");
      Files.writeString(
          Files.createDirectory(windows.getPath("D:\\ann")).resolve("motd"), "welcome");
      Files.writeString(directory.resolveSibling("web.env"), "\uFEFFA=1\r\n");
      for (String motd : List.of("D:\\ann\\motd", "D:/ann/motd", "~/motd")) {
        Files.writeString(
            directory.resolve("stack.yml"),
            "\uFEFF" + stack.formatted("..\\web.env", motd).replace("\n", "\r\n"));
        assertThat(skep(directory, environment, "apply", "-f", ".\\stack.yml")).as(err()).isZero();
        assertThat(out()).contains("Unchanged").doesNotContain("Creating", "Updating");
      }
      assertThat(skep(directory, environment, "apply", "-R", "-f", root)).as(err()).isZero();
      assertThat(out()).doesNotContain("Creating", "Updating service");
      assertThat(skep(directory, environment, "apply", "-f", "a?.yml")).isEqualTo(2);
      assertThat(err()).contains("invalid file path");
    }
  }

  @Test
  void deploysAndRemovesStack() {
    init();
    assertThat(skep("apply", "-f", "stack.yml", "--wait")).as(err()).isZero();
    assertThat(out())
        .startsWith(
            "Creating network helloworld_default\n".repeat(out().contains("network") ? 1 : 0)
                + "Creating config helloworld_motd\nCreating service helloworld_web\n")
        .contains("overall progress: 3 out of 3 tasks\n")
        .contains("3/3: running   node-")
        .endsWith("verify: Service converged\n");

    assertThat(skep("apply", "-f", "stack.yml")).isZero();
    assertThat(out()).doesNotContain("Creating").doesNotContain("Updating").contains("Unchanged");

    skep("stack", "ls");
    assertThat(out())
        .containsPattern("NAME +SERVICES +HEALTH.*\nhelloworld +1 +(Healthy|Progressing)");
    skep("service", "ls");
    assertThat(out()).contains("helloworld_web   replicated   3/3        web:1");
    skep("service", "ps", "helloworld_web");
    assertThat(out().lines())
        .hasSize(4)
        .anyMatch(line -> line.contains("helloworld_web.1   web:1"));
    assertThat(out()).containsPattern("Running         Running .+ ago");
    skep("node", "ls");
    assertThat(out())
        .contains(
            InMemoryManager.SELF
                + " *   node-1     Ready     Active         Leader           simulated")
        .contains(
            InMemoryManager.OTHER
                + "     node-2     Ready     Active                          simulated");

    assertThat(skep("stack", "rm", "helloworld")).isZero();
    assertThat(out()).contains("Removing service helloworld_web");
    skep("stack", "ls");
    assertThat(out()).isEqualTo("NAME      SERVICES   HEALTH\n");
    assertThat(skep("stack", "rm", "helloworld")).isZero();
    assertThat(err()).isEqualTo("Nothing found in stack: helloworld\n");
  }

  @Test
  void dryRunReportsChangesWithoutApplyingThem() {
    init();
    long before = manager.settledRevision();
    assertThat(skep("apply", "-f", "stack.yml", "-s", "x", "--dry-run", "--wait")).isZero();
    assertThat(out()).contains("+ config x_motd\n").contains("+ service x_web\n    configs");
    assertThat(manager.store().state().revision().value()).isEqualTo(before);
  }

  @Test
  void readsManifestFromStdinAndUsesOnlyReferencedVariables() {
    init();
    in = new ByteArrayInputStream(HELLO.getBytes(StandardCharsets.UTF_8));
    Map<String, String> environment = Map.of("IMAGE", "other:2", "PASSWORD", "hunter2");
    assertThat(skep(environment, "apply", "-f", "-", "--stack", "app")).as(err()).isZero();
    skep("get", "service", "app_web", "-o", "yaml");
    assertThat(out()).contains("image: other:2").doesNotContain("hunter2");
    skep("service", "inspect", "--pretty", "app_web");
    assertThat(out())
        .contains("Service Mode:\tReplicated\n Replicas:\t3\n")
        .contains(" Image:\t\tother:2\n")
        .contains(" Monitoring Period: 100ms\n");
  }

  @Test
  void exportedStackManifestIsSelfContained() throws IOException {
    init();
    Path directory = files.resolve("Hello World");
    Files.writeString(directory.resolve("web.env"), "PASS=\"pa$$w0rd\\$x\"\nURL='http://$PASS'\n");
    Files.writeString(
        directory.resolve("shop.yml"),
        """
        services:
          web:
            image: web:1
            command: sh -c 'echo $$HOME'
            env_file: web.env
            x-skep: {env_file_format: compose}
        secrets: {npm: {environment: NPM_TOKEN}}
        """);
    assertThat(skep("apply", "-f", "shop.yml", "-s", "shop")).as(err()).isZero();
    assertThat(err()).contains("secret 'npm' is skipped");
    Files.delete(directory.resolve("web.env"));
    assertThat(skep("get", "stack", "shop", "-o", "yaml")).as(err()).isZero();
    assertThat(out()).contains("pa$$w0rd$$x", "http://$$PASS", "echo $$HOME");
    in = new ByteArrayInputStream(out().getBytes(StandardCharsets.UTF_8));
    assertThat(skep("apply", "-f", "-")).as(err()).isZero();
    assertThat(out()).contains("Unchanged").doesNotContain("Updating");
  }

  @Test
  void rejectsInvalidManifestWithSourcePosition() throws IOException {
    init();
    Files.writeString(
        files.resolve("Hello World/bad.yml"),
        "version: \"3.8\"\nservices:\n  web:\n    image: a\n    imag: b\n");
    assertThat(skep("apply", "-f", "bad.yml", "-s", "bad")).isEqualTo(1);
    assertThat(err()).startsWith("bad.yml:5:5: error: ").endsWith("        imag: b\n        ^\n");
    skep("stack", "ls");
    assertThat(out()).isEqualTo("NAME      SERVICES   HEALTH\n");
  }

  @Test
  void reportsWhyServiceCannotConverge() throws IOException {
    init();
    Files.writeString(
        files.resolve("Hello World/broken.yml"),
        """
        version: "3.8"
        services:
          web:
            image: broken:1
            deploy: {restart_policy: {condition: none}}
        """);
    assertThat(skep("apply", "-f", "broken.yml", "-s", "broken", "--wait")).as(err()).isEqualTo(3);
    assertThat(err())
        .contains("service broken_web cannot converge: 0 out of 1 tasks")
        .contains("task: non-zero exit (1)")
        .doesNotContain("in the background");
  }

  @Test
  void acceptsUnschedulableServicesAndReportsEachReason() throws IOException {
    init();
    Files.writeString(
        files.resolve("Hello World/nowhere.yml"),
        """
        services:
          big:
            image: web:1
            deploy: {resources: {reservations: {memory: 1T}}}
          picky:
            image: web:1
            deploy: {placement: {constraints: [node.labels.disk == ssd]}}
        """);

    assertThat(skep("apply", "-f", "nowhere.yml", "-s", "nowhere", "--wait")).isEqualTo(3);
    assertThat(err())
        .contains("service nowhere_big is not making progress: 0 out of 1 tasks")
        .contains(
            "insufficient resources on 2 nodes); 0/2 nodes are available: 2 have insufficient"
                + " memory\n")
        .contains("service nowhere_picky is not making progress: 0 out of 1 tasks")
        .contains(
            "constraints not satisfied on 2 nodes); 0/2 nodes are available: 2 do not match"
                + " node.labels.disk")
        .contains("The change to stack nowhere was committed and continues in the background");
    skep("service", "ls");
    assertThat(out()).contains("nowhere_big", "nowhere_picky");
  }

  /** When the CLI waits for one stack, it must ignore the services of the other stack. */
  @Test
  void stackNameMayBePrefixOfAnotherStackName() throws IOException {
    init();
    Path set = Files.createDirectory(files.resolve("Hello World/set"));
    for (String stack : List.of("shop", "shop_eu")) {
      Files.writeString(
          set.resolve(stack + ".yml"),
          """
          apiVersion: skep.dev/v1
          kind: Stack
          metadata: {name: %s}
          spec:
            services:
              web: {image: "web:1", deploy: {update_config: {monitor: 0s}}}
          """
              .formatted(stack));
    }
    assertThat(skep("apply", "-f", "set", "--set", "all", "--wait")).as(err()).isZero();
    assertThat(out()).contains("Creating service shop_web", "Creating service shop_eu_web");
  }

  @Test
  void scalesServicesAndReportsMissingOnes() {
    init();
    skep("apply", "-f", "stack.yml", "-s", "app");
    assertThat(skep("service", "scale", "app_web=5", "no=2")).isEqualTo(1);
    assertThat(out()).contains("app_web scaled to 5\n").endsWith("verify: Service converged\n");
    assertThat(err()).isEqualTo("Error: no: service no not found\n");
    skep("service", "ls");
    assertThat(out()).contains("5/5");
    assertThat(skep("service", "rm", "app_web")).isZero();
    assertThat(out()).isEqualTo("app_web\n");
    assertThat(skep("service", "ps", "app_web")).isEqualTo(1);
    assertThat(err()).isEqualTo("Error: no such service: app_web\n");
  }

  @Test
  void drainsUpdatesAndRemovesNodes() {
    init();
    skep("apply", "-f", "stack.yml", "-s", "app", "--wait");
    assertThat(skep("node", "update", "node-2", "--label-add", "disk=ssd", "--wait")).isEqualTo(2);
    assertThat(
            skep(
                "node",
                "update",
                "node-2",
                "--label-add=disk=ssd",
                "--availability=drain",
                "--wait"))
        .isZero();
    assertThat(out()).contains(": moved to node-1\n").endsWith("Node node-2 is drained.\n");
    skep("node", "inspect", "--pretty", "node-2");
    assertThat(out()).contains(" - disk=ssd\n").contains("Availability:         \tDrain");
    skep("service", "scale", "app_web=4");
    skep("node", "ps", "self");
    assertThat(out().lines().filter(line -> line.contains("Running         Running"))).hasSize(4);
    assertThat(skep("node", "update", "node-2", "--label-rm", "nokey")).isEqualTo(1);
    assertThat(err()).contains("key nokey doesn't exist in node's labels");
    assertThat(skep("node", "update", "node-2", "--availability", "foo")).isEqualTo(1);
    assertThat(err()).contains("invalid Availability: \"foo\"");
    assertThat(skep("node", "rm", "node-2")).isEqualTo(1);
    assertThat(err())
        .contains("is not down and can't be removed", "node rm --drain node-2", "--force");
    assertThat(skep("node", "rm", "--force", "node-2")).isZero();
    skep("node", "ls", "-q");
    assertThat(out()).isEqualTo(InMemoryManager.SELF + "\n");
  }

  @Test
  void watchReportsChangesWithReasons() {
    init();
    long before = manager.settledRevision();
    skep("apply", "-f", "stack.yml", "-s", "app", "--wait");
    skep("apply", "-f", "stack.yml", "-s", "last");
    java.util.List<String> lines = new java.util.ArrayList<>();
    try (var events =
        new dev.skep.cli.client.DaemonClient(files.resolve("skep.sock"))
            .events("/watch?after=" + before)) {
      while (lines.isEmpty() || !lines.getLast().contains("stack last")) {
        var event = events.next().orElseThrow();
        lines.add(
            event.data().at("op").text()
                + " "
                + event.data().at("kind").text()
                + " "
                + event.data().at("name").text()
                + ": "
                + event.data().at("summary").text()
                + " ("
                + event.data().at("reason").text()
                + ")");
      }
    }
    assertThat(lines)
        .contains("created service app_web: 3 replicas of web:1 ()")
        .anyMatch(line -> line.startsWith("updated task app_web.1: ") && line.contains("→ running"))
        .anyMatch(line -> line.startsWith("event stack app: StackApplied ("));
  }

  @Test
  void clusterCommandsFailOnNonManager() {
    assertThat(skep("node", "ls")).isEqualTo(1);
    assertThat(err())
        .isEqualTo(
            "Error: This node is not a swarm manager. Use \"skep swarm init\" or \"skep swarm join\""
                + " to connect this node to swarm and try again.\n");
    manager.rejectWith(LifecycleException.notManager());
    assertThat(skep("stack", "ls")).isEqualTo(1);
    assertThat(err()).contains("Worker nodes can't be used to view or modify cluster state");
    assertThat(skep("watch")).isEqualTo(1);
    assertThat(err()).contains("Worker nodes can't be used");
    assertThat(skep("info")).isZero();
    assertThat(out()).contains("Swarm: inactive");
  }

  @Test
  void initJoinAndLeaveErrorsUseSwarmMessages() {
    assertThat(skep("swarm", "init", "--advertise-addr", "nowhere")).isEqualTo(1);
    assertThat(err()).contains("advertise address must be a non-zero IP address");
    assertThat(skep("swarm", "join", "--token", "x", "10.0.0.1")).isEqualTo(1);
    assertThat(err()).isEqualTo("Error: invalid join token\n");
    init();
    assertThat(out())
        .contains("current node (" + InMemoryManager.SELF + ") is now a manager.")
        .contains("    skep swarm join --token SWMTKN-1-root-old 10.0.0.1:2377\n");
    assertThat(skep("swarm", "init")).isEqualTo(1);
    assertThat(err()).contains("already part of a swarm. Use \"skep swarm leave\"");
    assertThat(skep("swarm", "leave")).isEqualTo(1);
    assertThat(err()).contains("Removing the last manager erases all");
    assertThat(skep("swarm", "leave", "--force")).isZero();
    assertThat(out()).isEqualTo("Node left the swarm.\n");
  }

  @Test
  void getRejectsAmbiguousPrefixAndSupportsOutputFormats() {
    init();
    assertThat(skep("apply", "-f", "stack.yml", "-s", "app", "--wait")).as(err()).isZero();
    assertThat(skep("get", "node", InMemoryManager.SELF.toString().substring(0, 5))).isEqualTo(1);
    assertThat(err()).contains("is ambiguous (2 matches found)", "'skep node ls'");
    assertThat(skep("get", "nodes", "-o", "name")).isZero();
    assertThat(out()).isEqualTo("node/node-1\nnode/node-2\n");
    assertThat(skep("get", "tasks", "-o", "json")).isZero();
    assertThat(out()).startsWith("[\n    {\n        \"id\"");
    assertThat(skep("get", "stack", "app", "-o", "yaml")).isZero();
    assertThat(out())
        .startsWith("apiVersion: skep.dev/v1\nkind: Stack\nmetadata:\n  name: app\nspec:\n")
        .contains("\n  services:\n    ");
    assertThat(skep("get", "stack", "app", "-o", "json")).isZero();
    assertThat(out()).contains("\"manifest\": ");
  }

  @Test
  void auditListsAndFiltersRequests() {
    init();
    assertThat(skep("network", "create", "back")).as(err()).isZero();
    assertThat(skep("network", "rm", "missing")).isNotZero();

    assertThat(skep("audit", "--since", "7d")).as(err()).isZero();
    assertThat(out())
        .startsWith("TIME ")
        .containsPattern(
            System.getProperty("user.name")
                + " +local +node-1 +succeeded +POST /skep/v1/networks +network back created");

    assertThat(skep("audit", "--outcome", "failed,denied", "--search", "networks/m")).isZero();
    assertThat(out().lines().skip(1)).singleElement().asString().contains("failed (404)");

    assertThat(skep("audit", "--node", "node-2")).isEqualTo(1);
    assertThat(err()).startsWith("warning: the records of node-2 are missing: ");

    assertThat(skep("audit", "--outcome", "good")).isNotZero();
    assertThat(err()).contains("invalid outcome 'good'");
  }
}
