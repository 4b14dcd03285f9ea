package dev.skep.cli.command.manifest;

import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.DurationConverter;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.Invocation;
import dev.skep.cli.progress.ConvergenceWaiter;
import dev.skep.cli.progress.DrainWaiter;
import dev.skep.cli.progress.ProgressDisplay;
import dev.skep.cli.progress.ServiceProgress;
import dev.skep.cli.text.FailureFormatter;
import dev.skep.cli.text.NaturalOrder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** Options and logic for waiting until services have converged or a node is drained. */
public final class WaitOptions {
  private static final String SERVICE = "service";

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Maximum time to wait, such as 30s or 2m (default: 5m)")
  private Duration timeout = Duration.ofMinutes(5);

  private boolean quiet = false;
  private boolean timedOut;

  /** Sets whether progress output is suppressed, and returns this object. */
  public WaitOptions withQuiet(boolean suppress) {
    quiet = suppress;
    return this;
  }

  /**
   * A committed change to one service.
   *
   * @param service the service ID; unlike the name, it cannot be reused by another service
   * @param name the service name, for display
   * @param commit the revision that contains the change
   * @param scaling whether the change only set the replica count
   */
  public record CommittedChange(String service, String name, long commit, boolean scaling) {
    /** Creates an instance from the report of a request that changed a single service. */
    public static CommittedChange of(String name, ChangeReport report) {
      return report.changes().stream()
          .filter(change -> change.kind().equals(SERVICE) && !change.id().isEmpty())
          .findFirst()
          .map(change -> new CommittedChange(change.id(), change.name(), report.revision(), false))
          .orElseGet(() -> new CommittedChange(name, name, report.revision(), false));
    }
  }

  /** Waits until the changed services have converged, and returns the exit code. */
  public int awaitServices(
      Invocation invocation, DaemonClient daemon, List<CommittedChange> changes)
      throws InterruptedException {
    return run(
        invocation,
        daemon,
        changes.stream()
            .<Supplier<List<ServiceProgress>>>map(
                change -> () -> List.of(fetchProgress(daemon, change)))
            .toList(),
        "The change was committed and continues in the background; check its progress with 'skep"
            + " service ps "
            + String.join(" ", changes.stream().map(CommittedChange::name).toList())
            + "'.");
  }

  private static ServiceProgress fetchProgress(DaemonClient daemon, CommittedChange change) {
    String path = DaemonClient.servicePath(change.service());
    String query = changeQuery(change.commit()) + (change.scaling() ? "&scaling=true" : "");
    try {
      return ServiceProgress.of(
          daemon.get(path + query, ServiceView.Detail.class).service(),
          daemon.list(path + "/tasks" + changeQuery(change.commit()), TaskView.class));
    } catch (DaemonException e) {
      if (e.hasCode(ErrorResponse.NOT_FOUND)) {
        return ServiceProgress.removed(change.name());
      }
      throw e;
    }
  }

  /**
   * Returns the query string for requesting the outcome of a commit. With this query, a manager
   * never returns state from before the commit.
   */
  private static String changeQuery(long commit) {
    return "?change=" + commit;
  }

  /**
   * Waits until all services of the given stacks have converged, and returns the exit code.
   *
   * @param report the changes that were applied to the stacks
   */
  public int awaitStacks(
      Invocation invocation, DaemonClient daemon, List<String> stacks, ChangeReport report)
      throws InterruptedException {
    if (stacks.isEmpty()) {
      return ExitCode.OK.number();
    }
    String committed =
        stacks.size() == 1
            ? "The change to stack "
                + stacks.getFirst()
                + " was committed and continues in the background"
            : "The changes to "
                + stacks.size()
                + " stacks were committed and continue in the background";
    String stackArgument = stacks.size() == 1 ? stacks.getFirst() : "STACK";
    return run(
        invocation,
        daemon,
        stacks.stream()
            .<Supplier<List<ServiceProgress>>>map(
                stack -> () -> fetchStackProgress(daemon, stack, report))
            .toList(),
        committed + "; check the progress with 'skep stack ps " + stackArgument + "'.");
  }

  /** Returns why {@link #awaitStacks} failed: rolled-back, timed-out or failed. */
  String failureOutcome(DaemonClient daemon, List<String> stacks, ChangeReport report) {
    boolean rolledBack =
        stacks.stream()
            .map(stack ->
                DaemonClient.stackPath(stack) + "/services" + changeQuery(report.revision()))
            .flatMap(path -> daemon.get(path).items().stream())
            .anyMatch(service ->
                service.at("outcome").at("state").text().equals("failed")
                    && service.at("update").at("state").text().startsWith("rollback"));
    return rolledBack ? "rolled-back" : timedOut ? "timed-out" : "failed";
  }

