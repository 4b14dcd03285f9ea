package dev.skep.server.e2e.chaos;

import static dev.skep.server.e2e.chaos.ChaosCluster.await;
import static dev.skep.server.e2e.chaos.ChaosCluster.retryLater;
import static dev.skep.server.e2e.chaos.ChaosCluster.sleep;

import dev.skep.server.e2e.SimulatedSystemd;
import dev.skep.server.e2e.chaos.Event.RecoveryWait;
import dev.skep.server.e2e.chaos.Event.Rewind;
import dev.skep.server.e2e.chaos.Event.Status;
import dev.skep.server.e2e.chaos.Event.UnusableStandby;
import dev.skep.server.e2e.chaos.Schedule.Step;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Wait;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The faults after which the {@link Journal} may have to continue with another copy. Each begins in
 * a healthy cluster and overlaps no other fault, so the checks know which data it has destroyed.
 */
final class Disasters {
  /** The name that makes each round consist of all of these faults. */
  static final String FAVOR = "disaster";

  /** All faults. */
  static final List<Operation> ALL =
      List.of(
          operation("rewound disk", Disasters::rewindDisk),
          operation("read-only disk", Disasters::failDisk),
          operation("forced cluster", Disasters::forceCluster),
          operation("unusable standby", Disasters::loseWithUnusableStandby));

  /** Covers the detection of a failure and the lease of the writer. */
  private static final Duration REACTION_TIME = Duration.ofSeconds(45);

  private final ChaosCluster cluster;
  private final Recorder recorder;
  private final Journal journal;
  private final Step step;
  private final Host primary;
  private final Instant start = Instant.now();

  private Disasters(Workload workload, Step step) {
    this.cluster = workload.cluster();
    this.recorder = workload.recorder();
    this.journal = workload.journal();
    this.step = step;
    this.primary = journal.primary();
    recorder.note("the journal's primary is " + primary);
  }

  private static Operation operation(String name, Consumer<Disasters> body) {
    return Operation.of(name, (workload, _, step) -> body.accept(new Disasters(workload, step)));
  }

  /** Returns whether a step is one of these faults. */
  static boolean includes(Step step) {
    return ALL.contains(step.operation());
  }

  /** Boots the primary with a copy of the volume that is older than the latest round. */
  private void rewindDisk() {
    primary.saveVolume(Journal.VOLUME);
    Instant saved = Instant.now();
    await("a round after the copy", () -> journal.hasRoundAfter(saved) || retryLater());
    // An announced shutdown delays the automatic failover, which a power loss races with the boot.
    boolean announced = step.choose(List.of(true, true, true, false));
    recorder.note("%s %s".formatted(primary, announced ? "shuts down" : "loses its power"));
    if (announced) {
      SimulatedSystemd.shutDown(primary, true);
    } else {
      primary.killHard();
    }
    primary.rewindVolume(Journal.VOLUME);
    recorder.add(new Rewind(start, Instant.now(), primary.name()));
    cluster.boot(primary);
  }

  /**
   * Mounts the primary's volumes read-only, because a tmpfs with open files cannot be remounted.
   * Running containers can still write, so only skep stops the writer.
   */
  private void failDisk() {
    String volumes = primary.volumes().toString();
    primary.exec("mount", "--bind", "-o", "ro", volumes, volumes).orThrow();
    expect("a failover from the read-only disk", () -> journal.hasLeft(primary));
    followFirstRemedy();
    sleep(step.duration());
    // A container that has started meanwhile would keep its read-only mount. The engine stops
    // first, because the node would otherwise be healthy for a moment between two outages.
    primary.stopEngine();
    // An engine that has mounted its data directory removes the mounts below it when it stops.
    primary.exec("sh", "-c", "! mountpoint -q \"$0\" || umount --lazy \"$0\"", volumes).orThrow();
    primary.restartEngine();
  }

