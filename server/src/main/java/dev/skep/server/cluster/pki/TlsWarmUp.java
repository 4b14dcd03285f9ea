package dev.skep.server.cluster.pki;

import dev.skep.api.pki.ClusterTrustManager;
import dev.skep.store.atomix.transport.CipherSuites;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads and initializes the classes of a TLS handshake. See {@link ClusterTls#prepare}. */
final class TlsWarmUp {
  private static final Logger LOG = LoggerFactory.getLogger(TlsWarmUp.class);

  /** A handshake takes about ten steps on each side. */
  private static final int MAX_STEPS = 100;

  /** Large enough for the records that one side sends without a response. */
  private static final int BUFFER_BYTES = 64 << 10;

  private static boolean done;

  private TlsWarmUp() {}

  static synchronized void runOnce(Credentials credentials) {
    if (done) {
      return;
    }
    done = true;
    try {
      handshake(credentials);
    } catch (GeneralSecurityException | SSLException e) {
      // The certificate may have expired. The first real connection reports that.
      LOG.debug("the TLS handshake with this node itself failed: {}", e.toString());
    }
  }

  /** Connects two engines in memory, and returns whether the handshake completed. */
  static boolean handshake(Credentials credentials) throws GeneralSecurityException, SSLException {
    SSLContext context = SSLContext.getInstance(ClusterTls.PROTOCOL);
    context.init(
        new KeyManager[] {new NodeKeyManager(() -> credentials)},
        new TrustManager[] {ClusterTrustManager.of(_ -> credentials.root()).withWorkerServers()},
        null);
    SSLEngine client = engine(context, true);
    SSLEngine server = engine(context, false);
    ByteBuffer toServer = ByteBuffer.allocate(BUFFER_BYTES);
    ByteBuffer toClient = ByteBuffer.allocate(BUFFER_BYTES);
    ByteBuffer content = ByteBuffer.allocate(BUFFER_BYTES);
    for (int i = 0; i < MAX_STEPS; i++) {
      boolean clientDone = step(client, toClient, toServer, content);
      boolean serverDone = step(server, toServer, toClient, content);
      if (clientDone && serverDone) {
        return true;
      }
    }
    return false;
  }

  private static SSLEngine engine(SSLContext context, boolean client) throws SSLException {
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(client);
    engine.setNeedClientAuth(true);
    engine.setEnabledCipherSuites(CipherSuites.PREFERRED.toArray(String[]::new));
    engine.beginHandshake();
    return engine;
  }

  /** Performs the engine's next step, and returns true if there was none left. */
  private static boolean step(SSLEngine engine, ByteBuffer in, ByteBuffer out, ByteBuffer content)
      throws SSLException {
    switch (engine.getHandshakeStatus()) {
      case NEED_TASK -> engine.getDelegatedTask().run();
      case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out);
      case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
        engine.unwrap(in.flip(), content);
        in.compact();
      }
      case FINISHED, NOT_HANDSHAKING -> {
        return true;
      }
    }
    return false;
  }
}
