package dev.skep.cli.command.container;

import dev.skep.api.wire.json.JsonObjectBuilder;
import dev.skep.api.wire.json.Tree;
import dev.skep.api.wire.rest.TaskView;
import dev.skep.cli.client.DaemonClient;
import dev.skep.cli.client.DaemonException;
import dev.skep.cli.client.HijackedConnection;
import dev.skep.cli.command.base.CliException;
import dev.skep.cli.command.base.ClientCommand;
import dev.skep.cli.command.base.ErrorHandler;
import java.io.Closeable;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code skep port-forward}, which forwards local ports to a task's container. */
@Command(
    name = "port-forward",
    description =
        "Forward ports on 127.0.0.1 to a task's container until interrupted (the container ports do"
            + " not have to be published)")
public final class PortForwardCommand extends ClientCommand {
  /** Maximum number of pending connections on a listening socket. */
  private static final int BACKLOG = 128;

  private static final Duration ACCEPT_RETRY_DELAY = Duration.ofMillis(100);

  @Parameters(index = "0", paramLabel = "TASK", description = "SERVICE, SERVICE.SLOT or a task ID")
  private String task = "";

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "[LOCAL:]PORT",
      description = "Container port, optionally preceded by a different local port")
  private List<String> ports = new ArrayList<>();

  /** A local port and the container port that it is forwarded to. */
  record PortMapping(int local, int remote) {
    private static final int MAX_PORT = 65_535;

    /**
     * Parses {@code 8080:80}, or {@code 80} to use the same port on both sides.
     *
     * @throws CliException if the mapping is invalid
     */
    static PortMapping parse(String text) {
      String[] parts = text.split(":", -1);
      if (parts.length > 2) {
        throw invalidMapping(text);
      }
      return new PortMapping(port(text, parts[0], 0), port(text, parts[parts.length - 1], 1));
    }

    private static int port(String text, String number, int min) {
      int port = number.matches("\\d{1,5}") ? Integer.parseInt(number) : -1;
      if (port < min || port > MAX_PORT) {
        throw invalidMapping(text);
      }
      return port;
    }

    private static CliException invalidMapping(String text) {
      return CliException.usage(
          "invalid port mapping '" + text + "': use [LOCAL:]PORT, such as 8080:80");
    }
  }

  @Override
  public Integer call() throws InterruptedException {
    List<PortMapping> mappings = ports.stream().map(PortMapping::parse).toList();
    DaemonClient daemon = daemon();
    TaskView runningTask = RunningTaskResolver.find(daemon, task, invocation().err());
    daemon.get(forwardPath(runningTask)); // Report a denial now, instead of when a client connects.
    AtomicReference<TaskView> current = new AtomicReference<>(runningTask);
    try (Listeners listeners = new Listeners()) {
      for (PortMapping mapping : mappings) {
        ServerSocket server = listeners.listen(mapping.local());
        println(
            "Forwarding 127.0.0.1:%d to port %d of %s on %s"
                .formatted(
                    server.getLocalPort(),
                    mapping.remote(),
                    runningTask.name(),
                    runningTask.node()));
        Thread.startVirtualThread(
            () -> accept(server, () -> connect(daemon, current, mapping.remote())));
      }
      invocation().flushOutput();
      awaitInterrupt();
    }
    return ok();
  }

  /** The local listening sockets. */
  private static final class Listeners implements AutoCloseable {
    private final List<ServerSocket> sockets = new ArrayList<>();

    ServerSocket listen(int port) {
      try {
        ServerSocket server = new ServerSocket();
        sockets.add(server);
        server.bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port), BACKLOG);
        return server;
      } catch (IOException e) {
        throw CliException.failed(
            "cannot listen on 127.0.0.1:%d: %s; choose another port, or use 0 for any free port"
                .formatted(port, e.getMessage()));
      }
    }

    @Override
    public void close() {
      for (ServerSocket socket : sockets) {
        try {
          socket.close();
        } catch (IOException e) {
          // The socket is released when the process exits.
        }
      }
    }
  }

  private void accept(ServerSocket server, Supplier<HijackedConnection> connector) {
    while (!server.isClosed()) {
      try {
        Socket client = server.accept();
        Thread.startVirtualThread(() -> serve(client, connector));
      } catch (IOException e) {
        if (!server.isClosed()) {
          invocation().printNotice("Error: failed to accept a connection: " + e.getMessage());
          // The process may be out of file descriptors, so wait for other connections to close.
          LockSupport.parkNanos(ACCEPT_RETRY_DELAY.toNanos());
        }
      }
    }
  }

  private void serve(Socket client, Supplier<HijackedConnection> connector) {
    try (client;
        HijackedConnection container = connector.get();
        InputStream clientInput = client.getInputStream();
        OutputStream clientOutput = client.getOutputStream()) {
      Thread sender = Thread.startVirtualThread(() -> send(clientInput, container));
      container.input().transferTo(clientOutput);
      client.shutdownOutput();
      sender.join();
    } catch (DaemonException | CliException e) {
      ErrorHandler.report(e, invocation());
    } catch (IOException e) {
      return; // One side disconnected. Closing both connections notifies the other side.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Connects to the container, and tries again if the task has been replaced or the manager stops
   * during the request. The second attempt is safe because no data has been forwarded yet.
   *
   * @param current the task that receives new connections, which this method updates
   */
  private HijackedConnection connect(
      DaemonClient daemon, AtomicReference<TaskView> current, int port) {
    TaskView first = Objects.requireNonNull(current.get());
    try {
      return connect(daemon, first, port);
    } catch (DaemonException e) {
      TaskView next = RunningTaskResolver.follow(daemon, task, first);
      if (next.id().equals(first.id()) && !e.hasCode(DaemonException.UNREACHABLE)) {
        throw e;
      }
      if (!current.getAndSet(next).id().equals(next.id())) {
        invocation()
            .printNotice(
                "Forwarding new connections to %s on %s".formatted(next.name(), next.node()));
      }
      return connect(daemon, next, port);
    }
  }

  private static HijackedConnection connect(DaemonClient daemon, TaskView target, int port) {
    Tree emptyBody = new JsonObjectBuilder().build();
    return daemon.hijack(forwardPath(target) + "?port=" + port, emptyBody);
  }

  private static String forwardPath(TaskView target) {
    return "/tasks/" + target.id() + "/forward";
  }

  private static void send(InputStream clientInput, HijackedConnection container) {
    try {
      container.sendAll(new ClientInputStream(clientInput, container));
    } catch (IOException e) {
      return; // The container accepts no more input, but its output is still forwarded.
    }
  }

  /**
   * Wraps the input stream of a local client. A read failure also closes the connection to the
   * container, because the client can no longer receive the container's output.
   */
  static final class ClientInputStream extends FilterInputStream {
    private final Closeable container;

    ClientInputStream(InputStream clientInput, Closeable container) {
      super(clientInput);
      this.container = container;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      try {
        return super.read(target, offset, length);
      } catch (IOException e) {
        try {
          container.close();
        } catch (IOException closeError) {
          e.addSuppressed(closeError);
        }
        throw e;
      }
    }
  }
}
