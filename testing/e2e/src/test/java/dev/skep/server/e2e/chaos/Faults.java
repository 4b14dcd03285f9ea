package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.docker;
import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;

import com.google.common.base.Splitter;
import dev.skep.server.e2e.SimulatedSystemd;
import dev.skep.server.e2e.chaos.Event.Prune;
import dev.skep.server.e2e.chaos.Event.VolumeDeleted;
import dev.skep.server.e2e.chaos.Operation.Resource;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.server.e2e.chaos.Schedule.Target;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.ExecResult;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The faults of the chaos test. */
final class Faults {
  /** All faults. Add new ones here. A fault that is listed twice is twice as frequent. */
  static final List<Operation> ALL =
      List.of(
          Operation.of("kill skepd", Faults::killDaemon, Resource.DAEMON),
          Operation.of("kill a container", Faults::killContainer),
          Operation.of("freeze skepd", Faults::freezeDaemon, Resource.DAEMON),
          Operation.of("kill keepalived", (workload, _, _) -> signalKeepalived(workload, "KILL")),
          Operation.of(
              "freeze keepalived", (workload, _, step) -> freezeKeepalived(workload, step)),
          Operation.of("partition", Faults::partition, Resource.NETWORK),
          Operation.of("power loss", Faults::losePower, Resource.DAEMON, Resource.ENGINE),
          Operation.of("reboot", Faults::reboot, Resource.DAEMON, Resource.ENGINE),
          Operation.of("engine restart", Faults::restartEngine, Resource.ENGINE),
          Operation.of("prune", Faults::prune),
          Operation.of("prune", Faults::prune),
          Operation.of("pause a container", Faults::pauseContainer),
          Operation.of("delete the volume", Faults::deleteVolume),
          Operation.of("log flood", ResourceFaults::floodLog),
          // The engine is not restarted while its host has no disk space or memory left.
          Operation.of("full disk", ResourceFaults::fillDisk, Resource.ENGINE),
          Operation.of("memory pressure", ResourceFaults::exhaustMemory, Resource.ENGINE));

  private static final Duration PRUNE_INTERVAL = Duration.ofSeconds(2);

  private static final int MAX_DELETE_ATTEMPTS = 5;

  /** The number of additional entries of a favored fault. */
  private static final int FAVORED_ENTRIES = 3;

  private Faults() {}

  /**
   * Returns all faults, with the named ones four times as frequent as usual.
   *
   * @param names the names with hyphens instead of spaces, separated by commas, or an empty string
   * @throws IllegalArgumentException if no fault has one of the names
   */
  static List<Operation> favoring(String names) {
    List<Operation> faults = new ArrayList<>(ALL);
    for (String name : Splitter.on(',').omitEmptyStrings().split(names)) {
      List<Operation> entries = ALL.stream().filter(fault -> key(fault).equals(name)).toList();
      if (entries.isEmpty()) {
        throw new IllegalArgumentException(
            "no such fault: %s; choose %s, %s, %s, %s, or from %s"
                .formatted(
                    name,
                    Transfers.FAVOR,
                    Standbys.FAVOR,
                    RouteFaults.FAVOR,
                    Disasters.FAVOR,
                    ALL.stream().map(Faults::key).distinct().toList()));
      }
      Collections.nCopies(FAVORED_ENTRIES, entries).forEach(faults::addAll);
    }
    return faults;
  }

  /** Returns the fault with the given name. */
  static Operation named(String name) {
    return ALL.stream().filter(fault -> fault.name().equals(name)).findFirst().orElseThrow();
  }

  private static String key(Operation fault) {
    return fault.name().replace(' ', '-');
  }

  private static void killDaemon(Workload workload, Host host, Step step) {
    workload.cluster().daemon(host).kill();
    sleep(step.duration());
    workload.cluster().startDaemon(host);
  }

  private static void freezeDaemon(Workload workload, Host host, Step step) {
    workload.cluster().daemon(host).pause();
    sleep(step.duration());
    workload.cluster().daemon(host).resume();
  }

  private static void freezeKeepalived(Workload workload, Step step) {
    Host holder = signalKeepalived(workload, "STOP");
    sleep(step.duration());
    holder.signal("keepalived", "CONT");
  }

  /** Signals all keepalived processes of the floating address's holder, and returns that host. */
  private static Host signalKeepalived(Workload workload, String signal) {
    Host holder = workload.cluster().addressHolder();
    holder.signal("keepalived", signal);
    workload.recorder().note("sent SIG%s to keepalived on %s".formatted(signal, holder));
    return holder;
  }

