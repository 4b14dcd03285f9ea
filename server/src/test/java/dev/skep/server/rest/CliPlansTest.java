package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that commands show their impact on tasks, and reject harmful changes unless forced. */
class CliPlansTest {
  private static final String NO_NODE = "running service shop_db would have no eligible node";

  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void deployDatabaseOnLabeledNode() throws IOException {
    cli = new CliFixture(directory);
    Files.createDirectories(directory.resolve("cluster/shop"));
    writeNode("{zone: a}");
    writeStack("node.labels.zone == a");
    cli.runOk("apply", "-R", "-f", "cluster");
    awaitRunningOn("node-1");
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private void writeNode(String labels) throws IOException {
    cli.write(
        "cluster/nodes.yml",
        "apiVersion: skep.dev/v1\nkind: Node\nmetadata: {name: node-1, labels: " + labels + "}\n");
  }

  private void writeStack(String constraint) throws IOException {
    cli.write(
        "cluster/shop/stack.yml",
        "services: {db: {image: db:1, deploy: {placement: {constraints: [%s]}}}}\n"
            .formatted(constraint));
  }

  private void awaitRunningOn(String node) {
    Polling.until(() ->
        cli.runOk("service", "ps", "shop_db").matches("(?s).*" + node + " +Running +Running.*"));
  }

  private void assertRequiresForce(String message, String... command) {
    CliResult rejected = cli.skep(command);
    assertThat(rejected.code()).as(rejected.out()).isEqualTo(1);
    assertThat(rejected.err()).contains(message, "Nothing was changed");
    String flag =
        command[0].equals("service") && command[1].equals("update") ? "--accept-risk" : "--force";
    assertThat(rejected.err())
        .containsAnyOf("use " + flag, "'skep service rollback --force shop_db'");

    CliResult forced =
        cli.skep(Stream.concat(Stream.of(command), Stream.of(flag)).toArray(String[]::new));
    assertThat(forced.code()).as(forced.err()).isZero();
    assertThat(forced.err()).contains("warning: " + message).doesNotContain("requires --force");
  }

  @Test
  void diffListsTasksThatMoveAndStart() throws IOException {
    cli.write("cluster/shop/key.txt", "secret");
    cli.write(
        "cluster/shop/stack.yml",
        """
        services:
          db: {image: db:1, deploy: {placement: {constraints: [node.hostname == node-2]}}}
          web: {image: web:1, secrets: [key], deploy: {placement: {constraints: [node.role == manager]}}}
        secrets: {key: {file: key.txt}}
        """);

    CliResult diff = cli.skep("diff", "-R", "-f", "cluster");

    assertThat(diff.err()).isEmpty();
    assertThat(diff.out())
        .contains(
            """
            Tasks:
                move     shop_db.1   node-1 → node-2
                start    shop_web.1  node-1
            """);
  }

  @Test
  void nodeDryRunListsTasksAndChangesNothing() {
    CliResult plan = cli.skep("node", "update", "--dry-run", "--label-rm", "zone", "node-1");

    assertThat(plan.code()).isZero();
    assertThat(plan.err()).contains(NO_NODE, "this change requires --force");
    assertThat(plan.out())
        .startsWith("~ node node-1\n    labels.zone: a → (not set)\nTasks:\n")
        .contains("stop     shop_db.1  node-1; then pending: no suitable node")
        .endsWith("Node node-1: 1 to change in place.\n");
    assertThat(cli.runOk("node", "inspect", "node-1")).contains("zone");
  }

  @Test
  void longTaskListIsTruncated() throws IOException {
    cli.write("big.yml", "services: {web: {image: web:1, deploy: {replicas: 103}}}\n");

    assertThat(cli.runOk("apply", "--dry-run", "-f", "big.yml", "-s", "big"))
        .contains("big_web.100 ", "    and 3 more\n")
        .doesNotContain("big_web.101");
  }

  @Test
  void newServiceWithoutEligibleNodeIsOnlyAWarning() throws IOException {
    cli.write(
        "new.yml",
        "services: {a: {image: a:1, deploy: {placement: {constraints: [node.labels.x == y]}}}}\n");

    assertThat(cli.skep("apply", "-f", "new.yml", "-s", "new", "--warnings-as-errors").code())
        .isEqualTo(1);
    assertThat(cli.manager().store().state().serviceByName("new_a")).isEmpty();

    CliResult applied = cli.skep("apply", "-f", "new.yml", "-s", "new");
    assertThat(applied.code()).isZero();
    assertThat(applied.err()).startsWith("warning: service new_a would have no eligible node");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node update --label-rm zone node-1",
        "node update --availability drain node-1",
        "service update -d shop_db --constraint-add node.labels.zone==b",
        "service update -d shop_db --reserve-memory 1000g",
        "delete -f cluster/nodes.yml"
      })
  void commandThatLeavesRunningServiceWithoutNodeRequiresForce(String command) {
    assertRequiresForce(NO_NODE, command.split(" "));
  }

