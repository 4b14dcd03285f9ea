package dev.skep.cli.command.install;

import dev.skep.api.wire.json.RecordMapper;
import dev.skep.api.wire.rest.BackupView;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ReasonView;
import dev.skep.api.wire.rest.RebalanceView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.api.wire.rest.UnlockKeyView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.DaemonHost;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ExitCode;
import dev.skep.cli.command.base.ForceOption;
import dev.skep.cli.command.base.IgnoreBudgetOption;
import dev.skep.cli.command.install.MaintenanceLabel.Stage;
import dev.skep.cli.progress.DrainCheck;
import dev.skep.cli.progress.WaitCheck;
import dev.skep.cli.progress.WaitStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Drains a node, changes its host, and puts it back into service. All methods throw {@link
 * CliException} or {@link DaemonException} on failure.
 *
 * <p>An unfinished {@link MaintenanceLabel} is also the lock. A command writes its label, and then
 * reads the labels of all nodes from the leader. If two commands start together, at least one sees
 * the other's label and stops.
 *
 * @param operator identifies this process in the labels
 */
record NodeMaintenance(
    ClientCommand command,
    ProvisioningSteps steps,
    MaintenanceRules rules,
    IgnoreBudgetOption ignoreBudget,
    MaintenanceAction action,
    String operator) {
  /** Stays below the rate at which firewalls such as ufw block SSH, which is six logins in 30 s. */
  private static final Duration LOGIN_INTERVAL = Duration.ofSeconds(10);

  /** Returns whether an earlier run has reached a stage on a node, so that it is not repeated. */
  boolean hasReached(NodeView node, Stage stage) {
    return !action.repeat()
        && MaintenanceLabel.of(node)
            .filter(label -> label.hasReached(stage, action.digest(), command.now()))
            .isPresent();
  }

  /**
   * Records why the nodes cannot be drained. After a run has stopped, a check could fail only
   * because its node is out of service, so each node is then checked only at its turn.
   */
  void checkDrains(List<NodeView> plan, HostProblems problems) {
    if (plan.stream().anyMatch(node -> MaintenanceLabel.unfinished(node).isPresent())) {
      return;
    }
    List<ChangeReport> previews = new ArrayList<>();
    for (NodeView node : plan) {
      problems.attempt(
          node.hostname(),
          () -> {
            previews.add(previewDrain(node));
            rules
                .drainProblem(node, previews.getLast())
                .ifPresent(it -> problems.add(node.hostname(), it));
          });
    }
    List<ServiceView> services = services();
    rules.degraded(services).forEach(problem -> problems.add("cluster", problem));
    warnAboutSingleReplicas(services, previews);
  }

  private void warnAboutSingleReplicas(List<ServiceView> services, List<ChangeReport> previews) {
    Set<String> affected = new TreeSet<>();
    previews.stream()
        .flatMap(preview -> Optional.ofNullable(preview.tasks()).stream())
        .flatMap(tasks -> tasks.changes().stream())
        .forEach(change -> affected.add(change.service()));
    List<String> names =
        services.stream()
            .filter(it -> affected.contains(it.name()) && it.mode().equals("replicated"))
            .filter(it -> it.desired() == 1 && !startsFirst(it))
            .map(ServiceView::name)
            .toList();
    if (!names.isEmpty()) {
      command
          .invocation()
          .printNotice(
              "warning: these services are interrupted, because their only replica stops first: "
                  + String.join(", ", names));
    }
  }

  private boolean startsFirst(ServiceView service) {
    return daemon()
        .get(DaemonClient.servicePath(service.id()), ServiceView.Detail.class)
        .startsFirst();
  }

  private ChangeReport previewDrain(NodeView node) {
    // The daemon's own rejection would advise a command that leaves the node drained.
    @Nullable ReasonView obstacle = steps.fetch(() -> detail(node)).drainObstacle();
    if (obstacle != null && !ignoreBudget.isSet()) {
      throw CliException.failed(
          obstacle.message()
              + "; make the members available on separate nodes, or add --ignore-budget");
    }
    return steps.fetch(
        () -> patch(node, ignoreBudget.addTo("?dryRun=true&force=true"), "drain", Map.of()));
  }

  /** Makes this command the operator of a node that an earlier one has not finished. */
  void takeOver(NodeView node) {
    MaintenanceLabel.unfinished(node)
        .ifPresent(label -> steps.retry(() -> write(node, null, label.withOperator(operator))));
  }

  /** Removes a node's label if it is finished. */
  void forget(NodeView node) {
    steps.retry(() -> {
      if (nodes().stream()
          .filter(it -> it.id().equals(node.id()))
          .flatMap(it -> MaintenanceLabel.of(it).stream())
          .anyMatch(label -> label.stage() == Stage.FINISHED)) {
        removeLabel(node, null);
      }
    });
  }

  /** Changes a node without a drain, while no other command can maintain any node. */
  void performUndrained(NodeView node, Runnable change) {
    try {
      advance(node, null, label(Stage.STARTED, "", ""));
      steps.fetch(() -> requireExclusive(node));
      change.run();
    } catch (CliException | DaemonException e) {
      try {
        release(node);
      } catch (CliException | DaemonException _) {
        // The next run releases the node.
      }
      throw e;
    }
    steps.retry(() -> release(node));
  }

  /** Removes a node's label if this command is its operator. */
  void release(NodeView node) {
    if (MaintenanceLabel.unfinished(current(node)).filter(this::isOwn).isPresent()) {
      removeLabel(node, null);
    }
  }

  /** Maintains a node, and returns when the cluster is ready for the next one. */
  void perform(NodeView planned, DaemonHost.Ssh address) {
    if (MaintenanceLabel.unfinished(planned).isEmpty()) {
      settle(planned);
    }
    NodeView node = steps.fetch(() -> requireExclusive(planned));
    Optional<MaintenanceLabel> earlier = MaintenanceLabel.unfinished(node);
    // An availability that a user has set since the earlier run takes precedence.
    String availability =
        earlier
            .map(MaintenanceLabel::availability)
            .filter(saved -> !saved.isEmpty() && node.availability().equals("drain"))
            .orElse(node.availability());
    // Without a quorum, the key of a manager that has restarted could not be read.
    String unlockKey =
        UpgradeRules.isManager(node)
            ? steps.fetch(() -> daemon().get("/swarm/unlock-key", UnlockKeyView.class).key())
            : "";
    String boot;
    boolean needsReboot;
    try (RemoteHost host = logIn(node, address)) {
      boolean changed = hasReached(node, Stage.CHANGED);
      boot = changed ? earlier.orElseThrow().boot() : host.facts().boot();
      needsReboot = action.reboot() && boot.equals(host.facts().boot());
      if (!changed || needsReboot) {
        drain(node, label(changed ? Stage.CHANGED : Stage.STARTED, availability, boot));
        if (!changed) {
          change(node, host, unlockKey);
          advance(node, null, label(Stage.CHANGED, availability, boot));
        }
      }
      if (needsReboot) {
        awaitSafeRestart(node);
        host.report("rebooting");
        host.run("schedule_reboot");
      } else {
        awaitHealth(node, host, unlockKey);
      }
    }
    if (needsReboot) {
      try (RemoteHost host = awaitReboot(node, address, boot)) {
        awaitHealth(node, host, unlockKey);
      }
    }
    advance(node, availability, label(Stage.CHANGED, "", boot));
    report(node, "availability is " + availability + " again; waiting for the services");
    settle(node);
    steps.await("", Duration.ZERO, () -> rules.addressProblem(detail(node)));
    advance(node, null, label(Stage.FINISHED, "", ""));
    report(node, "done");
  }

  /** Drains a node. If that fails and the host is still unchanged, the node is put back. */
  private void drain(NodeView node, MaintenanceLabel label) {
    ChangeReport preview = previewDrain(node);
    requireNone(rules.drainProblem(node, preview));
    List<ServiceView> before = steps.fetch(this::services);
    requireNone(steps.fetch(() -> rules.interruptedService(preview, before, this::startsFirst)));
    DrainCheck check =
        steps.fetch(() -> DrainCheck.beforeDrain(daemon(), node.id(), line -> report(node, line)));
    try {
      advance(node, null, label);
      report(node, "draining");
      steps.retry(() -> {
        requireExclusive(node);
        patch(
            node,
            ignoreBudget.addTo(ForceOption.addTo("", rules.allowDowntime())),
            "drain",
            Map.of());
      });
      steps.await(tolerateBlockedTasks(check));
      check.warnings().forEach(line -> command.invocation().printNotice("warning: " + line));
      requireNone(
          check
              .strandedAddress()
              .filter(_ -> !rules.allowDowntime())
              .map(it -> it + "; to accept that, add --allow-downtime"));
      List<String> tolerated =
          check.stoppedWithinBudget().stream().map(TaskView::serviceId).toList();
      requireNone(
          rules.stoppedService(
              before.stream().filter(it -> !tolerated.contains(it.id())).toList(),
              steps.fetch(this::services)));
    } catch (CliException | DaemonException e) {
      // Without a quorum, the label stays, and the next run continues with this node.
      boolean outage = e instanceof CliException it && it.code() == ExitCode.UNREACHABLE;
      if (!outage && MaintenanceLabel.unfinished(node).isEmpty()) {
        putBack(node);
      }
      throw e;
    }
  }

  /**
   * A task whose replacement has no node keeps running until its host stops it, unless it has a
   * disruption budget.
   */
  private WaitCheck<Boolean> tolerateBlockedTasks(DrainCheck check) {
    return new WaitCheck<>() {
      @Override
      public WaitStatus<Boolean> poll(Instant now) {
        return switch (check.poll(now)) {
          case WaitStatus.Done<NodeView> _ -> WaitStatus.done(true);
          case WaitStatus.Pending<NodeView> pending -> new WaitStatus.Pending<>(pending.reason());
          case WaitStatus.Failed<NodeView> failed
              when check.hasRemainingMembers() && !ignoreBudget.isSet() ->
              WaitStatus.failed(failed.reason());
          case WaitStatus.Failed<NodeView>(String reason, boolean blocked) ->
              blocked && rules.allowDowntime()
                  ? WaitStatus.done(true)
                  : WaitStatus.failed(
                      reason + (blocked ? "\nTo stop them anyway, add --allow-downtime." : ""));
        };
      }

      @Override
      public void onOutage() {
        check.onOutage();
      }
    };
  }

  private void putBack(NodeView node) {
    steps.retry(() -> {
      NodeView now = current(node);
      if (MaintenanceLabel.unfinished(now).filter(this::isOwn).isPresent()) {
        removeLabel(node, now.availability().equals("drain") ? node.availability() : null);
        report(node, "the host was not changed, and the node has its previous availability");
      }
    });
  }

  private void change(NodeView node, RemoteHost host, String unlockKey) {
    if (action.change().isPresent()) {
      awaitSafeRestart(node);
      action.change().get().accept(node, host);
      // The change may have restarted a manager that the next write needs.
      unlock(host, unlockKey);
    }
  }

  /** Waits until the other nodes can do without this one, which must still be drained. */
  private void awaitSafeRestart(NodeView node) {
    steps.await(
        "",
        Duration.ZERO,
        () -> {
          if (!requireExclusive(node).availability().equals("drain")) {
            throw CliException.failed(
                "the node is no longer drained; if a Git source sets its availability, run 'skep git suspend'");
          }
          return rules.restartBlocker(node, nodes());
        });
  }

  /** Returns a login to the host once it has a new boot ID. */
  private RemoteHost awaitReboot(NodeView node, DaemonHost.Ssh address, String previousBoot) {
    return steps.await(
        new WaitCheck<RemoteHost>() {
          private Instant nextLogin = command.now().plus(LOGIN_INTERVAL);
          private String state = "the host has not rebooted yet";

          @Override
          public WaitStatus<RemoteHost> poll(Instant now) {
            if (now.isAfter(nextLogin)) {
              nextLogin = now.plus(LOGIN_INTERVAL);
              try {
                RemoteHost host = logIn(node, address);
                if (!host.facts().boot().equals(previousBoot)) {
                  return WaitStatus.done(host);
                }
                host.close();
                state = "the host has not rebooted; run 'systemctl list-jobs' on it";
              } catch (CliException e) {
                state = "the host has not come back; check its console (" + e.getMessage() + ")";
              }
            }
            return WaitStatus.pending(state);
          }
        });
  }

  private void awaitHealth(NodeView node, RemoteHost host, String unlockKey) {
    host.report("waiting for the node to be healthy");
    // The cluster may still show the node's previous session, so ask the host first.
    steps.await(
        "",
        Duration.ZERO,
        () -> {
          unlock(host, unlockKey);
          return host.daemonProblem()
              .or(() ->
                  host.daemonInfo()
                      .map(DaemonInfo::engineError)
                      .filter(error -> !error.isEmpty())
                      .map(error -> "the Docker Engine is unavailable: " + error));
        });
    steps.await("", ProvisioningSteps.STABLE_PERIOD, () -> rules.nodeProblem(current(node)));
  }

  /** Unlocks a manager whose daemon has restarted, if the cluster uses autolock. */
  private static void unlock(RemoteHost host, String unlockKey) {
    if (!unlockKey.isEmpty()
        && host.daemonInfo().map(DaemonInfo::state).filter("locked"::equals).isPresent()) {
      host.report("unlocking the manager");
      host.run("skep_with_secret", unlockKey, "swarm", "unlock");
    }
  }

  /**
   * Waits for the services, and spreads their tasks. The next drain then cannot stop all replicas
   * of a service. A rebalance also tests a maintained node without risk, because it stops a task
   * only when its replacement runs.
   */
  private void settle(NodeView node) {
    awaitWorkloads();
    List<RebalanceView> started =
        steps.fetch(() ->
            daemon()
                .post(
                    "/rebalance",
                    new RebalanceView.StartRequest(false),
                    RebalanceView.StartResponse.class)
                .services());
    for (RebalanceView service : started) {
      if (service.state().equals(RebalanceView.IN_PROGRESS)) {
        report(node, "rebalancing " + service.service());
        awaitRebalance(service);
      }
    }
    awaitWorkloads();
  }

  private void awaitRebalance(RebalanceView service) {
    String path = DaemonClient.servicePath(service.id()) + "/rebalance?fresh=true";
    steps.await(
        "",
        Duration.ZERO,
        () -> {
          RebalanceView view = daemon().get(path, RebalanceView.class);
          if (view.state().equals(RebalanceView.FAILED)
              && !rules.ignored().contains(view.service())) {
            throw new CliException(
                ExitCode.NOT_CONVERGED,
                "the rebalance of %1$s failed: %2$s; see 'skep service ps %1$s'"
                    .formatted(view.service(), view.message()));
          }
          return Optional.of("service " + view.service() + " is being rebalanced")
              .filter(_ -> view.state().equals(RebalanceView.IN_PROGRESS));
        });
  }

  private void awaitWorkloads() {
    steps.await(
        "",
        Duration.ZERO,
        () ->
            rules.workloadBlocker(
                services(),
                daemon().list("/volumes?fresh=true", VolumeView.class),
                daemon().list("/backups?fresh=true", BackupView.class)));
  }

  private RemoteHost logIn(NodeView node, DaemonHost.Ssh address) {
    RemoteHost host = new RemoteHost(address, command.invocation());
    if (!host.facts().isHostOf(node)) {
      host.close();
      throw CliException.failed(RemoteHost.login(address) + " is not the host of this node");
    }
    return host;
  }

  /** Returns the current state of a node, provided that no other command maintains any node. */
  private NodeView requireExclusive(NodeView node) {
    List<NodeView> nodes = nodes();
    for (NodeView other : nodes) {
      requireNone(
          MaintenanceLabel.unfinished(other)
              .filter(label -> !isOwn(label))
              .map(label ->
                  "%s has started to maintain %s; wait until that command has finished"
                      .formatted(label.operator(), other.hostname())));
    }
    return find(node, nodes);
  }

  private boolean isOwn(MaintenanceLabel label) {
    return label.operator().equals(operator);
  }

  private MaintenanceLabel label(Stage stage, String availability, String boot) {
    return new MaintenanceLabel(
        stage, command.now(), operator, action.digest(), availability, boot);
  }

  /** Stores the progress, and restores the availability unless it is null. */
  private void advance(NodeView node, @Nullable String availability, MaintenanceLabel label) {
    steps.retry(() -> {
      boolean drained = requireExclusive(node).availability().equals("drain");
      write(node, drained ? availability : null, label);
    });
  }

  private void write(NodeView node, @Nullable String availability, MaintenanceLabel label) {
    patch(node, "", availability, Map.of(MaintenanceLabel.KEY, label.text()));
  }

  private void removeLabel(NodeView node, @Nullable String availability) {
    daemon()
        .patch(
            path(node),
            new NodeView.Patch(null, availability, Map.of(), List.of(MaintenanceLabel.KEY)));
  }

  private ChangeReport patch(
      NodeView node, String query, @Nullable String availability, Map<String, String> labels) {
    return RecordMapper.read(
        daemon()
            .patch(path(node) + query, new NodeView.Patch(null, availability, labels, List.of())),
        ChangeReport.class);
  }

  private static String path(NodeView node) {
    return "/nodes/" + DaemonClient.encode(node.id());
  }

  private NodeView.Detail detail(NodeView node) {
    return daemon().get(path(node) + "?fresh=true", NodeView.Detail.class);
  }

  private NodeView current(NodeView node) {
    return find(node, nodes());
  }

  private static NodeView find(NodeView node, List<NodeView> nodes) {
    return nodes.stream()
        .filter(other -> other.id().equals(node.id()))
        .findFirst()
        .orElseThrow(() -> CliException.failed("the node was removed from the cluster"));
  }

  private List<NodeView> nodes() {
    return new NodeInventory(command).nodes();
  }

  private List<ServiceView> services() {
    return daemon().list("/services?fresh=true", ServiceView.class);
  }

  private DaemonClient daemon() {
    return command.daemon();
  }

  private void report(NodeView node, String message) {
    command.println(node.hostname() + ": " + message);
    command.invocation().out().flush();
  }

  private static void requireNone(Optional<String> problem) {
    if (problem.isPresent()) {
      throw CliException.failed(problem.get());
    }
  }
}