  /** Separates a host from all others or from one of them, or drops only what it sends. */
  private static void partition(Workload workload, Host host, Step step) {
    TestBed bed = workload.cluster().bed();
    List<Host> others = workload.cluster().otherThan(host);
    String kind = step.choose(List.of("complete", "complete", "partial", "one-way"));
    workload.recorder().note("the partition of %s is %s".formatted(host, kind));
    switch (kind) {
      case "complete" -> bed.partition(Set.of(host), Set.copyOf(others));
      case "partial" -> bed.partition(Set.of(host), Set.of(others.getFirst()));
      default -> others.forEach(other -> bed.drop(host, other));
    }
    Instant start = Instant.now();
    sleep(step.duration());
    workload.recorder().effect(step, start);
    bed.healPartitions();
  }

  private static void losePower(Workload workload, Host host, Step step) {
    host.killHard();
    sleep(step.duration());
    workload.cluster().boot(host);
  }

  private static void reboot(Workload workload, Host host, Step step) {
    // Without systemd, or after `systemctl stop skepd`, the daemon cannot announce the shutdown.
    boolean announced = step.choose(List.of(true, true, false));
    workload
        .recorder()
        .note(
            "the shutdown of %s is %s".formatted(host, announced ? "announced" : "not announced"));
    Instant start = Instant.now();
    SimulatedSystemd.shutDown(host, announced);
    sleep(step.duration());
    workload.cluster().boot(host);
    workload.recorder().effect(step, start);
  }

  /** The engines have no live restore, which is Docker's default, so their containers stop. */
  private static void restartEngine(Workload workload, Host host, Step step) {
    host.stopEngine();
    sleep(step.duration().dividedBy(4));
    host.restartEngine();
  }

  /** Prunes repeatedly, so that a prune hits the moments in which a volume has no task. */
  private static void prune(Workload workload, Host host, Step step) {
    workload.recorder().add(new Prune(Instant.now(), host.name()));
    Instant end = Instant.now().plus(step.duration());
    do {
      Instant start = Instant.now();
      ExecResult prune = docker(host, "system", "prune", "--all", "--force", "--volumes");
      String output =
          prune.stdout()
              // From Docker Engine 23, the first command keeps named volumes.
              + docker(host, "volume", "prune", "--force", "--filter=all=true").stdout();
      if (output.lines().anyMatch(Workload.VOLUME::equals)) {
        workload.recorder().note("the prune deleted %s on %s".formatted(Workload.VOLUME, host));
      }
      sleep(PRUNE_INTERVAL);
      if (prune.succeeded()) {
        workload.recorder().effect(step, start);
      }
    } while (Instant.now().isBefore(end));
  }

  private static void killContainer(Workload workload, Host host, Step step) {
    chooseContainer(workload, host, step).ifPresent(name -> docker(host, "kill", name));
  }

  private static void pauseContainer(Workload workload, Host host, Step step) {
    chooseContainer(workload, host, step)
        .ifPresent(name -> {
          docker(host, "pause", name);
          sleep(step.duration());
          docker(host, "unpause", name);
        });
  }

  /** Chooses the database for half of the steps that target it, and otherwise any container. */
  private static Optional<String> chooseContainer(Workload workload, Host host, Step step) {
    boolean database = step.target() == Target.DATABASE && step.choice() % 2 == 0;
    List<String> names =
        docker(host, "ps", "--format={{.Names}}")
            .stdout()
            .lines()
            .filter(name -> !database || name.startsWith(Workload.DATABASE + "."))
            .sorted()
            .toList();
    Optional<String> name = names.isEmpty() ? Optional.empty() : Optional.of(step.choose(names));
    workload.recorder().note("the container on %s is %s".formatted(host, name.orElse("not found")));
    return name;
  }

  /** Destroys a copy of the ledger, as a failed disk would. Only a restore can bring it back. */
  private static void deleteVolume(Workload workload, Host host, Step step) {
    Instant start = Instant.now();
    boolean released = false;
    // A new container can claim the volume between the two commands.
    for (int attempt = 0; attempt < MAX_DELETE_ATTEMPTS; attempt++) {
      List<String> remove = new ArrayList<>(List.of("rm", "--force"));
      remove.addAll(
          docker(host, "ps", "--all", "--quiet", "--filter=volume=" + Workload.VOLUME)
              .stdout()
              .lines()
              .toList());
      released |= !docker(host, remove.toArray(String[]::new)).stdout().isBlank();
      ExecResult removal = docker(host, "volume", "rm", Workload.VOLUME);
      // Once this fault has removed the containers, a concurrent prune can complete the deletion.
      if (removal.succeeded() || (released && removal.stderr().contains("such volume"))) {
        workload.recorder().add(new VolumeDeleted(start));
        workload.recorder().note("deleted %s on %s".formatted(Workload.VOLUME, host));
        return;
      }
    }
  }
}
