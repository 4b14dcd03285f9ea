package dev.skep.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests rebalancing, from the CLI to the cluster state. */
class CliRebalanceTest {
  @TempDir private Path directory;
  private CliFixture cli;

  @BeforeEach
  void runAllTasksOnOneNode() {
    cli = new CliFixture(directory);
    cli.runOk("node", "update", "--availability=drain", "node-2");
    cli.runOk("service", "create", "--name=web", "--replicas=4", "--update-monitor=1ms", "web:1");
    cli.runOk("node", "update", "--availability=active", "node-2");
  }

  @AfterEach
  void stop() {
    cli.close();
  }

  private ClusterState state() {
    return cli.manager().store().state();
  }

  @Test
  void dryRunListsTheMovesAndStartsNothing() {
    assertThat(cli.runOk("service", "rebalance", "--dry-run", "web"))
        .isEqualTo(
            """
            web: would move 2 tasks
              web.4: node-1 -> node-2
              web.3: node-1 -> node-2
            """);
    assertThat(state().serviceByName("web").orElseThrow().rebalance()).isNull();
  }

  @Test
  void nodeRebalanceWaitsUntilTheTasksHaveMoved() {
    assertThat(cli.runOk("node", "rebalance")).endsWith("web: rebalanced; moved 2 tasks\n");
    assertThat(state().tasksOnNode(InMemoryManager.OTHER).filter(Task::shouldRun)).hasSize(2);
    assertThat(cli.runOk("service", "rebalance", "web")).isEqualTo("web: no tasks to move\n");
  }

  @Test
  void failedMoveIsReportedAndKeepsTheServiceHealthy() {
    cli.manager().breakImage("web:1");
    CliFixture.CliResult result = cli.skep("service", "rebalance", "web");
    assertThat(result.code()).isEqualTo(3);
    assertThat(result.err()).contains("cannot move web.4 to node node-2");
    assertThat(cli.runOk("service", "ls")).contains("4/4", "Healthy");
  }

  @Test
  void swarmUpdateTurnsAutomaticRebalancingOnAndOff() {
    cli.runOk("swarm", "update", "--auto-rebalance");
    assertThat(cli.runOk("get", "cluster", "-o", "yaml")).contains("autoRebalance: true");
    cli.runOk("swarm", "update", "--auto-rebalance=false");
    assertThat(state().settings().autoRebalance()).isFalse();
  }

  @Test
  void statusAdvisesARebalanceUntilTheReplicasAreSpread() {
    assertThat(cli.skep("status").out())
        .contains(
            "all 4 replicas of service web are on node node-1; run 'skep service rebalance web'");

    cli.runOk("service", "rebalance", "web");
    assertThat(cli.skep("status").out()).doesNotContain("replicas of service web");
  }

  @Test
  void describeExplainsTheRankOrRejectionOfEachNode() {
    assertThat(cli.runOk("describe", "service", "web"))
        .containsIgnoringWhitespaces(
            """
            Nodes for the next task of web.1:
            NODE               RANK   SCORE   OTHER REPLICAS   DETAILS
            node-2             1      0       0                0 tasks in total
            node-1 (current)   2      0       3                4 tasks in total
            """);

    cli.runOk("node", "update", "--availability=pause", "node-2");
    assertThat(cli.runOk("describe", "task", "web.3"))
        .contains("next task of web.3")
        .containsPattern("node-2 +- .* is paused");
    assertThat(cli.runOk("describe", "service", "web", "-o", "json")).contains("NodePaused");
  }
}
