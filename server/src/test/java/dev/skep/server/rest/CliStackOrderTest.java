package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.state.ClusterState;
import dev.skep.api.value.TaskState;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the top-level {@code x-skep.depends_on} with the CLI and an in-memory manager. */
class CliStackOrderTest {
  private static final String STACK =
      """
      x-skep: {depends_on: [%s]}
      services:
        app:
          image: %s
          deploy: {update_config: {monitor: 1s, failure_action: rollback}}
      """;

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

  private String write(String stack, String image, String dependencies) throws IOException {
    Files.createDirectories(directory.resolve("all/" + stack));
    String file = "all/" + stack + "/compose.yml";
    cli.write(file, STACK.formatted(dependencies, image));
    return file;
  }

  private CliResult applyAll() {
    return cli.skep("apply", "-R", "-f", "all", "--prune", "--wait");
  }

  private void applyReleaseThatTheDependencyRollsBack() throws IOException {
    write("data", "db:1", "");
    write("shop", "shop:1", "data/app");
    assertThat(applyAll().code()).isZero();

    write("data", InMemoryManager.BROKEN_IMAGE, "");
    write("shop", "shop:2", "data/app");
    assertThat(applyAll().code()).isEqualTo(3);
  }

  private List<String> runningImages(String service) {
    ClusterState state = cli.manager().store().state();
    return state
        .tasksOfService(state.serviceByName(service).orElseThrow().id())
        .filter(task -> task.shouldRun() && task.state() == TaskState.RUNNING)
        .map(task -> state.serviceRevision(task.revision()).orElseThrow().spec().image().toString())
        .toList();
  }

  @Test
  void firstDeploymentWaitsForAStackThatDoesNotExistYet() throws IOException {
    CliResult early =
        cli.skep("apply", "-f", write("shop", "shop:1", "data"), "--wait", "--timeout=1m");
    assertThat(early.code()).isEqualTo(3);
    assertThat(early.err())
        .contains("warning: stack shop depends on stack data, which does not exist");
    assertThat(cli.skep("status").out()).contains("DependencyFailed", "waiting for stack data");
    assertThat(runningImages("shop_app")).isEmpty();

    cli.runOk("apply", "-f", write("data", "db:1", ""));

    await().until(() -> runningImages("shop_app").equals(List.of("shop:1")));
  }

  @Test
  void rolledBackDependencyHoldsTheUpdateUntilItIsFixed() throws IOException {
    applyReleaseThatTheDependencyRollsBack();
    // Direct changes end the status of the rollback, but do not fix the dependency.
    cli.runOk("service", "scale", "data_app=2");
    cli.runOk("service", "update", "--force", "data_app");
    cli.runOk("service", "update", "--env-add", "DEBUG=1", "data_app");
    assertThat(cli.runOk("describe", "service", "shop_app"))
        .contains("DependencyFailed", "service data_app, whose update was rolled back");
    assertThat(runningImages("shop_app")).containsExactly("shop:1");

    write("data", "db:2", "");
    assertThat(applyAll().code()).isZero();
    assertThat(runningImages("shop_app")).containsExactly("shop:2");
  }

  @Test
  void serviceRollbackSkipsASpecThatNeverStarted() throws IOException {
    applyReleaseThatTheDependencyRollsBack();
    cli.runOk(
        "service", "update", "-d", "--update-failure-action=pause", "--env-add=A=1", "shop_app");

    cli.runOk("service", "rollback", "shop_app");

    assertThat(runningImages("shop_app")).containsExactly("shop:1");
  }

  @Test
  void secondServiceRollbackDoesNotStartASpecThatNeverStarted() throws IOException {
    applyReleaseThatTheDependencyRollsBack();
    cli.runOk("service", "rollback", "shop_app");

    assertThat(cli.skep("service", "rollback", "shop_app").err())
        .contains("no earlier configuration", "skep apply");
    assertThat(runningImages("shop_app")).containsExactly("shop:1");
  }

