package dev.skep.server.ops.usage;

import dev.skep.agent.usage.NodeUsage;
import dev.skep.agent.usage.UsageMeter;
import dev.skep.agent.usage.UsageSample;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.DiskUsageView;
import dev.skep.api.wire.rest.TaskUsageView;
import dev.skep.api.wire.rest.UsageView;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Converts resource usage measurements to their API views. */
public final class UsageViews {
  /** CPU usage is rounded to a thousandth of a core, because finer values are noise. */
  private static final double PRECISION = 1000;

  /** Limits on the warnings of an untrusted node. A real node has one for each of a few causes. */
  private static final int MAX_WARNINGS = 4;

  private static final int MAX_WARNING_LENGTH = 500;

  private UsageViews() {}

  /** Returns the API view of the local node's resource usage. */
  public static UsageView.Node node(
      String id, String name, NodeUsage usage, List<DiskUsageView.Disk> disks) {
    return new UsageView.Node(
        id,
        name,
        usage.at(),
        usage.host().cores(),
        rounded(usage.cpu()),
        usage.host().memoryBytes(),
        usage.host().memoryTotalBytes(),
        disks,
        usage.tasks().entrySet().stream()
            .map(UsageViews::task)
            .sorted(Comparator.comparing(UsageView.Task::task))
            .toList());
  }

  /** Returns a copy of the view without the per-task resource usage. */
  public static UsageView withoutTasks(UsageView all) {
    return new UsageView(
        all.nodes().stream().map(node -> node.withTasks(List.of())).toList(), all.missing());
  }

  private static UsageView.Task task(Map.Entry<Id, NodeUsage.TaskUsage> entry) {
    UsageSample sample = entry.getValue().sample();
    return new UsageView.Task(
        entry.getKey().toString(),
        rounded(sample.cpu()),
        sample.memoryBytes(),
        entry.getValue().counters().memoryLimitBytes(),
        sample.receivedPerSecond(),
        sample.sentPerSecond());
  }

  /**
   * Validates a node's report against the cluster state. The node's identity is taken from the
   * state, and tasks that are not assigned to the node are dropped.
   */
  static UsageView.Node sanitize(ClusterState state, Node node, UsageView.Node reported) {
    Set<String> tasks =
        state.tasksOnNode(node.id()).map(task -> task.id().toString()).collect(Collectors.toSet());
    return reported
        .withNode(node.id().toString())
        .withName(node.meta().name())
        .withTasks(reported.tasks().stream().filter(task -> tasks.contains(task.task())).toList());
  }

  /** Returns the API view of a task's resource usage over the last hour. */
  public static TaskUsageView history(String task, List<UsageSample> samples) {
    return new TaskUsageView(
        task,
        (int) UsageMeter.SAMPLE_INTERVAL.toSeconds(),
        samples.stream()
            .map(sample ->
                new TaskUsageView.Sample(
                    sample.at(),
                    rounded(sample.cpu()),
                    sample.memoryBytes(),
                    sample.receivedPerSecond(),
                    sample.sentPerSecond()))
            .toList());
  }

  /** Attributes the reported problems of a metric history to their node, and limits their size. */
  public static List<String> historyWarnings(Node node, List<String> reported) {
    return reported.stream()
        .limit(MAX_WARNINGS)
        .map(message -> message.substring(0, Math.min(message.length(), MAX_WARNING_LENGTH)))
        .map(message ->
            "metric history of node "
                + node.meta().name()
                + ": "
                + Strings.wellFormed(message).replaceAll("\\p{Cc}", " "))
        .toList();
  }

  private static double rounded(double cpu) {
    return Math.round(cpu * PRECISION) / PRECISION;
  }
}
