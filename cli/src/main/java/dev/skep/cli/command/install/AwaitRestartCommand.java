package dev.skep.cli.command.install;

import dev.skep.api.value.SkepVersion;
import dev.skep.api.wire.rest.DaemonInfo;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.api.wire.rest.ServiceView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.TimeoutOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code skep cluster await-restart}, which the deb runs around a restart. */
@Command(
    name = "await-restart",
    description = "Wait until it is this node's turn to restart skepd, as the deb does")
final class AwaitRestartCommand extends ClientCommand {
  @Option(
      names = "--done",
      description = "After the restart, wait until a manager is healthy, and end its turn")
  private boolean done;

  @Mixin private TimeoutOption timeout = new TimeoutOption(ProvisioningSteps.DEFAULT_TIMEOUT);

  @Override
  public Integer call() {
    ProvisioningSteps steps = new ProvisioningSteps(invocation(), timeout.waiter(invocation()));
    if (done) {
      steps.await("", Duration.ZERO, this::findOtherVersion);
      steps.await("", ProvisioningSteps.STABLE_PERIOD, this::findReleaseBlocker);
      steps.retry(this::release);
    } else {
      steps.await("", Duration.ZERO, this::acquire);
    }
    return ok();
  }

  /** Returns why the node must not restart yet. */
  private Optional<String> acquire() {
    DaemonInfo info = info();
    if (!RestartLock.isNeeded(info)) {
      return Optional.empty();
    } else if (info.settings() == null) {
      return Optional.of("the manager is " + info.state());
    }
    RestartLock lock = read(info);
    Optional<String> manual = lock.whyManual(info.settings().autolock());
    RestartLock.Step step = manual.map(lock::postpone).orElseGet(lock::next);
    step.stage()
        .ifPresent(stage ->
            patch(lock, Map.of(MaintenanceLabel.KEY, lock.label(stage).text()), List.of()));
    if (manual.isPresent()) {
      throw CliException.failed(manual.get());
    }
    return step.blocker();
  }

  /** Until the daemon runs the installed version, its label must prevent a finalization. */
  private Optional<String> findOtherVersion() {
    return Optional.of(info().version())
        .filter(running -> !running.equals(SkepVersion.current()))
        .map(running ->
            "skepd runs version %s instead of %s; run 'systemctl restart skepd'"
                .formatted(running, SkepVersion.current()));
  }

  private Optional<String> findReleaseBlocker() {
    DaemonInfo info = info();
    if (info.state().equals("locked")) {
      return Optional.of("the manager is locked; run 'skep swarm unlock'");
    } else if (!info.role().equals("manager")) {
      return Optional.empty();
    }
    return info.controlAvailable()
        ? read(info).releaseBlocker(daemon().list("/services", ServiceView.class))
        : Optional.of("the manager does not serve the cluster state; see 'skep info'");
  }

  private void release() {
    Optional.of(info())
        .filter(info -> info.role().equals("manager"))
        .map(this::read)
        .filter(lock -> lock.ownLabel().isPresent())
        .ifPresent(lock -> patch(lock, Map.of(), List.of(MaintenanceLabel.KEY)));
  }

  private DaemonInfo info() {
    return daemon().get("/info", DaemonInfo.class);
  }

  private RestartLock read(DaemonInfo info) {
    List<NodeView> nodes = new NodeInventory(this).nodes();
    NodeView self =
        nodes.stream()
            .filter(node -> node.id().equals(info.nodeId()))
            .findFirst()
            .orElseThrow(() -> CliException.failed("the node was removed from the cluster"));
    return new RestartLock(self, nodes, now());
  }

  private void patch(RestartLock lock, Map<String, String> added, List<String> removed) {
    daemon()
        .patch(
            "/nodes/" + DaemonClient.encode(lock.self().id()),
            new NodeView.Patch(null, null, added, removed));
  }
}
