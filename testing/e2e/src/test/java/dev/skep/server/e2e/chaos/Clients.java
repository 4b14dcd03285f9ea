package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.RouteClient;
import dev.skep.server.e2e.RouteClient.RouteReply;
import dev.skep.server.e2e.chaos.Event.AddressHolders;
import dev.skep.server.e2e.chaos.Event.ExpiringStacks;
import dev.skep.server.e2e.chaos.Event.Page;
import dev.skep.server.e2e.chaos.Event.PortProbe;
import dev.skep.server.e2e.chaos.Event.Read;
import dev.skep.server.e2e.chaos.Event.Request;
import dev.skep.server.e2e.chaos.Event.StandbyReport;
import dev.skep.server.e2e.chaos.Event.Status;
import dev.skep.server.e2e.chaos.Event.Write;
import dev.skep.testbed.Host;
import dev.skep.testbed.process.ExecResult;
import io.vertx.core.Future;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import tools.jackson.databind.JsonNode;

/**
 * Sends requests to every route and to the loopback port through every node, and samples the
 * status, the expiring stacks, and the standby on every manager.
 */
final class Clients implements AutoCloseable {
  private static final Duration LEDGER_INTERVAL = Duration.ofSeconds(2);
  private static final Duration POST_INTERVAL = Duration.ofSeconds(3);
  private static final Duration PAGE_INTERVAL = Duration.ofSeconds(4);
  private static final Duration STATUS_INTERVAL = Duration.ofSeconds(3);
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(500);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration LOOPBACK_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_DETAIL_LENGTH = 160;

  /** The exit code of curl after a timeout. */
  private static final int CURL_TIMED_OUT = 28;

  /** Enough for all clients, so that one that waits for a timeout delays no other. */
  private static final int THREADS = 11 * ChaosCluster.HOSTS;

  private final ChaosCluster cluster;
  private final Recorder recorder;
  private final String rootCertificate;
  private final Set<String> leftBehind = ConcurrentHashMap.newKeySet();
  private final AtomicInteger lastRow = new AtomicInteger();
  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(THREADS);
  private final List<ScheduledFuture<?>> loops = new ArrayList<>();
  private final List<RouteClient> postClients = new ArrayList<>();

  /** Starts the clients. */
  Clients(ChaosCluster cluster, Recorder recorder, Orders orders) {
    this.cluster = cluster;
    this.recorder = recorder;
    this.rootCertificate = cluster.skep("swarm", "ca").orThrow().stdout();
    for (Host host : cluster.managers()) {
      repeat(host, STATUS_INTERVAL, () -> sampleStatus(host));
      repeat(host, STATUS_INTERVAL, () -> sampleExpiringStacks(host));
      repeat(host, STATUS_INTERVAL, () -> sampleStandby(host));
    }
    for (Host host : cluster.hosts()) {
      startRouteClients(host, new Entry(host.name(), host.address()), orders);
      repeat(host, PAGE_INTERVAL, () -> requestLoopbackPort(host));
      repeat(host, PAGE_INTERVAL, () -> probeFromPeer(host));
      repeat(host, PROBE_INTERVAL, () -> probeFromOutside(host));
    }
  }

  /** Also sends requests through the floating address, and samples its holders. */
  void useFloatingAddress(Orders orders) {
    Host first = cluster.hosts().getFirst();
    startRouteClients(first, new Entry("floating-address", cluster.floatingAddress()), orders);
    repeat(first, STATUS_INTERVAL, this::sampleAddressHolders);
  }

  /** An IP address at which requests enter the cluster, and its name in the history. */
  private record Entry(String name, String address) {}

  /** Starts the clients of an entry, at the same offsets as the other clients of a host. */
  private void startRouteClients(Host host, Entry entry, Orders orders) {
    repeat(host, LEDGER_INTERVAL, () -> append(entry));
    repeat(host, PAGE_INTERVAL, () -> readPage(entry, Workload.WEB_ROUTE));
    repeat(host, PAGE_INTERVAL, () -> readPage(entry, Workload.SITE_ROUTE));
    for (HttpVersion version : List.of(HttpVersion.HTTP_1_1, HttpVersion.HTTP_2)) {
      RouteClient client =
          new RouteClient(cluster.vertx(), entry.address(), version, rootCertificate);
      postClients.add(client);
      repeat(host, POST_INTERVAL, () -> orders.post(client, entry.name() + "/" + version));
    }
  }

  /** Spreads the clients of the hosts over the interval. */
  private void repeat(Host host, Duration interval, Runnable client) {
    long delay = interval.toMillis() * cluster.hosts().indexOf(host) / cluster.hosts().size();
    loops.add(
        threads.scheduleWithFixedDelay(client, delay, interval.toMillis(), TimeUnit.MILLISECONDS));
  }

  private void sampleAddressHolders() {
    Instant start = Instant.now();
    List<Host> holders = cluster.bed().holders(cluster.floatingAddress());
    recorder.add(
        new AddressHolders(start, Instant.now(), holders.stream().map(Host::name).toList()));
  }

  private void sampleStatus(Host host) {
    Instant start = Instant.now();
    cluster
        .get(host, "/status")
        .ifPresent(status -> {
          recorder.add(new Status(start, Instant.now(), host.name(), problems(status)));
          Mounts.leftBehind(start, status)
              .filter(it -> leftBehind.add(it.volume() + " on " + it.node()))
              .forEach(recorder::add);
        });
  }

  private void sampleExpiringStacks(Host host) {
    Instant start = Instant.now();
    cluster
        .expiringStacks(host)
        .ifPresent(stacks -> recorder.add(new ExpiringStacks(start, Instant.now(), stacks)));
  }

