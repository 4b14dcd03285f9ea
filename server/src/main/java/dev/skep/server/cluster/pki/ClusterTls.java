package dev.skep.server.cluster.pki;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.CaPin;
import dev.skep.api.pki.CertificateChains;
import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.pki.RootReplacedException;
import dev.skep.store.atomix.transport.CipherSuites;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.ClientOptionsBase;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TCPSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** Configures TLS between nodes, using credentials that can be renewed at any time. */
public final class ClusterTls {
  static final String PROTOCOL = "TLSv1.3";

  /**
   * The limit for a handshake. A node that needs this long is slow, and would need as long again if
   * it had to start over. Clients may use a shorter limit in order to try another manager.
   */
  public static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(30);

  private final Supplier<Credentials> credentials;
  private final BiPredicate<Id, X509Certificate> allowsAsManager;
  private volatile Supplier<Optional<String>> committedRoot = Optional::empty;
  private volatile long acceptExpiredUntilNanos = System.nanoTime();

  /**
   * @param credentials supplies the current credentials; called on every handshake
   */
  public ClusterTls(Supplier<Credentials> credentials) {
    this(credentials, (_, certificate) -> !ExpiredCertificates.isExpired(certificate));
  }

  /**
   * @param credentials supplies the current credentials; called on every handshake
   * @param allowsAsManager returns whether this node may connect to a node that presents a
   *     certificate while {@linkplain #acceptExpiredFor expired certificates are accepted}
   */
  public ClusterTls(
      Supplier<Credentials> credentials, BiPredicate<Id, X509Certificate> allowsAsManager) {
    this.credentials = credentials;
    this.allowsAsManager = allowsAsManager;
  }

  /** Returns the node's current credentials. */
  public Credentials credentials() {
    return credentials.get();
  }

  /**
   * Makes a manager stop trusting a replaced root as soon as its cluster state shows the end of the
   * rotation. Its credentials follow with the next renewal.
   *
   * @param root supplies the PEM-encoded trusted root from the cluster state, which may be stale
   */
  public void followCommittedRoot(Supplier<Optional<String>> root) {
    committedRoot = root;
  }

  private X509Certificate trustedRoot() {
    Credentials own = credentials.get();
    PublicKey issuer = own.issuer().getPublicKey();
    if (issuer.equals(own.root().getPublicKey())) {
      return own.root();
    }
    // Accept only the issuer of this node's certificate, because a stale state has an older root.
    return committedRoot
        .get()
        .flatMap(CertificateChains::parse)
        .filter(root -> root.getPublicKey().equals(issuer))
        .orElse(own.root());
  }

  /** Accepts expired certificates in handshakes and in {@link #renewingPeer} for a limited time. */
  public void acceptExpiredFor(Duration duration) {
    acceptExpiredUntilNanos = System.nanoTime() + duration.toNanos();
  }

  /** Returns how much longer expired certificates are accepted, or empty if they are rejected. */
  public Optional<Duration> remainingAcceptance() {
    return Optional.of(Duration.ofNanos(acceptExpiredUntilNanos - System.nanoTime()))
        .filter(Duration::isPositive);
  }

  private boolean acceptsExpired() {
    return remainingAcceptance().isPresent();
  }

  /**
   * Returns the roots that a peer uses, or empty if its chain does not lead to the trusted root. An
   * open connection or a resumed TLS session can outlive the root that authenticated it.
   */
  public Optional<Node.Tls> rootsOf(List<X509Certificate> chain) {
    X509Certificate root = trustedRoot();
    return CertificateChains.pathTo(root, chain)
        .map(path ->
            new Node.Tls(
                CaPin.of(path.size() > 1 ? path.get(1) : root),
                CaPin.of(chain.getLast()),
                chain.getFirst().getNotBefore().toInstant(),
                chain.getFirst().getNotAfter().toInstant()));
  }

  /**
   * Creates the TLS context for Raft connections. Both sides present a certificate, and the peer
   * predicate checks the role.
   */
  public SSLContext context() throws GeneralSecurityException {
    return context(trustManager());
  }

