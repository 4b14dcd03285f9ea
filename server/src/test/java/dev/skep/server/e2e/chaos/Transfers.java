package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;
import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;

import dev.skep.server.e2e.chaos.Event.Interrupted;
import dev.skep.server.e2e.chaos.Event.Leftovers;
import dev.skep.server.e2e.chaos.Operation.Resource;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Wait;
import java.io.File;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Pushes, moves, and drains, each with a fault that begins in a certain phase of the transfer. */
final class Transfers {
  /** The name that makes a schedule favor these operations. */
  static final String FAVOR = "transfer";

  /** The phase in which the fault begins. */
  private enum Phase {
    /** The service still runs, or the CLI uploads the layers. */
    COPYING("copying"),
    /** The service is being stopped for the last pass, or the cluster copies the layers. */
    FINAL("final");

    private final String label;

    Phase(String label) {
      this.label = label;
    }
  }

  private enum Interruption {
    CLI("killed CLI"),
    LEADER("killed leader"),
    SOURCE("killed source"),
    TARGET("killed target"),
    PARTITION("partition"),
    PRUNE("prune");

    private final String label;

    Interruption(String label) {
      this.label = label;
    }
  }

  /** All combinations of a transfer, a phase, and an interruption. */
  static final List<Operation> ALL = combinations();

  /** Makes the copy of the database take several seconds. */
  private static final String BANDWIDTH = "--bwlimit=8M";

  private static final String TIMEOUT = "--timeout=60s";

  /** Other faults can keep a transfer from starting, so it is repeated for this long. */
  private static final Duration START_TIMEOUT = Duration.ofSeconds(40);

  /** Transfers of one kind run one after another, so their faults are short. */
  private static final Duration MAX_FAULT_DURATION = Duration.ofSeconds(15);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(30);

  private final Workload workload;
  private final ChaosCluster cluster;
  private final Step step;
  private final Phase phase;
  private final Interruption interruption;

  private Transfers(Workload workload, Step step, Phase phase, Interruption interruption) {
    this.workload = workload;
    this.cluster = workload.cluster();
    this.step =
        new Step(
            step.operation(),
            step.offset(),
            Stream.of(step.duration(), MAX_FAULT_DURATION)
                .min(Comparator.naturalOrder())
                .orElseThrow(),
            step.target(),
            step.choice());
    this.phase = phase;
    this.interruption = interruption;
  }

  private static List<Operation> combinations() {
    List<Operation> all = new ArrayList<>();
    for (Phase phase : Phase.values()) {
      for (Interruption interruption : Interruption.values()) {
        all.add(operation("move", Transfers::move, Resource.MOVES, phase, interruption));
        all.add(operation("push", Transfers::push, Resource.PUSHES, phase, interruption));
      }
      for (Interruption interruption : List.of(Interruption.CLI, Interruption.LEADER)) {
        all.add(operation("drain", Transfers::drain, Resource.MOVES, phase, interruption));
      }
    }
    return List.copyOf(all);
  }

  private static Operation operation(
      String kind, Consumer<Transfers> body, Resource resource, Phase phase, Interruption fault) {
    return Operation.of(
        "%s with a %s in the %s phase".formatted(kind, fault.label, phase.label),
        (workload, _, step) -> body.accept(new Transfers(workload, step, phase, fault)),
        resource);
  }

  private void move() {
    Host source = workload.databaseHost();
    Host target = step.choose(cluster.otherThan(source));
    List<String> command =
        List.of("volume", "move", "--replace", BANDWIDTH, TIMEOUT, Workload.VOLUME, target.name());
    interruptMove(command, source, target);
  }

  private void drain() {
    Host source = workload.databaseHost();
    List<String> command =
        List.of(
            "node",
            "drain",
            "--move-volumes",
            "--replace",
            "--force",
            BANDWIDTH,
            TIMEOUT,
            source.name());
    interruptMove(command, source, source);
    cluster.operateUntilAccepted("node", "update", "--availability=active", source.name());
  }

