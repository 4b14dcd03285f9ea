package dev.skep.cli.progress;

import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.text.NaturalOrder;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether the tasks of a drained node have stopped and their replacements have started, and
 * whether its floating addresses have moved. Its result is the node as it was last seen.
 */
public final class DrainCheck implements WaitCheck<NodeView> {
  private final DaemonClient daemon;
  private final String node;
  private final Consumer<String> output;

  /** The tasks that have been seen on the node, by ID. */
  private final Map<String, TaskView> tasks = new HashMap<>();

  /** The IDs of the tasks that were given time to finish. */
  private final Set<String> finishing = new HashSet<>();

  /** The tasks with a disruption budget that have been seen on the node, by ID. */
  private final Map<String, NodeView.Member> members = new HashMap<>();

  /** The floating addresses whose clients the node has received, as of the last poll. */
  private List<NodeView.Address> addresses = List.of();

  private final SwitchoverProgress switchovers = new SwitchoverProgress();
  private List<DrainProgress> progress = List.of();
  private @Nullable Instant lastChange;

  /** The time since which no task has been moving, or null if one is. */
  private @Nullable Instant finishedSince;

  private boolean requiresReplacements;

  private DrainCheck(DaemonClient daemon, String node, Consumer<String> output) {
    this.daemon = daemon;
    this.node = node;
    this.output = output;
  }

  /**
   * Creates a check and records the node's tasks. Call this before the node is drained, so that
   * tasks that stop immediately are followed as well.
   *
   * @param node the hostname, ID or unique ID prefix of the node
   * @param output receives a line for each step of a task's move
   * @throws DaemonException if the node does not exist or the daemon is unreachable
   */
  public static DrainCheck beforeDrain(DaemonClient daemon, String node, Consumer<String> output) {
    DrainCheck check = new DrainCheck(daemon, node, output);
    check.recordTasks();
    NodeView view = check.fetchNode("").node();
    List<VolumeView> volumes = daemon.list("/volumes", VolumeView.class);
    if (volumes.stream().anyMatch(volume -> volume.standby() != null)) {
      check.switchovers.record(volumes, view.id());
    }
    return check;
  }

  /**
   * Sets whether the check fails if the replacement of a stopped task cannot run, and returns this
   * object. By default, such a task is only one of the {@link #warnings}.
   */
  public DrainCheck requireReplacements(boolean required) {
    requiresReplacements = required;
    return this;
  }

  @Override
  public WaitStatus<NodeView> poll(Instant now) {
    NodeView.Detail detail = fetchNode("?fresh=true");
    NodeView view = detail.node();
    if (!view.availability().equals("drain")) {
      return WaitStatus.failed(describe("is no longer set to drain"));
    }
    List<DrainProgress> previous = progress;
    update(view);
    if (lastChange == null || !progress.equals(previous)) {
      lastChange = now;
    }
    if (progress.stream().allMatch(DrainProgress::isFinished)) {
      return switchovers.failures().isEmpty()
          ? checkReplacements(view, now)
          : WaitStatus.failed(
              "node %s is drained, but a switchover has failed\n  %s"
                  .formatted(node, String.join("\n  ", switchovers.failures())));
    }
    finishedSince = null;
    boolean idle = !now.isBefore(lastChange.plus(StabilityTracker.IDLE_TIMEOUT));
    if (idle && detail.drainObstacle() != null) {
      return new WaitStatus.Failed<>(
          ("node %1$s cannot be drained: %2$s\nMake the members available, or end the drain with 'skep node update --availability active %1$s'."
                  + " To stop the tasks anyway, repeat the command with --ignore-budget.")
              .formatted(view.hostname(), detail.drainObstacle().message()),
          true);
    }
    if (idle && isBlocked()) {
      return new WaitStatus.Failed<>(
          describe(
              "cannot be drained until "
                  + (hasBlockedAddress()
                      ? "its floating addresses have moved"
                      : "the replacements of its tasks are scheduled")),
          true);
    }
    return WaitStatus.pending(describe("is not drained yet"));
  }

  /** A replacement can wait briefly, for example for a lease, or start at its second attempt. */
  private WaitStatus<NodeView> checkReplacements(NodeView view, Instant now) {
    List<String> tolerated = stoppedWithinBudget().stream().map(TaskView::name).toList();
    if (!requiresReplacements
        || progress.stream()
            .filter(it -> it.state() == DrainProgress.State.STRANDED)
            .allMatch(it -> tolerated.contains(it.task()))) {
      return WaitStatus.done(view);
    }
    if (finishedSince == null) {
      finishedSince = now;
    }
    String problem =
        ("the tasks of node %1$s have stopped, but %2$s;"
                + " make a suitable node available, or run 'skep node update --availability active"
                + " %1$s'. To accept this when you drain a node, add --force.")
            .formatted(
                node, strandedAddress().orElse("some of their replacements have not started"));
    return now.isBefore(finishedSince.plus(StabilityTracker.IDLE_TIMEOUT))
        ? WaitStatus.pending(problem)
        : WaitStatus.failed(problem);
  }

