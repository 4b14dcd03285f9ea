package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.Host;
import dev.skep.testbed.process.Wait;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.NetSocket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Continuous traffic through every node, which records each failure. Each node receives keep-alive
 * HTTP/1.1 requests, HTTP/2 requests, slow requests, new connections, and WebSocket messages.
 */
final class RouteLoad implements AutoCloseable {
  /** The delay between the requests of one client, which leaves CPU time for the cluster. */
  private static final Duration DELAY = Duration.ofMillis(50);

  private static final Duration NEW_CONNECTION_DELAY = Duration.ofMillis(250);

  // WebSocket frames (RFC 6455) in hexadecimal. A backend sends GOING_AWAY when it stops.
  private static final String MESSAGE = "81810000000078";
  private static final String ECHO = "810178";
  private static final String GOING_AWAY = "880203e9";

  private static final int ECHO_TIMEOUT_SECONDS = 20;

  private final RouteFixture routes;
  private final List<RouteClient> clients = new ArrayList<>();
  private final List<AtomicLong> counters = new ArrayList<>();
  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final AtomicInteger activeLoops = new AtomicInteger();
  private volatile boolean stopping;

  /**
   * Starts the traffic and waits until every client has had a response.
   *
   * @param url the route for all kinds of traffic, whose tasks may be replaced
   * @param stableUrl a route whose WebSockets must stay open, or empty to open no WebSockets
   */
  RouteLoad(RouteFixture routes, String url, String stableUrl) {
    this.routes = routes;
    for (Host node : routes.nodes()) {
      for (HttpVersion version : List.of(HttpVersion.HTTP_1_1, HttpVersion.HTTP_2)) {
        RouteClient client = newClient(node, version);
        String name = node + " " + version;
        repeat(name, DELAY, () -> request(client, url, Map.of()));
        repeat(name + " slow", DELAY, () -> request(client, url + "/slow", Map.of()));
      }
      RouteClient client = newClient(node, HttpVersion.HTTP_1_1);
      repeat(
          node + " new connection",
          NEW_CONNECTION_DELAY,
          () -> request(client, url, Map.of("Connection", "close")));
      if (!stableUrl.isEmpty()) {
        repeat(node + " WebSocket", DELAY, new EchoSession(client, url, true)::exchange);
        repeat(
            node + " stable WebSocket", DELAY, new EchoSession(client, stableUrl, false)::exchange);
      }
    }
    awaitProgress();
  }

  private RouteClient newClient(Host node, HttpVersion version) {
    clients.add(routes.newClient(node, version));
    return clients.getLast();
  }

  private static Future<?> request(RouteClient client, String url, Map<String, String> headers) {
    return client
        .send(url, headers)
        .compose(reply ->
            reply.status() == 200
                ? Future.succeededFuture()
                : Future.failedFuture("status " + reply.status()));
  }

  private void repeat(String name, Duration delay, Supplier<Future<?>> action) {
    counters.add(new AtomicLong());
    activeLoops.incrementAndGet();
    schedule(name, delay, action, counters.getLast());
  }

  private void schedule(String name, Duration delay, Supplier<Future<?>> action, AtomicLong count) {
    if (stopping) {
      activeLoops.decrementAndGet();
      return;
    }
    routes
        .vertx()
        .timer(delay.toMillis())
        .compose(_ -> action.get())
        .onComplete(result -> {
          if (result.failed()) {
            failures.add("%s %s: %s".formatted(Instant.now(), name, result.cause()));
          }
          count.incrementAndGet();
          schedule(name, delay, action, count);
        });
  }

  /** Waits until every client has completed a new request, and asserts that none has failed. */
  void assertNoFailures(String operation) {
    awaitProgress();
    long total = counters.stream().mapToLong(AtomicLong::get).sum();
    System.out.printf("%d of %d requests failed until %s%n", failures.size(), total, operation);
    assertThat(failures).as("failures among %d requests during %s", total, operation).isEmpty();
  }

  private void awaitProgress() {
    // The first request to complete may have started earlier.
    List<Long> targets = counters.stream().map(counter -> counter.get() + 2).toList();
    for (int i = 0; i < targets.size(); i++) {
      AtomicLong counter = counters.get(i);
      long target = targets.get(i);
      assertThat(Wait.until(RealCluster.TIMEOUT, () -> counter.get() >= target)).isTrue();
    }
  }

  @Override
  public void close() {
    stopping = true;
    assertThat(Wait.until(RealCluster.TIMEOUT, () -> activeLoops.get() == 0)).isTrue();
    clients.forEach(RouteClient::close);
  }

  /** A WebSocket that sends one message at a time, and reconnects after it has been closed. */
  private static final class EchoSession {
    private final RouteClient client;
    private final String url;
    private final boolean backendMayStop;
    private volatile Future<NetSocket> socket;
    private volatile Promise<String> closed = Promise.promise();
    private volatile Promise<String> echo = Promise.promise();

    EchoSession(RouteClient client, String url, boolean backendMayStop) {
      this.client = client;
      this.url = url;
      this.backendMayStop = backendMayStop;
      this.socket = open();
    }

    private Future<NetSocket> open() {
      Promise<String> result = Promise.promise();
      closed = result;
      return client
          .openWebSocket(url)
          .onFailure(result::tryFail)
          .map(opened ->
              opened
                  .handler(data -> {
                    String frames = HexFormat.of().formatHex(data.getBytes());
                    if (frames.equals(ECHO)) {
                      echo.tryComplete(frames);
                    } else if (backendMayStop && frames.contains(GOING_AWAY)) {
                      result.tryComplete(frames);
                    } else {
                      result.tryFail("received " + frames);
                    }
                  })
                  .closeHandler(_ -> result.tryFail("closed without a close frame")));
    }

    Future<?> exchange() {
      Future<String> end = closed.future();
      if (end.isComplete()) {
        socket.onSuccess(NetSocket::close);
        socket = open();
        return end;
      }
      Promise<String> response = Promise.promise();
      echo = response;
      // The next exchange reports why the connection was closed.
      end.onComplete(_ -> response.tryComplete(""));
      socket.onSuccess(opened -> opened.write(Buffer.buffer(HexFormat.of().parseHex(MESSAGE))));
      return response.future().timeout(ECHO_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
  }
}
