package dev.skep.server.cluster.membership.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.LogEntry;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Samples;
import dev.skep.api.state.Transaction;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.JoinAttempt;
import dev.skep.server.cluster.membership.JoinRequest;
import dev.skep.server.cluster.membership.MemberRecord.RaftPeer;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.pki.SigningRequest;
import dev.skep.server.cluster.pki.TestCertificateAuthority;
import dev.skep.testbed.ReservedPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests how the leader probes the advertised addresses of a prospective manager. */
@Execution(ExecutionMode.CONCURRENT)
class ReachabilityProbeTest {
  private static final Id OTHER = Samples.id("m1");

  private final TestCertificateAuthority authority =
      new TestCertificateAuthority(Samples.id("cluster"));
  private final JoinAttempt attempt = JoinAttempt.of(JoinRequest.of("somewhere", "a token"));
  private final Id node = SigningRequest.parse(attempt.signingRequestPem()).nodeId();
  private final HostPort api = new HostPort("127.0.0.1", ReservedPorts.reserve());
  private final HostPort raft = new HostPort("127.0.0.1", ReservedPorts.reserve());
  private final Node.Manager advertised = new Node.Manager(api.toString(), raft.toString());

  private Credentials joiningCredentials() {
    return attempt.temporaryCredentials(Instant.now(), new SecureRandom());
  }

  private Credentials memberCredentials(Id id) {
    return authority.credentials(id, Node.Role.MANAGER);
  }

  private ClusterState state() {
    var sample = Samples.cluster();
    var trust = sample.trust();
    var testTrust =
        new dev.skep.api.model.Cluster.Trust(
            Pem.of(memberCredentials(OTHER).root()),
            trust.caKey(),
            trust.workerSecret(),
            trust.managerSecret());
    return ClusterState.EMPTY
        .apply(
            new LogEntry(
                Transaction.of(
                    Samples.id("tx"),
                    List.of(
                        new Mutation.Put(sample.withTrust(testTrust)),
                        new Mutation.Put(Samples.node("m1")))),
                Instant.EPOCH))
        .state();
  }

  private void check() {
    ReachabilityProbe.check(state(), node, advertised);
  }

  @Test
  void identifiesJoiningNodeByKeyAtBothAddresses() {
    try (ProbeListener listener = ProbeListener.open(joiningCredentials(), List.of(api, raft))) {
      assertThat(listener).isNotNull();
      assertThatCode(this::check).doesNotThrowAnyException();
    }
  }

  @Test
  void identifiesPromotedNodeByCertificate() {
    try (ProbeListener listener = ProbeListener.open(memberCredentials(node), List.of(api, raft))) {
      assertThat(listener).isNotNull();
      assertThatCode(this::check).doesNotThrowAnyException();
    }
  }

  @Test
  void errorIncludesUnreachableAddress() {
    try (ProbeListener listener = ProbeListener.open(joiningCredentials(), List.of(api))) {
      assertThat(listener).isNotNull();
      assertThatThrownBy(this::check)
          .hasMessageStartingWith(
              "could not connect to prospective new cluster member using its advertised address: "
                  + raft)
          .hasMessageContaining("--advertise-addr");
    }
  }

  @Test
  void errorDoesNotBlameTheFirewallForASlowHandshake() throws IOException {
    try (ServerSocket _ = new ServerSocket(api.port(), 1, InetAddress.ofLiteral(api.host()))) {
      assertThatThrownBy(this::check)
          .hasMessageContaining("the port is open")
          .hasMessageNotContaining("Allow connections");
    }
  }

  @Test
  void errorIncludesPortWhenLeaderIsUnreachable() {
    List<RaftPeer> leader = List.of(new RaftPeer(OTHER, raft.toString(), null));
    assertThatThrownBy(() -> ProbeListener.checkReachable(leader))
        .hasMessageStartingWith("could not connect to the leader's Raft address " + raft + ": ")
        .hasMessageContaining("Open port " + raft.port() + "/tcp");
    try (ProbeListener listener = ProbeListener.open(memberCredentials(OTHER), List.of(raft))) {
      assertThat(listener).isNotNull();
      assertThatCode(() -> ProbeListener.checkReachable(leader)).doesNotThrowAnyException();
    }
  }

  @Test
  void errorIdentifiesOtherManagerAtAdvertisedAddress() {
    try (ProbeListener listener =
        ProbeListener.open(memberCredentials(OTHER), List.of(api, raft))) {
      assertThat(listener).isNotNull();
      assertThatThrownBy(this::check)
          .hasMessageStartingWith(
              "the advertised address "
                  + api
                  + " does not belong to the joining host but to m1 ("
                  + OTHER
                  + "): ")
          .hasMessageContaining("--advertise-addr");
    }
  }

  @Test
  void rejectsUnknownHostAtAdvertisedAddress() {
    Credentials unknownHost =
        JoinAttempt.of(attempt.request()).temporaryCredentials(Instant.now(), new SecureRandom());
    try (ProbeListener listener = ProbeListener.open(unknownHost, List.of(api, raft))) {
      assertThat(listener).isNotNull();
      assertThatThrownBy(this::check).hasMessageContaining("a host that is not part of this swarm");
    }
  }

  @Test
  void listenerClosesConnectionsAboveItsLimit() throws IOException {
    List<Socket> clients = new ArrayList<>();
    try (ProbeListener _ = ProbeListener.open(joiningCredentials(), List.of(api))) {
      for (int i = 0; i <= ProbeListener.MAX_CONNECTIONS; i++) {
        clients.add(new Socket(api.host(), api.port()));
      }

      // A connection that was served would end with a TLS alert.
      assertThat(clients.getLast().getInputStream().read()).isEqualTo(-1);
      assertThat(clients.get(ProbeListener.MAX_CONNECTIONS - 1).getInputStream().read())
          .isNotEqualTo(-1);
    } finally {
      for (Socket client : clients) {
        client.close();
      }
    }
  }

  /** The manager binds the same addresses as soon as the listener has been closed. */
  @Test
  void closingTheListenerReleasesItsPortImmediately() throws IOException {
    Credentials credentials = joiningCredentials();
    for (int i = 0; i < 100; i++) {
      try (ProbeListener _ = ProbeListener.open(credentials, List.of(api))) {
        new Socket(api.host(), api.port()).close();
      }
      new ServerSocket(api.port(), 1, InetAddress.ofLiteral(api.host())).close();
    }
  }

  @Test
  void listenerFailsAndReleasesPortsWhenPortIsInUse() {
    try (ProbeListener listener = ProbeListener.open(joiningCredentials(), List.of(api))) {
      assertThat(listener).isNotNull();
      assertThatThrownBy(() -> ProbeListener.open(joiningCredentials(), List.of(raft, api)))
          .hasMessageStartingWith("listen tcp " + api);
      // The port that was bound before the failure has been released.
      ProbeListener.open(joiningCredentials(), List.of(raft)).close();
    }
  }
}
