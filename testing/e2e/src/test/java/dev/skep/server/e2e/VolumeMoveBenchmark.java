package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.skep;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.ProcessSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Measures the longest pause of a writer while its volume moves, alternately with {@code skep
 * volume move} and with two passes of rsync. The benchmark creates a test bed and therefore
 * requires root.
 */
public final class VolumeMoveBenchmark {
  private static final int FILE_BYTES = 100_000;
  private static final int FILES_PER_MEGABYTE = 10;
  private static final int FILES_PER_DIRECTORY = 100;

  /** The large volume has this many times the files of the small one. */
  private static final int LARGE_FACTOR = 4;

  private static final Duration COPY_TIMEOUT = Duration.ofMinutes(10);

  /** The writer's output for one second, which shows that it has settled. */
  private static final int SETTLED_LINES = 20;

  /** Logs the machine's uptime, which all hosts share, in steps of 10 ms. */
  private static final String WRITER =
      "trap exit TERM; while :; do read now _ </proc/uptime; echo $now >>/data/log; sleep 0.05; done";

  private final RealCluster cluster;
  private final String image;

  private VolumeMoveBenchmark(RealCluster cluster) {
    this.cluster = cluster;
    this.image = cluster.image("skep/pause:1");
  }

  /**
   * Prints and records the results.
   *
   * @param arguments the number of rounds, and the size of the small volume in megabytes
   */
  public static void main(String[] arguments) throws IOException {
    Path directory = Files.createTempDirectory("skep");
    try (RealCluster cluster = RealCluster.start(directory.resolve("b"), 3, Engines.NEWEST)) {
      cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
      new VolumeMoveBenchmark(cluster)
          .compare(Integer.parseInt(arguments[0]), Integer.parseInt(arguments[1]));
    } finally {
      Files.delete(directory);
    }
  }

  private void compare(int rounds, int megabytes) throws IOException {
    for (Host host : cluster.bed().hosts()) {
      host.docker("pull", image).orThrow();
      startRsyncDaemon(host);
    }
    int large = LARGE_FACTOR * megabytes;
    Writer baseline = new PlainContainer("plain").prepare(megabytes);
    Writer small = new Service("small").prepare(megabytes);
    Writer big = new Service("large").prepare(large);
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
  private abstract class Writer {
    final String name;
    final String volume;
    private final List<Double> pauses = new ArrayList<>();
    private Host home = cluster.host(1);

    Writer(String name) {
      this.name = name;
      this.volume = name + "_data";
    }

    /** Starts the writer, and returns its host. */
    abstract Host start() throws IOException;

    /** Moves the volume and the writer. */
    abstract void move(Host source, Host target);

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

    void measureMove() {
      List<Host> hosts = cluster.bed().hosts();
      Host source = home;
      home = hosts.get((hosts.indexOf(source) + 1) % hosts.size());
      // The hosts share a file system, so a flush would otherwise write the previous move's data.
      source
          .exec(List.of("sync", "--file-system", data(source).toString()), COPY_TIMEOUT)
          .orThrow();
      int first = awaitWrites(source).size();
      long begin = System.nanoTime();
      move(source, home);
      double seconds = (System.nanoTime() - begin) / 1e9;
      List<Double> times = awaitWrites(home);
      double pause =
          IntStream.range(first, times.size())
              .mapToDouble(line -> times.get(line) - times.get(line - 1))
              .max()
              .orElseThrow();
      pauses.add(pause);
      System.out.printf(
          "%s, %s to %s: pause %5.2f s, whole move %5.1f s%n", name, source, home, pause, seconds);
      deleteCopy(source);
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
      return pauses.stream().sorted().toList().get(pauses.size() / 2);
    }
  }

  /** A service that skep moves. */
  private final class Service extends Writer {
    Service(String name) {
      super(name);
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
    void move(Host source, Host target) {
      skep(cluster.host(1), "volume", "move", volume, target.name()).orThrow();
    }

    @Override
    void deleteCopy(Host source) {
      skep(cluster.host(1), "volume", "rm", "--node", source.name(), volume).orThrow();
    }
  }

  /** A container that is moved with the docker command and rsync. */
  private final class PlainContainer extends Writer {
    PlainContainer(String name) {
      super(name);
    }

    @Override
    Host start() {
      run(cluster.host(1));
      return cluster.host(1);
    }

    @Override
    void move(Host source, Host target) {
      target.docker("volume", "create", volume).orThrow();
      copy(source, target);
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
              List.of("rsync", "-aHAXS", "--delete", data(source) + "/", destination), COPY_TIMEOUT)
          .orThrow();
    }

    private void run(Host host) {
      host.docker("run", "-d", "--name", name, "-v", volume + ":/data", image, "sh", "-c", WRITER)
          .orThrow();
    }
  }
}
