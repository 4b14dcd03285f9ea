package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;

import dev.skep.server.e2e.chaos.Event.FileCopy;
import dev.skep.server.e2e.chaos.Event.Leftovers;
import dev.skep.server.e2e.chaos.Operation.Resource;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.Wait;
import java.io.File;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Transfers of images, volumes, and files, each with a fault that begins in a certain phase. */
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

  /** All combinations of a transfer, a phase, and an interruption. */
  static final List<Operation> ALL = combinations();

  /** Faults on the path of a data connection, for each kind of transfer that uses one. */
  static final List<Operation> CONNECTION_FAULTS = connectionFaults();

  private static final String COPIED_SIZE = "100M";

  /** Makes the copy of the database take several seconds. */
  private static final String BANDWIDTH = "--bwlimit=8M";

  private static final String TIMEOUT = "--timeout=60s";

  private final Workload workload;
  private final ChaosCluster cluster;
  private final Step step;
  private final Phase phase;
  private final Interruption interruption;

  private Transfers(Workload workload, Step step, Phase phase, Interruption interruption) {
    this.workload = workload;
    this.cluster = workload.cluster();
    this.step = step;
    this.phase = phase;
    this.interruption = interruption;
  }

  private static List<Operation> combinations() {
    List<Operation> all = new ArrayList<>();
    for (Phase phase : Phase.values()) {
      for (Interruption interruption : Interruption.GENERAL) {
        all.add(operation("move", Transfers::move, Resource.MOVES, phase, interruption));
        all.add(operation("push", Transfers::push, Resource.PUSHES, phase, interruption));
      }
      for (Interruption interruption : List.of(Interruption.CLI, Interruption.LEADER)) {
        all.add(operation("drain", Transfers::drain, Resource.MOVES, phase, interruption));
      }
    }
    return List.copyOf(all);
  }

  private static List<Operation> connectionFaults() {
    List<Operation> all = new ArrayList<>();
    Phase phase = Phase.COPYING;
    all.add(operation("push", Transfers::push, Resource.PUSHES, phase, Interruption.CUT));
    for (Interruption fault : List.of(Interruption.CUT, Interruption.RELAY)) {
      all.add(operation("move", Transfers::move, Resource.MOVES, phase, fault));
    }
    for (Interruption fault : List.of(Interruption.CUT, Interruption.RELAY, Interruption.SOURCE)) {
      all.add(operation("image load", Transfers::load, Resource.PUSHES, phase, fault));
      all.add(Standbys.round(fault));
    }
    for (Interruption fault : List.of(Interruption.CUT, Interruption.SOURCE, Interruption.TARGET)) {
      all.add(operation("cp", Transfers::copy, Resource.COPIES, phase, fault));
    }
    return List.copyOf(all);
  }

  private static Operation operation(
      String kind, Consumer<Transfers> body, Resource resource, Phase phase, Interruption fault) {
    return Operation.of(
        "%s with a %s in the %s phase".formatted(kind, fault.label(), phase.label),
        (workload, _, step) -> body.accept(new Transfers(workload, step, phase, fault)),
        resource);
  }

  private void move() {
    Host source = workload.databaseHost();
    Host target = chooseEnd(cluster.otherThan(source));
    List<String> command =
        List.of("volume", "move", "--replace", BANDWIDTH, TIMEOUT, Workload.VOLUME, target.name());
    interruptMove(command, source, target);
  }

  /** Avoids the leader if it must relay the data. */
  private Host chooseEnd(List<Host> hosts) {
    List<Host> candidates = new ArrayList<>(hosts);
    if (interruption == Interruption.RELAY && hosts.size() > 1) {
      candidates.remove(cluster.leader());
    }
    return step.choose(candidates);
  }

  /** The source holds a new image. The cluster has not recovered until the target runs it. */
  private void load() {
    Pushes.Attempt push = workload.pushes().newImage();
    var _ =
        Wait.until(
            Interruption.START_TIMEOUT,
            () -> push.run(cluster.availableManager(), _ -> {}).isEmpty() || retryLater());
    List<Host> holders = push.holders();
    List<Host> others = cluster.hosts().stream().filter(host -> !holders.contains(host)).toList();
    if (holders.isEmpty() || others.isEmpty()) {
      return;
    }
    Host target = chooseEnd(others);
    List<String> command =
        List.of("apply", "--wait", TIMEOUT, "-f", push.writeStack(target).toString());
    interruption.interrupt(
        workload,
        step,
        chooseEnd(holders),
        target,
        cluster.receivesBulkData(target),
        fault -> cluster.operate(cluster.availableManager(), command, fault));
  }

  /** Copies a file into or out of the journal's container, through the manager on another host. */
  private void copy() {
    Host node = workload.journal().primary();
    Host manager = cluster.otherThan(node).getFirst();
    Path original = workload.shared().resolve("original");
    Path copy = workload.shared().resolve("copy");
    Command.of("sh", "-c", "head -c $0 /dev/urandom >\"$1\"", COPIED_SIZE, original.toString())
        .run()
        .orThrow();
    boolean upload = step.choose(List.of(true, false));
    List<String> command =
        upload
            ? List.of("cp", original.toString(), Journal.SERVICE + ":/shared/copy")
            : List.of("cp", Journal.SERVICE + ":/shared/original", copy.toString());
    Host target = upload ? node : manager;
    interruption.interrupt(
        workload,
        step,
        upload ? manager : node,
        target,
        cluster.receivesBulkData(target),
        fault -> {
          Instant start = Instant.now();
          boolean confirmed = cluster.operate(manager, command, fault).succeeded();
          boolean identical =
              Command.of("cmp", original.toString(), copy.toString()).run().succeeded();
          workload.recorder().add(new FileCopy(start, confirmed, identical));
        });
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
    interruption.interrupt(
        workload,
        step,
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
    interruption.interrupt(
        workload,
        step,
        source,
        target,
        () -> isPushInPhase(start),
        fault -> push.run(source, fault));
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
                leftovers(workload, host).forEach(item -> items.add(item + " on " + host));
              }
              return items.isEmpty() || retryLater();
            });
    workload.recorder().add(new Leftovers(Instant.now(), items));
  }

  /** Returns the rsync processes of a host, which belong to moves and to rounds. */
  private static List<ProcessHandle> rsyncProcesses(Host host) {
    return host.runningProcesses().stream()
        .filter(process -> process.info().command().orElse("").endsWith("/rsync"))
        .toList();
  }

  private static List<String> leftovers(Workload workload, Host host) {
    ChaosCluster cluster = workload.cluster();
    List<String> items = new ArrayList<>();
    rsyncProcesses(host).forEach(process -> items.add("rsync process " + process.pid()));
    docker(host, "volume", "ls", "--quiet", "--filter=name=skep-incomplete")
        .stdout()
        .lines()
        // The journal's standby copy is incomplete too.
        .skip(workload.journal().standby().filter(host::equals).stream().count())
        .forEach(marker -> items.add("the incomplete copy with the marker " + marker));
    cluster
        .layerFiles(host, "uploads")
        .forEach(file -> items.add("the temporary layer " + file.getName()));
    cluster
        .threadsInOtherNamespaces(host)
        .forEach(thread -> items.add("the daemon's thread " + thread + " in another namespace"));
    return items;
  }
}
