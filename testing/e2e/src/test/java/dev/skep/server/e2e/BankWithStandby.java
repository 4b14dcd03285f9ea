package dev.skep.server.e2e;

import static dev.skep.server.e2e.RealCluster.countNodes;
import static dev.skep.server.e2e.RealCluster.skep;

import dev.skep.server.e2e.Bank.Database;
import dev.skep.testbed.Disks;
import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.TestBed;
import dev.skep.testbed.process.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A {@link Bank} whose three databases fail over automatically between the second and the third
 * host. Each of the two keeps its engine's and its daemon's data on a disk that loses unflushed
 * data with its power. The first host runs the writers, and never fails.
 */
final class BankWithStandby implements AutoCloseable {
  static final List<Database> DATABASES = List.of(Bank.POSTGRES, Bank.MARIADB, Bank.SQLITE);

  /** The interval between two rounds. The property {@code skep.standby.every} is in seconds. */
  static final Duration INTERVAL = Duration.ofSeconds(Long.getLong("skep.standby.every", 20));

  private static final Path REPORTS = Path.of("target", "failover-reports");
  private static final int DISK_MEBIBYTES = 6000;

  private static final String DATABASE_KEYS =
      """
      {deploy: {labels: {dev.skep.unpinned-mounts: /shared},
                placement: {constraints: ["node.hostname != node-1"]}},
        x-skep: {singleton: true, standby: {every: %ds, failover: automatic, max_age: 10m}}}
      """
          .formatted(INTERVAL.toSeconds());

  private static final String CLIENT_KEYS =
      "{deploy: {placement: {constraints: [\"node.hostname == node-1\"]}}}";

  private static final String REDO_LOG = "skep-round-mirror/redo";

  /** A redo log has the changes of files from this size. */
  private static final int MIN_LOGGED_BYTES = 64 << 10;

  /** A step of an incremental round on the standby. */
  enum RoundStep {
    REPLAYING_THE_PREVIOUS_LOG("skep-round"),
    RECEIVING_THE_LOG("skep-round-mirror"),
    APPLYING_THE_LOG("_data");

    /** The directory of the volume in which the step writes. */
    private final String directory;

    RoundStep(String directory) {
      this.directory = directory;
    }

    private boolean writes(Path file) {
      return this == RECEIVING_THE_LOG
          ? file.endsWith(REDO_LOG)
          : file.toFile().length() >= MIN_LOGGED_BYTES;
    }
  }

  private final RealCluster cluster;
  private final Bank bank;
  private final long startSeconds = Instant.now().getEpochSecond();

  private BankWithStandby(RealCluster cluster, Bank bank) {
    this.cluster = cluster;
    this.bank = bank;
  }

  /** Starts the hosts in a directory, and waits until all databases run on the second host. */
  static BankWithStandby start(Path directory, Disks.Format format) throws IOException {
    TestBed bed =
        TestBed.builder(directory.resolve("bed"))
            .engines(Engines.configuredOr(Engines.MIXED_29))
            .registry(true)
            .start();
    try {
      for (Host host : List.of(bed.host(2), bed.host(3))) {
        host.formatDisk(format, DISK_MEBIBYTES);
        host.moveEngineToDisk();
        Path data = host.disk().resolve("skep");
        host.exec("mkdir", data.toString()).orThrow();
        Files.createSymbolicLink(host.directory().resolve("skep"), data);
      }
      RealCluster cluster = RealCluster.on(bed);
      Bank bank = new Bank(cluster, Files.createDirectory(directory.resolve("shared")));
      BankWithStandby started = new BankWithStandby(cluster, bank);
      started.deploy();
      return started;
    } catch (IOException | RuntimeException | AssertionError e) {
      bed.close();
      throw e;
    }
  }

  private void deploy() throws IOException {
    // Pulling the images can starve the daemons.
    cluster.setMissedHeartbeats(RealCluster.LENIENT_MISSED_HEARTBEATS);
    skep(manager(), "node", "update", "--availability=pause", "node-3").orThrow();
    bank.deploy(DATABASES, DATABASE_KEYS, CLIENT_KEYS);
    // Docker Engine does not flush the layers of an image, so a power loss would damage them.
    for (Host host : List.of(cluster.host(2), cluster.host(3))) {
      DATABASES.forEach(database -> host.docker("pull", bank.image(database)).orThrow());
      host.exec("sync", "--file-system", host.disk().toString()).orThrow();
    }
    skep(manager(), "node", "update", "--availability=active", "node-3").orThrow();
    awaitRounds();
    cluster.setMissedHeartbeats(RealCluster.DEFAULT_MISSED_HEARTBEATS);
  }

