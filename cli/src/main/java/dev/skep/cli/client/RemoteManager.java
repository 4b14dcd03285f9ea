package dev.skep.cli.client;

import java.time.Duration;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;

/**
 * A manager on another host, with the TLS settings for connecting to it.
 *
 * @param address the address of the manager's API, as host:port
 * @param keys provides this node's certificate
 * @param trust trusts only the managers of this node's cluster
 */
public record RemoteManager(String address, KeyManagerFactory keys, TrustManager trust) {
  /**
   * Connect timeout. It is ample within a cluster, yet short enough not to keep the user waiting
   * for an unreachable host.
   */
  public static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(4);
}
