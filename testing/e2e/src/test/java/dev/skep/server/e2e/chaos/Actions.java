package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;

import dev.skep.server.e2e.chaos.Event.Deployment;
import dev.skep.server.e2e.chaos.Event.Restore;
import dev.skep.server.e2e.chaos.Operation.Resource;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.time.Instant;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** The operator actions of the chaos test. They use only the distribution's CLI and Git. */
final class Actions {
  /** All actions. Add new ones here. */
  static final List<Operation> ALL =
      List.of(
          Operation.of("apply", Actions::apply, Resource.STACK),
          Operation.of("rollback", Actions::rollBack, Resource.STACK),
          Operation.of("bad commit", Actions::commitAndRevert, Resource.REPOSITORY),
          Operation.of("drain", Actions::drain),
          Operation.of("move", Actions::move),
          Operation.of("backup", Actions::backUp),
          Operation.of("restore", Actions::restore, Resource.RESTORES),
          Operation.of("load", Actions::load));

  /** Limits the wait of a command. The operation that it started continues afterward. */
  private static final String TIMEOUT = "--timeout=40s";

  private Actions() {}

  private static void apply(Workload workload, Host host, Step step) {
    deploy(workload, false);
  }

  /** Rolls back past a revision that has failed: the operator had fixed it, but not well. */
  private static void rollBack(Workload workload, Host host, Step step) {
    deploy(workload, true);
    deploy(workload, false);
    Instant start = Instant.now();
    ExecResult rollback = workload.cluster().operate("rollback", "stack", Workload.STACK);
    boolean broken =
        workload.cluster().getFromAny("/services").stream()
            .flatMap(JsonNode::valueStream)
            .anyMatch(Workload::isBroken);
    workload
        .recorder()
        .add(new Deployment(start, "skep stack rollback", broken, rollback.succeeded()));
  }

  private static void deploy(Workload workload, boolean broken) {
    String file = workload.writeStack(broken).toString();
    Instant start = Instant.now();
    ExecResult apply = workload.cluster().operate("apply", "-f", file, "--wait", TIMEOUT);
    workload.recorder().add(new Deployment(start, "skep apply --wait", broken, apply.succeeded()));
    if (!broken && !apply.succeeded()) {
      // The command may have failed before it replaced a broken revision.
      workload.cluster().operateUntilAccepted("apply", "-f", file);
    }
  }

  private static void commitAndRevert(Workload workload, Host host, Step step) {
    workload.commit(true);
    Instant start = Instant.now();
    ExecResult sync = workload.cluster().operate("git", "sync", Workload.SOURCE, TIMEOUT);
    workload.recorder().add(new Deployment(start, "skep git sync", true, sync.succeeded()));
    workload.commit(false);
  }

  private static void drain(Workload workload, Host host, Step step) {
    workload.cluster().operate("node", "update", "--availability=drain", "--force", host.name());
    sleep(step.duration());
    workload.cluster().operateUntilAccepted("node", "update", "--availability=active", host.name());
  }

  private static void move(Workload workload, Host host, Step step) {
    Host target = step.choose(workload.cluster().otherThan(workload.databaseHost()));
    workload
        .cluster()
        .operate("volume", "move", "--replace", TIMEOUT, Workload.VOLUME, target.name());
  }

  private static void backUp(Workload workload, Host host, Step step) {
    workload.cluster().operate("backup", "run", "--wait", TIMEOUT, Workload.BACKUP);
    if (step.choose(List.of(true, false))) {
      workload.cluster().operate("backup", "run", "--verify", "--wait", TIMEOUT, Workload.BACKUP);
    }
  }

  private static void restore(Workload workload, Host host, Step step) {
    Backups backups = workload.backups();
    ExecResult refusal =
        backups.restore(Restore.Consent.REQUESTED, "volume", "restore", TIMEOUT, Workload.VOLUME);
    if (refusal.exitCode() == 1
        && refusal.stderr().contains("--force")
        && step.choose(List.of(true, false))) {
      backups.restore(
          Restore.Consent.FORCED, "volume", "restore", "--force", TIMEOUT, Workload.VOLUME);
    }
  }

  private static void load(Workload workload, Host host, Step step) {
    workload.toggleLoad();
  }
}
