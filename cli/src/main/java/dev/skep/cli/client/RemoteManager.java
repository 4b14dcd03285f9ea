package dev.skep.cli.client;

import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.value.AccessToken;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;

/**
 * A manager on another host, with the TLS settings for connecting to it.
 *
 * @param address the address of the manager's API, as host:port
 * @param keys provides this node's certificate; empty if the client is a user
 * @param trust trusts only the managers of one cluster
 * @param token the access token to send with each request; empty if the client is a node, or signs
 *     in
 */
public record RemoteManager(
    String address,
    Optional<KeyManagerFactory> keys,
    TrustManager trust,
    Optional<AccessToken> token)
    implements DaemonAddress {
  /**
   * Connect timeout. It is ample within a cluster, yet short enough not to keep the user waiting
   * for an unreachable host.
   */
  public static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(4);

  /** Returns a manager that is verified against a token's CA pin, and gets only that token. */
  public static RemoteManager withToken(String address, AccessToken token) {
    return new RemoteManager(
        address, Optional.empty(), ClusterTrustManager.forPin(token.caPin()), Optional.of(token));
  }

  /** Returns the value of the {@code Authorization} header, which contains the token's secret. */
  public Optional<String> authorization() {
    return token.map(value -> "Bearer " + value.text());
  }
}
