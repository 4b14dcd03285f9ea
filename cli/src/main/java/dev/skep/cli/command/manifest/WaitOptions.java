package dev.skep.cli.command.manifest;

import dev.skep.api.model.ReasonCode;
import dev.skep.api.value.Strings;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ErrorResponse;
import dev.skep.api.wire.rest.FloatingAddressView;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.ProgressView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.TimeoutOption;
import dev.skep.cli.command.base.Waiter;
import dev.skep.cli.progress.ConvergenceCheck;
import dev.skep.cli.progress.DrainCheck;
import dev.skep.cli.progress.FloatingAddressCheck;
import dev.skep.cli.progress.ProgressDisplay;
import dev.skep.cli.text.NaturalOrder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;

/** Options and logic for waiting until services have converged or a node is drained. */
public final class WaitOptions {
  private static final String SERVICE = "service";

  @Mixin private TimeoutOption timeout;

  private boolean quiet = false;
  private String failureOutcome = "";
  private Map<String, ReasonView> failureReasons = Map.of();

  /** Creates the options with a default timeout of 5 minutes. */
  public WaitOptions() {
    this("5m");
  }

  /** Creates the options with a default timeout in the format of {@link TimeoutOption}. */
  public WaitOptions(String defaultTimeout) {
    timeout = new TimeoutOption(defaultTimeout);
  }

  /** Returns the command's waiter. */
  public Waiter waiter(ClientCommand command) {
    return timeout.waiter(command.invocation());
  }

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
   * @param stack the stack with whose other changed services it converges, or empty for none
   */
  public record CommittedChange(
      String service, String name, long commit, boolean scaling, String stack) {
    /** Creates a change that converges independently of other services. */
    public CommittedChange(String service, String name, long commit, boolean scaling) {
      this(service, name, commit, scaling, "");
    }

    /** Returns the updates of services that belong to none of the given stacks. */
    public static List<CommittedChange> updatesOutside(List<String> stacks, ChangeReport report) {
      return report.changes().stream()
          .filter(change -> change.kind().equals(SERVICE) && change.action().equals("updated"))
          .filter(change -> !stacks.contains(change.stack()))
          .map(change ->
              new CommittedChange(
                  change.id(), change.name(), report.revision(), false, change.stack()))
          .toList();
    }

    /** Creates an instance from the report of a request that changed a single service. */
    public static CommittedChange of(String name, ChangeReport report) {
      return report.changes().stream()
          .filter(change -> change.kind().equals(SERVICE) && !change.id().isEmpty())
          .findFirst()
          .map(change -> new CommittedChange(change.id(), change.name(), report.revision(), false))
          .orElseGet(() -> new CommittedChange(name, name, report.revision(), false));
    }
  }

  /** Waits until the changed services have converged. See {@link Waiter#await} for failures. */
  public void awaitServices(ClientCommand command, List<CommittedChange> changes) {
    DaemonClient daemon = command.clusterClient();
    String names = changes.stream().map(CommittedChange::name).collect(Collectors.joining(" "));
    await(
        command,
        pollers(daemon, changes).toList(),
        continuation("The change", "skep service ps " + names));
  }

  /**
   * Returns one poller for the changes of each stack, and one for each other change. As in an
   * apply, a failure ends the wait for the whole stack, because its services can await each other.
   */
  private static Stream<Supplier<List<ProgressView>>> pollers(
      DaemonClient daemon, List<CommittedChange> changes) {
    Map<String, List<CommittedChange>> groups =
        changes.stream()
            .collect(
                Collectors.groupingBy(
                    change -> change.stack().isEmpty() ? change.service() : change.stack(),
                    LinkedHashMap::new,
                    Collectors.toList()));
    return groups.values().stream()
        .map(group -> () -> group.stream().map(change -> fetchProgress(daemon, change)).toList());
  }

  private static ProgressView fetchProgress(DaemonClient daemon, CommittedChange change) {
    String path = DaemonClient.servicePath(change.service()) + "/progress";
    String query = changeQuery(change.commit()) + (change.scaling() ? "&scaling=true" : "");
    try {
      return daemon.get(path + query, ProgressView.class);
    } catch (DaemonException e) {
      if (e.hasCode(ErrorResponse.NOT_FOUND)) {
        return ProgressView.removed(change.service(), change.name());
      }
      throw e;
    }
  }

  /**
   * Returns the query string for requesting the outcome of a commit. The state must be fresh,
   * because a manager without a quorum would keep reporting tasks that have since failed.
   */
  private static String changeQuery(long commit) {
    return "?fresh=true&change=" + commit;
  }

  /**
   * Waits until all services of the given stacks, and the floating addresses of an apply set, have
   * converged. See {@link Waiter#await} for failures.
   *
   * @param report the changes that were applied to the stacks
   */
  public void awaitStacks(ClientCommand command, List<String> stacks, ChangeReport report) {
    awaitStackServices(command, stacks, report);
    if (!report.set().isEmpty()) {
      awaitAddresses(command, report);
    }
  }

