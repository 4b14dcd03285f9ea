package dev.skep.net;

import java.io.IOException;
import java.net.InetAddress;

/** Checks whether hosts are reachable by sending ICMP echo requests (RFC 792). */
public final class Ping {
  private static final int TIMEOUT_MILLIS = 1000;

  /** Number of ping attempts per host, so that a single lost packet is tolerated. */
  private static final int MAX_ATTEMPTS = 2;

  private Ping() {}

  /**
   * Returns whether a host, given as an address or a hostname, replies to a ping. This method
   * blocks for up to two seconds.
   */
  public static boolean isReachable(String host) {
    try {
      InetAddress address = InetAddress.getByName(host);
      for (int i = 0; i < MAX_ATTEMPTS; i++) {
        if (address.isReachable(TIMEOUT_MILLIS)) {
          return true;
        }
      }
    } catch (IOException e) {
      // The hostname does not resolve, or there is no route to the host.
    }
    return false;
  }
}
