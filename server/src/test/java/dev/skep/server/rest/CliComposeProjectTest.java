package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a project has the meaning that Docker Compose gives it. The rules for {@code .env}
 * were recorded from Docker Compose 5.5.1.
 */
class CliComposeProjectTest {
  private static final String WEB =
      "services: {web: {image: web, environment: {X: '${X-unset}'}}}\n";
  private static final String MIGRATION =
      """
      name: shop
      services:
        migrate: {image: "%s", restart: "no", deploy: {update_config: {monitor: 10ms}}}
        app:
          image: app
          depends_on: {migrate: {condition: service_completed_successfully}}
          deploy: {update_config: {monitor: 10ms}}
      """;

  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void start() throws IOException {
    cli = new CliFixture(directory);
    Files.createDirectories(directory.resolve("apps/shop"));
    Files.createDirectories(directory.resolve("apps/wiki"));
    cli.write("apps/shop/compose.yml", WEB);
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private ClusterState state() {
    return cli.manager().store().state();
  }

  private List<String> environment(String service) {
    return state()
        .spec(state().serviceByName(service).orElseThrow().id())
        .orElseThrow()
        .task()
        .container()
        .env();
  }

  private List<Task> tasks(String service) {
    return state().tasksOfService(state().serviceByName(service).orElseThrow().id()).toList();
  }

  @Test
  void readsDotEnvNextToTheFirstFileUnlessSwarmIsFollowed() throws IOException {
    cli.write(".env", "X=working directory\n");
    cli.write("apps/shop/.env", "HERE=file\nX=\"$HERE we are\"\n");

    CliResult applied = cli.skep("apply", "-f", "apps/shop/compose.yml");
    assertThat(applied.err()).isEqualTo("note: reading variables from apps/shop/.env\n");
    assertThat(environment("shop_web")).containsExactly("X=here we are");
    cli.runOk("diff", "-f", "apps/shop/compose.yml");

    assertThat(cli.skep("apply", "--strict", "-s", "a", "-f", "apps/shop/compose.yml").err())
        .isEmpty();
    assertThat(cli.skep("stack", "deploy", "-c", "apps/shop/compose.yml", "b").err()).isEmpty();
    cli.write("other.env", "Y=1\n");
    cli.runOk("apply", "--env-file", "other.env", "-s", "c", "-f", "apps/shop/compose.yml");
    for (String service : List.of("a_web", "b_web", "c_web")) {
      assertThat(environment(service)).containsExactly("X=unset");
    }
  }

  @Test
  void eachProjectOfADirectoryHasItsOwnVariablesNameAndProfiles() throws IOException {
    cli.write("apps/shop/.env", "X=shop\n");
    cli.write("apps/wiki/.env", "COMPOSE_PROJECT_NAME=docs\nCOMPOSE_PROFILES=a, b\nX=wiki\n");
    cli.write(
        "apps/wiki/compose.yml",
        "services: {web: {image: web, profiles: [b], environment: [X, N=$COMPOSE_PROJECT_NAME]}}");

    assertThat(cli.skep("apply", "-R", "-f", "apps").err())
        .contains("apps/shop/.env", "apps/wiki/.env");
    assertThat(environment("shop_web")).containsExactly("X=shop");
    assertThat(environment("docs_web")).containsExactlyInAnyOrder("X=wiki", "N=docs");
    assertThat(cli.runOk("delete", "-R", "-f", "apps", "--dry-run")).contains("docs");
    assertThat(cli.skep("delete", "notification", "docs").code()).isEqualTo(2);
    assertThat(cli.runOk("delete", "-f", "apps/wiki/compose.yml")).contains("docs_web");
  }

  @Test
  void variableCannotSendAnOverrideFileToAnotherStack() throws IOException {
    cli.write("compose.yml", WEB);
    cli.write("staging.yml", "name: staging\n");
    cli.write(".env", "COMPOSE_PROJECT_NAME=shop\nX=1\n");
    long revision = cli.revision();

    assertThat(cli.skep("apply", "-f", "compose.yml", "-f", "staging.yml").err())
        .contains("staging.yml names the stack staging, but COMPOSE_PROJECT_NAME is shop");
    assertThat(cli.revision()).isEqualTo(revision);

    cli.skep("apply", "-f", "compose.yml", "-f", "staging.yml", "--stack", "staging");
    assertThat(environment("staging_web")).containsExactly("X=1");
  }

  @Test
  void includedProjectFallsBackToItsOwnDotEnv() throws IOException {
    cli.write("compose.yml", "name: all\ninclude: [apps/shop/compose.yml]\n");
    cli.write(".env", "Y=outer\n");
    cli.write("apps/shop/.env", "Y=inner\nX=inner $Y\n");

    assertThat(cli.skep("apply", "-f", "compose.yml").err())
        .contains("from .env", "from apps/shop/.env");
    assertThat(environment("all_web")).containsExactly("X=inner outer");
  }

  @Test
  void stacksThatIncludeTheSameEnvFileGetTheirOwnValuesAndItsWarnings() throws IOException {
    cli.write("base.yml", WEB);
    cli.write("base.env", "X=$COMPOSE_PROJECT_NAME\nY=pa$hunter2\n");
    for (String stack : List.of("shop", "wiki")) {
      cli.write(
          "apps/" + stack + "/compose.yml",
          "include: [{path: ../../base.yml, env_file: ../../base.env}]");
    }

    assertThat(cli.skep("apply", "-R", "-f", "apps").err())
        .containsOnlyOnce("base.env: warning: line 2");
    assertThat(environment("shop_web")).containsExactly("X=shop");
    assertThat(environment("wiki_web")).containsExactly("X=wiki");
  }

  @Test
  void malformedDotEnvIsReportedAtItsLineWithoutValues() throws IOException {
    cli.write("apps/shop/.env", "A=1\nPASSWORD=\"hunter2\nB=2\n");
    long revision = cli.revision();

    for (String command : List.of("apply", "diff", "validate", "config", "delete")) {
      CliResult result = cli.skep(command, "-f", "apps/shop/compose.yml");
      assertThat(result.code()).as(command).isNotZero();
      assertThat(result.out() + result.err())
          .contains("shop/.env:2:1", "missing closing quote")
          .doesNotContain("hunter2");
    }
    assertThat(cli.revision()).isEqualTo(revision);
  }

  @Test
  void warnsAboutADollarSignInDotEnvAndIgnoresADirectoryOfThatName() throws IOException {
    cli.write("apps/shop/.env", "X=pa$hunter2\n");
    CliResult result = cli.skep("apply", "-f", "apps/shop/compose.yml", "--warnings-as-errors");
    assertThat(result.code()).isEqualTo(1);
    assertThat(result.err())
        .contains(".env:1:1: warning: the value of X")
        .doesNotContain("hunter2");

    Files.delete(directory.resolve("apps/shop/.env"));
    Files.createDirectory(directory.resolve("apps/shop/.env"));
    assertThat(cli.skep("apply", "-f", "apps/shop/compose.yml").err()).isEmpty();
  }

  @Test
  void migrationRunsOnceDespiteARepeatedApplyAndTheLossOfItsNode() throws IOException {
    cli.runOk("node", "update", "--availability=pause", "node-1");
    cli.write("compose.yml", MIGRATION.formatted("migrate:1"));
    assertThat(cli.skep("apply", "-f", "compose.yml").err()).doesNotContain("restart");
    cli.manager().completeRunningTasks("shop_migrate");
    cli.runOk("node", "update", "--availability=active", "node-1");
    cli.revision();
    cli.runOk("apply", "-f", "compose.yml");

    cli.manager().failNodeUntilDown(InMemoryManager.OTHER);
    Polling.until(() -> tasks("shop_app").size() == 2);
    cli.runOk("node", "rm", "node-2");
    cli.manager().skipTime(Duration.ofMinutes(1));

    cli.runOk("apply", "-f", "compose.yml", "--wait");
    assertThat(tasks("shop_migrate")).singleElement().matches(Task::hasCompleted);
  }

  @Test
  void secretUpdateStopsWaitingWhenAMigrationHasFailed() throws IOException {
    cli.write("key.txt", "old");
    cli.runOk("secret", "create", "key", "key.txt");
    cli.write(
        "compose.yml",
        """
        name: shop
        services:
          migrate: {image: "migrate:1", restart: "no", secrets: [key]}
          app:
            image: app
            secrets: [key]
            depends_on: {migrate: {condition: service_completed_successfully}}
        secrets: {key: {external: true}}
        """);
    cli.runOk("apply", "-f", "compose.yml");
    cli.manager().completeRunningTasks("shop_migrate");
    cli.revision();
    cli.manager().breakImage("migrate:1");
    cli.write("key.txt", "new");

    CliResult result = cli.skep("secret", "update", "--timeout=30s", "key", "key.txt");

    assertThat(result.code()).as(result.err()).isEqualTo(3);
    assertThat(result.err()).contains("shop_migrate cannot converge").doesNotContain("timed out");
  }

  @Test
  void secretUpdateDoesNotRepeatAOneTimeServiceThatIsRunningAgain() throws IOException {
    cli.write("key.txt", "old");
    cli.runOk("secret", "create", "key", "key.txt");
    cli.runOk(
        "service", "create", "-d", "--name=seed", "--secret=key", "--restart-condition=none", "a");
    cli.manager().completeRunningTasks("seed");
    cli.revision();
    cli.runOk("service", "update", "-d", "--force", "seed");
    Polling.until(() -> tasks("seed").size() == 2);
    cli.write("key.txt", "new");

    assertThat(cli.skep("secret", "update", "-d", "key", "key.txt").err())
        .contains("seed keeps an earlier version of secret key");
  }

  @Test
  void failedMigrationIsNotRepeatedAndFailsTheWait() throws IOException {
    cli.write("compose.yml", MIGRATION.formatted(InMemoryManager.BROKEN_IMAGE));

    for (int i = 0; i < 2; i++) {
      CliResult result = cli.skep("apply", "-f", "compose.yml", "--wait", "--timeout=30s");
      assertThat(result.code()).isEqualTo(3);
      assertThat(result.err())
          .contains("non-zero exit (1)", "skep service update --force shop_migrate");
    }
    assertThat(tasks("shop_migrate")).hasSize(1);
  }

  @Test
  void commandsOtherThanDeleteUseTheDirectorysComposeFiles() throws IOException {
    cli.write("compose.yaml", "name: here\n" + WEB);
    cli.write("docker-compose.yml", "not: read");
    cli.write("compose.override.yml", "services: {web: {environment: {X: override}}}");

    assertThat(cli.runOk("validate")).isEqualTo("compose.yaml, compose.override.yml: valid\n");
    assertThat(cli.runOk("render")).contains("override");
    assertThat(cli.skep("apply").err()).contains("using compose.yaml, compose.override.yml");
    cli.runOk("diff");
    assertThat(cli.skep("delete").code()).isEqualTo(2);
    assertThat(cli.skep("apply", "-R", "--prune").code()).isEqualTo(2);
    assertThat(environment("here_web")).containsExactly("X=override");
  }

  @ParameterizedTest
  @ValueSource(strings = {"apply", "apply -f .", "apply -R -f ."})
  void composeFileSelectsAProjectInAnotherDirectory(String command) throws IOException {
    cli.write(
        ".env", "COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=apps/shop/compose.yml,live.yml\nX=outer\n");
    cli.write("apps/shop/.env", "X=inner\nY=inner\n");
    cli.write("apps/shop/compose.yml", WEB);
    cli.write("live.yml", "services: {web: {environment: [Y]}}");
    cli.write("compose.yml", "services: {unlisted: {image: web}}");

    assertThat(cli.runOk(command.split(" "))).doesNotContain("unlisted");

    assertThat(environment("shop_web")).containsExactlyInAnyOrder("X=outer", "Y=inner");
  }
}
