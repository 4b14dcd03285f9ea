package dev.skep.server.cluster.dispatcher;

import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.wire.agent.SessionMessage;
import dev.skep.api.wire.codec.SessionCodec;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.ServerWebSocket;
import java.util.Optional;

/** A WebSocket connection from a node to this manager. */
public record SessionSocket(NodeIdentity peer, Optional<Node.Tls> roots, ServerWebSocket socket)
    implements SessionChannel {
  /** The URL path at which managers serve sessions. */
  public static final String PATH = "/skep/v1/session";

  /** Maximum WebSocket frame size in either direction, in bytes. */
  public static final int MAX_FRAME_BYTES = 1024 * 1024;

  /**
   * Maximum size of a message from a node. The worst case is 1,000 reports, each with two strings
   * of 1,000 characters at up to three bytes per character.
   */
  private static final int MAX_NODE_MESSAGE_BYTES = 8 * 1024 * 1024;

  /** Write queue limit for a node that reads slowly. One message may exceed the limit. */
  private static final int MAX_QUEUED_BYTES = 4 * 1024 * 1024;

  /**
   * Applies the frame and message size limits. Compression is disabled because messages may contain
   * secrets.
   */
  public static HttpServerOptions applyLimits(HttpServerOptions options) {
    return options
        .setMaxWebSocketFrameSize(MAX_FRAME_BYTES)
        .setMaxWebSocketMessageSize(MAX_NODE_MESSAGE_BYTES)
        .setPerFrameWebSocketCompressionSupported(false)
        .setPerMessageWebSocketCompressionSupported(false);
  }

  /** Hands a node's connection to the dispatcher. Called on the connection's event loop. */
  public static void serve(
      NodeIdentity peer, Optional<Node.Tls> roots, ServerWebSocket socket, Dispatcher dispatcher) {
    socket.setWriteQueueMaxSize(MAX_QUEUED_BYTES);
    SessionConnection connection = dispatcher.onConnected(new SessionSocket(peer, roots, socket));
    MessageReader reader = new MessageReader("node " + peer.node(), SessionCodec::decodeUntrusted);
    socket.binaryMessageHandler(bytes -> {
      try {
        reader.read(bytes.getBytes()).ifPresent(connection::onMessage);
      } catch (IllegalArgumentException e) {
        connection.close(SessionCloseCode.MALFORMED);
      }
    });
    socket.textMessageHandler(text -> connection.close(SessionCloseCode.MALFORMED));
    socket.closeHandler(end -> connection.onClosed());
    socket.exceptionHandler(failure -> connection.onClosed());
  }

  @Override
  public String remoteAddress() {
    return socket.remoteAddress().hostAddress();
  }

  @Override
  public void send(SessionMessage message) {
    if (!socket.isClosed()) {
      socket.writeBinaryMessage(Buffer.buffer(SessionCodec.encode(message)));
    }
  }

  @Override
  public boolean isFull() {
    try {
      return socket.writeQueueFull();
    } catch (IllegalStateException closed) {
      return false; // The socket is closed, so nothing is queued and further messages are dropped.
    }
  }

  @Override
  public void close(SessionCloseCode reason) {
    if (!socket.isClosed()) {
      socket.close((short) reason.code(), reason.name());
    }
  }
}
