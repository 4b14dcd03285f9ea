package dev.skep.server.cluster.membership.lifecycle;

import dev.skep.api.model.Node;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.dispatcher.client.KnownManagers;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.server.cluster.membership.MemberRecord.RaftPeer;
import dev.skep.server.cluster.membership.MemberRecordFile;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.server.cluster.membership.enrollment.EnrollmentClient;
import dev.skep.server.cluster.membership.enrollment.EnrollmentProtocol;
import dev.skep.server.cluster.membership.enrollment.MemberAddresses;
import dev.skep.server.cluster.membership.enrollment.ProbeListener;
import dev.skep.server.cluster.pki.ClusterTls;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.SigningRequest;
import java.io.IOException;
import java.security.KeyPair;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends a member's requests to each known manager until one accepts them. */
final class RenewalClient {
  private static final Logger LOG = LoggerFactory.getLogger(RenewalClient.class);

  private final NodeEnvironment environment;
  private final MemberRecordFile record;
  private final KnownManagers managers;
  private final ClusterTls tls;
  private final UnaryOperator<String> route;

  RenewalClient(
      NodeEnvironment environment,
      MemberRecordFile record,
      KnownManagers managers,
      ClusterTls tls,
      UnaryOperator<String> route) {
    this.route = route;
    this.environment = environment;
    this.record = record;
    this.managers = managers;
    this.tls = tls;
  }

  /**
   * Requests a certificate for the node's desired role. This method blocks.
   *
   * @param credentials the node's current credentials
   * @param pair the key pair to certify
   * @param timeout the time after which no more managers are tried
   * @throws IOException the last manager's error if none of them issued a certificate
   */
  EnrollmentProtocol.Response request(Credentials credentials, KeyPair pair, Duration timeout)
      throws IOException {
    EnrollmentProtocol.Request request = newRequest(SigningRequest.pem(pair));
    EnrollmentClient client = new EnrollmentClient(environment.vertx());
    IOException lastError = new IOException("no manager addresses are known");
    long startNanos = System.nanoTime();
    for (ManagerAddress manager : managers.leaderFirst()) {
      if (System.nanoTime() - startNanos > timeout.toNanos()) {
        break;
      }
      try {
        return client.renew(
            HostPort.parse(route.apply(manager.address()), 0),
            tls,
            request,
            leader -> openProbeListener(credentials, leader));
      } catch (LifecycleException e) {
        lastError = new IOException(e.getMessage(), e);
      } catch (IOException e) {
        // A manager's rejection explains more than a failed connection to another manager.
        lastError = lastError.getCause() instanceof LifecycleException ? lastError : e;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted", e);
      }
    }
    throw lastError;
  }

  /**
   * Asks the managers whether the cluster can do without this node. It returns normally if none of
   * them responds, because the cluster cannot use the node either. This method blocks.
   *
   * @param timeout the time after which no more managers are tried
   * @throws LifecycleException if the node must stay
   */
  void checkLeave(Duration timeout) {
    EnrollmentClient client = new EnrollmentClient(environment.vertx());
    long startNanos = System.nanoTime();
    for (ManagerAddress manager : managers.leaderFirst()) {
      if (System.nanoTime() - startNanos > timeout.toNanos()) {
        return;
      }
      try {
        client.checkLeave(HostPort.parse(route.apply(manager.address()), 0), tls, newRequest(""));
        return;
      } catch (LifecycleException | IOException e) {
        if (e instanceof LifecycleException rejection
            && rejection.reason() == LifecycleException.Reason.LEAVE_REJECTED) {
          throw rejection;
        }
        LOG.debug("cannot ask {} before leaving: {}", manager.address(), e.getMessage());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  private EnrollmentProtocol.Request newRequest(String signingRequest) {
    MemberRecord current = record.get();
    return new EnrollmentProtocol.Request(
        "",
        signingRequest,
        current.advertiseHost(),
        new Node.Manager(current.apiAddress(), current.raftAddress()),
        Node.Availability.ACTIVE,
        environment.host().description(),
        false);
  }

  /** Opens the listener for the leader's reachability probe during a promotion. */
  private ProbeListener openProbeListener(Credentials credentials, List<RaftPeer> leader) {
    try {
      ProbeListener.checkReachable(leader);
      return ProbeListener.open(
          credentials, MemberAddresses.listenAddresses(record.get(), environment.raftListen()));
    } catch (LifecycleException e) {
      LOG.warn("cannot run as a manager: {}", e.getMessage());
      // Do not listen on any address. The leader's probe then fails and the promotion is reverted,
      // which is visible to users.
      return ProbeListener.open(credentials, List.of());
    }
  }
}
