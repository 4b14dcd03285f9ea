package dev.skep.cli.client;

/** How to reach a daemon. */
interface Way {
  /**
   * A connection to it on which no request is under way.
   *
   * @throws DaemonException if nobody takes it; the message says where, why and the way out
   */
  DaemonChannel connect();

  /**
   * Takes back a connection whose answer was read to its end, and which may carry another request.
   *
   * @return whether it is kept; otherwise the caller closes it
   */
  default boolean keeps(DaemonChannel channel) {
    return false;
  }

  /** Closes what is kept. */
  default void hangUp() {}

  /** Whom it leads to, for errors: {@code skepd at /run/skep/skep.sock}. */
  String end();
}
