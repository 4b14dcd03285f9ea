package dev.skep.server.e2e;

import static dev.skep.server.e2e.Benchmarks.median;
import static dev.skep.server.e2e.RealCluster.skep;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.ProcessSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Compares {@code skep volume move} with rsync, which take turns. The parts are:
 *
 * <ul>
 *   <li>{@code move}: the whole move between two managers that are not the leader
 *   <li>{@code relay}: the whole move between two workers, which the only manager relays
 *   <li>{@code pause}: the longest pause of a writer
 * </ul>
 */
public final class VolumeMoveBenchmark {
  private static final int FILE_BYTES = 100_000;
  private static final int FILES_PER_MEGABYTE = 10;
  private static final int FILES_PER_DIRECTORY = 100;

  /** The large volume has this many times the files of the small one. */
  private static final int LARGE_FACTOR = 4;

  /** The writer's output for one second, which shows that it has settled. */
  private static final int SETTLED_LINES = 20;

  /** Logs the machine's uptime, which all hosts share, in steps of 10 ms. */
  private static final String WRITER =
      "trap exit TERM; while :; do read now _ </proc/uptime; echo $now >>/data/log; sleep 0.05; done";

  private final RealCluster cluster;
  private final String image;

  VolumeMoveBenchmark(RealCluster cluster) {
    this.cluster = cluster;
    this.image = cluster.image("skep/pause:1");
  }

  /**
   * Prints and records the results.
   *
   * @param arguments the parts separated by commas, the number of rounds, and the size of the
   *     volume in megabytes. The pause is measured with half and twice that size.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    List<String> parts = List.of(arguments[0].split(","));
    int rounds = Integer.parseInt(arguments[1]);
    int megabytes = Integer.parseInt(arguments[2]);
    if (parts.contains("move") || parts.contains("pause")) {
      Benchmarks.onCluster(
          Engines.NEWEST,
          Benchmarks.NODES,
          0,
          cluster -> {
            VolumeMoveBenchmark benchmark = new VolumeMoveBenchmark(cluster);
            if (parts.contains("move")) {
              benchmark.compareWholeMoves("managers", rounds, megabytes);
            }
            if (parts.contains("pause")) {
              benchmark.comparePauses(rounds, megabytes / 2);
            }
          });
    }
    if (parts.contains("relay")) {
      Benchmarks.onCluster(
          Engines.NEWEST,
          1,
          0,
          cluster ->
              new VolumeMoveBenchmark(cluster).compareWholeMoves("workers", rounds, megabytes));
    }
  }

  /** Starts a service with a volume that moves between the nodes that are not the leader. */
  Writer startAwayFromLeader(int megabytes) throws IOException {
    Host leader = cluster.leader(cluster.host(1));
    Host first = cluster.otherThan(leader);
    skep(leader, "node", "update", "--availability=pause", leader.name()).orThrow();
    Writer writer =
        new Service("whole", List.of(first, cluster.otherThan(leader, first))).prepare(megabytes);
    skep(leader, "node", "update", "--availability=active", leader.name()).orThrow();
    return writer;
  }

