package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Footprint;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Samples the resources that each daemon uses. */
final class Footprints implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(20);

  private static final String PROCESS =
      "cd /proc/$0; awk '/^(VmRSS|Threads):/ { print $2 }' status; ls fd | wc -l";

  /**
   * The engine's volumes are omitted, because the workload's data grows and moves. The layer store
   * exists only on a node that has received an image.
   */
  private static final String DISK =
      """
      cd "$0"
      du -skx --exclude=skep/images skep | cut -f1
      if [ -d skep/images ]; then du -skx skep/images | cut -f1; else echo 0; fi
      if [ -d skep/member/history ]; then du -sk --apparent-size skep/member/history | cut -f1; else echo -1; fi
      du -skx --exclude=docker/volumes docker | cut -f1
      """;

  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();

  /** Starts sampling. */
  Footprints(ChaosCluster cluster, Recorder recorder) {
    for (Host host : cluster.hosts()) {
      thread.scheduleWithFixedDelay(
          () ->
              recorder.add(
                  sample(host.name(), cluster.daemon(host).pid(), host.disk(), host::exec)),
          0,
          INTERVAL.toSeconds(),
          TimeUnit.SECONDS);
    }
  }

  /**
   * Measures a daemon.
   *
   * @param onHost runs a command where the disk is mounted
   */
  static Footprint sample(String node, long pid, Path disk, Function<String[], ExecResult> onHost) {
    Instant start = Instant.now();
    String output =
        Command.of("sh", "-ec", PROCESS, Long.toString(pid)).run().orThrow().stdout()
            + onHost.apply(new String[] {"sh", "-c", DISK, disk.toString()}).stdout();
    long[] values = output.lines().mapToLong(Long::parseLong).toArray();
    return new Footprint(
        start,
        node,
        values[0] / 1024,
        values[1],
        values[2],
        values[3] / 1024,
        values[4] / 1024,
        values[5],
        values[6] / 1024);
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
