package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;

import dev.skep.server.e2e.chaos.Event.Deployment;
import dev.skep.server.e2e.chaos.Event.Restore;
import dev.skep.server.e2e.chaos.Operation.Resource;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import tools.jackson.databind.JsonNode;

/** The operator actions of the chaos test. They use only the distribution's CLI and Git. */
final class Actions {
  /** All actions. Add new ones here. */
  static final List<Operation> ALL =
      List.of(
          Operation.of("apply", Actions::apply, Resource.STACK),
          Operation.of("rollback", Actions::rollBack, Resource.STACK),
          Operation.of("bad commit", Actions::commitAndRevert, Resource.REPOSITORY),
          Operation.of("move tag", Actions::moveTag, Resource.TAG),
          Operation.of(
              "sign in",
              (workload, _, step) ->
                  workload.signIns().exchangeEverywhere(step.choose(List.of(true, false)))),
          Operation.of("drain", Actions::drain),
          Operation.of("update members", Actions::updateMembers, Resource.MEMBERS),
          Operation.of("move", Actions::move),
          Operation.of("backup", Actions::backUp),
          Operation.of("restore", Actions::restore, Resource.RESTORES),
          Operation.of("run", Actions::runOneOffTask),
          Operation.of("load", Actions::load));

  /** Limits the wait of a command. The operation that it started continues afterward. */
  private static final String TIMEOUT = "--timeout=40s";

  private static final String IGNORE_BUDGET = "--ignore-budget";

  private static final Duration MOVE_POLL_INTERVAL = Duration.ofMillis(500);

  /** Time for the next check of a tag, the update, and the crashes that fail its probation. */
  private static final Duration PROBATION_TIME = Duration.ofSeconds(100);

  private Actions() {}

  /** Returns the action with the given name. */
  static Operation named(String name) {
    return ALL.stream().filter(action -> action.name().equals(name)).findFirst().orElseThrow();
  }

  private static void apply(Workload workload, Host host, Step step) {
    Instant start = Instant.now();
    boolean updated = workload.mounts().update();
    deploy(workload, false);
    if (updated) {
      workload.recorder().effect(step, start);
    }
  }

  /** Rolls back past a revision that has failed: the operator had fixed it, but not well. */
  private static void rollBack(Workload workload, Host host, Step step) {
    Instant begin = Instant.now();
    boolean hasBrokenRevision = deploy(workload, true).stdout().contains("Updating service");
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
    if (hasBrokenRevision && rollback.succeeded()) {
      workload.recorder().effect(step, begin);
    }
  }

  private static ExecResult deploy(Workload workload, boolean broken) {
    String file = workload.writeStack(broken).toString();
    Instant start = Instant.now();
    ExecResult apply = workload.cluster().operate("apply", "-f", file, "--wait", TIMEOUT);
    workload.recorder().add(new Deployment(start, "skep apply --wait", broken, apply.succeeded()));
    if (!broken && !apply.succeeded()) {
      // The command may have failed before it replaced a broken revision.
      workload.cluster().operateUntilAccepted("apply", "-f", file);
    }
    return apply;
  }

  private static void commitAndRevert(Workload workload, Host host, Step step) {
    String commit = workload.commit(true);
    Instant start = Instant.now();
    ExecResult sync = workload.cluster().operate("git", "sync", Workload.SOURCE, TIMEOUT);
    workload.recorder().add(new Deployment(start, "skep git sync", true, sync.succeeded()));
    if (workload.cluster().getFromAny("/gitsources").stream()
        .anyMatch(sources -> sources.toString().contains(commit))) {
      workload.recorder().effect(step, start);
    }
    workload.commit(false);
  }

  /** Most working images follow a bad one, which the next check may or may not find. */
  private static void moveTag(Workload workload, Host host, Step step) {
    Workload.Release release = step.choose(List.of(Workload.Release.values()));
    if (release != Workload.Release.WORKING) {
      workload.moveTag(release);
      sleep(release == Workload.Release.BROKEN ? step.duration() : PROBATION_TIME);
    }
    workload.moveTag(Workload.Release.WORKING);
  }

  private static void updateMembers(Workload workload, Host host, Step step) {
    workload
        .cluster()
        .operate("apply", "-f", workload.writeMembers().toString(), "--wait", TIMEOUT);
  }

  /** If the members' budget refuses the drain, one in three operators overrides it. */
  private static void drain(Workload workload, Host host, Step step) {
    ChaosCluster cluster = workload.cluster();
    Instant start = Instant.now();
    ExecResult drain =
        cluster.operate("node", "update", "--availability=drain", "--force", host.name());
    if (!drain.succeeded()
        && drain.stderr().contains(IGNORE_BUDGET)
        && step.choose(List.of(false, false, true))) {
      workload
          .recorder()
          .disturb(
              "override of the budget",
              () ->
                  cluster.operate(
                      "node",
                      "update",
                      "--availability=drain",
                      "--force",
                      IGNORE_BUDGET,
                      host.name()));
    }
    sleep(step.duration());
    workload.cluster().operateUntilAccepted("node", "update", "--availability=active", host.name());
    if (drain.succeeded()) {
      workload.recorder().effect(step, start);
    }
  }

  private static void move(Workload workload, Host host, Step step) {
    ChaosCluster cluster = workload.cluster();
    Host target = step.choose(cluster.otherThan(workload.databaseHost()));
    Instant start = Instant.now();
    AtomicBoolean begun = new AtomicBoolean();
    ExecResult move =
        cluster.operate(
            cluster.availableManager(),
            List.of("volume", "move", "--replace", TIMEOUT, Workload.VOLUME, target.name()),
            cli -> {
              while (cli.isAlive() && !begun.get()) {
                sleep(MOVE_POLL_INTERVAL);
                begun.set(workload.isDatabaseMoving());
              }
            });
    if (begun.get() || move.succeeded()) {
      workload.recorder().effect(step, start);
    }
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

  private static void runOneOffTask(Workload workload, Host host, Step step) {
    workload.orders().runOneOffTask(workload.cluster(), step.choose(List.of(0, 8)), TIMEOUT);
  }

  private static void load(Workload workload, Host host, Step step) {
    workload.toggleLoad();
  }
}
