package dev.skep.server.cluster.data;

import dev.skep.agent.data.DataConnection;
import dev.skep.agent.data.DataConnector;
import dev.skep.agent.data.DataTicket;
import dev.skep.api.Id;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.metrics.DataMetrics;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node side of data connections. If the ends have not met at a ticket's first manager after a
 * short delay, each also tries the second one, as in Happy Eyeballs (RFC 8305). The end that is the
 * TLS server confirms only one attempt, so both ends select the same connection.
 */
public final class DataEndpoint implements DataConnector, AutoCloseable {
  /** The limit for opening a connection and for silence on it. It allows for an overloaded host. */
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Long enough for the first handshakes of a daemon. */
  private static final Duration FALLBACK_DELAY = Duration.ofSeconds(1);

  /** The delay if the previous connection needed the fallback. A stopped service may be waiting. */
  private static final Duration REPEATED_FALLBACK_DELAY = Duration.ofMillis(50);

  /** Limits the stored tokens and paths. An older token fails because no peer waits for it. */
  private static final int MAX_HISTORY = 256;

  private static final int MAX_RESPONSE_BYTES = 4_096;
  private static final Logger LOG = LoggerFactory.getLogger(DataEndpoint.class);

  private final ClusterTls tls;
  private final NodeIdentity self;
  private final Supplier<Optional<DataRendezvous>> rendezvous;
  private final DataMetrics metrics;
  private final Duration openTimeout;
  private final Duration silenceTimeout;
  private final Duration fallbackDelay;
  private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
  private final SequencedSet<String> usedTokens = new LinkedHashSet<>();

  /** Pairs of a peer and a manager through which the latest attempt did not reach it. */
  private final SequencedSet<List<Id>> failedPaths = new LinkedHashSet<>();

  private boolean closed;

  /**
   * @param rendezvous supplies this node's rendezvous while it is a manager
   */
  public DataEndpoint(
      ClusterTls tls, Supplier<Optional<DataRendezvous>> rendezvous, DataMetrics metrics) {
    this(tls, rendezvous, metrics, TIMEOUT, TIMEOUT, FALLBACK_DELAY);
  }

  DataEndpoint(
      ClusterTls tls,
      Supplier<Optional<DataRendezvous>> rendezvous,
      DataMetrics metrics,
      Duration openTimeout,
      Duration silenceTimeout,
      Duration fallbackDelay) {
    this.tls = tls;
    this.self = tls.credentials().identity();
    this.rendezvous = rendezvous;
    this.metrics = metrics;
    this.openTimeout = openTimeout;
    this.silenceTimeout = silenceTimeout;
    this.fallbackDelay = fallbackDelay;
  }

  @Override
  public DataConnection open(DataTicket ticket) throws IOException, InterruptedException {
    if (!remember(usedTokens, ticket.token())) {
      throw new IOException("the ticket for the data connection was already used");
    }
    long deadline = System.nanoTime() + openTimeout.toNanos();
    BlockingQueue<Attempt> finished = new LinkedBlockingQueue<>();
    AtomicBoolean confirmed = new AtomicBoolean();
    List<Attempt> attempts = new ArrayList<>();
    try {
      for (int failures = 0; failures < ticket.managers().size(); ) {
        if (attempts.size() < ticket.managers().size()) {
          Attempt next =
              new Attempt(ticket, ticket.managers().get(attempts.size()), confirmed, finished);
          attempts.add(next);
          start(next.thread);
        }
        boolean allStarted = attempts.size() == ticket.managers().size();
        long waitNanos =
            allStarted ? deadline - System.nanoTime() : fallbackDelay(ticket).toNanos();
        @Nullable Attempt attempt = finished.poll(waitNanos, TimeUnit.NANOSECONDS);
        if (attempt != null && attempt.connection != null) {
          DataConnection connection = attempt.connection;
          recordPath(attempts.getFirst(), attempt);
          attempts.remove(attempt);
          return connection;
        } else if (attempt != null) {
          failures++;
        } else if (allStarted) {
          break;
        }
      }
      throw new IOException(
          "cannot open a data connection to node %s through %s"
              .formatted(
                  ticket.peer(),
                  attempts.stream().map(Attempt::describe).collect(Collectors.joining(" or "))));
    } finally {
      attempts.forEach(attempt -> attempt.thread.interrupt());
    }
  }

  private synchronized void start(Thread thread) throws IOException {
    if (closed) {
      throw new IOException("this node is shutting down or leaving the cluster");
    }
    threads.add(thread);
    thread.start();
  }

  private synchronized <T> boolean remember(SequencedSet<T> history, T entry) {
    boolean added = history.add(entry);
    if (history.size() > MAX_HISTORY) {
      history.removeFirst();
    }
    return added;
  }

  private static List<Id> preferredPath(DataTicket ticket) {
    return List.of(ticket.peer(), ticket.managers().getFirst().node());
  }

  private synchronized Duration fallbackDelay(DataTicket ticket) {
    return failedPaths.contains(preferredPath(ticket)) ? REPEATED_FALLBACK_DELAY : fallbackDelay;
  }

  private synchronized void recordPath(Attempt preferred, Attempt selected) {
    if (selected.equals(preferred)) {
      failedPaths.remove(preferredPath(selected.ticket));
    } else if (remember(failedPaths, preferredPath(selected.ticket))) {
      LOG.atInfo()
          .addKeyValue("peer", selected.ticket.peer())
          .log(
              "a data connection uses manager {} instead of {}",
              selected.manager.address(),
              preferred.describe());
    }
  }