  /** The leader survives, because it has every change that the cluster has acknowledged. */
  private void forceCluster() {
    Host survivor = cluster.leader();
    List<Host> lost = cluster.managers().stream().filter(it -> !it.equals(survivor)).toList();
    recorder.note("%s lose their power".formatted(lost));
    lost.forEach(Host::killHard);
    // On a busy machine, the command can time out while the recovery continues.
    cluster.operate(survivor, List.of("swarm", "init", "--force-new-cluster"), _ -> {});
    await(
        "the lost managers to be demoted",
        () -> lost.stream().allMatch(it -> isWorker(survivor, "/nodes/" + it)) || retryLater());
    var _ = Wait.until(REACTION_TIME, () -> findAdvice().isPresent() || retryLater());
    followFirstRemedy();
    // Two former managers that run at the same time would act as a second cluster.
    for (Host host : lost) {
      cluster.boot(host);
      await(host + " to become a worker", () -> isWorker(host, "/info") || retryLater());
    }
    for (Host host : lost) {
      cluster.operateUntilAccepted("node", "promote", host.name());
      await(
          host + " to become a manager",
          () ->
              cluster.get(host, "/status").filter(ChaosCluster::hasQuorum).isPresent()
                  || retryLater());
    }
  }

  private boolean isWorker(Host host, String path) {
    return cluster
        .get(host, path)
        .map(view -> view.path("node").isObject() ? view.path("node") : view)
        .filter(view -> view.path("role").asString("").equals("worker"))
        .isPresent();
  }

  /**
   * Cuts the primary's power while the standby's node lacks the source of a bind mount. Whether or
   * not the volume fails over, the writer must continue once the primary has returned.
   */
  private void loseWithUnusableStandby() {
    Host standby = journal.standby().orElseThrow();
    String parent = journal.settings().resolveSibling("").toString();
    standby.exec("mount", "-t", "tmpfs", "tmpfs", parent).orThrow();
    recorder.note("%s lacks %s".formatted(standby, journal.settings()));
    // After a short delay, skep may not know that yet.
    sleep(step.choose(List.of(Duration.ZERO, step.duration())));
    primary.killHard();
    Instant lostAt = Instant.now();
    long entries = journal.countEntries();
    var _ = Wait.until(REACTION_TIME, () -> journal.hasLeft(primary) || retryLater());
    followFirstRemedy();
    cluster.boot(primary);
    expect("the journal to continue without " + standby, () -> journal.countEntries() > entries);
    recorder.add(new UnusableStandby(lostAt, Instant.now()));
    standby.exec("umount", "--lazy", parent).orThrow();
  }

  /** Records a failed recovery unless a condition comes true. The run continues in either case. */
  private void expect(String description, BooleanSupplier condition) {
    if (!Wait.until(ChaosCluster.TIMEOUT, () -> condition.getAsBoolean() || retryLater())) {
      String detail =
          "timed out waiting for " + description + "\n" + cluster.skep("status").stdout();
      recorder.add(new RecoveryWait(start, Instant.now(), false, detail));
    }
  }

  /** Returns the first degraded object of the latest status whose remedy concerns the journal. */
  private Optional<Problem> findAdvice() {
    List<Status> samples = recorder.history().all(Status.class);
    return samples.getLast().problems().stream()
        .filter(problem -> problem.subject().contains(": Degraded"))
        .filter(problem -> problem.remedy().filter(it -> it.contains(Journal.VOLUME)).isPresent())
        .findFirst();
  }

  /** Follows the advice while the fault lasts. {@link Recovery} follows any advice after that. */
  private void followFirstRemedy() {
    findAdvice()
        .ifPresent(problem ->
            Recovery.follow(
                recorder,
                problem,
                arguments ->
                    cluster.operate(
                        cluster.availableManager(), List.of(arguments), Disasters::limitWait)));
  }

  /** A command waits for a service that cannot start, and the remedy has no timeout. */
  private static void limitWait(Process cli) {
    if (!Wait.until(REACTION_TIME, () -> !cli.isAlive())) {
      cli.toHandle().destroyForcibly();
    }
  }
}
