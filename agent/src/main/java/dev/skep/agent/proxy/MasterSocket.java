package dev.skep.agent.proxy;

import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A client of HAProxy's master socket. The socket is in a directory that the container can write
 * to, so neither the file nor the responses are trusted.
 *
 * @param socket the path of the socket
 * @param link a path on the same file system, in a directory that only the agent can write to
 */
record MasterSocket(Path socket, Path link) {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** Maximum size of a response, which is enough for about 50,000 servers. */
  private static final int MAX_RESPONSE_BYTES = 16 << 20;

  /** Maximum number of worker processes that are kept in sync. The newest are listed first. */
  private static final int MAX_WORKERS = 1_000;

  // File type bits from inode(7).
  private static final int S_IFMT = 0170000;
  private static final int S_IFSOCK = 0140000;

  private static final Pattern WORKER = Pattern.compile("([0-9]{1,9}) +worker .*");

  /**
   * A worker process.
   *
   * @param pid the process ID in the container
   * @param stopping whether the worker process only serves its existing connections
   */
  record WorkerProcess(int pid, boolean stopping) {}

  /** Returns whether HAProxy has created the socket. */
  boolean exists() {
    return Files.exists(socket, LinkOption.NOFOLLOW_LINKS);
  }

  /** Returns the worker processes, starting with the current one. */
  List<WorkerProcess> workers() throws IOException {
    return workers(TIMEOUT);
  }

  /** Like {@link #workers()}, with another timeout. */
  List<WorkerProcess> workers(Duration timeout) throws IOException {
    String response = send("show proc", timeout);
    if (!response.startsWith("#<PID>")) {
      throw new IOException("unexpected response to 'show proc'");
    }
    List<WorkerProcess> workers = new ArrayList<>();
    boolean stopping = false;
    for (String line : response.lines().toList()) {
      stopping |= line.startsWith("# old workers");
      Matcher worker = WORKER.matcher(line);
      if (worker.matches() && workers.size() < MAX_WORKERS) {
        workers.add(new WorkerProcess(Integer.parseInt(worker.group(1)), stopping));
      }
    }
    return workers;
  }

  /** Sends a command to a worker process and returns the response. */
  String send(WorkerProcess worker, String command) throws IOException {
    return send(worker, command, TIMEOUT);
  }

  /** Like {@link #send(WorkerProcess, String)}, with another timeout. */
  String send(WorkerProcess worker, String command, Duration timeout) throws IOException {
    return send("@!" + worker.pid() + " " + command, timeout);
  }

  /**
   * Sends a command to the master and returns the response.
   *
   * @throws SocketTimeoutException if the master listens, but does not accept or answer in time
   */
  String send(String command, Duration timeout) throws IOException {
    CompletableFuture<Boolean> finished = new CompletableFuture<>();
    try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      finished
          .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
          .exceptionally(_ -> abort(channel));
      connect(channel);
      Channels.newOutputStream(channel).write((command + "\n").getBytes(StandardCharsets.US_ASCII));
      // The master keeps the connection open until the client has closed its side.
      channel.shutdownOutput();
      byte[] response = Channels.newInputStream(channel).readNBytes(MAX_RESPONSE_BYTES + 1);
      if (response.length > MAX_RESPONSE_BYTES) {
        throw new IOException("the response exceeds " + MAX_RESPONSE_BYTES + " bytes");
      }
      return new String(response, StandardCharsets.ISO_8859_1);
    } catch (ClosedChannelException e) {
      throw timeout("no response within " + timeout.toSeconds() + " s", e);
    } finally {
      finished.complete(true);
    }
  }

  /** Connects through a hard link, which the container cannot replace after it has been checked. */
  private void connect(SocketChannel channel) throws IOException {
    Files.deleteIfExists(link);
    Files.createLink(link, socket);
    try {
      int mode = (Integer) Files.getAttribute(link, "unix:mode", LinkOption.NOFOLLOW_LINKS);
      if ((mode & S_IFMT) != S_IFSOCK) {
        throw new IOException(socket + " is not a socket");
      }
      channel.connect(UnixDomainSocketAddress.of(link));
    } catch (SocketException e) {
      // A connection to a Unix socket fails immediately if its backlog is full.
      throw e instanceof ConnectException ? e : timeout("the connection was not accepted", e);
    } finally {
      Files.deleteIfExists(link);
    }
  }

  private static IOException timeout(String message, IOException cause) {
    IOException timeout = new SocketTimeoutException(message);
    timeout.initCause(cause);
    return timeout;
  }

  private static boolean abort(SocketChannel channel) {
    try {
      channel.close();
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
