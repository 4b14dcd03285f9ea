package dev.skep.net.overlay;

import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.api.wire.agent.NodeNetworks.Backend;
import dev.skep.api.wire.agent.NodeNetworks.Endpoint;
import dev.skep.api.wire.agent.NodeNetworks.IngressPort;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.testbed.measurement.MeasurementLog;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Measures the overhead of the load balancer. A client on one host connects to a task on another
 * host in three ways: by the task's IP, by the service's virtual IP and by the published port. The
 * three measurements alternate so that background load affects them equally. Requires root.
 */
final class BalancingBenchmark {
  private static final int VNI = 4097;
  private static final int PUBLISHED = 8080;

  /** Port on which tasks read and discard all data. */
  private static final int SINK_PORT = 81;

  private static final int CLIENTS = 8;
  private static final int TIMEOUT_MILLIS = 3_000;
  private static final int CHUNK_BYTES = 1 << 17;
  private static final Ipv4 GATEWAY = Overlays.RANGE.first().plus(1);
  private static final Ipv4 VIRTUAL = Overlays.RANGE.first().plus(2);
  private static final Ipv4 TASK = Overlays.RANGE.first().plus(11);
  private static final Ipv4 OTHER_TASK = Overlays.RANGE.first().plus(12);
  private static final Ipv4 CLIENT = Overlays.RANGE.first().plus(20);

  private final NetworkNamespace client;
  private final NetworkNamespace outside;

  private BalancingBenchmark(NetworkNamespace client, NetworkNamespace outside) {
    this.client = client;
    this.outside = outside;
  }

  /**
   * Runs the benchmark. The arguments are the number of rounds and the duration of the sustained
   * connection test in seconds.
   */
  public static void main(String[] arguments) throws Exception {
    int rounds = Integer.parseInt(arguments[0]);
    int seconds = Integer.parseInt(arguments[1]);
    Path directory = Files.createTempDirectory("skep-bench");
    try (Lan lan = new Lan(directory)) {
      Lan.Host near = lan.host("near", "172.31.0.1");
      Lan.Host far = lan.host("far", "172.31.0.2");
      Lan.Host external = lan.host("external", "172.31.0.9");
      for (Lan.Host host : List.of(near, far)) {
        host.createBridge(VNI, GATEWAY, 1450);
      }
      for (Ipv4 task : List.of(TASK, OTHER_TASK)) {
        sink(far.start("task-" + (task.bits() & 0xff), VNI, task).namespace());
      }
      NetworkNamespace client = near.start("client", VNI, CLIENT).namespace();
      reconcile(near, 3, Stream.of(TASK, OTHER_TASK, balancer(4)), far);
      reconcile(far, 4, Stream.of(CLIENT, balancer(3)), near);
      new BalancingBenchmark(client, external.namespace).measure(rounds, seconds);
    } finally {
      try (Stream<Path> files = Files.walk(directory)) {
        files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
      }
    }
  }

  private static Ipv4 balancer(int number) {
    return Overlays.RANGE.first().plus(number);
  }

  private static void reconcile(
      Lan.Host host, int balancer, Stream<Ipv4> remoteAddresses, Lan.Host other) throws Exception {
    List<Endpoint> endpoints =
        remoteAddresses.map(address -> new Endpoint(address, other.address.toString())).toList();
    List<IngressPort> ports =
        List.of(
            new IngressPort(Protocol.TCP, PUBLISHED, Lan.PORT),
            new IngressPort(Protocol.TCP, PUBLISHED + 1, SINK_PORT));
    List<Backend> tasks = List.of(Overlays.serving(TASK), Overlays.serving(OTHER_TASK));
    var drift =
        host.dataPlane
            .reconcile(
                Overlays.networks(
                    Overlays.overlay(
                        VNI,
                        balancer(balancer),
                        endpoints,
                        List.of(Overlays.service(VIRTUAL, ports, tasks)))))
            .toCompletableFuture()
            .get(60, TimeUnit.SECONDS);
    System.out.printf("%-45s %s%n", host.name + " is in sync", drift);
  }

