package dev.skep.server.e2e.chaos;

import dev.skep.server.e2e.RouteClient;
import dev.skep.server.e2e.RouteClient.RouteReply;
import dev.skep.server.e2e.chaos.Event.Read;
import dev.skep.server.e2e.chaos.Event.Request;
import dev.skep.server.e2e.chaos.Event.Status;
import dev.skep.server.e2e.chaos.Event.Write;
import dev.skep.testbed.Host;
import io.vertx.core.Future;
import io.vertx.core.http.HttpVersion;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import tools.jackson.databind.JsonNode;

/** Sends requests to every route through every node, and samples the status on every manager. */
final class Clients implements AutoCloseable {
  private static final Duration LEDGER_INTERVAL = Duration.ofSeconds(2);
  private static final Duration PAGE_INTERVAL = Duration.ofSeconds(4);
  private static final Duration STATUS_INTERVAL = Duration.ofSeconds(3);
  private static final int MAX_DETAIL_LENGTH = 160;

  private final ChaosCluster cluster;
  private final Recorder recorder;
  private final String rootCertificate;
  private final AtomicInteger lastRow = new AtomicInteger();
  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(16);
  private final List<ScheduledFuture<?>> loops = new ArrayList<>();

  /** Starts the clients. */
  Clients(ChaosCluster cluster, Recorder recorder) {
    this.cluster = cluster;
    this.recorder = recorder;
    this.rootCertificate = cluster.skep("swarm", "ca").orThrow().stdout();
    for (Host host : cluster.managers()) {
      repeat(host, STATUS_INTERVAL, () -> sampleStatus(host));
    }
    for (Host host : cluster.hosts()) {
      repeat(host, LEDGER_INTERVAL, () -> append(host));
      repeat(host, PAGE_INTERVAL, () -> request(host, "web.internal", "/"));
      repeat(host, PAGE_INTERVAL, () -> request(host, "site.internal", "/"));
    }
  }

  /** Spreads the clients of the hosts over the interval. */
  private void repeat(Host host, Duration interval, Runnable client) {
    long delay = interval.toMillis() * cluster.hosts().indexOf(host) / cluster.hosts().size();
    loops.add(
        threads.scheduleWithFixedDelay(client, delay, interval.toMillis(), TimeUnit.MILLISECONDS));
  }

  private void sampleStatus(Host host) {
    Instant start = Instant.now();
    cluster
        .get(host, "/status")
        .ifPresent(status ->
            recorder.add(new Status(start, Instant.now(), host.name(), problems(status))));
  }

  /** A running job is not a problem. Ignoring it subjects more of the run to the checks. */
  private static List<Problem> problems(JsonNode status) {
    return status
        .path("problems")
        .valueStream()
        .filter(problem -> !problem.path("health").path("reason").asString().equals("JobRunning"))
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

  private void append(Host host) {
    Instant start = Instant.now();
    int row = lastRow.incrementAndGet();
    request(host, "ledger.internal", "/cgi-bin/append?" + row)
        .flatMap(Rows::parse)
        .ifPresent(rows -> {
          Instant end = Instant.now();
          recorder.add(new Write(start, end, row));
          recorder.add(new Read(start, end, rows));
        });
  }

  /** Sends a request on a new connection, and returns the body if it succeeds. */
  private Optional<String> request(Host host, String route, String path) {
    String target = route + " through " + host;
    Instant start = Instant.now();
    try (RouteClient client =
        new RouteClient(cluster.vertx(), host, HttpVersion.HTTP_1_1, rootCertificate)) {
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
    for (ScheduledFuture<?> loop : loops) {
      if (loop.state() == ScheduledFuture.State.FAILED) {
        throw new IllegalStateException("a client failed", loop.exceptionNow());
      }
    }
  }
}