  @Test
  void forcedServiceUpdateAcceptsNoRisk() {
    String update = "service update -d --constraint-add node.labels.zone==typo shop_db ";

    CliResult forced = cli.skep((update + "--force").split(" "));

    assertThat(forced.code()).isEqualTo(1);
    assertThat(forced.err()).contains(NO_NODE, "use --accept-risk.");
    cli.runOk((update + "--accept-risk").split(" "));
  }

  @Test
  void constraintTypoRequiresForce() throws IOException {
    writeStack("node.labels.zone == typo");

    assertThat(cli.skep("stack", "deploy", "-c", "cluster/shop/stack.yml", "shop").err())
        .contains(NO_NODE, "use --force");
    assertRequiresForce(NO_NODE, "apply", "-R", "-f", "cluster");
  }

  @Test
  void nodeManifestThatDropsTheLabelRequiresForce() throws IOException {
    writeNode("{rack: one}");

    assertRequiresForce(NO_NODE, "apply", "-R", "-f", "cluster");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "rollback stack shop --to 1",
        "service rollback -d shop_db",
        "service update -d shop_db --rollback"
      })
  void rollbackToConstraintThatNoLongerMatchesRequiresForce(String command) throws IOException {
    writeNode("{zone: b}");
    writeStack("node.hostname == node-2");
    cli.runOk("apply", "-R", "-f", "cluster");
    awaitRunningOn("node-2");

    assertRequiresForce(NO_NODE, command.split(" "));
  }

  @ParameterizedTest
  @ValueSource(strings = {"apply --prune", "apply --prune --force", "diff --prune"})
  void pruneRejectsRemovalOfStacksInUnreadSubdirectories(String command) {
    CliResult result = cli.skep((command + " -f cluster").split(" "));

    assertThat(result.code()).isEqualTo(command.startsWith("diff") ? 2 : 1);
    assertThat(result.err()).contains("stack shop (cluster/shop/stack.yml)", "Use -R");
    assertThat(cli.runOk("stack", "ls")).contains("shop");
  }

  @ParameterizedTest
  @ValueSource(strings = {"apply --prune --force", "diff --prune"})
  void pruneRejectsRemovalOfAStackInAMisnamedFile(String command) throws IOException {
    Path shop = directory.resolve("cluster/shop");
    Files.move(shop.resolve("stack.yml"), shop.resolve("stack.ymal"));
    Files.write(shop.resolve("logo.png"), new byte[] {(byte) 0x89, 0, (byte) 0xff});
    cli.write("cluster/shop/README.md", "It has these services: web, db: data\n");

    CliResult result = cli.skep((command + " -R -f cluster").split(" "));

    assertThat(result.code()).isEqualTo(command.startsWith("diff") ? 2 : 1);
    assertThat(result.err()).contains("stack shop (cluster/shop/stack.ymal)", "Rename the files");

    cli.write("cluster/.skepignore", "*.ymal\n");
    assertThat(cli.runOk("apply", "--prune", "--force", "-R", "-f", "cluster"))
        .contains("Removing service shop_db");
  }

  @Test
  void pruneIgnoresUnreadSubdirectoriesThatItDoesNotAffect() throws IOException {
    Files.move(directory.resolve("cluster/shop/stack.yml"), directory.resolve("cluster/shop.txt"));
    cli.write(
        "cluster/shop.yml",
        "apiVersion: skep.dev/v1\nkind: Stack\nmetadata: {name: shop}\nspec: {services: {web: {image: web:1}}}\n");
    cli.write("cluster/shop/prometheus.yml", "scrape_configs: []\n");

    assertThat(cli.runOk("apply", "--prune", "-f", "cluster")).contains("Removing service shop_db");
  }

  @Test
  void pruningEveryStackRequiresForce() throws IOException {
    Files.delete(directory.resolve("cluster/shop/stack.yml"));
    assertRequiresForce(
        "--prune would remove every stack of set default (shop)",
        "apply",
        "--prune",
        "-f",
        "cluster");
  }

  @Test
  void prunedStackCanBeListedRestoredAndPurged() throws IOException {
    Files.delete(directory.resolve("cluster/shop/stack.yml"));
    cli.runOk("apply", "--prune", "--force", "-f", "cluster");
    writeStack("node.labels.zone == a");
    Polling.until(() -> cli.manager().store().state().stackByName("shop").isEmpty());
    assertThat(cli.runOk("stack", "ls", "--removed")).containsPattern("shop +1 +0 .* 7 days\n");

    assertThat(cli.runOk("rollback", "stack", "shop"))
        .isEqualTo("Creating network shop_default\nCreating service shop_db\n");
    awaitRunningOn("node-1");
    assertThat(cli.skep("diff", "-R", "-f", "cluster").code()).isZero();

    cli.runOk("stack", "rm", "shop");
    assertThat(cli.runOk("stack", "rm", "--purge", "shop")).isEqualTo("Purging stack shop\n");
    assertThat(cli.runOk("stack", "ls", "--removed", "-q")).isEmpty();
  }

  @Test
  void forgottenFileProducesAWarningAndThePlanNamesWhatIsRemoved() throws IOException {
    cli.write("compose.yml", "name: app\nservices: {web: {image: web, ports: ['81:81']}}\n");
    cli.write(
        "prod.yml",
        """
        services:
          web: {ports: ["8080:80"], volumes: ["data:/data"], x-skep: {routes: ["app.test:80"]}}
          admin: {image: admin, x-skep: {routes: ["admin.test:80"]}}
        volumes: {data: {}}
        """);
    cli.runOk("apply", "-f", "compose.yml", "-f", "prod.yml");

    CliResult plan = cli.skep("diff", "-f", "compose.yml");

    assertThat(plan.err())
        .contains("stack app was last applied from compose.yml, prod.yml", "without prod.yml");
    assertThat(plan.out())
        .contains(
            "    removes route app.test\n",
            "    removes published port 8080/tcp\n",
            "    removes the mount of volume app_data at /data (the volume keeps its data)\n",
            "- service app_admin\n    removes route admin.test\n")
        .doesNotContain("port 81/");
    assertThat(cli.runOk("apply", "--force", "--abandon-volume=app_data", "-f", "compose.yml"))
        .contains("removes route app.test");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          services: {web: {ports: !override []}} | publish container port 80/tcp of service app_web
          services: {worker: {image: worker}}    | remove service app_worker
          services: {web: {ports: ['82:90']}}    | remove published port 82/tcp from service app_web
          services: {web: {x-skep: {routes: ['a.test:80']}}} | remove route a.test from service app_web
          {services: {web: {volumes: ['db:/d']}}, volumes: {db: {}}} | remove the mount of volume app_db at /d (the volume keeps its data) from service app_web
          """)
  void forgottenFileRequiresForceToPublishAPortOrRemoveSomething(String prod, String harm)
      throws IOException {
    cli.write("compose.yml", "name: app\nservices: {web: {image: web, ports: ['81:80']}}\n");
    cli.write("prod.yml", prod);
    cli.runOk("apply", "-f", "compose.yml", "-f", "prod.yml");

    CliResult refused = cli.skep("apply", "-f", "compose.yml");

    assertThat(refused.code()).isNotZero();
    assertThat(refused.err()).contains("without prod.yml, which would " + harm + ";", "--force");
    assertThat(cli.skep("diff", "-f", "compose.yml", "-f", "prod.yml").code()).isZero();
    cli.runOk("apply", "--force", "--abandon-volume=app_db", "-f", "compose.yml");
  }

  @Test
  void forgottenFileRequiresForceToRemoveAStandby() throws IOException {
    cli.write(
        "compose.yml",
        "name: app\nservices: {db: {image: db, volumes: ['db:/d']}}\nvolumes: {db: {}}\n");
    cli.write("prod.yml", "services: {db: {x-skep: {standby: {every: 30s}}}}");
    cli.runOk("apply", "-f", "compose.yml", "-f", "prod.yml");

    CliResult refused = cli.skep("apply", "-f", "compose.yml");

    assertThat(refused.code()).isNotZero();
    assertThat(refused.err()).contains("which would remove the standby copies", "--force");
  }

  @Test
  void rollbackPlanNamesTheStandbyThatItRemoves() throws IOException {
    String file =
        "name: app\nservices: {db: {image: db, volumes: ['db:/d']%s}}\nvolumes: {db: {}}\n";
    cli.write("compose.yml", file.formatted(""));
    cli.runOk("apply", "-f", "compose.yml");
    cli.write("compose.yml", file.formatted(", x-skep: {standby: {every: 30s}}"));
    cli.runOk("apply", "-f", "compose.yml");

    assertThat(cli.skep("stack", "rollback", "--dry-run", "--to=1", "app").out())
        .contains("removes the standby copies of its volumes");
  }

  @ParameterizedTest
  @ValueSource(strings = {"compose.yml", "."})
  void forgottenProfileRequiresForceToRemoveItsServices(String path) throws IOException {
    cli.write(
        "compose.yml",
        "name: app\nservices: {web: {image: web}, tools: {image: tools, profiles: [tools]}}\n");
    cli.runOk("apply", "-f", path, "--profile", "tools");
    String[] apply = {"apply", "-f", path};

    CliResult refused = cli.skep(apply);

    assertThat(refused.code()).isNotZero();
    assertThat(refused.err()).contains("app_tools would be removed; check --profile", "--force");
    assertThat(cli.runOk("service", "ls")).contains("app_tools");
    cli.runOk("service", "rm", "app_tools");
    cli.runOk(apply);
  }

  @Test
  void anotherProjectWithTheSameNameRequiresForceToReplaceAStack() throws IOException {
    cli.write("compose.yml", "name: app\nservices: {web: {image: web}, db: {image: db}}\n");
    cli.runOk("apply", "-f", "compose.yml");
    cli.write("compose.yml", "name: app\nservices: {wiki: {image: wiki}}\n");

    CliResult refused = cli.skep("apply", "-f", "compose.yml");

    assertThat(refused.code()).isNotZero();
    assertThat(refused.err()).contains("app_db, app_web would be removed", "--stack", "--force");
    cli.runOk("apply", "--force", "-f", "compose.yml");
    // A single service can be renamed.
    cli.write("compose.yml", "name: app\nservices: {docs: {image: wiki}}\n");
    cli.runOk("apply", "-f", "compose.yml");
  }

  @Test
  void planNamesALoopbackPortThatBecomesPublic() throws IOException {
    String compose = "name: app\nservices: {db: {image: db, ports: ['%s5432:5432']}}\n";
    cli.write("compose.yml", compose.formatted("127.0.0.1:"));
    cli.runOk("apply", "-f", "compose.yml");
    cli.write("compose.yml", compose.formatted(""));

    assertThat(cli.skep("diff", "-f", "compose.yml").out())
        .contains("removes the restriction of published port 5432/tcp to 127.0.0.1");
  }

  @Test
  void fileListIncludesEnvFilesButNotTheSpellingOfPaths() throws IOException {
    cli.write("compose.yml", "name: app\nservices: {web: {image: 'web:${TAG:-0}'}}\n");
    cli.write("prod.env", "TAG=1\n");
    cli.write("more.yml", "services: {web: {tty: true}}\n");
    cli.runOk("apply", "-f", "compose.yml", "--env-file", "prod.env");
    cli.write("prod.env", "TAG=2\n");
    String absolute = directory.resolve("compose.yml").toString();

    assertThat(cli.skep("diff", "-f", absolute, "--env-file", "./prod.env").err()).isEmpty();
    assertThat(cli.skep("diff", "-f", "compose.yml").err()).contains("without prod.env");
    assertThat(cli.skep("diff", "-f", "compose.yml", "more.yml", "--env-file", "prod.env").err())
        .contains("now from compose.yml, more.yml, prod.env;");
    assertThat(cli.skep("stack", "deploy", "-c", "compose.yml", "app").err()).isEmpty();
  }
}
