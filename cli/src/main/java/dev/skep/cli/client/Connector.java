package dev.skep.cli.client;

/** Opens connections to a daemon. */
interface Connector {
  /**
   * Returns a connection with no request in progress.
   *
   * @throws DaemonException if connecting fails; the message gives the address, the cause and a
   *     suggested fix
   */
  DaemonChannel connect();

  /**
   * Offers a connection for reuse after its response has been read completely.
   *
   * @return whether the connector kept the connection; if not, the caller must close it
   */
  default boolean offerForReuse(DaemonChannel channel) {
    return false;
  }

  /** Returns false if the next request must not reuse a connection, but call {@link #connect}. */
  default boolean allowsReuse() {
    return true;
  }

  /** Closes any connection that was kept for reuse, and any SSH tunnel. */
  default void disconnect() {}

  /** Describes the target for error messages, for example {@code skepd at /run/skep/skep.sock}. */
  String describeTarget();
}
