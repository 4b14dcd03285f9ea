package dev.skep.cli.client;

/** Forwards the connections of a local Unix socket to a remote daemon. */
interface SocketForwarder {
  /** Returns whether new connections are forwarded. */
  boolean isOpen();

  /**
   * Returns whether a connection has failed since the last call although the local socket is open.
   */
  default boolean pollFailure() {
    return false;
  }

  /** Returns this computer's IP address as the SSH server sees it, or empty if it is unknown. */
  default String clientAddress() {
    return "";
  }

  /** Stops forwarding and ends all connections. */
  void close();

  /** Stops forwarding, and returns the error output of ssh, or the fallback if there is none. */
  String closeAndReadErrors(String fallback);
}
