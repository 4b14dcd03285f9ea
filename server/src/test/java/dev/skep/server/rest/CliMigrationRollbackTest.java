package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.TaskState;
import dev.skep.server.ops.images.DigestResolver;
import dev.skep.server.ops.images.FakeImageResolver;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Returns to an earlier release of a stack that has a migration. */
class CliMigrationRollbackTest {
  private static final String JOB =
      "deploy: {mode: replicated-job, restart_policy: {condition: none}}";
  private static final String SERVICE = "restart: 'no', deploy: *fast";
  private static final String STACK =
      """
      x-fast: &fast {update_config: {monitor: 10ms}, rollback_config: {monitor: 10ms}}
      services:
        migrate: {image: 'registry.example/app:%1$d', %2$s}
        web:
          image: registry.example/app:%1$d
          deploy: *fast
          depends_on: {migrate: {condition: service_completed_successfully}}
      """;

  @TempDir private Path directory;
  private final FakeImageResolver registry = new FakeImageResolver();
  private final DigestResolver resolver =
      new DigestResolver(registry, registry, InstantSource.system());
  private CliFixture cli;

  @BeforeEach
  void start() {
    cli = new CliFixture(directory, resolver);
    cli.manager().runJobs();
    for (int version = 1; version <= 3; version++) {
      registry.push("registry.example/app:" + version, "sha256:" + ("" + version).repeat(64));
    }
  }

  @AfterEach
  void stop() {
    cli.close();
    resolver.close();
  }

  private String apply(String file) throws IOException {
    cli.write("compose.yml", file);
    CliResult result = cli.skep("apply", "-f", "compose.yml", "-s", "s");
    assertThat(result.code()).as("%s", result).isZero();
    cli.revision();
    return result.err();
  }

  private void release(String file) throws IOException {
    apply(file);
    migrate();
  }

  private void migrate() {
    cli.manager().completeRunningTasks("s_migrate");
    cli.runOk("wait", "stack", "s", "--timeout=30s");
    cli.revision();
  }

  /** Returns the tags of a service's tasks that are running or about to. */
  private List<String> active(String service) {
    cli.revision();
    ClusterState state = cli.manager().store().state();
    return state
        .tasksOfService(state.serviceByName(service).orElseThrow().id())
        .filter(task -> !task.state().isTerminal())
        .map(Task::revision)
        .map(id -> state.serviceRevision(id).orElseThrow().spec().image().tagged())
        .map(image -> image.substring(image.lastIndexOf(':') + 1))
        .toList();
  }

  private void assertServesWithoutMigration(String tag) {
    cli.runOk("wait", "stack", "s", "--timeout=30s");
    assertThat(active("s_migrate")).isEmpty();
    assertThat(active("s_web")).containsExactly(tag);
  }

  @ParameterizedTest
  @ValueSource(strings = {JOB, SERVICE})
  void rollbackAndRevertedFileSkipTheEarlierMigration(String kind) throws IOException {
    release(STACK.formatted(1, kind));
    release(STACK.formatted(2, kind));

    assertThat(cli.skep("service", "rollback", "-d", "s_migrate").err())
        .contains("would run its earlier one-time task again", "skep stack rollback");
    assertThat(cli.skep("stack", "rollback", "s").err()).contains("does not run again");
    assertServesWithoutMigration("1");
    apply(STACK.formatted(1, kind));
    assertServesWithoutMigration("1");

    apply(STACK.formatted(3, kind));
    assertThat(active("s_migrate")).containsExactly("3");
  }

  @Test
  void revertedFileAloneSkipsTheEarlierMigration() throws IOException {
    release(STACK.formatted(1, JOB));
    release(STACK.formatted(2, JOB));
    assertThat(apply(STACK.formatted(1, JOB))).contains("skep service rm s_migrate");
    assertServesWithoutMigration("1");

    cli.runOk("service", "rm", "s_migrate");
    apply(STACK.formatted(1, JOB));
    assertThat(active("s_migrate")).containsExactly("1");
  }

  @ParameterizedTest
  @ValueSource(strings = {JOB, SERVICE})
  void rollbackFromAnUnfinishedMigrationStartsNone(String kind) throws IOException {
    release(STACK.formatted(1, kind));
    apply(STACK.formatted(2, kind));

    assertThat(cli.skep("stack", "rollback", "s").err()).contains("scaled to zero");
    assertServesWithoutMigration("1");
    apply(STACK.formatted(1, kind));
    assertServesWithoutMigration("1");

    registry.push("registry.example/app:1", "sha256:" + "9".repeat(64));
    cli.runOk("image", "update", "-d", "s_web");
    assertThat(active("s_migrate")).as("a new image needs its migration").containsExactly("1");
  }

  @Test
  void rollbackDoesNotRetryALaterMigrationThatHasPartlyFailed() throws IOException {
    String twice = JOB.replace("mode:", "replicas: 2, mode:");
    release(STACK.formatted(1, twice));
    apply(STACK.formatted(2, twice));
    ClusterState state = cli.manager().store().state();
    Task first =
        state
            .tasksOfService(state.serviceByName("s_migrate").orElseThrow().id())
            .filter(task -> !task.state().isTerminal())
            .findFirst()
            .orElseThrow();
    Mutation failure =
        new Mutation.ReportTask(
            first.id(), first.node(), Task.Status.of(TaskState.FAILED, "failed"));
    cli.manager()
        .store()
        .commit(Transaction.of(first.id(), List.of(failure)))
        .toCompletableFuture()
        .join();
    cli.manager().completeRunningTasks("s_migrate");
    cli.revision();

    cli.runOk("stack", "rollback", "s");

    assertThat(active("s_migrate")).isEmpty();
  }

  @Test
  void rollbackToAnUnfinishedMigrationRunsIt() throws IOException {
    release(STACK.formatted(1, JOB));
    apply(STACK.formatted(2, JOB));
    cli.runOk("stack", "rollback", "s");
    cli.runOk("stack", "rollback", "s", "--to=2");
    assertThat(active("s_migrate")).containsExactly("2");
  }

  @Test
  void rollbackDoesNotRunAMigrationThatWasRemoved() throws IOException {
    release(STACK.formatted(1, JOB));
    apply(STACK.formatted(2, JOB).replaceAll(".*migrate.*\n", ""));
    cli.runOk("stack", "rollback", "s");
    assertServesWithoutMigration("1");
  }

  @Test
  void earlierEnvironmentRunsTheJobAgain() throws IOException {
    release(STACK.formatted(1, JOB + ", environment: {MODE: a}"));
    release(STACK.formatted(1, JOB + ", environment: {MODE: b}"));
    apply(STACK.formatted(1, JOB + ", environment: {MODE: a}"));
    assertThat(active("s_migrate")).containsExactly("1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"stack rollback s", "service rollback -d s_db"})
  void rollbackOfADependencyDoesNotRestartTheMigration(String command) throws IOException {
    String stack =
        STACK.formatted(1, JOB + ", depends_on: {db: {condition: service_started, restart: true}}")
            + "  db: {image: 'registry.example/app:3', user: %s, deploy: *fast}\n";
    release(stack.formatted("a"));
    release(stack.formatted("b"));
    cli.runOk(command.split(" "));
    assertServesWithoutMigration("1");
  }
}
