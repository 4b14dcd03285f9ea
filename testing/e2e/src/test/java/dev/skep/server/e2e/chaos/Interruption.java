package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;
import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;

import dev.skep.server.e2e.chaos.Event.Interrupted;
import dev.skep.server.e2e.chaos.Operation.Resource;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Wait;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** A short fault that hits a participant of a transfer from a source to a target. */
enum Interruption {
  CLI("killed CLI"),
  LEADER("killed leader"),
  SOURCE("killed source"),
  TARGET("killed target"),
  PARTITION("partition"),
  PRUNE("prune"),
  /** Both ends still reach all other nodes. */
  CUT("cut between the ends"),
  /** The ends are separated beforehand, so that the leader relays their data when it is killed. */
  RELAY("killed relay");

  /** The faults that do not depend on the path of the data. */
  static final List<Interruption> GENERAL = List.of(CLI, LEADER, SOURCE, TARGET, PARTITION, PRUNE);

  /** Other faults can keep a transfer from starting, so it is repeated for this long. */
  static final Duration START_TIMEOUT = Duration.ofSeconds(40);

  /** Transfers of one kind run one after another, so their faults are short. */
  private static final Duration MAX_DURATION = Duration.ofSeconds(15);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(30);

  private final String label;

  Interruption(String label) {
    this.label = label;
  }

  String label() {
    return label;
  }

  /** Returns the host that the fault affects. */
  Host victim(ChaosCluster cluster, Step step, Host source, Host target) {
    return switch (this) {
      case CLI, SOURCE, CUT -> source;
      case LEADER, RELAY -> cluster.leader();
      case TARGET -> target;
      // The lowest digits of the choice have already selected a host.
      case PARTITION, PRUNE -> step.choice() / 100 % 2 == 0 ? source : target;
    };
  }

  /** Returns the resources of the victim that {@link #inject} requires. */
  Set<Resource> needs() {
    return switch (this) {
      case CLI, PRUNE -> Set.of();
      case LEADER, SOURCE, TARGET -> Set.of(Resource.DAEMON);
      case PARTITION, CUT -> Set.of(Resource.NETWORK);
      case RELAY -> Set.of(Resource.DAEMON, Resource.NETWORK);
    };
  }

  /** Runs the fault on a host. This does not apply to {@link #CLI}. */
  void inject(Workload workload, Host victim, Host target, Step step) {
    Operation fault = fault(target);
    workload.recorder().add(new Interrupted(Instant.now()));
    workload.recorder().note("interrupting the transfer: %s (%s)".formatted(fault.name(), victim));
    Duration duration =
        step.duration().compareTo(MAX_DURATION) < 0 ? step.duration() : MAX_DURATION;
    Step limited =
        new Step(step.operation(), step.offset(), duration, step.target(), step.choice());
    fault.body().run(workload, victim, limited);
    if (this == RELAY) {
      workload.cluster().bed().healPartitions();
    }
  }

  private Operation fault(Host target) {
    return switch (this) {
      case CLI, LEADER, SOURCE, TARGET, RELAY -> Faults.named("kill skepd");
      case PARTITION -> Faults.named("partition");
      case PRUNE -> Faults.named("prune");
      case CUT ->
          Operation.of(
              "cut from " + target,
              (workload, source, step) -> {
                workload.cluster().bed().partition(Set.of(source), Set.of(target));
                sleep(step.duration());
                workload.cluster().bed().healPartitions();
              });
    };
  }

  /**
   * Runs a command that transfers data, and injects the fault as soon as it is in a phase.
   *
   * @param transfer runs the command, and passes its process to the given callback
   */
  void interrupt(
      Workload workload,
      Step step,
      Host source,
      Host target,
      BooleanSupplier isInPhase,
      Consumer<Consumer<Process>> transfer) {
    Host victim = victim(workload.cluster(), step, source, target);
    AtomicBoolean finished = new AtomicBoolean();
    Consumer<Process> inject =
        cli -> {
          while (cli.isAlive() && !isInPhase.getAsBoolean()) {
            sleep(POLL_INTERVAL);
          }
          if (!cli.isAlive()) {
            finished.set(cli.exitValue() == 0);
            return;
          }
          finished.set(true);
          if (this == CLI) {
            workload.recorder().add(new Interrupted(Instant.now()));
            workload.recorder().note("interrupting the transfer: kill the CLI");
            cli.toHandle().destroyForcibly();
          } else {
            inject(workload, victim, target, step);
          }
        };
    prepared(
        workload,
        victim,
        source,
        target,
        () -> {
          var _ =
              Wait.until(
                  START_TIMEOUT,
                  () -> {
                    transfer.accept(inject);
                    return finished.get() || retryLater();
                  });
        });
  }

  /** Runs a transfer during which {@link #inject} needs no wait, which would miss the phase. */
  void prepared(Workload workload, Host victim, Host source, Host target, Runnable transfer) {
    ChaosCluster cluster = workload.cluster();
    cluster.withResources(
        needs(),
        victim,
        () -> {
          boolean relayed = this == RELAY && !victim.equals(source) && !victim.equals(target);
          if (relayed) {
            workload
                .recorder()
                .note("%s must relay from %s to %s".formatted(victim, source, target));
            cluster.bed().partition(Set.of(source), Set.of(target));
          }
          transfer.run();
          if (relayed) {
            cluster.bed().healPartitions();
          }
        });
  }
}
