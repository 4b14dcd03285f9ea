package dev.skep.store.atomix.transport;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;

/**
 * Installs mutual TLS 1.3 on a channel. The frame codecs and the caller's handler are added only
 * after the peer's certificate has been verified.
 */
final class TlsPipeline {
  /**
   * The ALPN identifier of the wire format. Peers that use another format are rejected during the
   * handshake.
   */
  private static final String PROTOCOL = "skep-peer/1";

  /**
   * Handshake timeout. It is generous because a peer may be under heavy CPU load, for example
   * during startup, and an earlier timeout would only restart the handshake. Unreachable hosts are
   * detected by the connect timeout.
   */
  private static final long HANDSHAKE_TIMEOUT_MILLIS = 10_000;

  private TlsPipeline() {}

  enum Side {
    CLIENT,
    SERVER
  }

  /**
   * Installs the TLS pipeline on a channel.
   *
   * @param handlerFactory creates the frame handler for a verified peer
   * @param onFailure called with the cause if the handshake or the verification fails
   */
  static void install(
      SocketChannel channel,
      SSLContext tls,
      Side side,
      PeerVerifier verifier,
      Function<String, ChannelHandler> handlerFactory,
      Consumer<Throwable> onFailure) {
    SSLEngine engine = tls.createSSLEngine();
    engine.setUseClientMode(side == Side.CLIENT);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setProtocols(new String[] {"TLSv1.3"});
    parameters.setCipherSuites(CipherSuites.PREFERRED.toArray(String[]::new));
    parameters.setApplicationProtocols(new String[] {PROTOCOL});
    parameters.setNeedClientAuth(true);
    engine.setSSLParameters(parameters);
    SslHandler ssl = new SslHandler(engine);
    ssl.setHandshakeTimeoutMillis(HANDSHAKE_TIMEOUT_MILLIS);
    channel.pipeline().addLast(ssl);
    channel
        .pipeline()
        .addLast(new VerificationHandler(engine, verifier, handlerFactory, onFailure));
  }

  private static final class VerificationHandler extends ChannelInboundHandlerAdapter {
    private final SSLEngine engine;
    private final PeerVerifier verifier;
    private final Function<String, ChannelHandler> handlerFactory;
    private final Consumer<Throwable> onFailure;

    VerificationHandler(
        SSLEngine engine,
        PeerVerifier verifier,
        Function<String, ChannelHandler> handlerFactory,
        Consumer<Throwable> onFailure) {
      this.engine = engine;
      this.verifier = verifier;
      this.handlerFactory = handlerFactory;
      this.onFailure = onFailure;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event instanceof SslHandshakeCompletionEvent handshake) {
        if (handshake.isSuccess()) {
          verifyPeer(context);
        } else {
          fail(context, handshake.cause());
        }
      }
      context.fireUserEventTriggered(event);
    }

    private void verifyPeer(ChannelHandlerContext context) {
      try {
        if (!PROTOCOL.equals(engine.getApplicationProtocol())) {
          throw new CertificateException("the peer does not support protocol " + PROTOCOL);
        }
        String peer = verifier.verify(certificates(engine));
        context
            .pipeline()
            .addLast(
                new LengthFieldBasedFrameDecoder(
                    Frame.MAX_BYTES, 0, Frame.LENGTH_BYTES, 0, Frame.LENGTH_BYTES),
                new LengthFieldPrepender(Frame.LENGTH_BYTES),
                handlerFactory.apply(peer));
        context.pipeline().remove(this);
      } catch (CertificateException | SSLPeerUnverifiedException e) {
        fail(context, e);
      }
    }

    private void fail(ChannelHandlerContext context, Throwable cause) {
      onFailure.accept(cause);
      context.close();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      // Only data from an unverified peer reaches this handler, so discard it.
      io.netty.util.ReferenceCountUtil.release(message);
      context.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      fail(context, cause);
    }
  }

  static List<X509Certificate> certificates(SSLEngine engine) throws SSLPeerUnverifiedException {
    List<X509Certificate> chain = new ArrayList<>();
    for (Certificate certificate : engine.getSession().getPeerCertificates()) {
      if (certificate instanceof X509Certificate x509) {
        chain.add(x509);
      }
    }
    if (chain.isEmpty()) {
      throw new SSLPeerUnverifiedException("the peer did not present an X.509 certificate");
    }
    return List.copyOf(chain);
  }
}
