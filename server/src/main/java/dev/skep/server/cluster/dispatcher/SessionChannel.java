package dev.skep.server.cluster.dispatcher;

import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.wire.agent.SessionMessage;
import java.util.Optional;

/** The manager's end of a connection to a node. All methods are thread-safe and non-blocking. */
public interface SessionChannel {
  /** Returns the node's identity from its certificate. */
  NodeIdentity peer();

  /** Returns the roots in the node's certificate chain, or empty if TLS is not used. */
  Optional<Node.Tls> roots();

  /** Returns the node's source address, without the port. */
  String remoteAddress();

  /**
   * Sends a message. Messages are delivered in call order, and are dropped if the connection is
   * lost.
   */
  void send(SessionMessage message);

  /** Returns whether the write queue is full, in which case nothing more should be sent. */
  boolean isFull();

  /** Closes the connection after pending messages have been sent. */
  void close(SessionCloseCode reason);
}
