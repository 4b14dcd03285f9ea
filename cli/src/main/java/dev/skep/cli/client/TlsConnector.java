package dev.skep.cli.client;

import dev.skep.api.pki.CaPin;
import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.rest.ErrorResponse;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * Connects to a manager on another host over TLS, authenticating with a token or as the local
 * manager.
 */
final class TlsConnector implements Connector {
  /**
   * Handshake timeout for a token's client, which often knows only one manager. After an election,
   * its handshake can wait behind those of all nodes. Managers allow the same time.
   */
  private static final Duration TOKEN_HANDSHAKE_TIMEOUT = Duration.ofSeconds(10);

  /** Timeout for the request that checks a token after a connection has failed. */
  private static final Duration TOKEN_CHECK_TIMEOUT = Duration.ofSeconds(2);

  private final RemoteManager manager;
  private final Duration timeout;
  private final LivenessMonitor monitor;

  /** Creates a connector whose connections have the given read timeout. */
  TlsConnector(RemoteManager manager, Duration timeout) {
    this.manager = manager;
    this.timeout = timeout;
    this.monitor = new LivenessMonitor(this::acceptsConnections);
  }

  /**
   * Returns a connector that verifies the manager against the token's CA pin before it sends the
   * token.
   *
   * @throws DaemonException if there is no token
   */
  static Connector withToken(DaemonHost.Https host, Optional<AccessToken> token, Duration timeout) {
    if (token.isEmpty()) {
      throw DaemonException.rejected(
          host.url()
              + " requires an access token; set SKEP_TOKEN, or store one with 'skep context create"
              + " --token-stdin' or 'skep login'");
    }
    return new TlsConnector(RemoteManager.withToken(host.address(), token.get()), timeout);
  }

  /**
   * Returns connectors for all managers except the local one.
   *
   * @param socket the socket of the local skepd, which does not have to be running
   * @return an empty list if this node is not in a cluster or is its only manager
   * @throws DaemonException if this user or node is not allowed to connect to other managers
   */
  static List<Connector> forOtherManagers(Path socket, Duration timeout) {
    try {
      NodeCredentials credentials = NodeCredentials.load(socket);
      if (!credentials.isManager()) {
        throw DaemonException.unreachable(
            "this node is a worker; run the command on a manager, such as "
                + credentials.managers().stream()
                    .map(NodeCredentials.Manager::address)
                    .collect(Collectors.joining(" or ")));
      }
      return credentials.otherManagers().stream()
          .map(other -> (Connector) new TlsConnector(other, timeout))
          .toList();
    } catch (NoSuchFileException e) {
      return List.of();
    } catch (AccessDeniedException e) {
      throw DaemonException.unreachable(
          "failover to another manager requires root, because it uses this node's certificate");
    } catch (IOException | GeneralSecurityException e) {
      throw DaemonException.unreachable("cannot fail over to other managers: " + e.getMessage());
    }
  }

  @Override
  public DaemonChannel connect() {
    TlsChannel channel = open(timeout);
    monitor.add(channel);
    return channel;
  }

  /** Stops monitoring a channel that has been closed. */
  void onClosed(TlsChannel channel) {
    monitor.remove(channel);
  }

  private boolean acceptsConnections() {
    try {
      open(timeout).disconnect();
      return true;
    } catch (DaemonException e) {
      return false;
    }
  }

  /**
   * Returns the manager's reason for rejecting the token. The result is empty if there is no token,
   * the manager accepts it, or the manager does not respond.
   */
  Optional<String> findTokenRejection() {
    if (manager.token().isEmpty()) {
      return Optional.empty();
    }
    try (DaemonChannel channel = open(TOKEN_CHECK_TIMEOUT)) {
      HttpRequestSender.request(channel, "GET", DaemonClient.PREFIX + "/whoami", null)
          .requireSuccess();
      return Optional.empty();
    } catch (DaemonException e) {
      return e.hasCode(DaemonException.UNREACHABLE)
          ? Optional.empty()
          : Optional.of(e.error().message());
    } catch (IOException e) {
      return Optional.empty(); // The caller reports the original failure.
    }
  }

  RemoteManager manager() {
    return manager;
  }

  private TlsChannel open(Duration timeout) {
    ClientCryptography.load();
    try {
      // A shared context would resume sessions, which skips the certificate checks.
      SSLContext tls = SSLContext.getInstance("TLSv1.3");
      tls.init(
          manager.keys().map(KeyManagerFactory::getKeyManagers).orElse(null),
          new TrustManager[] {manager.trust()},
          null);
      // Shell completion has a shorter timeout than either.
      Duration limit =
          manager.keys().isEmpty() ? TOKEN_HANDSHAKE_TIMEOUT : RemoteManager.CONNECT_TIMEOUT;
      return TlsChannel.connect(tls, this, limit.compareTo(timeout) < 0 ? limit : timeout, timeout);
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      throw connectFailure(e);
    }
  }

  private DaemonException connectFailure(Exception failure) {
    // The message of a failed handshake starts with the name of a TLS alert, unlike its cause.
    Throwable cause = failure.getCause() instanceof CertificateException e ? e : failure;
    String reason = cause instanceof UnknownHostException ? "unknown host" : cause.getMessage();
    String code =
        cause instanceof CaPin.MismatchException
            ? DaemonException.WRONG_CLUSTER
            : DaemonException.UNREACHABLE;
    return new DaemonException(
        ErrorResponse.of(code, "cannot connect to " + describeTarget() + ": " + reason));
  }

  @Override
  public String describeTarget() {
    return "skepd at " + manager.address();
  }
}
