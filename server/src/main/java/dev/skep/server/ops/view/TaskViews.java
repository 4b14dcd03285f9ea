package dev.skep.server.ops.view;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.PublishedPort;
import dev.skep.api.model.ServiceSpec.PublishedPort.PublishMode;
import dev.skep.api.model.Task;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.HostIp;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.PortView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.controllers.slots.PlacedTask;
import dev.skep.controllers.slots.RolloutAttempts;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Builds the API views of the tasks in a cluster state. */
public final class TaskViews {
  private static final Comparator<Task> ORDER =
      Comparator.comparing(Task::service)
          .thenComparingInt(Task::slot)
          .thenComparing(task -> task.meta().createdAt())
          .thenComparing(Task::id);

  private final ClusterState state;

  /** Caches the rollout attempts for each service's current spec, keyed by service ID. */
  private final Map<Id, RolloutAttempts> attempts = new HashMap<>();

  /** Creates the views for a state. An instance caches results and is not thread-safe. */
  public TaskViews(ClusterState state) {
    this.state = state;
  }

  /** Returns the views of the tasks, sorted by service, slot and creation time. */
  public static List<TaskView> all(ClusterState state, Stream<Task> tasks) {
    TaskViews views = new TaskViews(state);
    return tasks.sorted(ORDER).map(views::of).toList();
  }

  /** Returns a task's display name: {@code service.slot}. */
  public static String name(ClusterState state, Task task) {
    return task.shortName(ObjectViews.name(state, Kind.SERVICE, task.service()));
  }

  /** Returns the view of a task. */
  public TaskView of(Task task) {
    Optional<Service> service = state.service(task.service());
    Task.Status status = task.status();
    Task.@Nullable ContainerStatus container = status.container();
    @Nullable ReasonView waitReason = waitReason(task).map(ReasonView::of).orElse(null);
    return new TaskView(
        task.id().toString(),
        name(state, task),
        task.service().toString(),
        service.map(s -> s.meta().name()).orElse(""),
        service.map(ObjectViews::stackOf).orElse(""),
        task.slot(),
        task.node() == null ? "" : task.node().toString(),
        task.node() == null ? "" : ObjectViews.name(state, Kind.NODE, task.node()),
        spec(task.revision()).map(spec -> spec.task().container().image()).orElse(""),
        task.desired().wireName(),
        task.state().wireName(),
        status.at(),
        status.message(),
        status.error(),
        waitReason == null ? "" : waitReason.message(),
        waitReason,
        ports(task),
        container == null ? "" : container.id().toString(),
        container == null ? 0 : container.exitCode(),
        isUpToDate(task),
        task.meta().createdAt(),
        status.misconfigured(),
        task.canary());
  }

  private Optional<Reason> waitReason(Task task) {
    if (task.shouldRun() && state.awaitsNode(task)) {
      Id node = Objects.requireNonNull(task.slotNode());
      return Optional.of(
          ReasonCode.GLOBAL_TASK_NODE_DOWN.of(ObjectViews.name(state, Kind.NODE, node)));
    }
    if (task.status().cause() == Task.StatusCause.PRE_STOP_FAILED) {
      return Optional.of(ReasonCode.PRE_STOP_FAILED.of(task.status().message()));
    }
    Duration hooks = PlacedTask.preStopTimeout(task, state);
    return state
        .waitReason(task.id())
        .or(task.status()::waitReason)
        .or(() ->
            hooks.isZero()
                ? Optional.empty()
                : Optional.of(ReasonCode.PRE_STOP_PENDING.of(hooks.toSeconds())));
  }

  /** Returns whether a task matches the current spec of its service. */
  public boolean isUpToDate(Task task) {
    return state.service(task.service()).filter(it -> attempts(it).includes(task)).isPresent();
  }

  private RolloutAttempts attempts(Service service) {
    return attempts.computeIfAbsent(
        service.id(),
        id -> RolloutAttempts.of(state, service, spec(service.revision()).orElseThrow()));
  }

  private Optional<ServiceSpec> spec(Id revision) {
    return state.serviceRevision(revision).map(ServiceRevision::spec);
  }

  /** Returns the ports that the node reported, once for each address that the task's spec gives. */
  private List<PortView> ports(Task task) {
    List<PublishedPort> declared =
        spec(task.revision()).map(spec -> spec.endpoint().ports()).orElse(List.of());
    return task.status().ports().stream()
        .flatMap(port -> {
          PublishedPort fixed =
              new PublishedPort(port.protocol(), port.target(), port.published(), PublishMode.HOST);
          List<String> addresses = addresses(declared, fixed);
          if (addresses.isEmpty()) {
            addresses = addresses(declared, fixed.withPublished(0)).stream().limit(1).toList();
          }
          return (addresses.isEmpty() ? Stream.of(HostIp.ALL) : addresses.stream())
              .map(fixed::withHostIp);
        })
        .collect(Collectors.collectingAndThen(Collectors.toList(), ServiceViews::ports));
  }

  private static List<String> addresses(List<PublishedPort> declared, PublishedPort wanted) {
    return declared.stream()
        .filter(port -> port.withoutOptions().equals(wanted))
        .map(PublishedPort::hostIp)
        .sorted()
        .toList();
  }
}