  private void awaitAddresses(ClientCommand command, ChangeReport report) {
    FloatingAddressCheck check = new FloatingAddressCheck(command.clusterClient(), report);
    try {
      for (FloatingAddressView address :
          waiter(command).await(continuation("The change", "skep get floatingaddresses"), check)) {
        HealthView health = address.health();
        String outcome = address.name() + " is " + Strings.oneLine(health.message());
        if (!health.is(HealthView.HEALTHY)) {
          warn(command, List.of("floating address " + outcome));
        } else if (!quiet) {
          command.println("Floating address " + outcome);
        }
        warn(command, health.warnings());
      }
    } finally {
      failureOutcome = check.hasFailed() ? "failed" : "timed-out";
    }
  }

  private void awaitStackServices(ClientCommand command, List<String> stacks, ChangeReport report) {
    // A changed secret or config also updates the services of other stacks.
    List<CommittedChange> others = CommittedChange.updatesOutside(stacks, report);
    if (stacks.isEmpty()) {
      if (!others.isEmpty()) {
        awaitServices(command, others);
      }
      return;
    }
    DaemonClient daemon = command.clusterClient();
    await(
        command,
        Stream.concat(
                stacks.stream()
                    .<Supplier<List<ProgressView>>>map(
                        stack -> () -> fetchStackProgress(daemon, stack, report)),
                pollers(daemon, others))
            .toList(),
        stacks.size() == 1
            ? continuation(
                "The change to stack " + stacks.getFirst(), "skep stack ps " + stacks.getFirst())
            : continuation("The change to " + stacks.size() + " stacks", "skep stack ls"));
  }

  /** Returns why {@link #awaitStacks} failed: rolled-back, timed-out or failed. */
  String failureOutcome() {
    return failureOutcome;
  }

  /** Returns the reason of each service that has one and has not converged, by service name. */
  Map<String, ReasonView> failureReasons() {
    return failureReasons;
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

  private static List<ProgressView> fetchStackProgress(
      DaemonClient daemon, String stack, ChangeReport report) {
    Map<String, String> desired = desiredServices(stack, report.changes());
    Map<String, ProgressView> found = new TreeMap<>(NaturalOrder.ORDER);
    desired.forEach((id, name) -> found.put(name, ProgressView.removed(id, name)));
    String path = DaemonClient.stackPath(stack) + "/progress" + changeQuery(report.revision());
    try {
      daemon.list(path, ProgressView.class).stream()
          .filter(service -> desired.containsKey(service.id()))
          .forEach(service -> found.put(service.service(), service));
    } catch (DaemonException e) {
      if (!e.hasCode(ErrorResponse.NOT_FOUND)) {
        throw e;
      }
    }
    return found.values().stream()
        .filter(service -> !hasFailingRoute(service) || !changesOnlyOtherStacks(stack, report))
        .toList();
  }

  private static boolean hasFailingRoute(ProgressView service) {
    return service.reason() != null
        && (service.reason().is(ReasonCode.REQUESTS_FAILING)
            || service.reason().is(ReasonCode.VERIFYING_REQUESTS));
  }

  private static boolean changesOnlyOtherStacks(String stack, ChangeReport report) {
    List<String> changed =
        report.changes().stream()
            .filter(change -> !List.of("unchanged", "kept").contains(change.action()))
            .map(ChangeReport.ObjectChange::stack)
            .toList();
    return !changed.isEmpty() && !changed.contains(stack);
  }

  /**
   * Waits until a node that is set to drain has no tasks left. See {@link Waiter#await} for
   * failures.
   */
  public void awaitDrain(ClientCommand command, DrainCheck check, String node) {
    try {
      waiter(command).await(continuation("The change", "skep node ps " + node), check);
    } finally {
      warn(command, check.warnings());
    }
    command.println("Node " + node + " is drained.");
  }

  private void await(
      ClientCommand command, List<Supplier<List<ProgressView>>> pollers, String continuation) {
    ProgressDisplay display =
        quiet ? ProgressDisplay.quiet() : command.invocation().progressDisplay();
    ConvergenceCheck check =
        new ConvergenceCheck(pollers, display, command.clusterClient()::failureOf);
    try {
      waiter(command).await(continuation, check);
    } finally {
      display.close();
      warn(command, check.warnings());
      failureReasons = check.reasons();
      failureOutcome =
          check.isRolledBack() ? "rolled-back" : check.isStillInProgress() ? "timed-out" : "failed";
    }
  }

  private static String continuation(String change, String command) {
    return Waiter.continuation(change + " was committed and", command);
  }

  private static void warn(ClientCommand command, List<String> warnings) {
    warnings.forEach(warning -> command.invocation().printNotice("warning: " + warning));
  }
}
