package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.skep.api.Id;
import dev.skep.api.model.BudgetOverride;
import dev.skep.api.model.Event;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@code x-skep.disruption} and updates with the real commands, admission and controllers.
 */
class CliUpdateBudgetTest {
  private static final String STACK =
      """
      name: kv
      services:
        one:
          image: one:1
          deploy: {update_config: {monitor: 10ms}, rollback_config: {monitor: 10ms}}
          x-skep: {disruption: {max_unavailable: 1, group: etcd}}
        two:
          image: two:1
          deploy: {update_config: {monitor: 10ms}}
          x-skep: {disruption: {group: etcd}}
      """;
  private static final String WITH_ABSENT_MEMBER =
      STACK.replace(
          "{update_config: {monitor: 10ms}}", "{placement: {constraints: [node.labels.a == b]}}");

  private final CliFixture cli;

  CliUpdateBudgetTest(@TempDir Path directory) {
    cli = new CliFixture(directory);
  }

  @AfterEach
  void close() {
    cli.close();
  }

  private void awaitRunning(String image) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          ClusterState state = cli.manager().store().state();
          return state
              .tasks()
              .filter(task -> task.shouldRun() && task.isServing())
              .flatMap(task -> state.serviceRevision(task.revision()).stream())
              .anyMatch(it -> it.spec().task().container().image().equals(image));
        });
  }

  private void awaitBlocked() {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(cli.runOk("describe", "service", "kv_one"))
                .contains(
                    "waiting for kv_two.1",
                    "Waiting on:\tupdate: the disruption budget",
                    "Available:\t1 of 2"));
  }

  @Test
  void groupIsPreviewedAndUpdatedWithOneApply() throws IOException {
    cli.write("compose.yml", STACK);
    cli.runOk("apply", "-f", "compose.yml", "--wait");
    cli.write("compose.yml", STACK.replace(":1", ":2").replace("etcd", "store"));

    assertThat(cli.skep("diff", "-f", "compose.yml").out()).contains("x-skep.disruption.group");
    cli.runOk("apply", "-f", "compose.yml", "--wait");
    assertThat(cli.runOk("describe", "service", "kv_one")).contains("Available:\t2 of 2");
  }

  @Test
  void eachBlockedChangeNeedsItsOwnOverride() throws IOException {
    cli.write("compose.yml", WITH_ABSENT_MEMBER);
    cli.runOk("apply", "-f", "compose.yml");
    awaitRunning("one:1");

    cli.write("compose.yml", WITH_ABSENT_MEMBER.replace("one:1", "one:2"));
    cli.runOk("apply", "-f", "compose.yml", "--force");
    awaitBlocked();
    assertThat(cli.skep("apply", "-f", "compose.yml", "--wait", "--timeout", "1s").err())
        .contains(
            "waiting for kv_two.1 (not running)", "skep service update --ignore-budget kv_one");
    cli.runOk("apply", "-f", "compose.yml", "--ignore-budget");
    awaitRunning("one:2");

    cli.runOk("service", "update", "--detach", "--image", "one:3", "kv_one");
    awaitBlocked();
    cli.runOk("service", "update", "--ignore-budget", "kv_one");
    awaitRunning("one:3");

    cli.runOk("service", "rollback", "--ignore-budget", "kv_one");
    awaitRunning("one:2");
    assertThat(cli.manager().store().state().events().map(Event::reason))
        .filteredOn("BudgetIgnored"::equals)
        .hasSize(3);
  }

  @Test
  void overrideOfANodeManifestEndsWithItsDrain() throws IOException {
    cli.write("compose.yml", WITH_ABSENT_MEMBER);
    cli.runOk("apply", "-f", "compose.yml");
    awaitRunning("one:1");
    Task task =
        cli.manager().store().state().tasks().filter(Task::isServing).findAny().orElseThrow();
    Id node = Objects.requireNonNull(task.node());
    String manifest = "apiVersion: skep.dev/v1\nkind: Node\nmetadata: {name: '" + node + "'}\n";

    cli.write("node.yml", manifest + "spec: {availability: drain}");
    cli.runOk("apply", "-f", "node.yml", "--set", "nodes", "--ignore-budget");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> cli.manager().store().state().task(task.id()).filter(Task::shouldRun).isEmpty());

    cli.write("node.yml", manifest + "spec: {availability: active}");
    cli.runOk("apply", "-f", "node.yml", "--set", "nodes");
    assertThat(cli.manager().store().state().node(node).orElseThrow().meta().labels())
        .doesNotContainKey(BudgetOverride.LABEL);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          max_unavailable: 1 | max_unavailable: 0 | must be at least 1
          max_unavailable: 1 | max_unavailable: 2 | service kv_two of group 'etcd' has a lower
          1, group: etcd | 1, group: a/b | invalid 'group'
          update_config: {monitor: 10ms}, rollback_config: {monitor: 10ms} | mode: replicated-job | run to completion
          """)
  void invalidBudgetIsRejectedWithItsLine(String from, String to, String error) throws IOException {
    cli.write("compose.yml", STACK.replace(from, to));

    assertThat(cli.skep("apply", "-f", "compose.yml").err()).contains("compose.yml:6:", error);
    assertThat(cli.manager().store().state().services()).isEmpty();
  }

  private static String withoutBudget(String stack) {
    return stack.replaceAll(" +x-skep.*\n", "");
  }

  @Test
  void budgetCannotBeRemovedOrSplitWhileTasksAreReplaced() throws IOException {
    cli.write("compose.yml", STACK);
    cli.runOk("apply", "-f", "compose.yml", "--wait");
    String release = STACK.replace(":1", ":2");

    for (String changed : List.of(release.replaceFirst("etcd", "store"), withoutBudget(release))) {
      cli.write("compose.yml", changed);
      assertThat(cli.skep("apply", "-f", "compose.yml", "--force").err())
          .contains("budget of group etcd", "--ignore-budget");
    }
    cli.runOk("apply", "-f", "compose.yml", "--ignore-budget", "--wait");
    assertThat(cli.manager().store().state().events().map(Event::reason)).contains("BudgetIgnored");

    for (String changed : List.of(release, withoutBudget(release))) {
      cli.write("compose.yml", changed);
      cli.runOk("apply", "-f", "compose.yml");
    }
  }

  @ParameterizedTest
  @CsvSource({"stack, kv", "service, kv_one"})
  void rollbackThatReplacesTasksKeepsTheBudget(String kind, String name) throws IOException {
    for (String stack : List.of(withoutBudget(STACK), STACK.replace(":1", ":2"))) {
      cli.write("compose.yml", stack);
      cli.runOk("apply", "-f", "compose.yml", "--wait");
    }
    cli.runOk(kind, "rollback", name);

    awaitRunning("one:1");
    assertThat(cli.runOk("describe", "service", "kv_one")).containsPattern("Available:\t. of 2");
  }

  @Test
  void placementOfAGlobalServiceCannotExcludeMembersBeyondTheBudget() throws IOException {
    String global = STACK.replace("deploy: {", "deploy: {mode: global, ");
    cli.write("compose.yml", global);
    cli.runOk("apply", "-f", "compose.yml", "--wait");
    cli.write(
        "compose.yml",
        global.replace("global,", "global, placement: {constraints: [node.labels.a == b]},"));

    assertThat(cli.skep("apply", "-f", "compose.yml", "--force").err())
        .contains("budget of group etcd", "--ignore-budget");
    cli.runOk("apply", "-f", "compose.yml", "--force", "--ignore-budget");
  }

  @Test
  void secretRotationReplacesTheMembersOfAGroupInTurn() throws IOException {
    cli.write("key.txt", "old");
    cli.runOk("secret", "create", "key", "key.txt");
    cli.write(
        "compose.yml",
        STACK.replace("    image:", "    secrets: [key]\n    image:")
            + "secrets: {key: {external: true}}");
    cli.runOk("apply", "-f", "compose.yml", "--wait");
    cli.write("key.txt", "new");
    cli.runOk("secret", "update", "key", "key.txt");

    List<Task> replaced =
        cli.manager()
            .store()
            .state()
            .tasks()
            .filter(Task::partOfRollout)
            .sorted(Comparator.comparing(task -> task.meta().createdAt()))
            .toList();
    assertThat(replaced).hasSize(2).allMatch(Task::isServing);
    assertThat(replaced.getFirst().status().runningSince())
        .isBeforeOrEqualTo(replaced.getLast().meta().createdAt());
  }
}
