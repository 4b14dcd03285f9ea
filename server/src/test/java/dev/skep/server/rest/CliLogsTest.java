package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.value.TaskState;
import dev.skep.server.rest.CliFixture.CliResult;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code skep logs} and {@code skep service logs}. */
class CliLogsTest {
  private CliFixture cli;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    cli = new CliFixture(directory);
    cli.write(
        "s.yml",
        """
        services:
          web: {image: 'web:1', deploy: {replicas: 2, update_config: {monitor: 1ms}}}
          db: {image: 'db:1', deploy: {update_config: {monitor: 1ms}}}
        """);
    cli.runOk("apply", "-f", "s.yml", "-s", "shop", "--wait");
    write("shop_web", 1, 1, 1, "GET /");
    write("shop_web", 2, 2, 3, "oops");
    write("shop_db", 1, 1, 2, "ready");
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private List<Task> tasks(String service) {
    var state = cli.manager().store().state();
    Id id = state.serviceByName(service).orElseThrow().id();
    return state
        .tasksOfService(id)
        .filter(task -> task.state() == TaskState.RUNNING)
        .sorted(Comparator.comparingInt(Task::slot))
        .toList();
  }

  private void write(String service, int slot, int stream, int second, String text) {
    String container = tasks(service).get(slot - 1).id().toString();
    cli.containers().write(container, stream, second, text);
  }

  private String host(String service, int slot) {
    Id node = Objects.requireNonNull(tasks(service).get(slot - 1).node());
    return cli.manager().store().state().node(node).orElseThrow().meta().name();
  }

  @Test
  void mergesLogsOfAllStackTasksInOrder() {
    String first = "shop_web.1@" + host("shop_web", 1);
    assertThat(cli.runOk("logs", "shop").lines())
        .containsExactly(
            first + " | GET /",
            "shop_db.1@" + host("shop_db", 1) + "  | ready",
            "shop_web.2@" + host("shop_web", 2) + " | oops");
    assertThat(cli.runOk("logs", "--raw", "shop_web", "shop_db")).isEqualTo("GET /\nready\noops\n");
    assertThat(cli.runOk("logs", "--raw", "shop_web.2")).isEqualTo("oops\n");
    assertThat(cli.runOk("logs", "--no-prefix", "-t", "--grep", "^re", "shop"))
        .isEqualTo("2026-01-01T00:00:02.000000000Z ready\n");
  }

  @Test
  void onlyAFewLogsThatMayBeLargeUseBulkTunnels() {
    cli.runOk("service", "scale", "shop_web=5");

    cli.skep("logs", "--tail=100", "shop");
    assertThat(cli.bulkLogs()).isZero();

    cli.skep("logs", "shop");
    assertThat(cli.bulkLogs()).isEqualTo(4);
  }

  @Test
  void serviceLogsKeepStdoutAndStderrSeparate() {
    CliResult result = cli.skep("service", "logs", "--raw", "--since=10m", "--tail=3", "shop_web");
    assertThat(result.code()).isZero();
    assertThat(result.out()).isEqualTo("GET /\n");
    assertThat(result.err()).isEqualTo("oops\n");
    assertThat(cli.containers().requests)
        .allMatch(path -> path.matches(".*&since=\\d+\\.\\d+&tail=3"));
    String task = tasks("shop_db").getFirst().id().toString();
    assertThat(cli.runOk("service", "logs", "--no-prefix", task)).isEqualTo("ready\n");
    assertThat(cli.runOk("service", "logs", "--raw", "shop_web.1")).isEqualTo("GET /\n");
  }

  @Test
  void searchHandlesLongLinesAndOtherStreams() {
    write("shop_db", 1, 2, 4, "x".repeat(300_000) + " needle");
    write("shop_db", 1, 1, 5, "a&b=c+d %41");

    CliResult result =
        cli.skep("service", "logs", "--raw", "--grep", "ne+dle$|a&b=c\\+d %41", "shop_db");

    assertThat(result.err()).isEqualTo("x".repeat(300_000) + " needle\n");
    assertThat(result.out()).isEqualTo("a&b=c+d %41\n");
  }

