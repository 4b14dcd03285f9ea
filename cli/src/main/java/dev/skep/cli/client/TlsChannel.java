package dev.skep.cli.client;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import jdk.net.ExtendedSocketOptions;

/** A TLS connection to a manager on another host. */
final class TlsChannel extends DaemonChannel implements LivenessMonitor.Connection {
  /**
   * The TLS 1.3 cipher suites that every Java platform supports, in the order of preference used
   * for node-to-node traffic. ChaCha20 comes first because AES is fast only after JIT compilation,
   * which short-lived commands never reach.
   */
  private static final String[] CIPHER_SUITES = {
    "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_AES_128_GCM_SHA256"
  };

  /**
   * The key exchange that every manager prefers. By default, the JDK also generates a P-256 key,
   * and its first operation on that curve takes as long as a whole local command.
   */
  private static final String[] NAMED_GROUPS = {"x25519"};

  private final Socket connection;
  private final SSLSocket sslSocket;
  private final InputStream in;
  private final TlsConnector connector;
  private final AtomicBoolean active = new AtomicBoolean();
  private volatile boolean aborted;
  private Duration readTimeout;

  private TlsChannel(
      Socket connection, SSLSocket sslSocket, TlsConnector connector, Duration readTimeout)
      throws IOException {
    this.connector = connector;
    this.connection = connection;
    this.sslSocket = sslSocket;
    this.in = new BufferedInputStream(sslSocket.getInputStream(), BUFFER_BYTES);
    this.readTimeout = readTimeout;
  }

  /**
   * Connects and verifies the peer's certificate.
   *
   * @param handshakeTimeout the timeout for each step of the handshake
   * @param readTimeout the read timeout after the handshake
   */
  static TlsChannel connect(
      SSLContext tls, TlsConnector connector, Duration handshakeTimeout, Duration readTimeout)
      throws IOException {
    String address = connector.manager().address();
    int colon = address.lastIndexOf(':');
    String host = address.substring(0, colon).replaceAll("[\\[\\]]", "");
    int port = Integer.parseInt(address.substring(colon + 1));
    Socket connection = new Socket();
    try {
      connection.connect(
          new InetSocketAddress(host, port), (int) RemoteManager.CONNECT_TIMEOUT.toMillis());
      connection.setSoTimeout((int) handshakeTimeout.toMillis());
      connection.setTcpNoDelay(true);
      enableKeepAlive(connection);
      SSLSocket sslSocket =
          (SSLSocket) tls.getSocketFactory().createSocket(connection, host, port, true);
      SSLParameters parameters = sslSocket.getSSLParameters();
      parameters.setCipherSuites(CIPHER_SUITES);
      parameters.setNamedGroups(NAMED_GROUPS);
      sslSocket.setSSLParameters(parameters);
      sslSocket.startHandshake();
      sslSocket.setSoTimeout((int) readTimeout.toMillis());
      return new TlsChannel(connection, sslSocket, connector, readTimeout);
    } catch (IOException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** Keeps an idle stream open through NAT, and detects a host that has lost the connection. */
  private static void enableKeepAlive(Socket connection) throws IOException {
    connection.setKeepAlive(true);
    // Java supports either all three options or none, depending on the operating system.
    if (connection.supportedOptions().contains(ExtendedSocketOptions.TCP_KEEPIDLE)) {
      connection.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, 15);
      connection.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, 5);
      connection.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, 3);
    }
  }

  @Override
  void send(byte[] bytes, int count) throws IOException {
    sslSocket.getOutputStream().write(bytes, 0, count);
    // The kernel buffers small writes, such as keystrokes, for long after the peer is gone.
    if (count >= BUFFER_BYTES) {
      active.set(true);
    }
  }

  @Override
  void shutdownOutput() throws IOException {
    sslSocket.shutdownOutput();
  }

  @Override
  DaemonAddress address() {
    return connector.manager();
  }

  @Override
  String describeTarget() {
    return connector.describeTarget();
  }

  /** A manager that closes the connections of a revoked token cannot send the reason on them. */
  @Override
  String explain(IOException failure) {
    if (aborted) {
      return "the manager stopped responding";
    }
    return super.explain(failure) + connector.findTokenRejection().map(": "::concat).orElse("");
  }

  @Override
  public boolean pollActivity() {
    return active.getAndSet(false);
  }

  @Override
  public void abort() {
    aborted = true;
    disconnect();
  }

  @Override
  boolean isIdle() {
    try {
      // A blocking socket detects a closed connection only by reading.
      sslSocket.setSoTimeout(1);
      try {
        in.read();
        return false;
      } catch (SocketTimeoutException nothingToRead) {
        setTimeout(readTimeout);
        return true;
      }
    } catch (IOException reset) {
      return false;
    }
  }

  @Override
  Duration timeout() {
    return readTimeout;
  }

  @Override
  void setTimeout(Duration timeout) throws IOException {
    readTimeout = timeout;
    sslSocket.setSoTimeout((int) timeout.toMillis());
  }

  @Override
  void disableTimeout() throws IOException {
    sslSocket.setSoTimeout(0);
  }

  @Override
  public int read() throws IOException {
    try {
      return recordActivity(in.read());
    } catch (SocketTimeoutException e) {
      throw timedOut(readTimeout);
    }
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    try {
      return recordActivity(in.read(target, offset, length));
    } catch (SocketTimeoutException e) {
      throw timedOut(readTimeout);
    }
  }

  private int recordActivity(int result) {
    active.set(true);
    return result;
  }

  /**
   * Closes the underlying socket immediately. Closing the TLS socket instead would block while
   * another thread is reading.
   */
  @Override
  public void close() throws IOException {
    connector.onClosed(this);
    connection.close();
  }
}
