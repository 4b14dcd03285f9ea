package dev.skep.server.cluster.membership.enrollment;

import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.membership.MemberRecord.RaftPeer;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.Credentials;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Temporarily listens on the addresses that a node will use as a manager, and presents the node's
 * certificate to every client. This lets the leader verify that the node is reachable at these
 * addresses before making it a manager.
 */
public final class ProbeListener implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(5);

  /** Maximum time to wait for a port to be released, which takes one thread switch. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  /** Maximum number of connections to one address. The leader needs only one. */
  static final int MAX_CONNECTIONS = 64;

  private static final Logger LOG = LoggerFactory.getLogger(ProbeListener.class);

  private final SSLContext tls;
  private final List<ServerSocket> sockets = new ArrayList<>();
  private final List<Thread> acceptors = new ArrayList<>();

  private ProbeListener(SSLContext tls) {
    this.tls = tls;
  }

  /** Opens a listener when the leader requests a reachability probe. */
  @FunctionalInterface
  public interface Factory {
    /**
     * Starts listening.
     *
     * @param leader the leader's Raft address, which must also be reachable from this node
     * @throws LifecycleException if an address cannot be used
     */
    public ProbeListener open(List<RaftPeer> leader);
  }

  /**
   * Checks that this node can connect to the given managers, because Raft needs connections in both
   * directions.
   *
   * @throws LifecycleException if a manager is unreachable; the message includes the port
   */
  public static void checkReachable(List<RaftPeer> managers) {
    for (RaftPeer manager : managers) {
      HostPort address = HostPort.parse(manager.address(), 0);
      try (Socket socket = new Socket()) {
        socket.connect(
            new InetSocketAddress(address.host(), address.port()),
            (int) CONNECT_TIMEOUT.toMillis());
      } catch (IOException e) {
        throw new LifecycleException(
            Reason.CANNOT_SERVE,
            "could not connect to the leader's Raft address "
                + address
                + ": "
                + e.getMessage()
                + ". Open port "
                + address.port()
                + "/tcp between all managers");
      }
    }
  }

  /**
   * Starts listening on the given addresses.
   *
   * @param credentials the credentials to present: either the node's temporary enrollment
   *     credentials or its current certificate
   * @throws LifecycleException if an address cannot be used
   */
  public static ProbeListener open(Credentials credentials, List<HostPort> addresses) {
    ProbeListener listener = new ProbeListener(context(credentials));
    for (HostPort address : addresses) {
      try {
        ServerSocket serverSocket = new ServerSocket();
        listener.sockets.add(serverSocket);
        serverSocket.bind(new InetSocketAddress(address.host(), address.port()));
        listener.acceptors.add(
            Thread.ofVirtual()
                .name("skep-probe-listener")
                .start(() -> listener.serve(serverSocket)));
      } catch (IOException e) {
        listener.close();
        throw new LifecycleException(
            Reason.CANNOT_SERVE, "listen tcp " + address + ": " + e.getMessage());
      }
    }
    return listener;
  }

  private static SSLContext context(Credentials credentials) {
    try {
      ClusterTls tls = new ClusterTls(() -> credentials);
      tls.prepare();
      return tls.context();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("TLS 1.3 is not available in this JVM", e);
    }
  }

  private void serve(ServerSocket serverSocket) {
    Semaphore permits = new Semaphore(MAX_CONNECTIONS);
    try {
      while (!serverSocket.isClosed()) {
        Socket client = serverSocket.accept();
        if (permits.tryAcquire()) {
          Thread.ofVirtual()
              .name("skep-probe-listener")
              .start(() -> {
                try {
                  presentCertificate(client);
                } finally {
                  permits.release();
                }
              });
        } else {
          client.close();
        }
      }
    } catch (IOException e) {
      LOG.trace("probe listener closed", e);
    }
  }

  private void presentCertificate(Socket client) {
    try (client) {
      client.setSoTimeout((int) HANDSHAKE_TIMEOUT.toMillis());
      try (SSLSocket tlsSocket =
          (SSLSocket) tls.getSocketFactory().createSocket(client, null, client.getPort(), true)) {
        tlsSocket.setUseClientMode(false);
        tlsSocket.startHandshake();
        // Wait for the client to close the connection after it has checked the certificate.
        tlsSocket.getInputStream().read();
      }
    } catch (IOException e) {
      LOG.debug(
          "reachability probe from {} failed: {}", client.getRemoteSocketAddress(), e.getMessage());
    }
  }

  /** Stops listening. The addresses can be bound again as soon as this method returns. */
  @Override
  public void close() {
    for (ServerSocket socket : sockets) {
      try {
        socket.close();
      } catch (IOException e) {
        LOG.debug("failed to close a probe listener socket", e);
      }
    }
    // A closed socket keeps listening until the thread that is blocked in accept has woken up.
    try {
      for (Thread acceptor : acceptors) {
        acceptor.join(CLOSE_TIMEOUT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