  private SSLContext context(TrustManager trust) throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance(PROTOCOL);
    context.init(
        new KeyManager[] {new NodeKeyManager(credentials)}, new TrustManager[] {trust}, null);
    return context;
  }

  /**
   * Creates an engine for mutual TLS with any node, whose {@link #peerIdentity} the caller must
   * check. It resumes no session, so it always uses the current certificates and root.
   */
  public SSLEngine memberEngine(boolean client) throws GeneralSecurityException {
    SSLEngine engine = context(trustManager().withWorkerServers()).createSSLEngine();
    engine.setUseClientMode(client);
    SSLParameters parameters =
        new SSLParameters(CipherSuites.PREFERRED.toArray(String[]::new), new String[] {PROTOCOL});
    parameters.setNeedClientAuth(true);
    // A client would otherwise generate a second key share, which is never used.
    parameters.setNamedGroups(new String[] {"x25519"});
    engine.setSSLParameters(parameters);
    return engine;
  }

  /**
   * Runs a handshake with this node's credentials in memory, once per process. The first handshake
   * loads hundreds of classes. On a slow host, that would block an event loop and exceed the peer's
   * timeout. This method blocks.
   */
  public void prepare() {
    TlsWarmUp.runOnce(credentials.get());
  }

  /**
   * Configures server options for TLS. Client certificates are optional because an enrolling node
   * does not have one yet. Use {@link #peerIdentity} to authorize a node, and {@link UserRequests}
   * for a user.
   */
  public HttpServerOptions configureServer(HttpServerOptions options) {
    // Handshakes run on worker threads. After an election, hundreds of them would otherwise block
    // the event loop, which also serves heartbeats and API requests.
    return configureMember(options, trustManager().withUserCertificates())
        .setClientAuth(ClientAuth.REQUEST)
        .setSslHandshakeTimeout(HANDSHAKE_TIMEOUT.toSeconds())
        .setSslHandshakeTimeoutUnit(TimeUnit.SECONDS)
        .setSslEngineOptions(new JdkSSLEngineOptions().setUseWorkerThread(true));
  }

  /** Configures client options for a cluster member that connects to a manager. */
  public <O extends ClientOptionsBase> O configureClient(O options) {
    return configureMember(options, clientTrustManager());
  }

  /** Configures client options for a new node that connects to a manager with a join token. */
  public static <O extends ClientOptionsBase> O configureEnrollmentClient(
      O options, SwarmJoinToken token) {
    // A new node knows only the digest of the root, so the root is taken from the server's chain.
    return enableTls(
        options,
        ClusterTrustManager.of(chain -> {
          for (int i = 1; i < chain.length; i++) {
            if (token.matchesRoot(chain[i])) {
              return chain[i];
            }
          }
          // This message matches Docker Swarm.
          throw new CertificateException(
              "remote CA does not match fingerprint. Expected: " + token.rootDigest());
        }));
  }

  private ClusterTrustManager trustManager() {
    return ClusterTrustManager.of(this::selectRoot, this::acceptsExpired);
  }

  /** Returns the trust manager for sessions and renewals, whose server controls this node. */
  ClusterTrustManager clientTrustManager() {
    return ClusterTrustManager.of(
        chain -> {
          X509Certificate root = selectRoot(chain);
          if (acceptsExpired()) {
            Id node = NodeIdentity.of(chain[0]).node();
            if (!allowsAsManager.test(node, chain[0])) {
              throw ExpiredCertificates.notLatest(node);
            }
          }
          return root;
        },
        this::acceptsExpired);
  }

  /**
   * Returns the trusted root. A peer that has replaced the root of this node's certificate would
   * just close the connection, so this method detects that case in order to report the reason.
   */
  private X509Certificate selectRoot(X509Certificate[] chain) throws RootReplacedException {
    X509Certificate root = trustedRoot();
    X509Certificate peerRoot = chain[chain.length - 1];
    boolean isNewer =
        !peerRoot.equals(root)
            && CertificateChains.pathTo(root, List.of(chain)).orElse(List.of()).stream()
                .skip(1)
                .anyMatch(ca -> ca.getPublicKey().equals(peerRoot.getPublicKey()))
            && CertificateChains.isSignedBy(peerRoot, peerRoot);
    if (isNewer && CertificateChains.pathTo(peerRoot, credentials.get().chain()).isEmpty()) {
      throw new RootReplacedException();
    }
    return root;
  }

  private <O extends TCPSSLOptions> O configureMember(O options, TrustManager trust) {
    options.setKeyCertOptions(KeyCertOptions.wrap(new NodeKeyManager(credentials)));
    return enableTls(options, trust);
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
    return identity(peerChain(session), true);
  }

  /**
   * Returns the identity of a peer that requests a renewal. Unlike {@link #peerIdentity}, this
   * method accepts an expired certificate during the time given to {@link #acceptExpiredFor}.
   */
  public Optional<NodeIdentity> renewingPeer(@Nullable SSLSession session) {
    return identity(peerChain(session), !acceptsExpired());
  }

  private static Optional<NodeIdentity> identity(
      List<X509Certificate> chain, boolean checkValidity) {
    if (chain.isEmpty()) {
      return Optional.empty();
    }
    try {
      if (checkValidity) {
        // Check the validity here because a resumed session bypasses the trust manager.
        chain.getFirst().checkValidity();
      }
      return Optional.of(NodeIdentity.of(chain.getFirst()));
    } catch (CertificateException e) {
      return Optional.empty();
    }
  }

  /** Returns the certificates that the peer presented, if any. */
  public static List<X509Certificate> peerChain(@Nullable SSLSession session) {
    try {
      return session == null
          ? List.of()
          : Stream.of(session.getPeerCertificates()).map(X509Certificate.class::cast).toList();
    } catch (SSLPeerUnverifiedException e) {
      return List.of();
    }
  }
}