  private void compareWholeMoves(String roles, int rounds, int megabytes) throws IOException {
    Path keys = cluster.host(1).directory().resolve("ssh");
    SshLogins.enable(cluster, keys);
    Writer writer = startAwayFromLeader(megabytes);
    List<Double> copies = new ArrayList<>();
    List<Double> moves = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      copies.add(copyOverSsh(writer, keys));
      moves.add(writer.measureMove());
    }
    if (writer.hosts.contains(cluster.leader(cluster.host(1)))) {
      throw new AssertionError("the leader changed during the moves");
    }
    skep(cluster.host(1), "stack", "rm", writer.name).orThrow();
    String name = "whole move of %d MB between %s".formatted(megabytes, roles);
    double ratio = median(moves) / median(copies);
    System.out.printf(
        "%s: skep %.2f s, rsync over SSH and sync %.2f s, ratio %.2f%n",
        name, median(moves), median(copies), ratio);
    MeasurementLog.cost("transfer: " + name + " / rsync over SSH and sync", ratio);
  }

  /** Copies a volume to the target of its next move, and returns the duration in seconds. */
  private double copyOverSsh(Writer writer, Path keys) {
    Host source = writer.home;
    Host target = writer.nextHost();
    Path copy = target.directory().resolve("copy");
    String ssh = "ssh -F none -i %1$s/key -o UserKnownHostsFile=%1$s/known_hosts".formatted(keys);
    Benchmarks.sync(source);
    OperationTrace trace =
        new OperationTrace(cluster, "rsync over SSH, %s to %s".formatted(source, target));
    source
        .exec(
            List.of(
                "rsync",
                "-aHAX",
                "-e",
                ssh,
                writer.data(source) + "/",
                target.address() + ":" + copy),
            Benchmarks.TIMEOUT)
        .orThrow();
    trace.mark("copied");
    Benchmarks.sync(target);
    double seconds = trace.finish().seconds();
    target.exec("rm", "-r", copy.toString()).orThrow();
    return seconds;
  }

  private void comparePauses(int rounds, int megabytes) throws IOException {
    List<Host> hosts = cluster.bed().hosts();
    for (Host host : hosts) {
      startRsyncDaemon(host);
    }
    int large = LARGE_FACTOR * megabytes;
    Writer baseline = new PlainContainer("plain", hosts).prepare(megabytes);
    Writer small = new Service("small", hosts).prepare(megabytes);
    Writer big = new Service("large", hosts).prepare(large);
    for (int round = 0; round < rounds; round++) {
      for (Writer writer : List.of(baseline, small, big)) {
        writer.measureMove();
      }
    }
    double ratio = small.medianPause() / baseline.medianPause();
    double growth = big.medianPause() / small.medianPause();
    System.out.printf(
        "pause with %d MB: skep %.2f s, rsync %.2f s, ratio %.2f%n"
            + "pause with %d MB: skep %.2f s, %.2f times that with %1$d MB%n",
        megabytes,
        small.medianPause(),
        baseline.medianPause(),
        ratio,
        large,
        big.medianPause(),
        growth);
    MeasurementLog.cost(
        "transfer: pause in a move of %d MB / with rsync".formatted(megabytes), ratio);
    MeasurementLog.cost(
        "transfer: pause in a move of %d MB / of %d MB".formatted(large, megabytes), growth);
  }

  private void startRsyncDaemon(Host host) throws IOException {
    Path config =
        Files.writeString(
            host.directory().resolve("rsyncd.conf"),
            """
            reverse lookup = no
            [volumes]
            path = %s
            read only = no
            uid = root
            gid = root
            """
                .formatted(host.directory().resolve("docker/volumes")));
    host.start(ProcessSpec.of("rsyncd", "rsync", "--daemon", "--no-detach", "--config=" + config));
    cluster.await("rsync on " + host, () -> host.exec("rsync", "rsync://127.0.0.1/").succeeded());
  }

  /** A writer with a volume, which visits the hosts in turn. */
  abstract class Writer {
    final String name;
    final String volume;
    private final List<Host> hosts;
    private final List<Double> pauses = new ArrayList<>();
    private Host home = cluster.host(1);

    Writer(String name, List<Host> hosts) {
      this.name = name;
      this.hosts = hosts;
      this.volume = name + "_data";
    }

    /** Starts the writer, and returns its host. */
    abstract Host start() throws IOException;

    /** Moves the volume and the writer. */
    abstract void move(Host source, Host target, OperationTrace trace);

    /** Deletes the copy that a move has left behind. */
    abstract void deleteCopy(Host source);

    Path data(Host host) {
      return host.directory().resolve("docker/volumes/" + volume + "/_data");
    }

    Writer prepare(int megabytes) throws IOException {
      home = start();
      byte[] content = new byte[FILE_BYTES];
      SplittableRandom random = new SplittableRandom();
      for (int file = 0; file < megabytes * FILES_PER_MEGABYTE; file++) {
        Path directory = data(home).resolve("d" + file / FILES_PER_DIRECTORY);
        random.nextBytes(content);
        Files.write(Files.createDirectories(directory).resolve("f" + file), content);
      }
      return this;
    }

    Host nextHost() {
      return hosts.get((hosts.indexOf(home) + 1) % hosts.size());
    }

    /** Moves to the next host, records the pause, and returns the whole duration in seconds. */
    double measureMove() {
      Host source = home;
      home = nextHost();
      // A flush would otherwise write the previous move's data.
      Benchmarks.sync(source);
      int first = awaitWrites(source).size();
      OperationTrace trace =
          new OperationTrace(cluster, "%s, %s to %s".formatted(name, source, home));
      move(source, home, trace);
      double seconds = trace.finish().seconds();
      List<Double> times = awaitWrites(home);
      double pause =
          IntStream.range(first, times.size())
              .mapToDouble(line -> times.get(line) - times.get(line - 1))
              .max()
              .orElseThrow();
      pauses.add(pause);
      System.out.printf("  pause %.2f s%n", pause);
      deleteCopy(source);
      return seconds;
    }

    /** Waits until the writer has added to its log on a host, and returns the log. */
    private List<Double> awaitWrites(Host host) {
      int lines = readLog(host).size() + SETTLED_LINES;
      cluster.await("the writer on " + host, () -> readLog(host).size() >= lines);
      return readLog(host).stream().map(Double::valueOf).toList();
    }

    private List<String> readLog(Host host) {
      try {
        return Files.readAllLines(data(host).resolve("log"));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    double medianPause() {
      return median(pauses);
    }
  }

  /** A service that skep moves. */
  private final class Service extends Writer {
    Service(String name, List<Host> hosts) {
      super(name, hosts);
    }

    @Override
    Host start() throws IOException {
      Path stack =
          Files.writeString(
              cluster.host(1).directory().resolve(name + ".yml"),
              """
              name: %s
              services:
                writer: {image: "%s", command: [sh, -c, "%s"], volumes: ["data:/data"]}
              volumes: {data: {}}
              """
                  .formatted(name, image, WRITER.replace("$", "$$")));
      skep(cluster.host(1), "apply", "--wait", "-f", stack.toString()).orThrow();
      return cluster.bed().hosts().stream()
          .filter(host -> Files.exists(data(host)))
          .findFirst()
          .orElseThrow();
    }

    @Override
    void move(Host source, Host target, OperationTrace trace) {
      Host manager = cluster.host(1);
      trace.skep(
          manager,
          Map.of("SKEP_SOCKET", RealCluster.socket(manager).toString()),
          "volume",
          "move",
          volume,
          target.name());
    }

    @Override
    void deleteCopy(Host source) {
      skep(cluster.host(1), "volume", "rm", "--node", source.name(), volume).orThrow();
    }
  }

  /** A container that is moved with the docker command and rsync. */
  private final class PlainContainer extends Writer {
    PlainContainer(String name, List<Host> hosts) {
      super(name, hosts);
    }

    @Override
    Host start() {
      run(cluster.host(1));
      return cluster.host(1);
    }

    @Override
    void move(Host source, Host target, OperationTrace trace) {
      target.docker("volume", "create", volume).orThrow();
      copy(source, target);
      trace.mark("copied");
      source.docker("stop", name).orThrow();
      copy(source, target);
      run(target);
    }

    @Override
    void deleteCopy(Host source) {
      source.docker("rm", name).orThrow();
      source.docker("volume", "rm", volume).orThrow();
    }

    private void copy(Host source, Host target) {
      String destination = "rsync://%s/volumes/%s/_data/".formatted(target.address(), volume);
      source
          .exec(
              List.of("rsync", "-aHAXS", "--delete", data(source) + "/", destination),
              Benchmarks.TIMEOUT)
          .orThrow();
    }

    private void run(Host host) {
      host.docker("run", "-d", "--name", name, "-v", volume + ":/data", image, "sh", "-c", WRITER)
          .orThrow();
    }
  }
}
