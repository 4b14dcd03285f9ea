package dev.skep.bench.swarm;

import dev.skep.testbed.process.TestBedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A benchmark workload of typical service operations. Each operation is timed from the start of the
 * command until the Docker Engines have finished the work, and each scenario cleans up after
 * itself.
 *
 * @param engines the engines of all hosts
 * @param image an image that is already present on all hosts
 * @param parts the scenarios to run
 */
record Workload(List<EngineSocket> engines, String image, Set<Scenario> parts) {
  /** A benchmark scenario that can be selected on the command line. */
  enum Scenario {
    CREATE,
    SCALE,
    ROLL,
    REMOVE,
    NETWORK,
    DEPLOY,
    /** The first deployment after a start of skep's daemons. */
    FIRST,
    FLOOR,
    COMMANDS,
    LOGS,
    IDLE
  }

  private static final int LARGE_REPLICAS = 50;
  private static final int MEDIUM_REPLICAS = 30;
  private static final int PARALLELISM = 10;
  private static final String SERVICE = "bench";
  private static final String NETWORK = "bench-net";

  /** Runs the selected benchmark scenarios on a cluster and reports their timings to the sink. */
  void run(Cluster cluster, Cost.Sink sink) throws IOException {
    if (parts.contains(Scenario.CREATE)) {
      for (int replicas : List.of(1, PARALLELISM)) {
        sink.accept("create " + replicas, create(cluster, replicas));
        remove(cluster, replicas);
      }
    }
    if (parts.contains(Scenario.CREATE)
        || parts.contains(Scenario.REMOVE)
        || parts.contains(Scenario.SCALE)) {
      runLarge(cluster, sink);
    }
    if (parts.contains(Scenario.FLOOR) || parts.contains(Scenario.ROLL)) {
      sink.accept("create " + MEDIUM_REPLICAS, createMedium(cluster));
      if (parts.contains(Scenario.ROLL)) {
        sink.accept(
            "update %d, parallelism %d".formatted(MEDIUM_REPLICAS, PARALLELISM),
            rollingUpdate(cluster));
      }
      removeMedium(cluster);
    }
    if (parts.contains(Scenario.NETWORK)) {
      cluster.docker("network", "create", "--driver", "overlay", NETWORK);
      // Avoid the routing mesh and virtual IPs, for which Swarm would require IPVS.
      String[] extraArguments = {
        "--network", NETWORK, "--endpoint-mode", "dnsrr", "--publish", "mode=host,target=80"
      };
      sink.accept(
          "create %d, network and port".formatted(LARGE_REPLICAS),
          create(cluster, LARGE_REPLICAS, extraArguments));
      remove(cluster, LARGE_REPLICAS);
      Cluster.await(
          "the network to be removed",
          () -> cluster.host().docker(cluster.socket(), "network", "rm", NETWORK).succeeded());
    }
  }

  /**
   * Creates a service with the same number of replicas as the baseline benchmark, which runs
   * without an orchestrator.
   */
  Cost createMedium(Cluster cluster) throws IOException {
    return create(cluster, MEDIUM_REPLICAS);
  }

  /** Removes the service created by {@link #createMedium}. */
  void removeMedium(Cluster cluster) throws IOException {
    remove(cluster, MEDIUM_REPLICAS);
  }

  private void runLarge(Cluster cluster, Cost.Sink sink) throws IOException {
    sink.accept("create " + LARGE_REPLICAS, create(cluster, LARGE_REPLICAS));
    if (parts.contains(Scenario.SCALE)) {
      sink.accept(
          "scale %d to %d".formatted(LARGE_REPLICAS, 2 * LARGE_REPLICAS),
          timed(
              LARGE_REPLICAS,
              0,
              () -> cluster.docker("service", "scale", "-d", SERVICE + "=" + 2 * LARGE_REPLICAS)));
      timed(
          0,
          LARGE_REPLICAS,
          () -> cluster.docker("service", "scale", "-d", SERVICE + "=" + LARGE_REPLICAS));
    }
    sink.accept("remove " + LARGE_REPLICAS, remove(cluster, LARGE_REPLICAS));
  }

  private Cost create(Cluster cluster, int replicas, String... extraArguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of("service", "create", "-d", "--name", SERVICE, "--replicas", "" + replicas));
    command.addAll(List.of("--update-parallelism", "" + PARALLELISM));
    command.addAll(List.of(extraArguments));
    command.add(image);
    return timed(replicas, 0, () -> cluster.docker(command.toArray(String[]::new)));
  }

  private Cost rollingUpdate(Cluster cluster) throws IOException {
    return timed(
        MEDIUM_REPLICAS,
        MEDIUM_REPLICAS,
        () -> cluster.docker("service", "update", "-d", "--env-add", "A=1", SERVICE));
  }

  /**
   * Removes the service and returns the time until its last container exited. Before returning, it
   * also waits for the containers to be deleted.
   */
  private Cost remove(Cluster cluster, int replicas) throws IOException {
    Cost cost = timed(0, replicas, () -> cluster.docker("service", "rm", SERVICE));
    try (ContainerEventCounter counter = new ContainerEventCounter(engines, SERVICE)) {
      Cluster.await("the containers to be removed", () -> counter.countListed() == 0);
    }
    return cost;
  }

  private Cost timed(int starts, int exits, Runnable command) throws IOException {
    try (ContainerEventCounter counter = new ContainerEventCounter(engines, SERVICE)) {
      Cost.Stopwatch stopwatch = Cost.start();
      command.run();
      counter.await(starts, exits);
      return stopwatch.stop();
    }
  }

  /**
   * Measures the baseline by creating the same containers through direct engine API calls, with two
   * threads per CPU.
   */
  void runBaseline(Cost.Sink sink) throws IOException {
    String label = ContainerEventCounter.label(SERVICE);
    String request =
        """
        {"Image": "%s", "Labels": {"%s": "%s"}}
        """
            .formatted(image, label.substring(0, label.indexOf('=')), SERVICE);
    try (ContainerEventCounter counter = new ContainerEventCounter(engines, SERVICE)) {
      Cost.Stopwatch stopwatch = Cost.start();
      inParallel(number -> {
        EngineSocket engine = engines.get(number % engines.size());
        String name = SERVICE + "-" + number;
        engine.call("POST", "/containers/create?name=" + name, request);
        engine.call("POST", "/containers/" + name + "/start", "");
      });
      counter.await(MEDIUM_REPLICAS, 0);
      sink.accept("create " + MEDIUM_REPLICAS, stopwatch.stop());
      inParallel(number ->
          engines
              .get(number % engines.size())
              .call("DELETE", "/containers/" + SERVICE + "-" + number + "?force=1", ""));
    }
  }

  private interface IndexedOperation {
    void run(int number) throws IOException;
  }

  private static void inParallel(IndexedOperation call) {
    List<Thread> threads = new ArrayList<>();
    int workers = 2 * Runtime.getRuntime().availableProcessors();
    for (int worker = 0; worker < workers; worker++) {
      int first = worker;
      threads.add(
          Thread.ofPlatform()
              .start(() -> {
                for (int number = first; number < MEDIUM_REPLICAS; number += workers) {
                  try {
                    call.run(number);
                  } catch (IOException e) {
                    throw new TestBedException(String.valueOf(e.getMessage()), e);
                  }
                }
              }));
    }
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new TestBedException("interrupted", e);
      }
    }
  }
}
