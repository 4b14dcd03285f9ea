package dev.skep.bench;

import dev.skep.admission.service.ServiceAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Standby;
import dev.skep.api.model.StandbySpec;
import dev.skep.api.model.Task;
import dev.skep.api.model.TaskSpec;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction;
import dev.skep.api.value.TaskState;
import dev.skep.api.volume.Standbys;
import dev.skep.testbed.measurement.MeasurementLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares the controllers' CPU time for an apply of 30 services in two clusters of 600 services
 * that each have a volume. In one cluster, every third service has a standby. The apply updates 15
 * services and creates 15, and the time runs until all of their new tasks are running.
 */
public final class StandbyApplyBenchmark {
  private static final int SERVICES = 600;
  private static final int SERVICES_PER_STANDBY = 3;
  private static final int APPLIED = 30;
  private static final int NODES = 10;
  private static final int WARM_UPS = 2;
  private static final int RUNS = 5;

  /** The highest acceptable ratio of the time with standbys to the time without. */
  private static final double BUDGET = 2;

  private final InMemoryLeader leader;
  private final boolean standbys;
  private int requests;
  private long cpuNanos;

  private StandbyApplyBenchmark(ClusterState state, boolean standbys) {
    this.leader = new InMemoryLeader(state);
    this.standbys = standbys;
  }

  public static void main(String[] arguments) {
    ClusterState plain = populate(false);
    ClusterState withStandbys = populate(true);
    long[] without = new long[RUNS];
    long[] with = new long[RUNS];
    // The first run overwrites the results of the warm-up.
    for (int run = -WARM_UPS; run < RUNS; run++) {
      without[Math.max(run, 0)] = new StandbyApplyBenchmark(plain, false).apply();
      with[Math.max(run, 0)] = new StandbyApplyBenchmark(withStandbys, true).apply();
    }
    double ratio = (double) MedianTimer.median(with) / MedianTimer.median(without);
    MeasurementLog.cost("reconciliation: apply with 200 standbys / without standbys", ratio);
    System.out.printf(
        "CPU time: %s with %d standbys, %s without; ratio %.2f, budget %.0f%n",
        MedianTimer.formatMillis(Duration.ofNanos(MedianTimer.median(with))),
        Standbys.groups(withStandbys).size(),
        MedianTimer.formatMillis(Duration.ofNanos(MedianTimer.median(without))),
        ratio,
        BUDGET);
    if (ratio > BUDGET) {
      throw new IllegalStateException("the apply with standbys exceeds its budget");
    }
  }

  private static ServiceSpec spec(int number, String image, boolean standbys) {
    ServiceSpec spec = SyntheticCluster.spec(number, 1, TaskSpec.Placement.unconstrained());
    Mount mount = Mount.of(Mount.Type.VOLUME, volumeName(number), "/data", false);
    return spec.withTask(
            spec.task().withContainer(ContainerSpec.of(image).mounts(List.of(mount)).build()))
        .withStandby(
            hasStandby(number, standbys) ? StandbySpec.every(Duration.ofMinutes(1)) : null);
  }

  private static boolean hasStandby(int number, boolean standbys) {
    return standbys && number % SERVICES_PER_STANDBY == 0;
  }

  private static String volumeName(int number) {
    return "volume-" + number;
  }

  /**
   * Returns a cluster whose tasks run, whose volumes are stamped, and whose standbys are current.
   */
  private static ClusterState populate(boolean standbys) {
    SyntheticCluster cluster = new SyntheticCluster();
    cluster.nodes(NODES);
    ClusterState nodes = cluster.state();
    for (int number = 0; number < SERVICES; number++) {
      cluster.service(number, 1, spec(number, "db:1", standbys));
      cluster.markRunning(number, 1, NODES);
      Node primary = nodes.node(SyntheticCluster.nodeId((number + 1) % NODES)).orElseThrow();
      Node second = nodes.node(SyntheticCluster.nodeId((number + 2) % NODES)).orElseThrow();
      Id id = Id.derive(primary.id(), volumeName(number));
      Standby.Copy copy = new Standby.Copy(second.id(), second.meta().name(), "copy");
      Standby.Round round = new Standby.Round(copy, id, nodes.time(), Duration.ZERO, 0);
      cluster.put(
          new Mutation.Put(
              Volume.bound(Metadata.of(id, volumeName(number), Map.of()), primary)
                  .withStandby(
                      hasStandby(number, standbys)
                          ? Standby.NONE.withTarget(copy).withLatest(round)
                          : null)));
    }
    ClusterState bound = cluster.state();
    for (Node node : bound.nodesById()) {
      Map<String, VolumeStamp> stamps =
          bound
              .volumes()
              .filter(volume -> node.id().equals(volume.node()))
              .collect(Collectors.toMap(Volume::name, Volume::stamp));
      VolumeInventory inventory = VolumeInventory.of(stamps.keySet(), List.of()).withStamps(stamps);
      cluster.put(new Mutation.DescribeNode(node.id(), node.description().withVolumes(inventory)));
    }
    return cluster.state();
  }

  /** Applies the services, and returns the CPU time in nanoseconds. */
  private long apply() {
    List<Mutation> mutations = new ArrayList<>();
    for (int number = 0; number < APPLIED / 2; number++) {
      ServiceSpec updated = spec(number, "db:2", standbys);
      ServiceSpec created = spec(SERVICES + number, "db:2", standbys);
      mutations.addAll(
          ServiceAdmission.update(
                  leader.state(), leader.request("update", number), updated.name(), _ -> updated)
              .transaction()
              .mutations());
      mutations.addAll(
          ServiceAdmission.create(leader.state(), leader.request("create", number), created)
              .transaction()
              .mutations());
    }
    commit(mutations);
    for (List<Mutation> reports = reports(); !reports.isEmpty(); reports = reports()) {
      reports.forEach(report -> commit(List.of(report)));
    }
    ClusterState state = leader.state();
    long started =
        state
            .tasks()
            .filter(task -> task.state() == TaskState.RUNNING)
            .flatMap(task -> state.serviceRevision(task.revision()).stream())
            .filter(revision -> revision.spec().task().container().image().equals("db:2"))
            .count();
    if (started != APPLIED) {
      throw new IllegalStateException(started + " new tasks are running instead of " + APPLIED);
    }
    return cpuNanos;
  }

  /** Returns the reports of agents that start and stop their tasks immediately. */
  private List<Mutation> reports() {
    return leader
        .state()
        .tasks()
        .filter(task -> task.node() != null && !task.state().isTerminal())
        .flatMap(StandbyApplyBenchmark::report)
        .toList();
  }

  private static Stream<Mutation> report(Task task) {
    if (!task.shouldRun()) {
      return Stream.of(
          new Mutation.ReportTask(
              task.id(),
              Objects.requireNonNull(task.node()),
              Task.Status.of(TaskState.SHUTDOWN, "")));
    }
    return task.desired() == TaskState.RUNNING && task.state() != TaskState.RUNNING
        ? Stream.of(SyntheticCluster.runningReport(task))
        : Stream.empty();
  }

  private void commit(List<Mutation> mutations) {
    Transaction transaction =
        Transaction.of(leader.request("commit", requests++).transaction(), mutations);
    long start = MedianTimer.threadCpuNanos();
    leader.commit(transaction);
    cpuNanos += MedianTimer.threadCpuNanos() - start;
  }
}