  @Test
  void firstSpecThatNeverStartedIsNotARollbackTarget() throws IOException {
    cli.runOk("apply", "-f", write("shop", "shop:1", "data"));
    cli.runOk("service", "scale", "-d", "shop_app=2");
    await().until(() -> cli.runOk("service", "ps", "-q", "shop_app").lines().count() == 2);
    cli.runOk("service", "update", "-d", "--env-add=A=1", "shop_app");
    assertThat(cli.runOk("describe", "service", "shop_app")).doesNotContain("tasks still run");

    assertThat(cli.skep("service", "rollback", "shop_app").err())
        .contains("no earlier configuration");
    assertThat(runningImages("shop_app")).isEmpty();
  }

  @Test
  void retriedSpecWaitsForTheDependencyWithWhichItIsRetried() throws IOException {
    String stack =
        """
        services:
          db: {image: "%s", deploy: &rollback {update_config: {monitor: 1s, failure_action: rollback}}}
          app: {image: "%s", depends_on: [db], deploy: *rollback}
        """;
    String[] apply = {"apply", "-f", "compose.yml", "-s", "shop", "--wait"};
    cli.write("compose.yml", stack.formatted("db:1", "shop:1"));
    cli.runOk(apply);
    cli.manager().breakImage("shop:2");
    for (String db : List.of("db:1", InMemoryManager.BROKEN_IMAGE)) {
      cli.write("compose.yml", stack.formatted(db, "shop:2"));
      assertThat(cli.skep(apply).code()).isEqualTo(3);
      cli.skep("wait", "stack", "shop", "--timeout=1m");
    }

    assertThat(cli.runOk("describe", "service", "shop_app"))
        .contains("waiting for service shop_db, whose update was rolled back");
  }

  @Test
  void waitEndsIfADependencyWasRolledBackEarlier() throws IOException {
    applyReleaseThatTheDependencyRollsBack();

    CliResult later = cli.skep("apply", "-f", write("shop", "shop:3", "data/app"), "--wait");

    assertThat(later.code()).isEqualTo(3);
    assertThat(later.err())
        .contains("service shop_app cannot converge", "deploy a fixed version of stack data")
        .doesNotContain("--force");
  }

  @Test
  void stackRollbackDoesNotWaitForAMissingDependency() throws IOException {
    write("data", "db:1", "");
    for (String image : List.of("shop:1", "shop:2")) {
      write("shop", image, "data");
      assertThat(applyAll().code()).isZero();
      cli.revision();
    }
    cli.runOk("stack", "rm", "--force", "data");

    cli.runOk("stack", "rollback", "shop", "--wait");

    assertThat(runningImages("shop_app")).containsExactly("shop:1");
  }

  @Test
  void keptServiceLosesADependencyThatTheFileRemoves() throws IOException {
    cli.runOk("apply", "-f", write("data", "db:1", ""));
    String shop = write("shop", "shop:1", "data");
    cli.runOk("apply", "-f", shop);
    cli.write(shop, "services: {other: {image: 'shop:1'}}");
    cli.runOk("apply", "-f", shop);

    cli.runOk("stack", "rm", "data");
  }

  @Test
  void cycleIsRejected() throws IOException {
    cli.runOk("apply", "-f", write("a", "a:1", "b/app"));
    cli.runOk("apply", "-f", write("b", "b:1", "c"));

    assertThat(cli.skep("apply", "-f", write("c", "c:1", "a")).err()).contains("c → a → b → c");
    assertThat(cli.runOk("stack", "ls", "-q")).doesNotContain("c");
  }

  @Test
  void removalOfADependencyRequiresForceUnlessItsDependentsAreRemovedToo() throws IOException {
    String data = write("data", "db:1", "");
    String shop = write("shop", "shop:1", "data");
    write("other", "other:1", "");
    assertThat(applyAll().code()).isZero();

    Files.delete(directory.resolve(data));
    for (CliResult refusal :
        List.of(
            cli.skep("stack", "rm", "data"), cli.skep("service", "rm", "data_app"), applyAll())) {
      assertThat(refusal.code()).isOne();
      assertThat(refusal.err()).contains("stack shop depends on stack data", "--force");
    }

    Files.delete(directory.resolve(shop));
    assertThat(applyAll().code()).isZero();
  }
}
