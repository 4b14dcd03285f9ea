package dev.skep.server.rest;

import dev.skep.agent.history.HistoryRecorder;
import dev.skep.agent.history.NodeReading;
import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.proxy.RouteCounts;
import dev.skep.agent.usage.ContainerCounters;
import dev.skep.agent.usage.HostCounters;
import dev.skep.agent.usage.NodeUsage;
import dev.skep.agent.usage.UsageSample;
import dev.skep.api.Id;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Records a metric history with daily peaks, a memory leak, an outage, and a period without
 * samples.
 */
public final class SyntheticHistory {
  /** The age at which the first service starts to fail, which it does for five hours. */
  public static final Duration OUTAGE_AGE = Duration.ofHours(52);

  private final Random random = new Random(1);
  private final List<String> services;
  private final String route;
  private long minutesLeft;
  private long cpuNanos;
  private long successes;
  private long errors;
  private long totalMillis;

  private SyntheticHistory(List<String> services, String route) {
    this.services = services;
    this.route = route;
  }

  /**
   * Writes the samples of a period that lasts until {@code end}. The first service has the route.
   */
  public static void write(
      Path directory, List<String> services, String route, Duration period, Instant end) {
    new SyntheticHistory(services, route).write(directory, period, end);
  }

  private void write(Path directory, Duration period, Instant end) {
    InstantSource clock = () -> end.minusSeconds(60 * minutesLeft);
    HistoryRecorder recorder =
        new HistoryRecorder(directory, clock, () -> -minutesLeft * 60_000_000_000L);
    recorder.open();
    for (minutesLeft = period.toMinutes(); minutesLeft >= 0; minutesLeft--) {
      boolean poweredOff = minutesLeft / 360 == 20;
      if (!poweredOff) {
        recorder.record(next(clock.instant()));
      }
    }
  }

  private NodeReading next(Instant now) {
    boolean failing =
        minutesLeft < OUTAGE_AGE.toMinutes() && minutesLeft > OUTAGE_AGE.toMinutes() - 300;
    double load =
        (1.2 - Math.cos(2 * Math.PI * now.getEpochSecond() / 86_400)) * random.nextDouble(0.5, 1.5);
    cpuNanos += (long) (load * 9e9);
    long earlier = successes + errors;
    successes += (long) (load * (failing ? 40 : 120));
    errors += (long) (load * (failing ? 80 : 0.4));
    totalMillis += (successes + errors - earlier) * (long) (failing ? 420 : 35 + 20 * load);
    long memory =
        (300L << 20)
            + Math.floorMod(OUTAGE_AGE.toMinutes() - minutesLeft, 3600) * 60_000L
            + (long) (load * 1e7);
    long disk = (3L << 30) - minutesLeft * 90_000;
    NodeUsage.TaskUsage usage =
        new NodeUsage.TaskUsage(
            new UsageSample(now, 0, memory, 0, 0),
            new ContainerCounters(cpuNanos, memory, null, 0, 0));
    Map<Id, NodeUsage.TaskUsage> tasks = new HashMap<>();
    Map<Id, String> names = new HashMap<>();
    for (String service : services) {
      Id task = new Id(1, service.hashCode());
      tasks.put(task, usage);
      names.put(task, service);
    }
    return new NodeReading(
        new NodeUsage(
            now, 0, new HostCounters(4, 4 * cpuNanos, memory + (2L << 30), 8L << 30), tasks),
        names,
        Map.of("", disk + (20L << 30), services.getFirst(), disk),
        List.of(
            new ProxyTraffic.RouteTraffic(
                route,
                services.getFirst(),
                new RouteCounts(successes, 0, 0, errors, 0, totalMillis, 0),
                Duration.ZERO)));
  }
}
