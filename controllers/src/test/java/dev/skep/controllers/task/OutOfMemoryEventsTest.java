package dev.skep.controllers.task;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.api.model.Task;
import dev.skep.api.state.HistoryEntry;
import dev.skep.api.state.Mutation;
import dev.skep.controllers.ClusterFixture;
import org.junit.jupiter.api.Test;

/** Tests the events for processes that the kernel kills in a task that keeps running. */
class OutOfMemoryEventsTest {
  @Test
  void eachIncreaseOfTheKillsIsAWarning() {
    ClusterFixture cluster =
        ClusterFixture.nodes("a").service("web", 1).tasks("web", "1 running@a");
    Task task = cluster.newestTask("web", 1);

    for (int kills : new int[] {1, 1, 4}) {
      Task.Status status =
          task.status().withContainer(new Task.ContainerStatus("c1", 7, 0).withOomKills(kills));
      cluster.apply(new Mutation.ReportTask(task.id(), task.node(), status));
    }

    assertThat(
            cluster
                .state()
                .history()
                .entries()
                .map(HistoryEntry::event)
                .filter(event -> event.isWarning())
                .map(event -> event.message()))
        .containsExactlyInAnyOrder(
            "ran out of memory on node a: the kernel killed a process (the task has no memory limit)",
            "ran out of memory on node a: the kernel killed 3 processes (the task has no memory limit)");
  }
}