  @Test
  void followStopsAtUntilTime() {
    assertThat(cli.runOk("logs", "-f", "--until=1s", "--raw", "shop_db")).isEqualTo("ready\n");
    String soon = Instant.now().plusSeconds(1).toString();
    assertThat(cli.runOk("logs", "-f", "--until", soon, "--raw", "shop_db")).isEqualTo("ready\n");
  }

  @Test
  void reportsUnknownTargetsInvalidFlagsAndUnscheduledTasks() {
    assertThat(cli.skep("logs", "nope").err())
        .isEqualTo("Error: no such stack, service, or task: nope\n");
    assertThat(cli.skep("service", "logs", "nope").err())
        .isEqualTo("Error: no such service or task: nope\n");
    assertThat(cli.skep("logs", "--since=soon", "shop").code()).isEqualTo(2);
    assertThat(cli.skep("logs", "--tail=few", "shop").code()).isEqualTo(2);
    assertThat(cli.skep("logs", "--grep=(", "shop").code()).isEqualTo(2);
    write("shop_db", 1, 1, 4, "more");
    cli.runOk("service", "create", "-d", "--name=stuck", "--constraint=node.labels.a==b", "web:1");
    Polling.until(() -> cli.runOk("service", "ps", "-q", "stuck").length() > 1);
    CliResult waiting = cli.skep("logs", "stuck");
    assertThat(waiting.code()).isZero();
    assertThat(waiting.err()).isEqualTo("warning: stuck.1 has not been scheduled yet\n");
  }

  @Test
  void separatesTheTasksOfASlot() {
    cli.runOk(
        "service",
        "update",
        "--force",
        "--constraint-add",
        "node.hostname==" + host("shop_db", 1),
        "shop_db");
    write("shop_db", 1, 1, 4, "again");
    write("shop_db", 1, 1, 5, "done");
    String name = "shop_db.1@" + host("shop_db", 1);

    assertThat(cli.runOk("logs", "shop_db").lines())
        .containsExactly(
            name + " | ready",
            "--- %s: new task %s ---".formatted(name, tasks("shop_db").getFirst().id()),
            name + " | again",
            name + " | done");
    assertThat(cli.runOk("logs", "--raw", "shop_db")).isEqualTo("ready\nagain\ndone\n");
  }

  @Test
  void commandsSuggestTheServiceNameWithItsStack() {
    for (String command :
        List.of(
            "logs web",
            "exec web true",
            "cp web:/a a",
            "port-forward web 80",
            "describe web",
            "wait web",
            "events web",
            "get service web",
            "job run web",
            "job logs web",
            "service logs web",
            "service ps web",
            "service inspect web",
            "service scale web=1",
            "service update --force web",
            "service rollback web",
            "service promote web",
            "service rebalance web",
            "service rm web")) {
      assertThat(cli.skep(command.split(" ")).err())
          .as(command)
          .containsOnlyOnce("; did you mean 'shop_web'?");
    }
  }

  @Test
  void eventsPrintsTheHistoryAndExits() {
    assertThat(cli.runOk("events")).contains("shop_web", "shop_db");
    assertThat(cli.runOk("get", "events", "shop_db"))
        .contains("shop_db")
        .doesNotContain("shop_web");
    assertThat(cli.runOk("events", "shop", "-o", "json")).startsWith("[").contains("StackApplied");
    assertThat(cli.runOk("events", "shop", "--warnings")).isEmpty();
    assertThat(cli.runOk("events", "--since", "2999-01-01")).isEmpty();
  }

  @Test
  void readsTheLogsOfAThousandTasks() throws IOException {
    cli.write(
        "many.yml",
        "services: {a: {image: 'a:1', network_mode: none, deploy: {replicas: 1000, update_config: {monitor: 1ms}}}}");
    cli.runOk("apply", "-f", "many.yml", "-s", "many", "--wait");
    tasks("many_a").forEach(task -> cli.containers().write(task.id().toString(), 1, 1, "a"));

    assertThat(cli.runOk("logs", "--raw", "many").lines()).hasSize(1_000);
    CliResult beyond = cli.skep("logs", "--raw", "many", "shop_db");
    assertThat(beyond.out().lines()).hasSize(1_000);
    assertThat(beyond.err()).contains("more than 1000 logs");
  }
}
