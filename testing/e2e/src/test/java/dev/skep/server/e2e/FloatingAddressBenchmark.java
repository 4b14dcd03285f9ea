package dev.skep.server.e2e;

import static dev.skep.server.e2e.RouteFixture.SHOP;
import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Engines;
import dev.skep.testbed.Host;
import dev.skep.testbed.HostProcess;
import dev.skep.testbed.Repository;
import dev.skep.testbed.measurement.MeasurementLog;
import dev.skep.testbed.process.Prerequisites;
import dev.skep.testbed.process.ProcessSpec;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Measures the failover of a floating address between two workers, and its stability under load. A
 * separate keepalived with its default settings holds a second address on the same worker, so each
 * power loss measures both addresses with the same proxies and tasks. It requires root.
 */
public final class FloatingAddressBenchmark {
  private static final String BASELINE = "keepalived";
  private static final int DEFAULT_PRIORITY = 100;

  /** keepalived's default advertisement interval. */
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Long enough for the nodes to stop sending requests to the task of the lost host. */
  private static final Duration OBSERVATION = Duration.ofSeconds(10);

  private static final int LOOPS_PER_CORE = 4;

  private static final String START_BASELINE =
      """
      cat >/run/keepalived.conf <<END
      vrrp_instance baseline {
        interface eth0
        virtual_router_id 51
        priority $0
        virtual_ipaddress {
          $1
        }
      }
      END
      exec keepalived --dont-fork --log-console --use-file /run/keepalived.conf
      """;

  private final RealCluster cluster;
  private final RouteFixture routes;
  private final AddressFixture address;
  private final String baseline;

  private FloatingAddressBenchmark(RealCluster cluster, RouteFixture routes) {
    this.cluster = cluster;
    this.routes = routes;
    this.address = new AddressFixture(cluster, "public", cluster.bed().spareAddress(1));
    this.baseline = cluster.bed().spareAddress(2);
  }