  private static void sink(NetworkNamespace task) throws IOException {
    ServerSocket server = task.call(() -> new ServerSocket(SINK_PORT));
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          while (true) {
            try {
              Socket accepted = server.accept();
              Thread.ofPlatform().daemon().start(() -> discardInput(accepted));
            } catch (IOException e) {
              return;
            }
          }
        });
  }

  private static void discardInput(Socket socket) {
    try (socket) {
      byte[] buffer = new byte[CHUNK_BYTES];
      while (socket.getInputStream().read(buffer) >= 0) {
        // Discard the data. Only the throughput matters.
      }
    } catch (IOException e) {
      // The client disconnected.
    }
  }

  private void measure(int rounds, int seconds) throws Exception {
    Target task = new Target("task IP", client, TASK, Lan.PORT, SINK_PORT);
    Target virtual = new Target("virtual IP", client, VIRTUAL, Lan.PORT, SINK_PORT);
    Target published =
        new Target(
            "published port (external client)",
            outside,
            Ipv4.parse("172.31.0.1"),
            PUBLISHED,
            PUBLISHED + 1);
    List<Target> targets = List.of(task, virtual, published);
    for (int round = 0; round <= rounds; round++) {
      for (Target target : targets) {
        target.measureRound(round > 0); // The first round is a warm-up.
      }
    }
    for (Target target : targets) {
      System.out.printf(
          "%-45s %8d connections/s (%.2f) %8d MB/s (%.2f)%n",
          target.name,
          target.connections / rounds,
          (double) target.connections / task.connections,
          target.bytes / rounds / 1_000_000,
          (double) target.bytes / task.bytes);
    }
    for (Target target : List.of(virtual, published)) {
      MeasurementLog.cost(
          "load balancing: time per connection, " + target.name + " / " + task.name,
          (double) task.connections / target.connections);
      MeasurementLog.recordTime(
          "load balancing: time per gigabyte, " + target.name, rounds * 1e18 / target.bytes);
    }
    int before = Lan.synRetransmits(client);
    long completed = virtual.connections(seconds * 1_000);
    System.out.printf(
        "%-45s %8d connections, %d failed, %d SYN retransmits%n",
        seconds + " s of sustained load",
        completed,
        virtual.failures.get(),
        Lan.synRetransmits(client) - before);
  }

  /** A client and destination pair, with its accumulated measurements. */
  private static final class Target {
    private final String name;
    private final NetworkNamespace from;
    private final Ipv4 address;
    private final int port;
    private final int sink;
    private final AtomicLong failures = new AtomicLong();
    private long connections;
    private long bytes;

    Target(String name, NetworkNamespace from, Ipv4 address, int port, int sink) {
      this.name = name;
      this.from = from;
      this.address = address;
      this.port = port;
      this.sink = sink;
    }

    /** Measures the connection rate and the throughput for one second each. */
    void measureRound(boolean recordResult) throws InterruptedException {
      long completed = connections(1_000);
      long sent = bytes(1_000);
      if (recordResult) {
        connections += completed;
        bytes += sent;
      }
    }

    private interface Work {
      long run(long deadline) throws IOException;
    }

    private long runConcurrently(int clients, int millis, Work work) throws InterruptedException {
      AtomicLong sum = new AtomicLong();
      long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
      List<Thread> threads = new ArrayList<>();
      IntStream.range(0, clients)
          .forEach(client ->
              threads.add(
                  Thread.ofPlatform()
                      .start(() ->
                          from.run(() -> {
                            try {
                              sum.addAndGet(work.run(deadline));
                            } catch (IOException e) {
                              throw new UncheckedIOException(e);
                            }
                          }))));
      for (Thread thread : threads) {
        thread.join();
      }
      return sum.get();
    }

    private Socket connect(int target) throws IOException {
      Socket socket = new Socket();
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.connect(
          new InetSocketAddress(InetAddress.ofLiteral(address.toString()), target), TIMEOUT_MILLIS);
      return socket;
    }

    /**
     * Returns how many short-lived connections the clients complete in the given time. Each client
     * opens one connection at a time.
     */
    long connections(int millis) throws InterruptedException {
      return runConcurrently(
          CLIENTS,
          millis,
          deadline -> {
            long completed = 0;
            while (System.nanoTime() < deadline) {
              try (Socket socket = connect(port)) {
                completed += socket.getInputStream().read() >= 0 ? 1 : 0;
              } catch (IOException e) {
                failures.incrementAndGet();
              }
            }
            return completed;
          });
    }

    long bytes(int millis) throws InterruptedException {
      return runConcurrently(
          1,
          millis,
          deadline -> {
            byte[] chunk = new byte[CHUNK_BYTES];
            long sent = 0;
            try (Socket socket = connect(sink)) {
              while (System.nanoTime() < deadline) {
                socket.getOutputStream().write(chunk);
                sent += chunk.length;
              }
            }
            return sent;
          });
    }
  }
}