  private void sampleStandby(Host host) {
    Instant start = Instant.now();
    cluster
        .get(host, "/volumes/" + Journal.VOLUME + "?fresh=true")
        .ifPresent(volume -> {
          JsonNode time = volume.path("standby").path("capturedAt");
          recorder.add(
              new StandbyReport(
                  start,
                  volume.path("node").asString(""),
                  time.isString() ? Instant.parse(time.asString()) : Instant.MIN));
        });
  }

  /**
   * A running job and the test of a snapshot are not problems. Ignoring them subjects more of the
   * run to the checks, and lets the quiet period include the tests.
   */
  private static boolean isRoutine(JsonNode health) {
    return health.path("reason").asString().equals("JobRunning")
        || health.path("message").asString("").startsWith("restoring volume " + Backups.SCRATCH);
  }

  private static List<Problem> problems(JsonNode status) {
    return status
        .path("problems")
        .valueStream()
        .filter(problem -> !isRoutine(problem.path("health")))
        .map(problem ->
            new Problem(
                "%s %s: %s (%s)"
                    .formatted(
                        problem.path("kind").asString(),
                        problem.path("name").asString(""),
                        problem.path("health").path("state").asString(),
                        problem.path("health").path("reason").asString()),
                problem.path("health").path("message").asString("")))
        .filter(_ -> !status.path("state").asString().equals("Healthy"))
        .toList();
  }

  private void append(Entry entry) {
    Instant start = Instant.now();
    int row = lastRow.incrementAndGet();
    request(entry, Workload.LEDGER_ROUTE, "/cgi-bin/append?" + row)
        .flatMap(Rows::parse)
        .ifPresent(rows -> {
          Instant end = Instant.now();
          recorder.add(new Write(start, end, row));
          recorder.add(new Read(start, end, rows));
        });
  }

  private void readPage(Entry entry, String route) {
    Instant start = Instant.now();
    request(entry, route, "/cgi-bin/page")
        .ifPresent(body ->
            recorder.add(new Page(start, Instant.now(), route, entry.name(), body.strip())));
  }

  private void requestLoopbackPort(Host host) {
    Instant start = Instant.now();
    ExecResult result = fetch(host, "127.0.0.1", LOOPBACK_TIMEOUT);
    Request.Outcome outcome =
        switch (result.exitCode()) {
          case 0 -> Request.Outcome.SUCCEEDED;
          case CURL_TIMED_OUT -> Request.Outcome.TIMED_OUT;
          default -> Request.Outcome.FAILED;
        };
    recorder.add(
        new Request(
            start,
            Instant.now(),
            "the loopback port of " + host,
            outcome,
            result.stderr().strip()));
  }

  /** Probes from the next node, because a packet filter can treat the cluster's nodes specially. */
  private void probeFromPeer(Host host) {
    Host peer = cluster.hosts().get((cluster.hosts().indexOf(host) + 1) % ChaosCluster.HOSTS);
    Instant start = Instant.now();
    boolean answered = fetch(peer, host.address(), PROBE_TIMEOUT).succeeded();
    recorder.add(new PortProbe(start, peer.name(), host.name(), answered));
  }

  /** Probes from the test's own network namespace, which no partition separates from a node. */
  private void probeFromOutside(Host host) {
    Instant start = Instant.now();
    boolean answered = true;
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(
          new InetSocketAddress(host.address(), Workload.LOOPBACK_PORT),
          (int) PROBE_TIMEOUT.toMillis());
    } catch (IOException _) {
      answered = false;
    }
    recorder.add(new PortProbe(start, "outside the cluster", host.name(), answered));
  }

  private static ExecResult fetch(Host source, String address, Duration timeout) {
    String url = "http://%s:%d/".formatted(address, Workload.LOOPBACK_PORT);
    String seconds = String.valueOf(timeout.toSeconds());
    return ChaosCluster.exec(source, "curl", "-fsS", "--noproxy", "*", "--max-time", seconds, url);
  }

  /** Sends a request on a new connection, and returns the body if it succeeds. */
  private Optional<String> request(Entry entry, String route, String path) {
    String target = route + " through " + entry.name();
    Instant start = Instant.now();
    try (RouteClient client =
        new RouteClient(cluster.vertx(), entry.address(), HttpVersion.HTTP_1_1, rootCertificate)) {
      Future<RouteReply> reply = client.send("https://" + route + path, Map.of());
      reply.otherwiseEmpty().await();
      if (reply.succeeded() && reply.result().status() == 200) {
        recorder.add(new Request(start, Instant.now(), target, Request.Outcome.SUCCEEDED, ""));
        return Optional.of(reply.result().body());
      }
      String detail =
          reply.failed()
              ? reply.cause().toString()
              : reply.result().status() + " " + reply.result().body();
      boolean timedOut = reply.cause() instanceof TimeoutException || detail.contains("timed out");
      recorder.add(
          new Request(
              start,
              Instant.now(),
              target,
              timedOut ? Request.Outcome.TIMED_OUT : Request.Outcome.FAILED,
              ("%." + MAX_DETAIL_LENGTH + "s")
                  .formatted(detail.replaceAll("(<[^>]*>|\\s)+", " ").strip())));
      return Optional.empty();
    }
  }

  /**
   * Stops the clients.
   *
   * @throws IllegalStateException if a client stopped early, which leaves gaps in the history
   */
  @Override
  public void close() {
    threads.close();
    postClients.forEach(RouteClient::close);
    for (ScheduledFuture<?> loop : loops) {
      if (loop.state() == ScheduledFuture.State.FAILED) {
        throw new IllegalStateException("a client failed", loop.exceptionNow());
      }
    }
  }
}
