package dev.skep.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.skep.testbed.process.Wait;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.PemTrustOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;

/**
 * A client outside the cluster that opens ten connections per second to a floating IPv4 address. It
 * sends one GET request on each, never retries, and does not wait for earlier requests.
 *
 * <p>The client detects a move as every neighbor does, by a change of its ARP entry.
 */
final class AddressClient implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofMillis(100);
  private static final int TIMEOUT_MILLIS = 5_000;
  private static final int HTTPS_PORT = 443;

  /**
   * A request that is older at a move was already stuck, so the move does not explain its failure.
   */
  private static final Duration MAX_IN_FLIGHT = Duration.ofSeconds(1);

  /** A completed request, whose failure is empty if the response had status 200. */
  record Request(Instant start, Instant end, String failure) {
    boolean succeeded() {
      return failure.isEmpty();
    }

    Duration duration() {
      return Duration.between(start, end);
    }
  }

  /** A change of the ARP entry between two of its samples. */
  record Move(Instant earliest, Instant latest) {
    /** Returns whether a request was in flight at this move. */
    boolean interrupts(Request request) {
      return request.start().isAfter(earliest.minus(MAX_IN_FLIGHT))
          && request.start().isBefore(latest)
          && request.end().isAfter(earliest);
    }
  }

  private final String address;
  private final Callable<Integer> get;
  private final Queue<Request> requests = new ConcurrentLinkedQueue<>();
  private final Queue<Move> moves = new ConcurrentLinkedQueue<>();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private String hardwareAddress = "";
  private Instant sampledAt = Instant.now();

  private AddressClient(String address, Callable<Integer> get) {
    this.address = address;
    this.get = get;
    var _ = timer.scheduleAtFixedRate(this::tick, 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    try {
      awaitSuccessAfter(Instant.now());
    } catch (AssertionError e) {
      close();
      throw e;
    }
  }

  /** Starts HTTP requests to a published port, and waits for the first success. */
  static AddressClient ofPort(String address, int port) {
    return new AddressClient(
        address,
        () -> {
          try (Socket socket = connect(address, port)) {
            return get(socket);
          }
        });
  }

  /** Starts HTTPS requests to the root of a route, and waits for the first success. */
  static AddressClient ofRoute(String address, RouteFixture routes, String url) {
    String host = URI.create(url).getHost();
    SSLSocketFactory tls = socketFactory(routes);
    // A connection pool would queue new requests behind those that have timed out.
    return new AddressClient(
        address,
        () -> {
          try (Socket plain = connect(address, HTTPS_PORT);
              Socket socket = tls.createSocket(plain, host, HTTPS_PORT, true)) {
            return get(socket, host);
          }
        });
  }

  private static SSLSocketFactory socketFactory(RouteFixture routes) {
    PemTrustOptions roots = new PemTrustOptions().addCertValue(Buffer.buffer(routes.roots()));
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, roots.getTrustManagerFactory(routes.vertx()).getTrustManagers(), null);
      return context.getSocketFactory();
    } catch (Exception e) {
      throw new IllegalStateException("cannot load the root certificates", e);
    }
  }

  static Socket connect(String address, int port) throws IOException {
    Socket socket = new Socket(Proxy.NO_PROXY);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    socket.connect(new InetSocketAddress(address, port), TIMEOUT_MILLIS);
    return socket;
  }

  /** Sends the first request of a connection, and returns the status of the response. */
  static int get(Socket socket) throws IOException {
    return get(socket, socket.getInetAddress().getHostAddress());
  }

  private static int get(Socket socket, String host) throws IOException {
    String request = "GET / HTTP/1.0\r\nHost: " + host + "\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    String status =
        new BufferedReader(
                new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))
            .readLine();
    if (status == null) {
      throw new IOException("connection closed without a response");
    }
    return Integer.parseInt(status.split(" ", -1)[1]);
  }

  /** Returns the hardware address in this machine's ARP entry, or empty if it is unresolved. */
  static Optional<String> arpEntry(String address) {
    try {
      return Files.readAllLines(Path.of("/proc/net/arp")).stream()
          .map(line -> line.split(" +", -1))
          .filter(fields -> fields[0].equals(address) && !fields[2].equals("0x0"))
          .map(fields -> fields[3])
          .findFirst();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void tick() {
    Instant now = Instant.now();
    String current = arpEntry(address).orElse(hardwareAddress);
    if (!hardwareAddress.isEmpty() && !current.equals(hardwareAddress)) {
      moves.add(new Move(sampledAt, Instant.now()));
    }
    hardwareAddress = current;
    sampledAt = now;
    threads.execute(this::send);
  }

  private void send() {
    Instant start = Instant.now();
    String failure;
    try {
      int status = get.call();
      failure = status == 200 ? "" : "status " + status;
    } catch (Exception e) {
      failure = e.toString();
    }
    requests.add(new Request(start, Instant.now(), failure));
  }

  /**
   * Waits until a request that started after a time has succeeded, and returns how long that took.
   */
  Duration awaitSuccessAfter(Instant time) {
    var _ = Wait.until(RealCluster.TIMEOUT, () -> firstSuccessAfter(time).isPresent());
    return Duration.between(
        time,
        firstSuccessAfter(time)
            .orElseThrow(() ->
                new AssertionError(
                    "no request to %s succeeded: %s".formatted(address, requests().getLast()))));
  }

  private Optional<Instant> firstSuccessAfter(Instant time) {
    return requests.stream()
        .filter(it -> it.succeeded() && it.start().isAfter(time))
        .map(Request::end)
        .findFirst();
  }

  /** Returns the completed requests. */
  List<Request> requests() {
    return List.copyOf(requests);
  }

  /** Stops the client, and asserts that only requests that were in flight at a move have failed. */
  void assertNoFailures(String operation) {
    awaitSuccessAfter(Instant.now());
    close();
    List<Request> failed = requests.stream().filter(it -> !it.succeeded()).toList();
    List<Request> unexplained =
        failed.stream()
            .filter(it -> moves.stream().noneMatch(move -> move.interrupts(it)))
            .toList();
    System.out.printf(
        "%s: %d requests, %d moves, %d failures in flight, %d other failures, slowest success %d ms%n",
        operation,
        requests.size(),
        moves.size(),
        failed.size() - unexplained.size(),
        unexplained.size(),
        requests.stream()
            .filter(Request::succeeded)
            .mapToLong(it -> it.duration().toMillis())
            .max()
            .orElseThrow());
    assertThat(unexplained).as("failures of %s, with the moves %s", operation, moves).isEmpty();
  }

  /** Stops sending, and waits for the pending requests. This method is idempotent. */
  @Override
  public void close() {
    timer.close();
    threads.close();
  }
}
