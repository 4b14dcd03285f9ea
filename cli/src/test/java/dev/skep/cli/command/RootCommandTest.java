package dev.skep.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.client.ScriptedDaemon;
import dev.skep.cli.command.base.Invocation;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RootCommandTest {
  private static final String WEB =
      """
      {"id":"nl16k0fb4o97gbg51vrdkesyb","name":"web","mode":"replicated","running":1,"desired":1,
       "health":{"state":"Healthy","reason":"Running"},
       "image":"web:1","monitorMillis":1000,"revision":1,"createdAt":"2026-11-20T12:00:00Z"}\
      """;

  private static final String TASK =
      """
      {"id":"az55qvavo8rkq0a","name":"web.1","serviceId":"nl16k0fb4o97gbg51vrdkesyb","service":"web",
       "slot":1,"node":"node-1","image":"web:1","desired":"running","state":"running",
       "since":"2026-11-20T11:59:55Z","upToDate":true,"createdAt":"2026-11-20T11:59:50Z"}\
      """;

  private static final String CONVERGED =
      """
      {"service":"web","state":"done","done":1,"total":1,"monitorMillis":1000,
       "slots":[{"label":"1/1","state":"running","detail":"node-1"}]}\
      """;

  private static final String STARTING =
      """
      {"service":"web","state":"starting","total":1,"message":"0 out of 1 tasks are running"}\
      """;

  @TempDir private Path tempDir;
  private ScriptedDaemon daemon;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private InputStream in = InputStream.nullInputStream();
  private Runnable onSleep = () -> {};
  private Instant now = Instant.parse("2026-11-20T12:00:00Z");
  private Duration tick = Duration.ZERO;

  @BeforeEach
  void start() throws IOException {
    daemon = new ScriptedDaemon(tempDir.resolve("s"));
  }

  @AfterEach
  void stop() throws IOException {
    daemon.close();
  }

  private int skep(String... arguments) {
    out.reset();
    err.reset();
    return RootCommand.run(
        new Invocation(
            in,
            new PrintStream(out, false, StandardCharsets.UTF_8),
            new PrintStream(err, false, StandardCharsets.UTF_8),
            false,
            Map.of(Invocation.SOCKET_VARIABLE, daemon.socket().toString(), "TAG", "7"),
            tempDir,
            () -> now = now.plus(tick),
            this::sleep,
            action -> () -> {}),
        arguments);
  }

  private void sleep(Duration duration) {
    now = now.plus(duration);
    onSleep.run();
  }

  private String out() {
    return out.toString(StandardCharsets.UTF_8);
  }

  private String err() {
    return err.toString(StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "node ls --nonsense | unknown option '--nonsense'",
        "nodes | unknown command 'nodes' for 'skep'; did you mean 'node'?",
        "service scale web | use SERVICE=REPLICAS",
        "service scale web=many | use a non-negative integer",
        "get planets | unknown kind 'planets'",
        "describe planets mars | unknown kind 'planets': use one of cluster, node,",
        "describe servce web | did you mean 'service'?",
        "describe events web | did you mean 'skep events'?",
        "describe networks | specify the name or ID of the network",
        "service ls --format {{.Name | template parsing error: at character 8: unclosed action",
        "service inspect --pretty --format {{.ID}} web | --format is incompatible with",
        "node ls --format {{foo}} | function \"foo\" not defined",
        "service ls --filter planet=mars | Invalid filter 'planet'; supported filters are [id,"
            + " name, label, mode]",
        "service ls -f web | invalid filter 'web': use KEY=VALUE",
        "stack deploy web | Missing required option: '--compose-file=FILE'",
        "stack deploy -c x.yml | Missing required parameter: 'STACK'",
        "swarm join-token king | unknown role king",
        "apply | no compose.yaml",
        "apply -f x.yml --timeout soon | use a value such as 30s",
        "delete | specify either stack names or",
        "node update n | ",
        "service | Usage: skep service"
      })
  void usageErrorExitsWith2AndExplainsProblem(String arguments, String message) throws IOException {
    Files.writeString(tempDir.resolve("x.yml"), "services: {}");
    if (arguments.strip().equals("node update n")) {
      assertThat(skep("node", "update", "n")).isEqualTo(2);
      assertThat(err()).contains("nothing to change");
      return;
    }
    assertThat(skep(arguments.strip().split(" "))).isEqualTo(2);
    assertThat(err()).contains(message);
  }

  @ParameterizedTest
  @CsvSource({
    "404, not-found, 1",
    "409, rejected, 1",
    "503, not-manager, 1",
    "503, no-quorum, 4",
    "504, outcome-unknown, 4",
    "500, internal, 1"
  })
  void printsDaemonErrorAndMapsItToExitCode(int status, String code, int exit) {
    daemon.json("GET /nodes", status, "{\"code\":\"" + code + "\",\"message\":\"request failed\"}");
    assertThat(skep("node", "ls")).isEqualTo(exit);
    assertThat(err()).startsWith("Error: request failed\n");
    assertThat(out()).isEmpty();
  }

  @Test
  void exitsWith4WhenDaemonIsUnreachable() throws IOException {
    daemon.close();
    assertThat(skep("node", "ls")).isEqualTo(4);
    assertThat(err()).startsWith("Error: cannot connect to skepd at " + daemon.socket());
    assertThat(skep("version")).isZero();
    assertThat(out()).contains("Client: skep 0.").contains("Server: cannot connect");
  }

  @Test
  void dashboardOnWorkerSuggestsRunningItOnManager() {
    daemon.json(
        "GET /info",
        200,
        "{\"role\":\"worker\",\"managers\":[{\"nodeId\":\"a\",\"address\":\"10.0.0.1:2377\"}]}");
    assertThat(skep("dashboard", "--port", "0")).isEqualTo(1);
    assertThat(err())
        .endsWith("the dashboard requires a manager: run 'skep dashboard' on 10.0.0.1\n");
  }

  @Test
  void socketOptionOverridesEnvironmentVariable() {
    assertThat(skep("node", "ls", "--socket", "/nowhere/s")).isEqualTo(4);
    assertThat(err()).contains("/nowhere/s");
  }

  @Test
  void listCommandsRequestFreshStateUnlessStaleFlagIsSet() {
    daemon.json("GET /services", 200, "[" + WEB + "]");
    assertThat(skep("service", "ls")).isZero();
    assertThat(out())
        .isEqualTo(
            """
            ID             NAME      MODE         REPLICAS   IMAGE     PORTS     HEALTH
            nl16k0fb4o97   web       replicated   1/1        web:1               Healthy
            """);
    skep("service", "ls", "--stale", "-q");
    assertThat(out()).isEqualTo("nl16k0fb4o97gbg51vrdkesyb\n");
    assertThat(daemon.requests()).containsExactly("GET /services?fresh=true", "GET /services");
  }

  @Test
  void printsObjectInEveryOutputFormat() {
    daemon.json("GET /services/web", 200, "{\"service\":" + WEB + ",\"swarm\":{\"ID\":\"nl16\"}}");
    assertThat(skep("get", "service", "web", "-o", "name")).isZero();
    assertThat(out()).isEqualTo("service/web\n");
    skep("get", "services", "web", "-o", "yaml");
    assertThat(out()).startsWith("service:\n  id: nl16").endsWith("swarm:\n  ID: nl16\n");
    skep("get", "service", "web", "-o", "json");
    assertThat(out()).contains("    \"swarm\": {\n        \"ID\": \"nl16\"\n    }\n");
    skep("get", "service", "web");
    assertThat(out()).contains("REPLICAS").contains("1/1");
    skep("service", "inspect", "web");
    assertThat(out()).isEqualTo("[\n    {\n        \"ID\": \"nl16\"\n    }\n]\n");
  }

  @Test
  void templateAcceptsOmittedFieldsAndRejectsUnknownOnes() {
    daemon.json(
        "GET /services/web",
        200,
        "{\"service\":" + WEB + ",\"swarm\":{\"Spec\":{\"Name\":\"web\"}}}");
    String container = ".Spec.TaskTemplate.ContainerSpec";
    skep(
        "service",
        "inspect",
        "-f",
        "{{.Spec.Name}} '{{.UpdateStatus.State}}' {{" + container + ".TTY}} {{.Spec.Mode.Global}}",
        "web");
    assertThat(out()).isEqualTo("web '' false \n");
    assertThat(skep("service", "inspect", "-f", "{{" + container + ".Tty}}", "web")).isEqualTo(2);
    assertThat(err()).contains("can't evaluate field Tty; available fields: ", "TTY");
  }

  @Test
  void servicePsListsTasksAndReportsMissingServices() {
    daemon.json("GET /services/web/tasks", 200, "[" + TASK + "]");
    daemon.json(
        "GET /services/no/tasks",
        404,
        "{\"code\":\"not-found\",\"message\":\"service no not found\"}");
    assertThat(skep("service", "ps", "web", "no")).isEqualTo(1);
    assertThat(out()).contains("az55qvavo8rk   web.1").contains("Running 5 seconds ago");
    assertThat(err()).isEqualTo("Error: no such service: no\n");
  }

  @Test
  void scaleWaitsUntilTasksAreStable() {
    daemon.json(
        "POST /services/web/scale",
        200,
        "{\"id\":\"nl16k0fb4o97gbg51vrdkesyb\",\"name\":\"web\",\"replicas\":1}");
    daemon.json("GET /services/nl16k0fb4o97gbg51vrdkesyb/progress", 200, CONVERGED);
    assertThat(skep("service", "scale", "web=1")).isZero();
    assertThat(out())
        .isEqualTo(
            """
            web scaled to 1
            overall progress: 1 out of 1 tasks
            1/1: running   node-1
            verify: Waiting 1 second to verify that tasks are stable...
            verify: Service converged
            """);
    for (String flag : List.of("-d", "--detach", "--detach=true", "-q", "--quiet")) {
      assertThat(skep("service", "scale", flag, "web=1")).isZero();
      assertThat(out()).as(flag).isEqualTo("web scaled to 1\n");
    }
    assertThat(skep("service", "scale", "--detach=false", "web=1")).isZero();
    assertThat(out()).endsWith("verify: Service converged\n");
  }

  @Test
  void rollbackWaitsForConvergence() {
    daemon.json("POST /services/web/rollback", 200, "{}");
    daemon.json("GET /services/web/progress", 200, CONVERGED);
    for (String flag : List.of("-d", "-q", "--quiet")) {
      assertThat(skep("service", "rollback", flag, "web")).isZero();
      assertThat(out()).as(flag).isEqualTo("web\n");
    }
    assertThat(skep("service", "rollback", "--detach=false", "web")).isZero();
    assertThat(out()).startsWith("web\noverall progress: ").endsWith("Service converged\n");
  }

  @Test
  void scaleExitsWith3OnTimeout() {
    daemon.json(
        "POST /services/web/scale",
        200,
        "{\"id\":\"nl16k0fb4o97gbg51vrdkesyb\",\"name\":\"web\",\"replicas\":1}");
    daemon.json("GET /services/nl16k0fb4o97gbg51vrdkesyb/progress", 200, STARTING);
    assertThat(skep("service", "scale", "web=1", "--timeout", "1m30s")).isEqualTo(3);
    assertThat(err())
        .contains("timed out after 90 s: service web has not converged: 0 out of 1 tasks")
        .contains("committed and continues in the background", "'skep service ps web'");
  }

  @Test
  void listCommandSuggestsStaleFlagWhenQuorumIsLost() {
    daemon.json("GET /nodes", 503, "{\"code\":\"no-quorum\",\"message\":\"no leader\"}");
    assertThat(skep("node", "ls")).isEqualTo(4);
    assertThat(err()).contains("no leader\n", "add --stale");
  }

  @Test
  void helpTextDistinguishesSecretsFromConfigs() {
    skep("secret", "--help");
    assertThat(out()).contains("List secrets\n").doesNotContain("or config");
    skep("config", "create", "--help");
    assertThat(out())
        .contains("Create a config from", "Name of the new config")
        .doesNotContain("or config");
  }

  @Test
  void nodeUpdateSendsAvailabilityAndLabels() {
    daemon.json("PATCH /nodes/n%201", 200, "{}");
    assertThat(
            skep(
                "node",
                "update",
                "n 1",
                "--availability",
                "drain",
                "--label-add",
                "a=b=c",
                "--label-add",
                "e",
                "--label-rm",
                "d"))
        .isZero();
    assertThat(out()).isEqualTo("n 1\n");
    assertThat(daemon.requests())
        .containsExactly(
            "PATCH /nodes/n%201 {\"availability\":\"drain\",\"labelsAdd\":{\"a\":\"b=c\",\"e\":\"\"},"
                + "\"labelsRemove\":[\"d\"]}");
  }

  @Test
  void newUnlockKeyIsShownWhenTheOutcomeIsUnknown() {
    daemon.json("GET /swarm/unlock-key", 200, "{\"key\":\"old\"}");
    daemon.json("POST /swarm/unlock-key", 504, "{\"code\":\"outcome-unknown\",\"message\":\"m\"}");

    assertThat(skep("swarm", "unlock-key", "--rotate", "-q")).isNotZero();

    String sent = daemon.requests().getLast().replaceFirst(".*\"(SWMKEY-1-.{43})\".*", "$1");
    assertThat(err()).contains("may already use this unlock key:\n\n    " + sent + "\n");
    assertThat(out()).isEmpty();
  }

  @Test
  void swarmCommandsPrintDockerMessages() {
    String token = "{\"role\":\"worker\",\"token\":\"SWMTKN-1-a-b\",\"address\":\"10.0.0.1:2377\"}";
    daemon.json("POST /swarm/init", 200, "{\"nodeId\":\"n1\",\"worker\":" + token + "}");
    daemon.json(
        "GET /cluster",
        200,
        "{\"dataPathPort\": 4790, \"encryptionPort\": 7956, \"addressPools\": [\"10.128.0.0/9\"]}");
    daemon.json(
        "GET /nodes/n1",
        200,
        """
        {"node": {"manager": {"address": "10.0.0.1:2387", "raftAddress": "10.0.0.1:7956"}}}
        """);
    assertThat(skep("swarm", "init", "--advertise-addr", "eth1")).isZero();
    assertThat(out())
        .isEqualTo(
            """
            Swarm initialized: current node (n1) is now a manager.

            To add a worker to this swarm, run the following command:

                skep swarm join --token SWMTKN-1-a-b 10.0.0.1:2377

            To add a manager to this swarm, run 'skep swarm join-token manager' and follow the instructions.

            Open these ports between the hosts: 2387/tcp (cluster management), 7956/tcp (Raft), 4790/udp (container traffic), and 7956/udp (encrypted networks). Network subnets are allocated from 10.128.0.0/9.
            """);
    daemon.json("POST /swarm/join", 200, "{\"role\":\"manager\"}");
    skep("swarm", "join", "--token", "t", "10.0.0.1:2377");
    assertThat(out()).isEqualTo("This node joined a swarm as a manager.\n");
    daemon.json("GET /swarm/join-token", 200, token);
    skep("swarm", "join-token", "-q", "worker");
    assertThat(out()).isEqualTo("SWMTKN-1-a-b\n");
    daemon.json("POST /swarm/join-token", 200, token);
    skep("swarm", "join-token", "--rotate", "worker");
    assertThat(out()).startsWith("Successfully rotated worker join token.\n\nTo add a worker");
    daemon.json("POST /swarm/leave", 200, "{}");
    skep("swarm", "leave", "--force");
    assertThat(out()).isEqualTo("Node left the swarm.\n");
    assertThat(daemon.requests()).contains("POST /swarm/leave {\"force\":true}");
  }

  @Test
  void stackDeployUsesDockerFlagsAndMessages() throws IOException {
    Files.writeString(tempDir.resolve("a.yml"), "services: {db: {image: x}}\n");
    Files.writeString(tempDir.resolve("b.yml"), "services: {web: {image: x}}\n");
    daemon.json(
        "POST /stacks/shop",
        200,
        """
        {"stack":"shop","changes":[
         {"action":"created","kind":"network","name":"shop_default"},
         {"action":"unchanged","kind":"network","name":"shop_back","id":"n2"},
         {"action":"updated","kind":"config","name":"shop_motd","id":"c1"},
         {"action":"created","kind":"service","name":"shop_db"},
         {"action":"updated","kind":"service","name":"shop_web","id":"s1"},
         {"action":"unchanged","kind":"service","name":"shop_api","id":"s2"},
         {"action":"kept","kind":"service","name":"shop_old","id":"s3"},
         {"action":"removed","kind":"service","name":"shop_gone","id":"s4"}]}\
        """);

    assertThat(skep("stack", "deploy", "-c", "a.yml", "--compose-file=b.yml", "shop")).isZero();

    assertThat(out())
        .isEqualTo(
            """
            Creating network shop_default
            Creating service shop_db
            Updating service shop_web (id: s1)
            Updating service shop_api (id: s2)
            Removing service shop_gone
            """);
    assertThat(daemon.requests())
        .as("resources that were removed from the files are kept unless --prune is set")
        .singleElement()
        .asString()
        .contains("a.yml", "b.yml", "\"noPrune\":true", "\"resolveImage\":\"always\"");
    assertThat(
            skep(
                "stack",
                "up",
                "-d",
                "--prune",
                "--resolve-image",
                "never",
                "-c",
                "a.yml,b.yml",
                "--with-registry-auth",
                "shop"))
        .isZero();
    assertThat(daemon.requests().getLast()).contains("\"noPrune\":false", "b.yml", "\"never\"");
    in = new ByteArrayInputStream("services: {db: {image: x}}".getBytes(StandardCharsets.UTF_8));
    assertThat(skep("stack", "deploy", "--compose-file", "-", "--detach", "shop")).isZero();
  }

  @Test
  void stackDeployRejectsDirectoriesAndNativeManifests() throws IOException {
    Files.writeString(tempDir.resolve("native.yml"), "apiVersion: skep.dev/v1\nkind: Cluster\n");
    for (String path : List.of(tempDir.toString(), "native.yml")) {
      assertThat(skep("stack", "deploy", "--prune", "-c", path, "shop")).isEqualTo(2);
      assertThat(err())
          .contains(
              "this command only reads the Compose files of a single stack; specify them with -c");
    }
    assertThat(daemon.requests()).isEmpty();
  }

  @Test
  void listSupportsDockerFiltersAndTemplates() {
    daemon.json(
        "GET /services",
        200,
        "["
            + WEB
            + ",{\"id\":\"x1\",\"name\":\"each\",\"mode\":\"global\",\"labels\":{\"tier\":\"front\"}}]");
    assertThat(skep("service", "ls", "-q", "--filter", "name=we", "-f", "name=no")).isZero();
    assertThat(out()).isEqualTo("nl16k0fb4o97gbg51vrdkesyb\n");
    skep("service", "ls", "-q", "--filter", "mode=global", "-f", "label=tier=front");
    assertThat(out()).isEqualTo("x1\n");
    skep("service", "ls", "-q", "-f", "label=tier=back");
    assertThat(out()).isEmpty();
    skep("service", "ls", "--format", "{{.Name}}: {{.Replicas}}");
    assertThat(out()).isEqualTo("each: 0/0\nweb: 1/1\n");
    skep("service", "ls", "-f", "id=x", "--format", "json");
    assertThat(out()).startsWith("{\"ID\":\"x1\",\"Name\":\"each\",\"Mode\":\"global\"");
    skep("service", "ls", "--format", "table {{.Name}}\\t{{.Mode}}");
    assertThat(out()).isEqualTo("NAME      MODE\neach      global\nweb       replicated\n");
    skep("service", "ls", "--format", "table {{.Name}}{{if ne .Name \"web\"}}\\t{{.Mode}}{{end}}");
    assertThat(out()).isEqualTo("NAME      MODE\neach      global\nweb\n");
    assertThat(skep("service", "ls", "--format", "{{.Nmae}}")).isEqualTo(2);
    assertThat(err())
        .contains("can't evaluate field Nmae; available fields: Health, ID, Image, Mode, Name");
    assertThat(skep("service", "ls", "--format", "{{.ID}}", "-o", "json")).isEqualTo(2);
    assertThat(err()).contains("--format and -o json cannot be used together");
  }

  @Test
  void filtersNodesByNameRoleLabelAndId() {
    daemon.json(
        "GET /nodes",
        200,
        """
        [{"id":"a1","hostname":"node-1","role":"manager","labels":{"disk":"ssd"}},
         {"id":"b2","hostname":"node-2","role":"worker","host":{"engineLabels":{"disk":"hdd"}}}]\
        """);
    for (String filter :
        List.of("name=node-1", "role=manager", "node.label=disk=ssd", "node.label=disk", "id=a")) {
      skep("node", "ls", "-q", "--filter", "membership=accepted", "--filter", filter);
      assertThat(out()).as(filter).isEqualTo("a1\n");
    }
    skep("node", "ls", "-f", "label=disk=hdd", "--format", "{{.Hostname}} {{.Self}}");
    assertThat(out()).isEqualTo("node-2 false\n");
    skep("node", "ls", "-q", "-f", "membership=pending");
    assertThat(out()).isEmpty();
  }

  @Test
  void stackRmListsRemovedResourcesAndToleratesMissingStack() {
    daemon.json(
        "DELETE /stacks/hello",
        200,
        "{\"changes\":[{\"action\":\"removed\",\"kind\":\"service\",\"name\":\"hello_web\"}]}");
    daemon.json(
        "DELETE /stacks/no", 404, "{\"code\":\"not-found\",\"message\":\"stack no not found\"}");
    assertThat(skep("stack", "rm", "hello", "no")).isZero();
    assertThat(out()).isEqualTo("Removing service hello_web\n");
    assertThat(err()).isEqualTo("Nothing found in stack: no\n");
  }

  @Test
  void watchPrintsEachChangeAndResumesAfterDisconnect() {
    String first = "id: 7\nevent: change\ndata: " + entry("a") + "\n\n";
    String second = "id: 8\nevent: change\ndata: " + entry("b") + "\n\n";
    daemon.raw("GET /watch?summary=true&after=6", "HTTP/1.1 200 OK\r\n\r\n" + first);
    daemon.raw("GET /watch?summary=true&after=7", "HTTP/1.1 200 OK\r\n\r\n" + second);
    daemon.json(
        "GET /watch?summary=true&after=8",
        503,
        "{\"code\":\"not-manager\",\"message\":\"no more\"}");
    assertThat(skep("watch", "--after", "6", "-o", "json")).isEqualTo(1);
    assertThat(out().lines()).containsExactly(entry("a"), entry("b"));
    assertThat(err()).contains("no more");
  }

  @Test
  void watchDoesNotRepeatTheEntriesOfAnInterruptedCommit() {
    String complete = "id: 7\nevent: change\ndata: " + entry("a") + "\n\n";
    String partial = "event: change\ndata: " + entry("b") + "\n\n";
    String last = "id: 8\nevent: change\ndata: " + entry("c") + "\n\n";
    daemon.raw("GET /watch?summary=true&after=6", "HTTP/1.1 200 OK\r\n\r\n" + complete + partial);
    daemon.raw("GET /watch?summary=true&after=7", "HTTP/1.1 200 OK\r\n\r\n" + partial + last);
    daemon.json(
        "GET /watch?summary=true&after=8",
        503,
        "{\"code\":\"not-manager\",\"message\":\"no more\"}");
    assertThat(skep("watch", "--after", "6", "-o", "json")).isEqualTo(1);
    assertThat(out().lines()).containsExactly(entry("a"), entry("b"), entry("c"));
  }

  @Test
  void watchWithoutEventsResumesFromStartRevision() {
    tick = Duration.ofSeconds(2);
    daemon.raw("GET /watch?summary=true", "HTTP/1.1 200 OK\r\nSkep-Revision: 6\r\n\r\n:\n\n");
    daemon.json(
        "GET /watch?summary=true&after=6",
        503,
        "{\"code\":\"not-manager\",\"message\":\"no more\"}");
    assertThat(skep("watch")).isEqualTo(1);
    assertThat(err()).contains("no more").contains("skep watch --after 6");
  }

  @Test
  void watchSinceResumesFromTheLastProgressEvent() {
    String path = "GET /watch?summary=true&ref=shop&warnings=true";
    daemon.raw(
        path + "&since=1970-01-01T00:00:00Z",
        "HTTP/1.1 200 OK\r\nSkep-Revision: 6\r\n\r\nid: 9\nevent: progress\ndata: {}\n\n");
    daemon.json(path + "&after=9", 503, "{\"code\":\"not-manager\",\"message\":\"no more\"}");
    assertThat(skep("watch", "shop", "--warnings", "--since", "0", "-o", "json")).isEqualTo(1);
    assertThat(out()).isEmpty();
    assertThat(err()).contains("no more", "skep watch shop --warnings --after 9");
  }

  @Test
  void watchWaitsForOneMinuteWhileSkepdRestarts() {
    tick = Duration.ofSeconds(20);
    daemon.raw("GET /watch?summary=true", "HTTP/1.1 200 OK\r\nSkep-Revision: 6\r\n\r\n:\n\n");
    daemon.json(
        "GET /watch?summary=true&after=6",
        503,
        "{\"code\":\"no-quorum\",\"message\":\"no leader\"}");
    assertThat(skep("watch")).isNotZero();
    assertThat(err()).containsOnlyOnce("; retrying").contains("skep watch --after 6");
  }

  @Test
  void watchReportsEarliestRevisionAfterCompaction() {
    daemon.raw(
        "GET /watch?summary=true&after=1",
        "HTTP/1.1 200 OK\r\n\r\nevent: compacted\ndata: {\"message\":\"gone\",\"oldest\":9}\n\n");
    assertThat(skep("watch", "--after", "1")).isEqualTo(1);
    assertThat(err()).isEqualTo("Error: gone (the earliest available is --after 9)\n");
  }

  private static String entry(String summary) {
    return "{\"revision\":7,\"at\":\"2026-11-20T12:00:00Z\",\"op\":\"updated\",\"kind\":\"task\",\"name\":\"web.1\",\"summary\":\""
        + summary
        + "\"}";
  }

  @Test
  void infoUsesDockerLayout() {
    daemon.json(
        "GET /info",
        200,
        """
        {"version":"0.1.0","state":"active","nodeId":"n1","clusterId":"c1","role":"manager",
         "address":"10.0.0.1","controlAvailable":true,"leader":true,
         "managers":[{"nodeId":"n1","address":"10.0.0.1:2377"}],
         "host":{"hostname":"node-1","nanoCpus":2000000000,"memoryBytes":1073741824,
         "runtime":"simulated"},"cluster":{"revision":5,"term":2,"nodes":1,"managers":1},
         "settings":{"id":"c1","heartbeatPeriod":"1s","taskHistoryLimit":5,"subnetSize":24,"dataPathPort":4789,
         "addressPools":["10.0.0.0/8"],"certificateExpiry":"2160h"},
         "raft":{"heartbeatInterval":"0.15s","electionTimeout":"1s"}}\
        """);
    assertThat(skep("info")).isZero();
    assertThat(out())
        .contains("Engine: simulated (no containers are started)\n")
        .contains("Swarm: active\n NodeID: n1\n Is Manager: true\n Is Leader: true\n")
        .endsWith(
            """
             Default Address Pool: 10.0.0.0/8
             SubnetSize: 24
             Data Path Port: 4789
             Encrypt Networks: false
             Orchestration:
              Task History Retention Limit: 5
             Raft:
              Heartbeat Interval: 0.15s
              Election Timeout: 1s
             Dispatcher:
              Heartbeat Period: 1 second
             CA Configuration:
              Expiry Duration: 3 months
             Autolock Managers: false
             Node Address: 10.0.0.1
             Manager Addresses:
              10.0.0.1:2377
            """);
    String template =
        "{{.Swarm.LocalNodeState}} {{.NCPU}} {{.Swarm.Cluster.Spec.Dispatcher.HeartbeatPeriod}}";
    assertThat(skep("info", "--format", template)).isZero();
    assertThat(out()).isEqualTo("active 2 1000000000\n");
  }

  @Test
  void applyReportsMissingFileAndInvalidStackName() {
    assertThat(skep("apply", "-f", "no.yml")).isEqualTo(1);
    assertThat(err()).isEqualTo("Error: open no.yml: no such file or directory\n");
    in = new ByteArrayInputStream("services: {}".getBytes(StandardCharsets.UTF_8));
    assertThat(skep("apply", "-f", "-", "-s", "a b")).isEqualTo(2);
    assertThat(err()).contains("name 'a b' may contain only").contains("--stack");
  }

  @Test
  void applySendsParseOptionsWithFiles() throws IOException {
    Files.writeString(tempDir.resolve("f.yml"), "name: shop\nservices: {a: {image: x}}\n");
    daemon.json("POST /stacks/shop", 200, "{\"stack\":\"shop\"}");
    assertThat(skep("apply", "-d", "-f", "f.yml", "--profile", "p")).isZero();
    assertThat(daemon.requests())
        .singleElement()
        .asString()
        .contains("\"strict\":false")
        .contains("\"profiles\":[\"p\"]");
  }

  @Test
  void doesNotApplyWhenWarningsAreErrors() throws IOException {
    Files.writeString(tempDir.resolve("f.yml"), "services: {a: {image: x, attach: false}}\n");
    daemon.json(
        "POST /stacks/s",
        200,
        """
        {"stack":"s","warnings":[{"severity":"warning","file":"f.yml","line":1,"column":26,
         "message":"no effect"}]}\
        """);
    assertThat(skep("apply", "-f", "f.yml", "-s", "s", "--warnings-as-errors")).isEqualTo(1);
    assertThat(err()).startsWith("f.yml:1:26: warning: no effect\n");
    assertThat(daemon.requests()).singleElement().asString().contains("\"dryRun\":true");
    assertThat(skep("apply", "-d", "-f", "f.yml", "-s", "s")).isZero();
    assertThat(daemon.requests()).last().asString().contains("\"dryRun\":false");
  }

  private static String line(String task, int second, String text) {
    return """
    event: line
    data: {"time":"2026-11-20T11:00:%02d.000000000Z","task":"%s","name":"web.%s","node":"n","stream":"stdout","details":"","text":"%s","partial":false}

    """
        .formatted(second, task, task, text);
  }

  @Test
  void logsFollowLosesNoLinesWhenDaemonRestarts() {
    String ok = "HTTP/1.1 200 OK\r\n\r\n";
    daemon.json("GET /services/web", 200, WEB);
    daemon.raw(
        "GET /logs?service=web&follow=true&tail=2",
        ok + line("1", 10, "a") + line("2", 12, "b") + line("1", 11, "late"));
    daemon.raw(
        "GET /logs?service=web&follow=true&since=2026-11-20T11:00:06Z",
        ok + line("1", 11, "late") + line("2", 12, "b") + line("1", 13, "c"));
    daemon.json("GET /logs", 404, "{\"code\":\"not-found\",\"message\":\"gone\"}");
    assertThat(skep("service", "logs", "-f", "-n", "2", "--raw", "web")).isEqualTo(1);
    assertThat(out()).isEqualTo("a\nb\nlate\nc\n");
    assertThat(err()).contains("lost connection to skepd at ", "; retrying", "Error: gone");
  }

  @Test
  void logsFollowRepeatsOriginalQueryIfNothingWasPrinted() {
    daemon.json("GET /services/web", 200, WEB);
    daemon.raw("GET /logs", "HTTP/1.1 200 OK\r\n\r\n");
    onSleep = () -> daemon.json("GET /logs", 404, "{\"code\":\"not-found\",\"message\":\"gone\"}");
    assertThat(skep("service", "logs", "-f", "-n", "2", "--since", "1h", "web")).isEqualTo(1);
    assertThat(daemon.requests())
        .filteredOn(request -> request.startsWith("GET /logs"))
        .hasSize(2)
        .containsOnly("GET /logs?service=web&follow=true&since=2026-11-20T11:00:00Z&tail=2");
  }

  @Test
  void logsFollowStopsAtUntilTime() {
    daemon.json("GET /services/web", 200, WEB);
    daemon.raw("GET /logs", "HTTP/1.1 200 OK\r\n\r\n" + line("1", 10, "a"));
    assertThat(skep("service", "logs", "-f", "--until", "2026-11-20T11:30:00Z", "--raw", "web"))
        .isZero();
    assertThat(out()).isEqualTo("a\n");
    assertThat(err()).isEmpty();
  }

  @Test
  void execFailsIfConnectionClosesWhileCommandIsRunning() {
    daemon.json("GET /services/web/tasks", 200, "[" + TASK + "]");
    String command = "/tasks/az55qvavo8rkq0a/exec";
    daemon.json("POST " + command, 200, "{\"id\":\"e\"}");
    daemon.raw("POST " + command + "/e/start", "HTTP/1.1 101 x\r\n\r\n");
    daemon.json("GET " + command + "/e", 200, "{\"id\":\"e\",\"running\":true,\"exitCode\":0}");
    assertThat(skep("exec", "web", "sleep", "9")).isEqualTo(4);
    assertThat(err()).contains("the command is still running in web.1 on node-1");
    daemon.json("GET " + command + "/e", 200, "{\"id\":\"e\",\"running\":false,\"exitCode\":3}");
    assertThat(skep("exec", "web", "sleep", "9")).isEqualTo(3);
    daemon.json("GET " + command + "/e", 404, "{\"code\":\"not-found\",\"message\":\"gone\"}");
    assertThat(skep("exec", "web", "sleep", "9")).isEqualTo(4);
    assertThat(err()).contains("the command might still be running: gone");
  }

  @Test
  void logsFollowSuggestsResumeTimeWhenDaemonStaysUnavailable() throws IOException {
    daemon.json("GET /services/web", 200, WEB);
    daemon.raw("GET /logs", "HTTP/1.1 200 OK\r\n\r\n" + line("1", 10, "a"));
    daemon.json(
        "GET /logs?service=web&follow=true&since=2026-11-20T11:00:05Z",
        503,
        "{\"code\":\"no-quorum\",\"message\":\"no leader\"}");
    assertThat(skep("service", "logs", "-f", "web")).isEqualTo(4);
    assertThat(err()).contains("on another manager with --since 2026-11-20T11:00:10Z");
  }
}