  /** Repeats the command if it fails, as an operator would. */
  private void interruptMove(List<String> command, Host source, Host target) {
    AtomicBoolean succeeded = new AtomicBoolean();
    interrupt(
        source,
        target,
        this::isMoveInPhase,
        fault ->
            succeeded.set(cluster.operate(cluster.availableManager(), command, fault).succeeded()));
    if (!succeeded.get()) {
      cluster.operate(command.toArray(String[]::new));
    }
  }

  private boolean isMoveInPhase() {
    return cluster
        .getFromAny("/volumes/" + Workload.VOLUME)
        .map(volume -> volume.path("move").path("phase").asString(""))
        .filter(name -> !name.isEmpty() && name.equals("copying") == (phase == Phase.COPYING))
        .isPresent();
  }

  /** The source is the manager that the CLI uses, and the target is another manager. */
  private void push() {
    Host source = step.choose(cluster.managers());
    Host target = cluster.otherThan(source).getFirst();
    Pushes.Attempt push = workload.pushes().newImage();
    long start = System.currentTimeMillis();
    interrupt(source, target, () -> isPushInPhase(start), fault -> push.run(source, fault));
  }

  private boolean isPushInPhase(long startMillis) {
    return phase == Phase.COPYING
        ? countLayers("uploads", startMillis) > 0
        : countLayers("blobs", startMillis) >= Pushes.LAYERS;
  }

  private long countLayers(String directory, long sinceMillis) {
    return cluster.hosts().stream()
        .flatMap(host -> cluster.layerFiles(host, directory).stream())
        .filter(file -> file.lastModified() > sinceMillis)
        .map(File::getName)
        .distinct()
        .count();
  }

  /**
   * Runs a transfer, and injects the fault as soon as it is in the phase.
   *
   * @param transfer runs the command, and passes its process to the given callback
   */
  private void interrupt(
      Host source, Host target, BooleanSupplier isInPhase, Consumer<Consumer<Process>> transfer) {
    Host victim =
        switch (interruption) {
          case CLI, SOURCE -> source;
          case LEADER -> cluster.leader();
          case TARGET -> target;
          // The lowest digits of the choice have already selected a host.
          case PARTITION, PRUNE -> step.choice() / 100 % 2 == 0 ? source : target;
        };
    Operation fault =
        switch (interruption) {
          case CLI, LEADER, SOURCE, TARGET -> Faults.named("kill skepd");
          case PARTITION -> Faults.named("partition");
          case PRUNE -> Faults.named("prune");
        };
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
          workload.recorder().add(new Interrupted(Instant.now()));
          if (interruption == Interruption.CLI) {
            workload.recorder().note("interrupting the transfer: kill the CLI");
            cli.toHandle().destroyForcibly();
          } else {
            workload
                .recorder()
                .note("interrupting the transfer: %s (%s)".formatted(fault.name(), victim));
            fault.body().run(workload, victim, step);
          }
        };
    // A wait for the fault's resources would otherwise miss the phase.
    cluster.withResources(
        interruption == Interruption.CLI ? Set.of() : fault.needs(),
        victim,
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

  /**
   * Waits until the processes and temporary data of all transfers are gone, and records the rest.
   */
  static void awaitCleanup(Workload workload) {
    ChaosCluster cluster = workload.cluster();
    List<String> items = new ArrayList<>();
    var _ =
        Wait.until(
            ChaosCluster.TIMEOUT,
            () -> {
              items.clear();
              for (Host host : cluster.hosts()) {
                leftovers(cluster, host).forEach(item -> items.add(item + " on " + host));
              }
              return items.isEmpty() || retryLater();
            });
    workload.recorder().add(new Leftovers(Instant.now(), items));
  }

  private static List<String> leftovers(ChaosCluster cluster, Host host) {
    List<String> items = new ArrayList<>();
    host.runningProcesses().stream()
        .filter(process -> process.info().command().orElse("").endsWith("/rsync"))
        .forEach(process -> items.add("rsync process " + process.pid()));
    docker(host, "volume", "ls", "--quiet", "--filter=name=skep-incomplete")
        .stdout()
        .lines()
        .forEach(marker -> items.add("the incomplete copy with the marker " + marker));
    cluster
        .layerFiles(host, "uploads")
        .forEach(file -> items.add("the temporary layer " + file.getName()));
    return items;
  }
}
