package dev.skep.server.cluster.membership.enrollment;

import dev.skep.api.Id;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.MemberRecord;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks at startup that a manager still has the address that the other managers use to reach it. A
 * cloned machine has the original's certificate and Raft log, and could cast a second vote under
 * the same identity.
 */
public final class ManagerAddressCheck {
  private ManagerAddressCheck() {}

  /**
   * Returns an error message if this host is a clone of a running node, or empty otherwise. May
   * block for a few seconds.
   */
  public static Optional<String> detectClone(MemberRecord record, Id self) {
    if (isLocalAddress(record.advertiseHost()) || !self.equals(findNodeAt(record.apiAddress()))) {
      return Optional.empty();
    }
    return Optional.of(
        "Another host at "
            + record.apiAddress()
            + " is running with this node's identity ("
            + self
            + "), so this host is a clone. Run 'skep swarm leave --force' on this host and rejoin"
            + " the swarm. This does not affect the other host.");
  }

  /**
   * Returns an error message if this host has lost the address that the other managers use. Returns
   * empty if it still has the address or is the only manager and can listen without it.
   */
  public static Optional<String> detectAddressChange(MemberRecord record, Id self) {
    boolean onlyManager = record.peers().stream().allMatch(peer -> peer.node().equals(self));
    boolean canListen =
        !HostPort.parse(record.listenAddress(), 0).host().equals(record.advertiseHost());
    return onlyManager && canListen
        ? Optional.empty()
        : findMissingAddress(record, ManagerAddressCheck::isLocalAddress);
  }

  /**
   * Returns the problem and its remedy if this host had its advertised IP address, and has lost it.
   * A hostname is not checked, because a wrong DNS response could stop all running managers at
   * once.
   */
  public static Optional<String> findLostAddress(MemberRecord record) {
    return findLostAddress(record, ManagerAddressCheck::isLocalAddress);
  }

  static Optional<String> findLostAddress(MemberRecord record, Predicate<String> isLocal) {
    return NetUtil.isValidIpV4Address(record.advertiseHost())
            || NetUtil.isValidIpV6Address(record.advertiseHost())
        ? findMissingAddress(record, isLocal)
        : Optional.empty();
  }

  private static Optional<String> findMissingAddress(
      MemberRecord record, Predicate<String> isLocal) {
    return !Boolean.TRUE.equals(record.ownAddress()) || isLocal.test(record.advertiseHost())
        ? Optional.empty()
        : Optional.of(
            "the host no longer has its advertised address %s; restore it, or run 'skep swarm reconnect --advertise-addr ADDRESS' on that host"
                .formatted(record.advertiseHost()));
  }

  /**
   * Returns whether a node responds at an address. The response is not authenticated, so use it
   * only to reject an action. May block for a few seconds.
   */
  public static boolean respondsAt(Id node, String address) {
    return node.equals(findNodeAt(address));
  }

  private static @Nullable Id findNodeAt(String address) {
    try {
      return NodeIdentity.of(ReachabilityProbe.fetchCertificate(HostPort.parse(address, 0))).node();
    } catch (IOException | CertificateException e) {
      return null;
    }
  }

  /**
   * Returns whether a hostname or address belongs to this host. Also returns true if this cannot be
   * determined.
   */
  public static boolean isLocalAddress(String host) {
    try {
      for (InetAddress address : InetAddress.getAllByName(host)) {
        if (address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null) {
          return true;
        }
      }
      return false;
    } catch (UnknownHostException | java.net.SocketException e) {
      return true;
    }
  }
}