  /**
   * Runs the benchmark.
   *
   * @param arguments the parts, separated by commas; the rounds of the part "failover"; and the
   *     seconds of the part "saturation"
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    List<String> parts = List.of(arguments[0].split(",", -1));
    int rounds = Integer.parseInt(arguments[1]);
    Duration saturation = Duration.ofSeconds(Long.parseLong(arguments[2]));
    Prerequisites.ensureForFloatingAddresses();
    Benchmarks.onCluster(
        Engines.INSTALLED,
        1,
        0,
        cluster -> {
          try (RouteFixture routes =
              new RouteFixture(cluster, Repository.PACKAGES, Duration.ofDays(90))) {
            FloatingAddressBenchmark benchmark = new FloatingAddressBenchmark(cluster, routes);
            routes.apply("shop", AddressFixture.STACK, "--wait").orThrow();
            benchmark.address.apply("node.role == worker").orThrow();
            if (parts.contains("failover")) {
              benchmark.measureFailovers(rounds, true);
              benchmark.measureFailovers(rounds, false);
            }
            if (parts.contains("saturation")) {
              benchmark.saturate(saturation);
            }
          }
        });
  }

  private Host awaitHolder() {
    routes.awaitOnAllNodes(SHOP, _ -> true);
    routes.skep("wait", "service", "shop_web", "--timeout=5m").orThrow();
    return address.awaitStandbys(1);
  }

  private void measureFailovers(int rounds, boolean quorum) throws InterruptedException {
    String name = "failover %s a quorum".formatted(quorum ? "with" : "without");
    Host manager = cluster.host(1);
    List<Double> ours = new ArrayList<>();
    List<Double> theirs = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      Host holder = awaitHolder();
      if (!quorum) {
        cluster.daemon(manager).kill();
      }
      startBaseline(holder, DEFAULT_PRIORITY + 1);
      cluster.await("the baseline's address", () -> holder.hasAddress(baseline));
      HostProcess backup = startBaseline(cluster.otherThan(manager, holder), DEFAULT_PRIORITY);
      try (AddressClient skep = AddressClient.ofRoute(address.ip(), routes, SHOP);
          AddressClient keepalived = AddressClient.ofRoute(baseline, routes, SHOP)) {
        // The backup receives advertisements first. The rounds cover all phases of their interval.
        Thread.sleep(INTERVAL.multipliedBy(2L * rounds + round).dividedBy(rounds));
        assertThat(address.holders()).containsExactly(holder);
        // A power loss begins like this, but takes too long to provide an exact time.
        holder.cutLink();
        Instant loss = Instant.now();
        holder.killHard();
        Thread.sleep(OBSERVATION);
        ours.add(report(name + ", skep", skep, loss));
        theirs.add(report(name + ", keepalived", keepalived, loss));
      }
      backup.terminate();
      backup.waitFor(RealCluster.TIMEOUT);
      if (!quorum) {
        cluster.startDaemon(manager);
      }
      holder.boot();
      cluster.startDaemon(holder);
    }
    double ratio = Benchmarks.median(ours) / Benchmarks.median(theirs);
    System.out.printf(
        "%s, median of %d: skep %.2f s, keepalived %.2f s, ratio %.2f (budget: 0.8)%n",
        name, rounds, Benchmarks.median(ours), Benchmarks.median(theirs), ratio);
    MeasurementLog.cost("address: " + name + " / keepalived", ratio);
  }

  private HostProcess startBaseline(Host host, int priority) {
    return host.start(
        ProcessSpec.of(
            BASELINE, "sh", "-ec", START_BASELINE, Integer.toString(priority), baseline));
  }

  /**
   * Stops a client, prints its results, and returns the seconds until a new request had succeeded.
   */
  private static double report(String name, AddressClient client, Instant loss) {
    Duration outage = client.awaitSuccessAfter(loss);
    client.close();
    List<AddressClient.Request> later =
        client.requests().stream().filter(it -> it.start().isAfter(loss.plus(outage))).toList();
    double seconds = outage.toMillis() / 1000.0;
    System.out.printf(
        "%s: %.2f s; of %d later requests, %d failed and %d took a second or more%n",
        name,
        seconds,
        later.size(),
        later.stream().filter(it -> !it.succeeded()).count(),
        later.stream().filter(it -> it.duration().toSeconds() >= 1).count());
    later.stream()
        .filter(it -> !it.succeeded())
        .max(Comparator.comparing(AddressClient.Request::start))
        .ifPresent(last ->
            System.out.printf(
                "  the last failed request started %d ms after the power loss: %s%n",
                Duration.between(loss, last.start()).toMillis(), last.failure()));
    return seconds;
  }

  /**
   * Runs busy loops on the holder, with the default heartbeat limit. Fails if the address moves.
   */
  private void saturate(Duration duration) throws IOException, InterruptedException {
    Host holder = awaitHolder();
    cluster.setMissedHeartbeats(RealCluster.DEFAULT_MISSED_HEARTBEATS);
    int loops = LOOPS_PER_CORE * Runtime.getRuntime().availableProcessors();
    try (AddressMonitor monitor = new AddressMonitor(cluster.bed(), address.ip());
        AddressClient client = AddressClient.ofRoute(address.ip(), routes, SHOP)) {
      List<HostProcess> load =
          IntStream.range(0, loops)
              .mapToObj(
                  i -> holder.start(ProcessSpec.of("load-" + i, "sh", "-c", "while :; do :; done")))
              .toList();
      Thread.sleep(duration);
      load.forEach(HostProcess::kill);
      System.out.printf(
          "%d busy loops for %d s: %d changes of the address, %d of %d requests failed%n",
          loops,
          duration.toSeconds(),
          monitor.changes().size(),
          client.requests().stream().filter(it -> !it.succeeded()).count(),
          client.requests().size());
      assertThat(monitor.changes()).isEmpty();
    }
  }
}