  /** Returns the names of the services that the stack's files define, keyed by ID. */
  private static Map<String, String> desiredServices(
      String stack, List<ChangeReport.ObjectChange> changes) {
    return changes.stream()
        .filter(change -> change.kind().equals(SERVICE) && stack.equals(change.stack()))
        // Do not wait for services that were removed from the files, whether or not they are
        // pruned.
        .filter(change -> !List.of("kept", "removed").contains(change.action()))
        .collect(Collectors.toMap(ChangeReport.ObjectChange::id, ChangeReport.ObjectChange::name));
  }

  private static List<ServiceProgress> fetchStackProgress(
      DaemonClient daemon, String stack, ChangeReport report) {
    Map<String, String> desired = desiredServices(stack, report.changes());
    Map<String, ServiceProgress> found = new TreeMap<>(NaturalOrder.ORDER);
    desired.values().forEach(name -> found.put(name, ServiceProgress.removed(name)));
    String path = DaemonClient.stackPath(stack);
    try {
      List<TaskView> tasks =
          daemon.list(path + "/tasks" + changeQuery(report.revision()), TaskView.class);
      daemon.list(path + "/services" + changeQuery(report.revision()), ServiceView.class).stream()
          .filter(service -> !service.removing() && desired.containsKey(service.id()))
          .forEach(service -> found.put(service.name(), ServiceProgress.of(service, tasks)));
    } catch (DaemonException e) {
      if (!e.hasCode(ErrorResponse.NOT_FOUND)) {
        throw e;
      }
    }
    return List.copyOf(found.values());
  }

  /** Waits until a node that is set to drain has no tasks left, and returns the exit code. */
  public int awaitDrain(Invocation invocation, DrainWaiter waiter, String node)
      throws InterruptedException {
    String notice =
        "The change was committed and continues in the background; check its progress with 'skep"
            + " node ps "
            + node
            + "'.";
    invocation.out().flush();
    try (var _ = invocation.interrupts().register(() -> invocation.printNotice("\n" + notice))) {
      DrainWaiter.Result result = waiter.run(timeout, invocation.clock(), invocation.sleeper());
      result.warnings().forEach(warning -> invocation.err().println("warning: " + warning));
      if (result.failure().isPresent()) {
        throw new CliException(ExitCode.NOT_CONVERGED, result.failure().get());
      }
      invocation.out().println("Node " + node + " is drained.");
      return ExitCode.OK.number();
    }
  }

  private int run(
      Invocation invocation,
      DaemonClient daemon,
      List<Supplier<List<ServiceProgress>>> pollers,
      String backgroundNotice)
      throws InterruptedException {

    invocation.out().flush();
    try (var _ =
        invocation.interrupts().register(() -> invocation.printNotice("\n" + backgroundNotice))) {
      ProgressDisplay display = quiet ? ProgressDisplay.quiet() : invocation.progressDisplay();
      ConvergenceWaiter waiter =
          new ConvergenceWaiter(pollers, display, invocation.clock(), invocation.sleeper());
      ConvergenceWaiter.Result result = waiter.run(timeout);
      waiter.warnings().forEach(warning -> invocation.err().println("warning: " + warning));
      timedOut =
          result instanceof ConvergenceWaiter.Result.NotConverged(_, boolean inProgress)
              && inProgress;
      return switch (result) {
        case ConvergenceWaiter.Result.Converged converged -> ExitCode.OK.number();
        case ConvergenceWaiter.Result.NotConverged notConverged ->
            throw new CliException(
                ExitCode.NOT_CONVERGED,
                notConverged.reason()
                    + explain(daemon, waiter.failedTasks())
                    + (notConverged.stillInProgress() ? "\n" + backgroundNotice : ""));
      };
    }
  }

  /** Returns the cause of each task's failure, each preceded by a line break. */
  private static String explain(DaemonClient daemon, List<TaskView> failed) {
    return failed.stream()
        .limit(FailureFormatter.MAX_FAILURES)
        .map(task -> "\n" + FailureFormatter.format(task, daemon.failureOf(task)))
        .collect(Collectors.joining());
  }
}
