package dev.skep.agent.history;

import dev.skep.agent.proxy.ProxyTraffic;
import dev.skep.agent.proxy.RouteCounts;
import dev.skep.agent.usage.HostCounters;
import dev.skep.agent.usage.NodeUsage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Adds up the intervals between readings until they are stored as one frame. Not thread-safe. */
final class FrameBuilder {
  private static final double NANOS_PER_SECOND = 1e9;

  /** The integral of each value over time. */
  private final Map<SeriesKey, double[]> sums = new HashMap<>();

  private double seconds;

  /** Adds the interval between two readings, whose length is in seconds. */
  void add(NodeReading before, NodeReading after, double elapsed) {
    seconds += elapsed;
    HostCounters host = after.usage().host();
    add(
        SeriesKey.usage(""),
        (host.cpuNanos() - before.usage().host().cpuNanos()) / NANOS_PER_SECOND,
        host.memoryBytes() * elapsed,
        diskBytes(after, "") * elapsed);
    addServices(before, after, elapsed);
    addRoutes(before.routes(), after.routes());
  }

  /** A counter that was reset adds nothing. */
  private void add(SeriesKey key, double... amounts) {
    if (sums.size() < SampleFrame.MAX_SERIES || sums.containsKey(key)) {
      double[] values = sums.computeIfAbsent(key, _ -> new double[SeriesKey.VALUES]);
      for (int i = 0; i < amounts.length; i++) {
        values[i] += Math.max(0, amounts[i]);
      }
    }
  }

  private void addServices(NodeReading before, NodeReading after, double elapsed) {
    Set<String> seen = new HashSet<>();
    after
        .usage()
        .tasks()
        .forEach((task, usage) -> {
          @Nullable String service = after.services().get(task);
          if (service != null) {
            NodeUsage.@Nullable TaskUsage previous = before.usage().tasks().get(task);
            long total = usage.counters().cpuNanos();
            // A task without a previous reading may have started long ago, or just now.
            double cpuSeconds =
                previous == null
                    ? Math.min(total / NANOS_PER_SECOND, usage.sample().cpu() * elapsed)
                    : (total - previous.counters().cpuNanos()) / NANOS_PER_SECOND;
            add(
                SeriesKey.usage(service),
                cpuSeconds,
                usage.counters().memoryBytes() * elapsed,
                seen.add(service) ? diskBytes(after, service) * elapsed : 0);
          }
        });
  }

  private static double diskBytes(NodeReading reading, String service) {
    @Nullable Long bytes = reading.diskBytes().get(service);
    return bytes == null ? Double.NaN : bytes.doubleValue();
  }

  private void addRoutes(
      List<ProxyTraffic.RouteTraffic> before, List<ProxyTraffic.RouteTraffic> after) {
    Map<String, RouteCounts> previous = new HashMap<>();
    before.forEach(route -> previous.put(route.route(), route.counts()));
    for (ProxyTraffic.RouteTraffic route : after) {
      // A route's first counts can include requests from long before this agent started.
      RouteCounts baseline = previous.getOrDefault(route.route(), route.counts());
      double requests = (double) (responses(route.counts()) - responses(baseline));
      long millis = route.counts().totalMillis() - baseline.totalMillis();
      double[] amounts = {
        requests, (double) (route.counts().status5xx() - baseline.status5xx()), (double) millis
      };
      add(SeriesKey.traffic(""), amounts);
      if (requests > 0 || millis > 0) {
        add(SeriesKey.traffic(route.service()), amounts);
        add(SeriesKey.route(route.route()), amounts);
      }
    }
  }

  private static long responses(RouteCounts counts) {
    return counts.status2xx() + counts.status3xx() + counts.status4xx() + counts.status5xx();
  }

  int series() {
    return sums.size();
  }

  /** Returns the total length of the intervals, rounded to seconds. */
  int seconds() {
    return (int) Math.round(seconds);
  }

  /** Returns the average values by series ID. */
  SortedMap<Long, float[]> averages() {
    SortedMap<Long, float[]> averages = new TreeMap<>();
    sums.forEach((key, values) ->
        averages.put(
            key.id(),
            new float[] {
              (float) (values[0] / seconds),
              (float) (values[1] / seconds),
              (float) (values[2] / seconds)
            }));
    return averages;
  }
}