  /** Aborts all connections of this node. */
  @Override
  public synchronized void close() {
    closed = true;
    threads.forEach(Thread::interrupt);
  }

  /** Connects through one manager. Its thread owns the socket, and closes it when interrupted. */
  private final class Attempt implements Runnable {
    private final DataTicket ticket;
    private final ManagerAddress manager;
    private final AtomicBoolean confirmed;
    private final BlockingQueue<Attempt> finished;
    private final Thread thread = Thread.ofPlatform().daemon().name("skep-data").unstarted(this);
    private volatile @Nullable DataConnection connection;

    /** The failure, or the reason to report if the current step does not finish. */
    private volatile String problem = "no response; check that this node can reach the port";

    Attempt(
        DataTicket ticket,
        ManagerAddress manager,
        AtomicBoolean confirmed,
        BlockingQueue<Attempt> finished) {
      this.ticket = ticket;
      this.manager = manager;
      this.confirmed = confirmed;
      this.finished = finished;
    }

    String describe() {
      return "manager " + manager.address() + " (" + problem + ")";
    }

    @Override
    public void run() {
      try {
        if (manager.node().equals(self.node())) {
          accept();
        } else {
          dial();
        }
      } catch (IOException | InterruptedException | GeneralSecurityException | RuntimeException e) {
        problem = Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName());
      } finally {
        threads.remove(thread);
        finished.add(this);
      }
    }

    private void accept() throws IOException, InterruptedException, GeneralSecurityException {
      problem = "the other node did not connect in time";
      DataRendezvous local =
          rendezvous.get().orElseThrow(() -> new IOException("this node is no longer a manager"));
      SSLEngine engine = tls.memberEngine(isClient());
      try (AcceptedSocket socket = local.accept(ticket)) {
        serve(new TlsConnection(socket.upgrade(), engine, metrics.direct()), false);
      }
    }

    private void dial() throws IOException, GeneralSecurityException {
      HostPort address = HostPort.parse(manager.address(), 0);
      InetAddress host = InetAddress.getByName(address.host());
      LongConsumer counter =
          manager.node().equals(ticket.peer()) ? metrics.direct() : metrics.relayed();
      try (SocketChannel socket = SocketChannel.open(new InetSocketAddress(host, address.port()))) {
        serve(new TlsConnection(socket, tls.memberEngine(true), counter), true);
      }
    }

    private void serve(TlsConnection stream, boolean dialed)
        throws IOException, GeneralSecurityException {
      try {
        if (dialed) {
          upgrade(stream);
        }
        authenticatePeer(stream);
      } catch (IOException | GeneralSecurityException | RuntimeException e) {
        stream.close();
        throw e;
      }
      connection = stream;
      finished.add(this);
      stream.monitor(silenceTimeout);
    }

    private void upgrade(TlsConnection stream) throws IOException, GeneralSecurityException {
      verify(stream.handshake(), manager.node());
      problem = "the other node did not connect in time";
      String request =
          String.join(
              "\r\n",
              "GET " + DataRendezvous.PATH + " HTTP/1.1",
              "Host: skep",
              "Connection: Upgrade",
              "Upgrade: " + DataRendezvous.PROTOCOL,
              DataRendezvous.TOKEN_HEADER + ": " + ticket.token(),
              DataRendezvous.PEER_HEADER + ": " + ticket.peer(),
              "\r\n");
      stream.output().write(request.getBytes(StandardCharsets.US_ASCII));
      SSLEngine next = tls.memberEngine(isClient());
      // Single bytes are read, because the record after the response belongs to the next session.
      StringBuilder response = new StringBuilder();
      while (response.indexOf("\r\n\r\n", response.length() - 4) < 0) {
        int value = stream.input().read();
        if (value < 0 || response.length() == MAX_RESPONSE_BYTES) {
          throw new IOException("the manager sent no valid response");
        }
        response.append((char) value);
      }
      if (response.indexOf("HTTP/1.1 101 ") != 0) {
        throw new IOException(response.substring(0, response.indexOf("\r\n")));
      }
      stream.replaceEngine(next);
    }

    /** The token prevents a relay from swapping two connections between the same nodes. */
    private void authenticatePeer(TlsConnection stream) throws IOException {
      problem = "the TLS handshake with the other node timed out";
      verify(stream.handshake(), ticket.peer());
      byte[] token = ticket.token().getBytes(StandardCharsets.US_ASCII);
      if (isClient()) {
        stream.output().write(token);
      }
      if (!MessageDigest.isEqual(token, stream.input().readNBytes(token.length))) {
        throw new IOException("the other node has the ticket of a different connection");
      }
      if (confirmed.getAndSet(true)) {
        throw new IOException("another manager was faster");
      }
      if (!isClient()) {
        stream.output().write(token);
      }
    }

    private boolean isClient() {
      return self.node().compareTo(ticket.peer()) < 0;
    }

    private void verify(SSLSession session, Id expected) throws IOException {
      if (ClusterTls.peerIdentity(session)
          .filter(it -> it.node().equals(expected) && it.cluster().equals(self.cluster()))
          .isEmpty()) {
        throw new IOException("the certificate does not belong to node " + expected);
      }
    }
  }
}