  RealCluster cluster() {
    return cluster;
  }

  Bank bank() {
    return bank;
  }

  /** Returns the host that never fails. */
  Host manager() {
    return cluster.host(1);
  }

  Host primary() {
    return volume(Bank.POSTGRES).primary();
  }

  Host standby() {
    return cluster.otherThan(manager(), primary());
  }

  StandbyVolume volume(Database database) {
    return new StandbyVolume(cluster, manager(), database.fullName());
  }

  /** Waits for a new round of each database, and returns the time of the earliest. */
  Instant awaitRounds() {
    Instant now = Instant.now();
    return DATABASES.stream()
        .map(database -> volume(database).awaitRoundAfter(now))
        .min(Comparator.naturalOrder())
        .orElseThrow();
  }

  /**
   * Repeats {@link #awaitRounds} until the rounds of both database servers have used a redo log.
   */
  Instant awaitIncrementalRounds() {
    Instant deadline = Instant.now().plus(INTERVAL.multipliedBy(5));
    do {
      Instant round = awaitRounds();
      if (Stream.of(Bank.POSTGRES, Bank.MARIADB)
          .allMatch(it -> Files.exists(standbyDirectory(it).resolve(REDO_LOG)))) {
        return round;
      }
    } while (Instant.now().isBefore(deadline));
    throw new AssertionError("the rounds on %s use no redo log".formatted(standby()));
  }

  /**
   * Kills the standby's daemon early in a step. A power cut alone takes longer than the step, but
   * one that follows the kill still discards the step's unflushed data.
   */
  void killStandbyDaemon(RoundStep step, Database database)
      throws IOException, InterruptedException {
    ProcessHandle daemon = ProcessHandle.of(cluster.daemon(standby()).pid()).orElseThrow();
    Path root = standbyDirectory(database).resolve(step.directory);
    try (WatchService watcher = root.getFileSystem().newWatchService();
        Stream<Path> files = Files.walk(root)) {
      for (Path directory : files.filter(Files::isDirectory).toList()) {
        directory.register(watcher, StandardWatchEventKinds.ENTRY_MODIFY);
      }
      long deadline = System.nanoTime() + RealCluster.TIMEOUT.toNanos();
      // The first change only sets the size of a file.
      int changes = 0;
      WatchKey key;
      while ((key = watcher.poll(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) != null) {
        for (WatchEvent<?> event : key.pollEvents()) {
          if (event.context() instanceof Path name
              && step.writes(((Path) key.watchable()).resolve(name))
              && ++changes > 1) {
            daemon.destroyForcibly();
            System.out.printf("killed the standby of %s in %s, at %s%n", database, step, name);
            return;
          }
        }
        key.reset();
      }
    }
    throw new AssertionError("no round of %s has reached %s".formatted(database, step));
  }

  /** Returns the directory of a standby copy, whose disk is mounted only inside its host. */
  private Path standbyDirectory(Database database) {
    Host host = standby();
    return Path.of(
        "/proc/%d/root%s/docker/volumes".formatted(cluster.daemon(host).pid(), host.disk()),
        database.fullName());
  }

  long skippedRounds() {
    return DATABASES.stream().mapToLong(database -> volume(database).skippedRounds()).sum();
  }

  /** Boots a host that has lost its power, and starts its daemon without waiting for it. */
  void boot(Host host) {
    host.boot();
    RealCluster.launchDaemon(host);
  }

  /** Waits until all nodes are ready and accept tasks. */
  void awaitNodes() {
    cluster.await(
        "all nodes to accept tasks",
        () ->
            countNodes(manager(), "Ready") == 3
                && !skep(manager(), "node", "ls", "-o", "json").stdout().contains("flapping"));
  }

  /** Prints the final state, saves the hosts' logs, and removes the hosts. */
  @Override
  public void close() {
    try (cluster) {
      System.out.println(skep(manager(), "status").stdout());
      System.out.println(skep(manager(), "stack", "ps", "--no-trunc", "bank").stdout());
      for (Host host : cluster.bed().hosts()) {
        Path report = REPORTS.resolve(startSeconds + "-" + host);
        Command.of("mkdir", "-p", REPORTS.toString()).run();
        Command.of("cp", "-r", host.logs().toString(), report.toString()).run();
      }
    }
  }
}
