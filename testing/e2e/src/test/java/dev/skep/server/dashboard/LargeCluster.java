package dev.skep.server.dashboard;

import dev.skep.api.Id;
import dev.skep.api.model.Task;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;
import org.awaitility.Awaitility;

/**
 * A simulated cluster of 5,000 tasks on 100 nodes, which can generate 200 task changes per second.
 */
record LargeCluster(DashboardFixture bed, List<Task> tasks) {
  static final int TASKS = 5_000;
  private static final int NODES = 100;
  private static final int SERVICES = 50;
  private static final int CHANGES_PER_SECOND = 200;

  private static final RandomGenerator RANDOM = RandomGenerator.getDefault();

  /** Creates the cluster and waits until all tasks are running. */
  static LargeCluster on(DashboardFixture bed) {
    for (int node = 3; node <= NODES; node++) {
      bed.manager().join("node-" + node);
    }
    bed.apply("big", stack());
    Awaitility.await("all tasks")
        .atMost(Duration.ofMinutes(5))
        .until(() ->
            bed.manager()
                    .store()
                    .state()
                    .tasks()
                    .filter(task -> task.state() == TaskState.RUNNING)
                    .count()
                == TASKS);
    return new LargeCluster(bed, bed.manager().store().state().tasks().toList());
  }

  private static String stack() {
    StringBuilder text = new StringBuilder("services:\n");
    for (int service = 0; service < SERVICES; service++) {
      text.append(
          "  s%d: {image: 'a:1', deploy: {replicas: %d}}\n".formatted(service, TASKS / SERVICES));
    }
    return text + "networks: {default: {ipam: {config: [{subnet: 10.64.0.0/16}]}}}\n";
  }

  /**
   * Generates task changes for the given duration, and returns the achieved number of changes per
   * second.
   */
  double generateChanges(Duration duration) {
    Instant startedAt = Instant.now();
    long changes = duration.toSeconds() * CHANGES_PER_SECOND;
    for (int i = 0; i < changes; i++) {
      Task task = tasks.get(RANDOM.nextInt(tasks.size()));
      TaskState state = i % 2 == 0 ? TaskState.STARTING : TaskState.RUNNING;
      Task.Status status =
          new Task.Status(
              state,
              Instant.EPOCH,
              "change " + i,
              "",
              task.status().container(),
              List.of(),
              null,
              null);
      Mutation report = new Mutation.ReportTask(task.id(), task.node(), status);
      bed.manager().store().commit(Transaction.of(Id.random(RANDOM), List.of(report)));
      Duration ahead =
          Duration.ofSeconds(1)
              .multipliedBy(i + 1)
              .dividedBy(CHANGES_PER_SECOND)
              .minus(Duration.between(startedAt, Instant.now()));
      LockSupport.parkNanos(Math.max(0, ahead.toNanos()));
    }
    return 1000.0 * changes / Duration.between(startedAt, Instant.now()).toMillis();
  }
}
