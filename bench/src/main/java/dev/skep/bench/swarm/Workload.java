package dev.skep.bench.swarm;

import dev.skep.testbed.process.BedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * What users do with services, timed from the command's start until the engines have done it. Each
 * part leaves nothing behind.
 *
 * @param engines of all hosts
 * @param image that all have already
 * @param parts which are run
 */
record Workload(List<EngineSocket> engines, String image, Set<Part> parts) {
  /** Something to measure. */
  enum Part {
    CREATE,
    SCALE,
    ROLL,
    REMOVE,
    NETWORK,
    FLOOR,
    COMMANDS,
    IDLE
  }

  private static final int MANY = 50;
  private static final int SOME = 30;
  private static final int AT_A_TIME = 10;
  private static final String SERVICE = "bench";
  private static final String NETWORK = "bench-net";

  /** Runs the parts on a cluster; figures takes their costs. */
  void run(Cluster cluster, Cost.Sink figures) throws IOException {
    if (parts.contains(Part.CREATE)) {
      for (int replicas : List.of(1, AT_A_TIME)) {
        figures.accept("create " + replicas, create(cluster, replicas));
        remove(cluster, replicas);
      }
    }
    if (parts.contains(Part.CREATE) || parts.contains(Part.REMOVE) || parts.contains(Part.SCALE)) {
      many(cluster, figures);
    }
    if (parts.contains(Part.FLOOR) || parts.contains(Part.ROLL)) {
      figures.accept("create " + SOME, createSome(cluster));
      if (parts.contains(Part.ROLL)) {
        figures.accept("roll %d by %d".formatted(SOME, AT_A_TIME), roll(cluster));
      }
      removeSome(cluster);
    }
    if (parts.contains(Part.NETWORK)) {
      cluster.docker("network", "create", "--driver", "overlay", NETWORK);
      // A port of the mesh and a virtual address would need IPVS of a swarm.
      String[] more = {
        "--network", NETWORK, "--endpoint-mode", "dnsrr", "--publish", "mode=host,target=80"
      };
      figures.accept("create %d, network and port".formatted(MANY), create(cluster, MANY, more));
      remove(cluster, MANY);
      Cluster.await(
          "the network to go",
          () -> cluster.host().docker(cluster.socket(), "network", "rm", NETWORK).succeeded());
    }
  }

  /** Creates a service of the size that is compared with the bare engines. */
  Cost createSome(Cluster cluster) throws IOException {
    return create(cluster, SOME);
  }

  /** Ends what {@link #createSome} made. */
  void removeSome(Cluster cluster) throws IOException {
    remove(cluster, SOME);
  }

  private void many(Cluster cluster, Cost.Sink figures) throws IOException {
    figures.accept("create " + MANY, create(cluster, MANY));
    if (parts.contains(Part.SCALE)) {
      figures.accept(
          "scale %d to %d".formatted(MANY, 2 * MANY),
          timed(MANY, 0, () -> cluster.docker("service", "scale", "-d", SERVICE + "=" + 2 * MANY)));
      timed(0, MANY, () -> cluster.docker("service", "scale", "-d", SERVICE + "=" + MANY));
    }
    figures.accept("remove " + MANY, remove(cluster, MANY));
  }

  private Cost create(Cluster cluster, int replicas, String... more) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of("service", "create", "-d", "--name", SERVICE, "--replicas", "" + replicas));
    command.addAll(List.of("--update-parallelism", "" + AT_A_TIME));
    command.addAll(List.of(more));
    command.add(image);
    return timed(replicas, 0, () -> cluster.docker(command.toArray(String[]::new)));
  }

  private Cost roll(Cluster cluster) throws IOException {
    return timed(
        SOME, SOME, () -> cluster.docker("service", "update", "-d", "--env-add", "A=1", SERVICE));
  }

  /** Until the last process has ended; then waits until the containers are gone as well. */
  private Cost remove(Cluster cluster, int replicas) throws IOException {
    Cost taken = timed(0, replicas, () -> cluster.docker("service", "rm", SERVICE));
    try (RunningCount count = new RunningCount(engines, SERVICE)) {
      Cluster.await("the containers to go", () -> count.listed() == 0);
    }
    return taken;
  }

  private Cost timed(int starts, int ends, Runnable command) throws IOException {
    try (RunningCount count = new RunningCount(engines, SERVICE)) {
      Cost.Beginning begin = Cost.begin();
      command.run();
      count.await(starts, ends);
      return begin.end();
    }
  }

  /**
   * The same containers by bare calls of the engines, as many at a time as there are processors.
   */
  void floor(Cost.Sink figures) throws IOException {
    String label = RunningCount.label(SERVICE);
    String request =
        """
        {"Image": "%s", "Labels": {"%s": "%s"}}
        """
            .formatted(image, label.substring(0, label.indexOf('=')), SERVICE);
    try (RunningCount count = new RunningCount(engines, SERVICE)) {
      Cost.Beginning begin = Cost.begin();
      inParallel(number -> {
        EngineSocket engine = engines.get(number % engines.size());
        String name = SERVICE + "-" + number;
        engine.call("POST", "/containers/create?name=" + name, request);
        engine.call("POST", "/containers/" + name + "/start", "");
      });
      count.await(SOME, 0);
      figures.accept("create " + SOME, begin.end());
      inParallel(number ->
          engines
              .get(number % engines.size())
              .call("DELETE", "/containers/" + SERVICE + "-" + number + "?force=1", ""));
    }
  }

  private interface Call {
    void of(int number) throws IOException;
  }

  private static void inParallel(Call call) {
    List<Thread> threads = new ArrayList<>();
    int workers = 2 * Runtime.getRuntime().availableProcessors();
    for (int worker = 0; worker < workers; worker++) {
      int first = worker;
      threads.add(
          Thread.ofPlatform()
              .start(() -> {
                for (int number = first; number < SOME; number += workers) {
                  try {
                    call.of(number);
                  } catch (IOException e) {
                    throw new BedException(String.valueOf(e.getMessage()), e);
                  }
                }
              }));
    }
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new BedException("interrupted", e);
      }
    }
  }
}
