package dev.skep.server.cluster.membership;

import dev.skep.api.Withers;
import dev.skep.api.model.Node;
import java.util.List;

/**
 * A request to join a cluster.
 *
 * @param remoteAddresses the managers to try, in order, each as {@code host} or {@code host:port}
 * @param token the join token, which also determines the node's role
 * @param advertiseAddress the advertised address, as in {@link InitRequest}; if empty, the local
 *     address used to reach the manager
 * @param listenAddress the listen address, as in {@link InitRequest}
 * @param dataPathAddress the data path address, as in {@link InitRequest}
 * @param availability this node's availability
 */
@Withers
public record JoinRequest(
    List<String> remoteAddresses,
    String token,
    String advertiseAddress,
    String listenAddress,
    String dataPathAddress,
    Node.Availability availability)
    implements JoinRequestBuilder.With {
  public JoinRequest {
    remoteAddresses = List.copyOf(remoteAddresses);
  }

  /** Creates a request with default values for all optional settings. */
  public static JoinRequest of(String remoteAddress, String token) {
    return new JoinRequest(List.of(remoteAddress), token, "", "", "", Node.Availability.ACTIVE);
  }

  /** Returns a description that omits the token. */
  @Override
  public String toString() {
    return "JoinRequest[" + remoteAddresses + "]";
  }
}
