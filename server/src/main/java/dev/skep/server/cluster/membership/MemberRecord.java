package dev.skep.server.cluster.membership;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.Ipv4;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.server.cluster.pki.ExpiredCertificates;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The cluster information, other than credentials, that a node persists across restarts.
 *
 * @param advertiseHost the IP address or hostname advertised to other nodes
 * @param apiAddress the host:port of this node's API and agent sessions when it is a manager
 * @param raftAddress the host:port of this node's Raft endpoint when it is a manager
 * @param listenAddress the host:port to bind, which may be a wildcard address
 * @param dataPathAddress the IP address or hostname for overlay network traffic, or an empty string
 *     if the user specified neither it nor the advertised address
 * @param managers the managers' last known session addresses
 * @param peers the managers' last known Raft addresses; empty on workers
 * @param ownAddress whether the advertised host was a local address, rather than a NAT address,
 *     when the node joined; null if unknown
 */
@Withers
public record MemberRecord(
    String advertiseHost,
    String apiAddress,
    String raftAddress,
    String listenAddress,
    String dataPathAddress,
    List<ManagerAddress> managers,
    List<RaftPeer> peers,
    @Nullable Boolean ownAddress)
    implements MemberRecordBuilder.With {
  public MemberRecord {
    managers = List.copyOf(managers);
    peers = List.copyOf(peers);
  }

  /**
   * A manager's node ID and Raft address.
   *
   * @param certificateValidFrom the start of the validity period of the certificate with which the
   *     manager last connected, or null if it is unknown
   */
  public record RaftPeer(Id node, String address, @Nullable Instant certificateValidFrom) {}

  /**
   * Returns whether a recovery may treat the holder of a certificate as a manager. An expired
   * certificate must be the latest one of a known manager. This record decides, because the cluster
   * state cannot be loaded until the recovery has restored the quorum.
   */
  public boolean allowsAsManager(Id node, X509Certificate certificate) {
    return !ExpiredCertificates.isExpired(certificate)
        || peers.stream()
            .filter(peer -> peer.node().equals(node))
            .anyMatch(
                peer -> !ExpiredCertificates.isReplaced(certificate, peer.certificateValidFrom()));
  }

  /**
   * Returns the address for container traffic, and resolves it if it is a hostname. A hostname that
   * is unknown or resolves to the loopback interface is of no use to other nodes, and counts as
   * unspecified.
   */
  public NodeAgent.DataPath dataPath() {
    NodeAgent.DataPath unspecified = new NodeAgent.DataPath(advertiseHost, false);
    if (dataPathAddress.isEmpty()) {
      return unspecified;
    }
    if (dataPathAddress.contains(":") || Ipv4.tryParse(dataPathAddress).isPresent()) {
      return new NodeAgent.DataPath(dataPathAddress, true);
    }
    try {
      InetAddress resolved = InetAddress.getByName(dataPathAddress);
      return resolved.isLoopbackAddress()
          ? unspecified
          : new NodeAgent.DataPath(resolved.getHostAddress(), true);
    } catch (UnknownHostException e) {
      return unspecified;
    }
  }
}
