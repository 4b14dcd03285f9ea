package dev.skep.server.cluster.membership;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The cluster information, other than credentials, that a node persists across restarts.
 *
 * @param advertiseHost the IP address or hostname advertised to other nodes
 * @param apiAddress the host:port of this node's API and agent sessions when it is a manager
 * @param raftAddress the host:port of this node's Raft endpoint when it is a manager
 * @param listenAddress the host:port to bind, which may be a wildcard address
 * @param dataPathAddress the address for overlay network traffic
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

  /** A manager's node ID and Raft address. */
  public record RaftPeer(Id node, String address) {}

  public NodeAgent.DataPath dataPath() {
    return new NodeAgent.DataPath(dataPathAddress, !dataPathAddress.equals(advertiseHost));
  }
}
