package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.chaos.Event.Footprint;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.Command;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Samples the resources that each daemon uses. */
final class Footprints implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(20);

  private static final String PROCESS =
      "cd /proc/$0; awk '/^(VmRSS|Threads):/ { print $2 }' status; ls fd | wc -l";

  /** Volumes and pushed images are omitted, because the workload's data grows and moves. */
  private static final String DISK =
      "cd \"$0\"; du -skx --exclude=skep/images skep | cut -f1; du -skx --exclude=docker/volumes docker | cut -f1";

  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();

  /** Starts sampling. */
  Footprints(ChaosCluster cluster, Recorder recorder) {
    for (Host host : cluster.hosts()) {
      thread.scheduleWithFixedDelay(
          () -> recorder.add(sample(host, cluster.daemon(host).pid())),
          0,
          INTERVAL.toSeconds(),
          TimeUnit.SECONDS);
    }
  }

  private static Footprint sample(Host host, long pid) {
    Instant start = Instant.now();
    String output =
        Command.of("sh", "-ec", PROCESS, Long.toString(pid)).run().orThrow().stdout()
            + host.exec("sh", "-c", DISK, host.disk().toString()).stdout();
    long[] values = output.lines().mapToLong(Long::parseLong).toArray();
    return new Footprint(
        start,
        host.name(),
        values[0] / 1024,
        values[1],
        values[2],
        values[3] / 1024,
        values[4] / 1024);
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
