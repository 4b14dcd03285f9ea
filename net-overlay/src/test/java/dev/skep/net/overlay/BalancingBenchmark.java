package dev.skep.net.overlay;

import dev.skep.api.session.NodeNetworks.Backend;
import dev.skep.api.session.NodeNetworks.Endpoint;
import dev.skep.api.session.NodeNetworks.MeshPort;
import dev.skep.api.value.Ipv4;
import dev.skep.api.value.Protocol;
import dev.skep.net.netlink.NetworkNamespace;
import dev.skep.testbed.figures.FigureLog;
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
 * What the way over a balancer costs: a client on one host asks a task on another by its own
 * address, by the service's virtual address, and by the published port. The three take turns, so
 * that whatever else the machine does falls on all. Needs root.
 */
final class BalancingBenchmark {
  private static final int VNI = 4097;
  private static final int PUBLISHED = 8080;

  /** Where tasks take whatever they are sent. */
  private static final int SINK = 81;

  private static final int CLIENTS = 8;
  private static final int MILLIS = 3_000;
  private static final int CHUNK = 1 << 17;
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

  /** Arguments: how many turns, and for how many seconds connections are made without a pause. */
  public static void main(String[] arguments) throws Exception {
    int turns = Integer.parseInt(arguments[0]);
    int seconds = Integer.parseInt(arguments[1]);
    Path folder = Files.createTempDirectory("skep-bench");
    try (Lan lan = new Lan(folder)) {
      Lan.Host near = lan.host("near", "192.0.2.1");
      Lan.Host far = lan.host("far", "192.0.2.2");
      Lan.Host stranger = lan.host("stranger", "192.0.2.9");
      for (Lan.Host host : List.of(near, far)) {
        host.makeBridge(VNI, GATEWAY, 1450);
      }
      for (Ipv4 task : List.of(TASK, OTHER_TASK)) {
        sink(far.start("task-" + (task.bits() & 0xff), VNI, task).namespace());
      }
      NetworkNamespace client = near.start("client", VNI, CLIENT).namespace();
      level(near, 3, Stream.of(TASK, OTHER_TASK, balancer(4)), far);
      level(far, 4, Stream.of(CLIENT, balancer(3)), near);
      new BalancingBenchmark(client, stranger.namespace).measure(turns, seconds);
    } finally {
      try (Stream<Path> files = Files.walk(folder)) {
        files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
      }
    }
  }

  private static Ipv4 balancer(int number) {
    return Overlays.RANGE.first().plus(number);
  }

  private static void level(Lan.Host host, int balancer, Stream<Ipv4> elsewhere, Lan.Host other)
      throws Exception {
    List<Endpoint> endpoints =
        elsewhere.map(address -> new Endpoint(address, other.address.toString())).toList();
    List<MeshPort> ports =
        List.of(
            new MeshPort(Protocol.TCP, PUBLISHED, Lan.PORT),
            new MeshPort(Protocol.TCP, PUBLISHED + 1, SINK));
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
    System.out.printf("%-45s %s%n", host.name + " is level", drift);
  }

  private static void sink(NetworkNamespace task) throws IOException {
    ServerSocket server = task.call(() -> new ServerSocket(SINK));
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          while (true) {
            try {
              Socket taken = server.accept();
              Thread.ofPlatform().daemon().start(() -> swallow(taken));
            } catch (IOException e) {
              return;
            }
          }
        });
  }

  private static void swallow(Socket socket) {
    try (socket) {
      byte[] buffer = new byte[CHUNK];
      while (socket.getInputStream().read(buffer) >= 0) {
        // It only counts how fast it comes.
      }
    } catch (IOException e) {
      // The client has gone.
    }
  }

  private void measure(int turns, int seconds) throws Exception {
    Target task = new Target("the task's own address", client, TASK, Lan.PORT, SINK);
    Target virtual = new Target("the virtual address", client, VIRTUAL, Lan.PORT, SINK);
    Target published =
        new Target(
            "the published port, from outside",
            outside,
            Ipv4.parse("192.0.2.1"),
            PUBLISHED,
            PUBLISHED + 1);
    List<Target> targets = List.of(task, virtual, published);
    for (int turn = 0; turn <= turns; turn++) {
      for (Target target : targets) {
        target.ask(turn > 0); // The first turn warms up.
      }
    }
    for (Target target : targets) {
      System.out.printf(
          "%-45s %8d connections/s (%.2f) %8d MB/s (%.2f)%n",
          target.name,
          target.connections / turns,
          (double) target.connections / task.connections,
          target.bytes / turns / 1_000_000,
          (double) target.bytes / task.bytes);
    }
    for (Target target : List.of(virtual, published)) {
      FigureLog.cost(
          "balancing: a connection, " + target.name + " / " + task.name,
          (double) task.connections / target.connections);
    }
    int before = Lan.repeatedAttempts(client);
    long made = virtual.connections(seconds * 1_000);
    System.out.printf(
        "%-45s %8d connections, %d refused, %d asked for twice%n",
        seconds + " s without a pause",
        made,
        virtual.failures.get(),
        Lan.repeatedAttempts(client) - before);
  }

  /** Somebody who asks, whom, and what came of it. */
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

    /** For a second each. */
    void ask(boolean counts) throws InterruptedException {
      long made = connections(1_000);
      long sent = bytes(1_000);
      if (counts) {
        connections += made;
        bytes += sent;
      }
    }

    private interface Work {
      long run(long deadline) throws IOException;
    }

    private long together(int clients, int millis, Work work) throws InterruptedException {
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
      socket.setSoTimeout(MILLIS);
      socket.connect(
          new InetSocketAddress(InetAddress.ofLiteral(address.toString()), target), MILLIS);
      return socket;
    }

    /** Short ones, one after the other by each client. */
    long connections(int millis) throws InterruptedException {
      return together(
          CLIENTS,
          millis,
          deadline -> {
            long made = 0;
            while (System.nanoTime() < deadline) {
              try (Socket socket = connect(port)) {
                made += socket.getInputStream().read() >= 0 ? 1 : 0;
              } catch (IOException e) {
                failures.incrementAndGet();
              }
            }
            return made;
          });
    }

    long bytes(int millis) throws InterruptedException {
      return together(
          1,
          millis,
          deadline -> {
            byte[] chunk = new byte[CHUNK];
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
