package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.docker;

import dev.skep.server.e2e.chaos.Operation.Resource;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Wait;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Rounds, switchovers, and failovers of the {@link Journal}, most of them with a fault. */
final class Standbys {
  /** The name that makes a schedule favor these operations. */
  static final String FAVOR = "standby";

  /** All operations. */
  static final List<Operation> ALL = combinations();

  private static final String TIMEOUT = "--timeout=60s";

  /** Other faults can prevent a failover, so the primary returns after this time in any case. */
  private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(60);

  private final Workload workload;
  private final ChaosCluster cluster;
  private final Journal journal;
  private final Step step;
  private final Host primary;
  private final Host standby;

  private Standbys(Workload workload, Step step) {
    this.workload = workload;
    this.cluster = workload.cluster();
    this.journal = workload.journal();
    this.step = step;
    this.primary = journal.primary();
    this.standby =
        journal
            .standby()
            .filter(host -> !host.equals(primary))
            .orElse(cluster.otherThan(primary).getFirst());
  }

  private static List<Operation> combinations() {
    List<Operation> all = new ArrayList<>();
    all.add(operation("switchover", Standbys::switchOver));
    all.add(operation("failover", each -> each.failOver(each::awaitPromotion)));
    all.add(operation("failover with an early return", each -> each.failOver(each::awaitFailover)));
    all.add(operation("pause with a killed source", Standbys::interruptPause));
    for (Interruption fault : Interruption.GENERAL) {
      String with = " with a " + fault.label();
      all.add(operation("switchover" + with, each -> each.interruptSwitchover(fault)));
      if (fault != Interruption.CLI) {
        all.add(round(fault));
      }
      if (fault != Interruption.CLI && fault != Interruption.SOURCE) {
        all.add(operation("failover" + with, each -> each.interruptFailover(fault)));
      }
    }
    return List.copyOf(all);
  }

  /** Cuts the power of the primary until the journal has failed over. */
  static void failOver(Workload workload) {
    Operation failover = operation("failover", each -> each.failOver(each::awaitPromotion));
    Host primary = workload.journal().primary();
    Step step = new Step(failover, Duration.ZERO, Duration.ZERO, Schedule.Target.DATABASE, 0);
    failover.body().run(workload, primary, step);
    if (!workload.journal().hasLeft(primary)) {
      throw new AssertionError("the journal has not failed over from " + primary);
    }
  }

  /** Returns the operation that interrupts a round. */
  static Operation round(Interruption fault) {
    return operation("round with a " + fault.label(), each -> each.interruptRound(fault));
  }

  private static Operation operation(String name, Consumer<Standbys> body) {
    return Operation.of(
        name,
        (workload, _, step) ->
            workload.journal().withChurn(() -> body.accept(new Standbys(workload, step))),
        Resource.JOURNAL);
  }

  private void switchOver() {
    cluster.operate("volume", "switchover", TIMEOUT, Journal.VOLUME);
  }

  private void interruptSwitchover(Interruption fault) {
    List<String> command = List.of("volume", "switchover", TIMEOUT, Journal.VOLUME);
    Set<String> phases =
        step.choose(List.of(Set.of("copying", "stopping", "finishing"), Set.of("finishing")));
    fault.interrupt(
        workload,
        step,
        primary,
        standby,
        () -> phases.contains(movePhase()),
        meanwhile -> cluster.operate(cluster.availableManager(), command, meanwhile));
  }

  private String movePhase() {
    return journal.view().map(volume -> volume.path("move").path("phase").asString("")).orElse("");
  }

  private void interruptRound(Interruption fault) {
    injectWhen(
        fault, fault.victim(cluster, step, primary, standby), cluster.receivesBulkData(standby));
  }

  private void interruptPause() {
    List<String> containers =
        docker(primary, "ps", "--quiet", "--no-trunc", "--filter=name=" + Journal.SERVICE)
            .stdout()
            .lines()
            .toList();
    injectWhen(Interruption.SOURCE, primary, () -> containers.stream().anyMatch(primary::isFrozen));
  }

  private void injectWhen(Interruption fault, Host victim, BooleanSupplier condition) {
    fault.prepared(
        workload,
        victim,
        primary,
        standby,
        () -> {
          if (Wait.until(Interruption.START_TIMEOUT, condition)) {
            fault.inject(workload, victim, standby, step);
          }
        });
  }

  private void interruptFailover(Interruption fault) {
    failOver(() -> {
      awaitFailover();
      Host victim = fault.victim(cluster, step, standby, standby);
      // Without a quorum, the status may still name the primary as the leader.
      if (!victim.equals(primary)) {
        cluster.withResources(
            fault.needs(), victim, () -> fault.inject(workload, victim, standby, step));
      }
      awaitPromotion();
    });
  }

  /** Cuts the power or the link of the primary while an operation runs. */
  private void failOver(Runnable meanwhile) {
    boolean power = step.choose(List.of(true, false));
    cluster.withResources(
        Set.of(Resource.DAEMON, Resource.ENGINE),
        primary,
        () -> {
          workload.recorder().note("%s loses its %s".formatted(primary, power ? "power" : "link"));
          if (power) {
            primary.killHard();
            meanwhile.run();
            cluster.boot(primary);
          } else {
            primary.cutLink();
            meanwhile.run();
            primary.healLink();
          }
        });
  }

  /** Waits until the failover has begun or ended. */
  private void awaitFailover() {
    var _ = Wait.until(FAILOVER_TIMEOUT, () -> isPromoted() || !movePhase().isEmpty());
  }

  private void awaitPromotion() {
    boolean promoted = Wait.until(FAILOVER_TIMEOUT, this::isPromoted);
    workload.recorder().note(promoted ? "the journal has failed over" : "no failover has happened");
  }

  private boolean isPromoted() {
    return journal.hasLeft(primary);
  }
}
