package dev.skep.server.cluster.membership.lifecycle;

import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.dispatcher.client.KnownManagers;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.MemberRecordFile;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.server.cluster.membership.enrollment.ClusterJoiner;
import dev.skep.server.cluster.membership.enrollment.EnrollmentProtocol;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.EcKeys;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.UnaryOperator;

/** Asks a manager that a member does not know yet for the addresses of all managers. */
record ManagerDiscovery(NodeEnvironment environment, MemberFiles files) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final String REJOIN =
      "run 'skep swarm leave --force' on this node and join the swarm again";

  /**
   * Returns the managers of the cluster at an address, and changes nothing on this node. This
   * method blocks. It requests a certificate and discards it, which proves that the manager belongs
   * to this node's cluster and accepts this node.
   *
   * @param force whether to continue if this node is a manager
   * @throws LifecycleException if the node cannot or must not reconnect to that address
   */
  List<ManagerAddress> discover(String address, boolean force) throws IOException {
    Credentials credentials = files.credentials();
    boolean isManager = credentials.identity().isManager();
    if (isManager && !force) {
      throw new LifecycleException(
          Reason.LEAVE_REJECTED,
          "this node is a manager. Reconnecting makes it a worker and deletes its cluster state,"
              + " which may be newer than the backup; add --force to continue. To change its own address, specify only --advertise-addr");
    }
    EnrollmentProtocol.Response response = request(credentials, parse(address));
    if (isManager && !response.clusterKey().isEmpty()) {
      throw new LifecycleException(
          Reason.LEAVE_REJECTED,
          "the cluster at %s lists this node as a manager; to reconnect, demote it there first"
              .formatted(address));
    }
    return response.managers();
  }

  private static HostPort parse(String address) {
    try {
      return HostPort.parse(address, ClusterJoiner.DEFAULT_PORT);
    } catch (IllegalArgumentException e) {
      throw new LifecycleException(Reason.BAD_ADDRESS, e.getMessage() + "; use HOST or HOST:PORT");
    }
  }

  private EnrollmentProtocol.Response request(Credentials credentials, HostPort address)
      throws IOException {
    ManagerAddress target = new ManagerAddress(credentials.identity().node(), address.toString());
    RenewalClient client =
        new RenewalClient(
            environment,
            new MemberRecordFile(files),
            new KnownManagers(List.of(target), _ -> {}, environment.random()),
            new ClusterTls(() -> credentials),
            UnaryOperator.identity());
    try {
      return client.request(credentials, EcKeys.generate(), TIMEOUT);
    } catch (IOException e) {
      throw new LifecycleException(
          Reason.BAD_ADDRESS,
          "cannot reconnect to " + address + ": " + e.getMessage() + hint(credentials, e));
    }
  }

  private String hint(Credentials credentials, IOException failure) {
    Instant expiry = credentials.certificate().getNotAfter().toInstant();
    if (environment.clock().instant().isAfter(expiry)) {
      return (". This node's certificate expired at %s; run 'skep swarm ca --recover' on the manager,"
              + " and try again. If the root CA was rotated after the backup, %s")
          .formatted(expiry, REJOIN);
    }
    if (!(failure.getCause() instanceof LifecycleException rejection)) {
      return "";
    }
    return switch (rejection.reason()) {
      case NOT_MEMBER -> ". If this node joined after the backup, " + REJOIN;
      case WRONG_CLUSTER ->
          ". Check the address. If the root CA was rotated after the backup, " + REJOIN;
      default -> "";
    };
  }
}
