package dev.skep.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.cli.client.ScriptedDaemon;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.command.base.SimulatedWaits;
import dev.skep.cli.command.base.TimeoutOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.CommandSpec;

/** Checks that all commands that wait handle timeouts and outages in the same way. */
class WaitingCommandsTest {
  /** The arguments that make each command wait. */
  private static final Map<String, String> ARGUMENTS =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("apply", "-f compose.yml --stack shop"),
              Map.entry("stack deploy", "-c compose.yml --detach=false shop"),
              Map.entry("stack rollback", "shop"),
              Map.entry("service create", "--name web web:1"),
              Map.entry("service update", "--force web"),
              Map.entry("secret update", "key compose.yml"),
              Map.entry("config update", "key compose.yml"),
              Map.entry("service scale", "web=1"),
              Map.entry("service restart", "web"),
              Map.entry("service promote", "web"),
              Map.entry("image update", "web"),
              Map.entry("service rollback", "web"),
              Map.entry("service rebalance", "web"),
              Map.entry("node rebalance", ""),
              Map.entry("node drain", "--move-volumes a"),
              Map.entry("node update", "--availability drain --wait a"),
              Map.entry("wait", "service"),
              Map.entry("git add", "prod https://example.com/prod.git"),
              Map.entry("git sync", "prod"),
              Map.entry("route suspend", "a.test"),
              Map.entry("route resume", "b.test"),
              Map.entry("job run", "report"),
              Map.entry("backup run", "nightly"),
              Map.entry("volume failover", "data"),
              Map.entry("volume move", "data b"),
              Map.entry("volume restore", "data"),
              Map.entry("volume switchover", "data"),
              Map.entry("swarm ca", "--rotate")));

  /** The commands that need SSH hosts or a Docker Engine. Their own tests cover their waits. */
  private static final List<String> NEED_HOSTS =
      List.of(
          "cluster create",
          "cluster upgrade",
          "cluster maintain",
          "cluster await-restart",
          "node add",
          "node rm",
          "import swarm",
          "run");

  private static final String HEALTH = "'health':{'state':'Progressing','reason':'Starting'}";
  private static final String SERVICE =
      "{'id':'web','name':'web','mode':'replicated','desired':1," + HEALTH + "}";
  private static final String PROGRESS = "{'id':'web','service':'web','state':'starting'}";
  private static final String REPORT =
      "{'changes':[{'kind':'service','id':'web','name':'web','stack':'shop','action':'created'}]}";
  private static final String REBALANCE = "{'id':'web','service':'web','state':'in_progress'}";
  private static final String RUNS = "{'runs':[{'number':1,'state':'running'}]," + HEALTH + "}";
  private static final String SOURCE = "{'generation':1," + HEALTH + "}";
  private static final String VOLUME =
      "{'nodeId':'a','move':{'nodeId':'b','phase':'copying','volumes':['data']}}";
  private static final String FAILOVER =
      "{'volumes':['data'],'nodeId':'b','capturedAt':'1970-01-01T00:00:00Z'}";
  private static final String ROTATION = "{'rotationInProgress':true}";
  private static final String TASKS =
      "[{'id':'t','serviceId':'web','desired':'running','state':'starting'}]";

  /** The responses to the requests that start the operations. */
  private static final Map<String, String> STARTS =
      Map.ofEntries(
          Map.entry("POST /stacks/shop", REPORT),
          Map.entry("POST /stacks/shop/rollback", REPORT),
          Map.entry("POST /services", REPORT),
          Map.entry("PATCH /services/web", REPORT),
          Map.entry("PATCH /secrets/key", REPORT.replace("created", "updated")),
          Map.entry("PATCH /configs/key", REPORT.replace("created", "updated")),
          Map.entry("POST /services/web/scale", "{'id':'web','name':'web'}"),
          Map.entry("POST /services/web/promote", REPORT),
          Map.entry("POST /services/web/update-image", REPORT.replace("created", "updated")),
          Map.entry("POST /services/web/rollback", REPORT),
          Map.entry("POST /services/web/rebalance", "{'services':[" + REBALANCE + "]}"),
          Map.entry("POST /rebalance", "{'services':[" + REBALANCE + "]}"),
          Map.entry("GET /tasks", TASKS),
          Map.entry("GET /nodes/a", "{'node':{'availability':'active'}}"),
          Map.entry("GET /volumes", "[]"),
          Map.entry("GET /volumes/data/failover", FAILOVER),
          Map.entry("POST /volumes/data/failover", FAILOVER),
          Map.entry("PATCH /nodes/a", "{}"),
          Map.entry(
              "POST /nodes/a/drain",
              "{'nodeId':'a','node':'a','moves':[{'volumes':['data'],'nodeId':'b','node':'b'}]}"),
          Map.entry("POST /gitsources", SOURCE),
          Map.entry("POST /routes/a.test/suspend", "{}"),
          Map.entry("POST /routes/b.test/resume", "{}"),
          Map.entry("POST /gitsources/prod/sync", SOURCE),
          Map.entry("POST /jobs/report/run", RUNS),
          Map.entry("POST /backups/nightly/run", RUNS),
          Map.entry("POST /volumes/data/switchover", "{'volume':" + VOLUME + "}"),
          Map.entry("POST /volumes/data/move", "{'volume':" + VOLUME + "}"),
          Map.entry(
              "POST /volumes/data/restore",
              "{'id':'r','backup':'hourly','snapshot':{'id':'4f2a9c1e','time':'1970-01-01T00:00:00Z'}}"),
          Map.entry("POST /swarm/ca/rotate", ROTATION));

  /** The responses to polls, in which no operation ever ends. */
  private static final Map<String, String> POLLS =
      Map.ofEntries(
          Map.entry("GET /services", "[" + SERVICE + "]"),
          Map.entry("GET /services/web/progress", PROGRESS),
          Map.entry("GET /services/web/tasks", TASKS),
          Map.entry("GET /services/web/rebalance", REBALANCE),
          Map.entry("GET /stacks/shop/progress", "[" + PROGRESS + "]"),
          Map.entry("GET /nodes/a?fresh=true", "{'node':{'availability':'drain'}}"),
          Map.entry("GET /gitsources/prod", SOURCE),
          Map.entry("GET /jobs/report", RUNS),
          Map.entry("GET /routes/a.test/suspension", "{'suspended':true,'pendingNodes':['a']}"),
          Map.entry("GET /routes/b.test/suspension", "{'pendingNodes':['a']}"),
          Map.entry("GET /backups/nightly", RUNS),
          Map.entry("GET /backups/hourly", "{'restores':[{'id':'r','phase':'downloading'}]}"),
          Map.entry("GET /volumes?fresh=true", "[]"),
          Map.entry("GET /volumes/data", VOLUME),
          Map.entry("GET /volumes/data/move", "{'pass':1}"),
          Map.entry("GET /swarm/ca", ROTATION));

  private static final String CONTINUATION =
      "continues in the background; to follow it, run 'skep [^']+'\\.\\R(Node a is not drained yet\\. .*\\R)?\\z";

  @TempDir private Path directory;
  private ScriptedDaemon daemon;
  private final SimulatedWaits waits = new SimulatedWaits();

  @BeforeEach
  void start() throws IOException {
    daemon = new ScriptedDaemon(directory.resolve("s"));
    Files.writeString(directory.resolve("compose.yml"), "services: {web: {image: 'web:1'}}");
    STARTS.forEach((request, body) -> daemon.json(request, 200, body.replace('\'', '"')));
    POLLS.forEach((request, body) -> daemon.json(request, 200, body.replace('\'', '"')));
  }

  @AfterEach
  void stop() throws IOException {
    daemon.close();
  }

  static Stream<String> commands() {
    return ARGUMENTS.keySet().stream();
  }

  private int run(String command, String timeout) {
    Map<String, String> environment =
        Map.of(Invocation.SOCKET_VARIABLE, daemon.socket().toString());
    return RootCommand.run(
        waits.invocation(environment, directory),
        "%s --timeout=%s %s".formatted(command, timeout, ARGUMENTS.get(command)).split(" "));
  }

  @Test
  void everyCommandThatWaitsHasTheSharedTimeoutOption() {
    List<CommandSpec> waiting =
        HelpTest.tree(HelpTest.root().commandLine().getCommandSpec())
            .filter(command ->
                Stream.of("--wait", "--detach", "--timeout")
                    .anyMatch(command.optionsMap()::containsKey))
            .toList();

    assertThat(waiting)
        .map(command -> command.qualifiedName().substring("skep ".length()))
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(commands(), NEED_HOSTS.stream()).toList());
    assertThat(waiting)
        .allSatisfy(command ->
            assertThat(command.findOption("--timeout").userObject().toString())
                .contains(TimeoutOption.class.getName()));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void timeoutExitsWithCode3AndSaysHowToFollowTheOperation(String command) {
    assertThat(run(command, "1s")).as(waits.err()).isEqualTo(3);
    assertThat(waits.err()).contains("Error: timed out after 1 s: ").containsPattern(CONTINUATION);
    assertThat(waits.elapsed()).isEqualTo(Duration.ofSeconds(1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"apply", "stack rollback", "job run", "backup run"})
  void detachReturnsWithoutAPoll(String command) {
    assertThat(run(command, "1s --detach")).as(waits.err()).isZero();
    assertThat(daemon.requests()).noneMatch(request -> request.contains("fresh=true"));
    assertThat(waits.elapsed()).isZero();
  }

  /** A manager without a quorum answers other reads from its outdated state. */
  @ParameterizedTest
  @MethodSource("commands")
  void pollsRequireAQuorum(String command) {
    run(command, "1s");

    // A drain reads the tasks after the node, so they are at least as recent.
    assertThat(daemon.requests())
        .filteredOn(request -> request.matches("GET /(?!info)(?!.*(tasks|/move)).*"))
        .filteredOn(request -> Collections.frequency(daemon.requests(), request) > 1)
        .isNotEmpty()
        .allMatch(request -> request.contains("fresh=true"));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void outageIsRetriedUntilTheTimeoutAndExitsWithCode4(String command) {
    POLLS
        .keySet()
        .forEach(
            poll -> daemon.json(poll, 503, "{\"code\":\"no-quorum\",\"message\":\"no leader\"}"));

    assertThat(run(command, "2s")).as(waits.err()).isEqualTo(4);
    assertThat(waits.err())
        .containsOnlyOnce("warning: no leader (retrying)")
        .contains("Error: no leader")
        .containsPattern(CONTINUATION);
    assertThat(waits.elapsed()).isEqualTo(Duration.ofSeconds(2));
  }

  @Test
  void applyPrintsTheCommittedChangeAsJsonAfterAnOutage() {
    POLLS
        .keySet()
        .forEach(
            poll -> daemon.json(poll, 503, "{\"code\":\"no-quorum\",\"message\":\"no leader\"}"));

    assertThat(run("apply", "2s --output=json")).isEqualTo(4);
    assertThat(waits.out()).contains("\"outcome\": \"unknown\"", "\"action\": \"created\"");
  }

  @ParameterizedTest
  @MethodSource("commands")
  void invalidTimeoutChangesNothing(String command) {
    assertThat(run(command, "soon")).isEqualTo(2);
    assertThat(daemon.requests()).isEmpty();
  }
}
