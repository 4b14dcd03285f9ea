package dev.skep.cli.command.install;

import dev.skep.api.model.Node;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.command.install.MaintenanceLabel.Stage;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Decides when a manager restarts after its host has installed a release, without a central
 * command. It takes the lock of {@link NodeMaintenance}, so it also works with managers of an
 * earlier release, and never overlaps {@code skep cluster maintain}.
 *
 * @param self the manager that wants to restart
 * @param nodes all nodes, as confirmed by the leader
 */
record RestartLock(NodeView self, List<NodeView> nodes, Instant now) {
  /**
   * The next step of a manager.
   *
   * @param stage the stage to store in its label, or empty to leave the label as it is
   * @param blocker why it must not restart yet, or empty if it may
   */
  record Step(Optional<Stage> stage, Optional<String> blocker) {}

  /** Workers restart without the lock, and so do managers that do not count toward the quorum. */
  static boolean isNeeded(DaemonInfo info) {
    return info.role().equals("manager") && !List.of("locked", "error").contains(info.state());
  }

  /**
   * Returns why only an administrator may restart this manager. A cluster also has two managers
   * while a lost one is being replaced.
   */
  Optional<String> whyManual(boolean autolock) {
    if (autolock) {
      return Optional.of(
          "with autolock, an administrator must restart the managers, one at a time; run"
              + " 'systemctl restart skepd', 'skep swarm unlock' and 'skep cluster await-restart --done' on this host");
    }
    return nodes.stream().filter(UpgradeRules::isManager).count() == 2
        ? Optional.of(
            "a restart would break the quorum of two managers; add a third manager, or accept that"
                + " and run 'systemctl restart skepd' and 'skep cluster await-restart --done' on this host")
        : Optional.empty();
  }

  Step next() {
    Optional<String> quorum = UpgradeRules.quorumProblem(self.id(), nodes);
    List<NodeView> busy = nodes.stream().filter(this::isBusy).toList();
    Optional<String> blocker = quorum.or(() -> busy.stream().findFirst().map(this::describe));
    boolean holds = ownLabel().filter(label -> label.stage() == Stage.STARTED).isPresent();
    if (blocker.isEmpty()) {
      // Only a read after the write shows that no other manager has written its label too.
      return holds
          ? new Step(Optional.empty(), Optional.empty())
          : new Step(Optional.of(Stage.STARTED), Optional.of("taking the lock"));
    }
    // If several managers have started together, the one with the lowest ID keeps its label.
    boolean wins =
        quorum.isEmpty()
            && busy.stream().allMatch(it -> isRestarting(it) && it.id().compareTo(self.id()) > 0);
    return holds && wins ? new Step(Optional.empty(), blocker) : postpone(blocker.get());
  }

  /**
   * Returns why a restarted manager must keep the lock. Like {@code skep cluster upgrade}, it keeps
   * the release from the other managers if a service has become degraded during its turn.
   */
  Optional<String> releaseBlocker(List<ServiceView> services) {
    Instant start = ownLabel().map(MaintenanceLabel::time).orElse(Instant.MAX);
    return UpgradeRules.unavailability(self)
        .or(() ->
            services.stream()
                .filter(service -> service.healthOfTasks().is(HealthView.DEGRADED))
                .filter(service -> !service.healthOfTasks().since().isBefore(start))
                .findFirst()
                .map(service ->
                    "%s; to let the other managers restart anyway, run 'skep node update --label-rm %s %s'"
                        .formatted(
                            UpgradeRules.describeDegraded(service),
                            MaintenanceLabel.KEY,
                            self.hostname())));
  }

  /** Returns the step that releases the lock, and records that the restart is pending. */
  Step postpone(String reason) {
    boolean recorded = ownLabel().filter(label -> label.stage() == Stage.PENDING).isPresent();
    return new Step(
        Optional.of(Stage.PENDING).filter(_ -> !recorded && !isBusy(self)), Optional.of(reason));
  }

  /** Returns the label that this manager has written, or empty if it has none. */
  Optional<MaintenanceLabel> ownLabel() {
    return MaintenanceLabel.of(self).filter(label -> label.operator().equals(operator(self)));
  }

  MaintenanceLabel label(Stage stage) {
    MaintenanceAction action =
        new MaintenanceAction(MaintenanceAction.UPGRADE, Optional.empty(), false, false);
    return new MaintenanceLabel(stage, now, operator(self), action.digest(), "", "");
  }

  /** A finished node keeps its label while the command continues with the other nodes. */
  private boolean isBusy(NodeView node) {
    return MaintenanceLabel.of(node)
        .filter(label -> !label.operator().equals(operator(self)))
        // A manager that did not return from its restart may have been demoted.
        .filter(_ -> UpgradeRules.isManager(node) || !isRestarting(node))
        .filter(label ->
            switch (label.stage()) {
              case PENDING -> false;
              case STARTED, CHANGED -> true;
              case FINISHED -> label.hasReached(Stage.FINISHED, label.action(), now);
            })
        .isPresent();
  }

  private static boolean isRestarting(NodeView node) {
    return MaintenanceLabel.of(node).filter(it -> it.operator().equals(operator(node))).isPresent();
  }

  private String describe(NodeView node) {
    return isRestarting(node)
        ? "manager %s has not finished its restart; see 'journalctl -u skepd-upgrade' there, or demote it if it is lost"
            .formatted(node.hostname())
        : "%s has not finished maintaining the cluster"
            .formatted(MaintenanceLabel.of(node).orElseThrow().operator());
  }

  private static String operator(NodeView node) {
    return Node.PACKAGE_OPERATOR + node.id();
  }
}
