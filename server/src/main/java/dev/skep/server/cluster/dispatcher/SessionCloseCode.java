package dev.skep.server.cluster.dispatcher;

import java.util.Arrays;
import java.util.Optional;

/**
 * The reason why a manager closes a session, sent as a WebSocket close code. Codes 4000 to 4999 are
 * reserved for applications.
 */
public enum SessionCloseCode {
  /** This manager is shutting down. */
  STOPPING(1001),
  /** This manager is not the leader and has already sent a redirect. */
  REDIRECTED(4000),
  /**
   * The node's role or the cluster's root differs from the one in its certificate. The node must
   * renew the certificate and reconnect.
   */
  RENEW(4001),
  /** The node is no longer a member of the cluster. */
  REMOVED(4002),
  /** The node has opened another session. */
  REPLACED(4003),
  /** The node is reading too slowly, or has been unresponsive for longer than its lease. */
  SLOW(4004),
  /** The node sent a malformed or unexpected message. */
  MALFORMED(4005),
  /**
   * This manager is overloaded or cannot confirm that it is still the leader. The node should retry
   * later.
   */
  BUSY(4006),
  /** Another machine was already using this node's identity. */
  DUPLICATE_NODE(4007),
  /** The node's version does not support the cluster's feature level. */
  OUTDATED(4008);

  private final int code;

  SessionCloseCode(int code) {
    this.code = code;
  }

  /** Returns the WebSocket close code. */
  public int code() {
    return code;
  }

  /** Returns a description of the reason for the daemon log of the disconnected node. */
  public String description() {
    return switch (this) {
      case STOPPING -> "the manager is shutting down";
      case REDIRECTED -> "the manager is not the leader";
      case RENEW ->
          "this node's certificate must be renewed for its role, a new root CA, or expiry";
      case REMOVED -> "this node was removed from the cluster";
      case REPLACED -> "this node opened another session";
      case SLOW -> "this node responded too slowly";
      case MALFORMED -> "the manager received an invalid message from this node";
      case BUSY -> "the manager is overloaded or cannot confirm that it is the leader";
      case OUTDATED -> "this version of skepd does not support the cluster's feature level";
      case DUPLICATE_NODE -> "another machine is using this node's identity";
    };
  }

  /** Returns the reason for a close code, or empty if this version does not know the code. */
  public static Optional<SessionCloseCode> of(int code) {
    return Arrays.stream(values()).filter(reason -> reason.code == code).findFirst();
  }
}
