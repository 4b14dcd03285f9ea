package dev.skep.server.cluster.membership;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.store.ManagerAlarm;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import java.util.List;
import java.util.Optional;

/**
 * The current status of this node.
 *
 * @param state the membership state, using Docker Swarm's terms
 * @param node this node's ID, or empty outside a cluster
 * @param cluster the cluster ID, or empty outside a cluster
 * @param role the role in this node's certificate, or empty outside a cluster
 * @param address the advertised address without a port, or an empty string outside a cluster
 * @param controlAvailable whether this node is a running manager that serves the cluster state
 * @param leader whether this node is currently the leader
 * @param error the last membership error, or an empty string if there is none
 * @param dockerError the last membership error as the Docker API reports it
 * @param managers the managers known to this node
 * @param host the host description reported by the agent
 * @param engineError the reason why the container engine is unavailable, or an empty string if it
 *     is available
 * @param caCertificate the cluster's root CA certificate in PEM format, or an empty string outside
 *     a cluster
 * @param alarms the manager alarms known to this node; empty on workers
 */
public record NodeInfo(
    State state,
    Optional<Id> node,
    Optional<Id> cluster,
    Optional<Node.Role> role,
    String address,
    boolean controlAvailable,
    boolean leader,
    String error,
    String dockerError,
    List<ManagerAddress> managers,
    Node.Description host,
    String engineError,
    String caCertificate,
    List<ManagerAlarm> alarms) {
  public NodeInfo {
    managers = List.copyOf(managers);
    alarms = List.copyOf(alarms);
  }

  /** Returns the status of a node that is not part of a cluster. */
  public static NodeInfo outsideCluster(
      State state, String error, String dockerError, LocalHost host) {
    return new NodeInfo(
        state,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        "",
        false,
        false,
        error,
        dockerError,
        List.of(),
        host.description(),
        host.engineError(),
        "",
        List.of());
  }

  /** Returns the status of a locked manager. As in Docker Swarm, it includes only the address. */
  public static NodeInfo locked(String address, LocalHost host) {
    LifecycleException error = LifecycleException.locked();
    return new NodeInfo(
        State.LOCKED,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        address,
        false,
        false,
        String.valueOf(error.getMessage()),
        error.dockerMessage(),
        List.of(),
        host.description(),
        host.engineError(),
        "",
        List.of());
  }

  /** The node's membership state, which corresponds to {@code LocalNodeState} in Docker Swarm. */
  public enum State {
    /** The node is not part of a cluster. */
    INACTIVE,
    /** The node is joining a cluster or resuming a join. */
    PENDING,
    /**
     * The node is a manager that has not loaded the cluster state yet. Docker Swarm has no
     * equivalent state.
     */
    LOADING,
    /** The node is a manager that needs the unlock key before it can start. */
    LOCKED,
    /** The node is an active cluster member. */
    ACTIVE,
    /**
     * The node is a cluster member but failed to start. {@link NodeInfo#error} contains the reason.
     */
    ERROR;

    /** Returns the name of this state in the Docker API. */
    public String apiName() {
      return name().toLowerCase(java.util.Locale.ROOT);
    }
  }
}
