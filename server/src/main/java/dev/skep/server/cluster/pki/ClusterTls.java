package dev.skep.server.cluster.pki;

import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.store.atomix.transport.CipherSuites;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.ClientOptionsBase;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TCPSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Configures TLS between nodes, using credentials that can be renewed at any time. */
public final class ClusterTls {
  private static final String PROTOCOL = "TLSv1.3";

  private final Supplier<Credentials> credentials;

  /**
   * @param credentials supplies the current credentials; called on every handshake
   */
  public ClusterTls(Supplier<Credentials> credentials) {
    this.credentials = credentials;
  }

  /** Returns the node's current credentials. */
  public Credentials credentials() {
    return credentials.get();
  }

  /**
   * Creates the TLS context for Raft connections. Both sides present a certificate, and the peer
   * predicate checks the role.
   */
  public SSLContext context() throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance(PROTOCOL);
    context.init(
        new KeyManager[] {new NodeKeyManager(credentials)},
        new TrustManager[] {trustManager()},
        null);
    return context;
  }

  /**
   * Configures server options for TLS. Client certificates are optional because an enrolling node
   * does not have one yet. Use {@link #peerIdentity} to authorize a node, and {@link UserRequests} for a user.
   */
  public HttpServerOptions configureServer(HttpServerOptions options) {
    // Handshakes run on worker threads. After an election, hundreds of them would otherwise block
    // the event loop, which also serves heartbeats and API requests.
    return configureMember(options)
        .setTrustOptions(TrustOptions.wrap(trustManager().withUserCertificates()))
        .setClientAuth(ClientAuth.REQUEST)
        .setSslEngineOptions(new JdkSSLEngineOptions().setUseWorkerThread(true));
  }

  /** Configures client options for a cluster member that connects to a manager. */
  public <O extends ClientOptionsBase> O configureClient(O options) {
    return configureMember(options);
  }

  /** Configures client options for a new node that connects to a manager with a join token. */
  public static <O extends ClientOptionsBase> O configureEnrollmentClient(
      O options, SwarmJoinToken token) {
    // A new node knows only the digest of the root, so the root is taken from the server's chain.
    return enableTls(
        options,
        ClusterTrustManager.of(chain -> {
          X509Certificate root = chain[chain.length - 1];
          if (chain.length < 2 || !token.matchesRoot(root)) {
            // This message matches Docker Swarm.
            throw new CertificateException(
                "remote CA does not match fingerprint. Expected: " + token.rootDigest());
          }
          return root;
        }));
  }

  private ClusterTrustManager trustManager() {
    return ClusterTrustManager.of(_ -> credentials.get().root());
  }

  private <O extends TCPSSLOptions> O configureMember(O options) {
    options.setKeyCertOptions(KeyCertOptions.wrap(new NodeKeyManager(credentials)));
    return enableTls(options, trustManager());
  }

  private static <O extends TCPSSLOptions> O enableTls(O options, TrustManager trust) {
    options
        .setSsl(true)
        .setTrustOptions(TrustOptions.wrap(trust))
        .setEnabledSecureTransportProtocols(Set.of(PROTOCOL));
    CipherSuites.PREFERRED.forEach(options::addEnabledCipherSuite);
    return options;
  }

  /**
   * Returns the identity of the peer, or empty if it did not present a valid certificate.
   *
   * @param session the TLS session of a connection accepted with the {@link #configureServer}
   *     options, or null if TLS is not used
   */
  public static Optional<NodeIdentity> peerIdentity(@Nullable SSLSession session) {
    if (session == null) {
      return Optional.empty();
    }
    try {
      Certificate[] chain = session.getPeerCertificates();
      X509Certificate leaf = (X509Certificate) chain[0];
      // Check the validity here because a resumed session bypasses the trust manager.
      leaf.checkValidity();
      return Optional.of(NodeIdentity.of(leaf));
    } catch (SSLPeerUnverifiedException | CertificateException e) {
      return Optional.empty();
    }
  }
}
