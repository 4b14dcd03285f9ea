package dev.skep.server.cluster.pki;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Presents the node's current credentials on each handshake, so that a renewed certificate takes
 * effect without a restart.
 */
final class NodeKeyManager extends X509ExtendedKeyManager {
  private final Supplier<Credentials> credentials;
  private volatile Credentials previous;
  private volatile Credentials current;

  NodeKeyManager(Supplier<Credentials> credentials) {
    this.credentials = credentials;
    this.previous = credentials.get();
    this.current = previous;
  }

  /**
   * Returns an alias for the current credentials. A handshake fetches the key and the chain in two
   * calls, and they must match even if the credentials are renewed in between.
   */
  private synchronized String alias() {
    Credentials latest = credentials.get();
    if (!latest.certificate().equals(current.certificate())) {
      previous = current;
      current = latest;
    }
    return aliasOf(latest);
  }

  private static String aliasOf(Credentials credentials) {
    return credentials.certificate().getSerialNumber().toString();
  }

  private Credentials find(String alias) {
    Credentials latest = current;
    return alias.equals(aliasOf(latest)) ? latest : previous;
  }

  @Override
  public String[] getClientAliases(String keyType, Principal @Nullable [] issuers) {
    return new String[] {alias()};
  }

  @Override
  public String chooseClientAlias(
      String[] keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return alias();
  }

  @Override
  public String[] getServerAliases(String keyType, Principal @Nullable [] issuers) {
    return new String[] {alias()};
  }

  @Override
  public String chooseServerAlias(
      String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
    return alias();
  }

  @Override
  public String chooseEngineClientAlias(
      String[] keyType, Principal @Nullable [] issuers, SSLEngine engine) {
    return alias();
  }

  @Override
  public String chooseEngineServerAlias(
      String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
    return alias();
  }

  /**
   * Returns the node's certificate chain. The chain includes the root certificate so that a joining
   * node can compare it with the digest in its join token.
   */
  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return find(alias).chain().toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return find(alias).key();
  }
}