  @Override
  public void onOutage() {
    lastChange = null;
    finishedSince = null;
  }

  /**
   * Returns a line for each stopped task that is unfinished or whose replacement cannot run, as of
   * the last poll.
   */
  public List<String> warnings() {
    return Stream.of(DrainProgress.State.STRANDED, DrainProgress.State.INTERRUPTED)
        .flatMap(state -> lines(state).stream())
        .toList();
  }

  /** Describes a floating address that could not leave the node, as of the last poll. */
  public Optional<String> strandedAddress() {
    return addresses.stream()
        .filter(it -> it.state().equals(NodeView.Address.STRANDED))
        .findFirst()
        .map(it -> "no other node is ready to take floating address " + it.name());
  }

  private boolean hasBlockedAddress() {
    return addresses.stream().anyMatch(it -> it.state().equals(NodeView.Address.BLOCKED));
  }

  /** Returns the tasks that the drain leaves stopped, and without which their application works. */
  public List<TaskView> stoppedWithinBudget() {
    return members.values().stream()
        .filter(NodeView.Member::mayStayStopped)
        .flatMap(it -> Stream.ofNullable(tasks.get(it.taskId())))
        .toList();
  }

  /** Returns whether a task with a disruption budget had not finished its move at the last poll. */
  public boolean hasRemainingMembers() {
    return members.keySet().stream()
        .flatMap(id -> Stream.ofNullable(tasks.get(id)))
        .anyMatch(task ->
            progress.stream().anyMatch(it -> it.task().equals(task.name()) && !it.isFinished()));
  }

  /** Fetches the progress, and prints what has changed. */
  private void update(NodeView view) {
    // The volumes are read first, so that the tasks are at least as recent as a finished
    // switchover.
    List<DrainProgress> volumes =
        switchovers.update(daemon.list("/volumes?fresh=true", VolumeView.class), view);
    recordTasks();
    Map<String, List<TaskView>> byService = new HashMap<>();
    List<DrainProgress> current =
        Stream.concat(
                Stream.concat(addresses.stream().map(DrainProgress::ofAddress), volumes.stream()),
                tasks.values().stream()
                    .map(task ->
                        DrainProgress.of(
                            task,
                            byService.computeIfAbsent(task.serviceId(), this::tasksOf),
                            view.state().equals("down"),
                            finishing.contains(task.id())))
                    .distinct()
                    .sorted(Comparator.comparing(DrainProgress::line, NaturalOrder.ORDER)))
            .toList();
    current.stream()
        .filter(task -> !progress.contains(task))
        .forEach(task -> output.accept(task.line()));
    progress = current;
  }

  /** Fetches the node, and records its members and floating addresses. */
  private NodeView.Detail fetchNode(String query) {
    NodeView.Detail detail =
        daemon.get("/nodes/" + DaemonClient.encode(node) + query, NodeView.Detail.class);
    detail.budgetMembers().forEach(member -> members.putIfAbsent(member.taskId(), member));
    List<String> followed = addresses.stream().map(NodeView.Address::name).toList();
    Set<String> unused = Set.of(NodeView.Address.IDLE, NodeView.Address.UNREADY);
    addresses =
        detail.floatingAddresses().stream()
            .filter(it -> followed.contains(it.name()) || !unused.contains(it.state()))
            .toList();
    return detail;
  }

  private void recordTasks() {
    daemon.list("/tasks?node=" + DaemonClient.encode(node), TaskView.class).stream()
        .filter(DrainProgress::isActive)
        .forEach(task -> tasks.put(task.id(), task));
    tasks.values().stream()
        .filter(DrainProgress::isFinishing)
        .forEach(task -> finishing.add(task.id()));
  }

  private List<TaskView> tasksOf(String service) {
    try {
      return daemon.list(DaemonClient.servicePath(service) + "/tasks", TaskView.class);
    } catch (DaemonException e) {
      if (e.hasCode(ErrorResponse.NOT_FOUND)) {
        return List.of();
      }
      throw e;
    }
  }

  /** Returns whether a replacement cannot be scheduled and no other task is moving. */
  private boolean isBlocked() {
    return !lines(DrainProgress.State.BLOCKED).isEmpty()
        && lines(DrainProgress.State.MOVING).isEmpty();
  }

  private List<String> lines(DrainProgress.State state) {
    return progress.stream()
        .filter(task -> task.state() == state)
        .map(DrainProgress::line)
        .toList();
  }

  private String describe(String problem) {
    String remaining =
        progress.stream()
            .filter(task -> !task.isFinished())
            .map(task -> "\n  " + task.line())
            .collect(Collectors.joining());
    String hint =
        hasBlockedAddress()
            ? "\nThe node keeps serving until then. To find the cause, run 'skep describe floatingaddress NAME'."
            : isBlocked()
                ? "\nMake a suitable node available, or allow the tasks to stop first with 'skep"
                    + " service update --update-order stop-first SERVICE'."
                : "";
    return "node " + node + " " + problem + remaining + hint;
  }
}
