package dev.skep.cli.command.top;

import dev.skep.api.model.HealthReason;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.api.wire.rest.UsageView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The resource usage of all nodes and services at one point in time. */
record UsageSnapshot(List<Row> nodes, List<Row> services) {
  UsageSnapshot {
    nodes = List.copyOf(nodes);
    services = List.copyOf(services);
  }

  /** Builds a snapshot from the daemon's responses. */
  static UsageSnapshot of(UsageView usage, List<ServiceView> services, List<TaskView> tasks) {
    Map<String, List<TaskView>> tasksByService =
        tasks.stream().collect(Collectors.groupingBy(TaskView::serviceId));
    Map<String, List<TaskView>> tasksByNode =
        tasks.stream().collect(Collectors.groupingBy(TaskView::nodeId));
    Map<String, UsageView.Task> usageByTask =
        usage.nodes().stream()
            .flatMap(node -> node.tasks().stream())
            .collect(Collectors.toMap(UsageView.Task::task, task -> task, (first, _) -> first));
    List<Row> nodes = new ArrayList<>();
    usage
        .nodes()
        .forEach(node -> nodes.add(node(node, tasksByNode.getOrDefault(node.node(), List.of()))));
    usage
        .missing()
        .forEach(node -> nodes.add(new Row(node.name(), "", 0, 0, 0, 0, 0, 0, 0, node.reason())));
    return new UsageSnapshot(
        nodes,
        services.stream()
            .filter(service -> !service.removing())
            .map(service ->
                service(service, tasksByService.getOrDefault(service.id(), List.of()), usageByTask))
            .toList());
  }

  private static Row node(UsageView.Node node, List<TaskView> tasks) {
    return new Row(
        node.name(),
        String.valueOf(tasks.stream().filter(task -> task.state().equals("running")).count()),
        node.cpu(),
        node.cores(),
        node.memoryBytes(),
        node.memoryTotalBytes(),
        node.tasks().stream().mapToLong(UsageView.Task::receivedPerSecond).sum(),
        node.tasks().stream().mapToLong(UsageView.Task::sentPerSecond).sum(),
        restarts(tasks),
        "");
  }

  /**
   * A job or migration that needs no tasks is not shown as {@code 0/1}, which looks like a failure.
   */
  private static String taskCount(ServiceView service) {
    if (service.running() == 0 && service.mode().equals(ServiceView.TRIGGERED_JOB)) {
      return "idle";
    }
    return service.health().is(HealthReason.COMPLETED)
        ? "done"
        : service.running() + "/" + service.desired();
  }

  private static Row service(
      ServiceView service, List<TaskView> tasks, Map<String, UsageView.Task> usageByTask) {
    List<UsageView.Task> taskUsage =
        tasks.stream().flatMap(task -> Stream.ofNullable(usageByTask.get(task.id()))).toList();
    return new Row(
        service.name(),
        taskCount(service),
        taskUsage.stream().mapToDouble(UsageView.Task::cpu).sum(),
        0,
        taskUsage.stream().mapToLong(UsageView.Task::memoryBytes).sum(),
        0,
        taskUsage.stream().mapToLong(UsageView.Task::receivedPerSecond).sum(),
        taskUsage.stream().mapToLong(UsageView.Task::sentPerSecond).sum(),
        restarts(tasks),
        "");
  }

  private static int restarts(List<TaskView> tasks) {
    return (int)
        tasks.stream()
            .map(TaskView::displayState)
            .filter(outcome -> outcome.equals("failed") || outcome.equals("rejected"))
            .count();
  }
}
