package dev.skep.server.cluster.membership.enrollment;

import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.node.ManagerAddressRules;
import dev.skep.admission.node.ManagerAdmission;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.node.NodeAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.store.Leadership;
import dev.skep.api.value.UnlockKey;
import dev.skep.server.cluster.dispatcher.InitialMessages;
import dev.skep.server.cluster.membership.Await;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.membership.ManagerKeys;
import dev.skep.server.cluster.membership.MemberRecord.RaftPeer;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.pki.ExpiredCertificates;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.pki.SigningRequest;
import dev.skep.server.cluster.pki.SwarmJoinToken;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Issues certificates to new nodes that present a valid join token, and renews the certificates of
 * members. Only the leader issues certificates, because a new manager must first be added to the
 * Raft cluster. Other managers redirect to the leader.
 *
 * <p>All methods block and are intended for virtual threads. Rejected requests throw {@link
 * LifecycleException}.
 */
public final class EnrollmentService {
  private static final String ACTOR = "enrollment";
  private static final Logger LOG = LoggerFactory.getLogger(EnrollmentService.class);

  private final ClusterAccess access;
  private final ClusterKey clusterKey;
  private final EnvelopeCipher cipher;
  private final Function<Id, CompletionStage<Void>> addRaftMember;
  private final InstantSource clock;
  private final RandomGenerator random;

  /**
   * Creates the service.
   *
   * @param addRaftMember allows a node to join the Raft cluster
   * @param random a cryptographically strong random number generator
   */
  public EnrollmentService(
      ClusterAccess access,
      ClusterKey clusterKey,
      EnvelopeCipher cipher,
      Function<Id, CompletionStage<Void>> addRaftMember,
      InstantSource clock,
      RandomGenerator random) {
    this.access = access;
    this.clusterKey = clusterKey;
    this.cipher = cipher;
    this.addRaftMember = addRaftMember;
    this.clock = clock;
    this.random = random;
  }

  /**
   * Enrolls a new node. This operation is idempotent: repeating a request returns the same node.
   */
  public EnrollmentProtocol.Response enroll(EnrollmentProtocol.Request request) {
    Optional<EnrollmentProtocol.Response> redirect = redirectToLeader();
    if (redirect.isPresent()) {
      return redirect.get();
    }
    Cluster cluster = JoinTokens.cluster(access.store().state());
    Node.Role role = roleOf(request.token(), cluster);
    SigningRequest key = signingRequest(request);
    Id node = key.nodeId();
    if (access.store().state().node(node).isEmpty()) {
      checkNodeAddresses(request);
      NewNode newNode =
          new NewNode(
              node,
              role,
              request.availability(),
              // Only a TLS handshake shows which certificates a node uses.
              request.description().withTls(null),
              Optional.of(request.manager()));
      if (role == Node.Role.MANAGER) {
        if (!request.readyForProbe()) {
          return EnrollmentProtocol.Response.requireProbe(node, leader());
        }
        checkAddresses(newNode);
      }
      submit((state, admissionRequest) -> NodeAdmission.admit(state, admissionRequest, newNode));
    }
    return issueCertificate(node, key, request.address());
  }

  private void checkNodeAddresses(EnrollmentProtocol.Request request) {
    String specified = request.description().dataPathAddress();
    try {
      ManagerAddressRules.checkNotFloating(access.store().state(), request.address());
      ManagerAddressRules.checkNotFloating(access.store().state(), specified);
      NodeAdmission.checkDataPathFamily(
          access.store().state(), specified.isEmpty() ? request.address() : specified);
    } catch (RejectedException e) {
      throw new LifecycleException(Reason.BAD_ADDRESS, e.rejection().message());
    }
  }

  /**
   * Issues a new certificate to a member, with the member's current desired role. A manager's
   * request also updates its addresses.
   *
   * @param presented the member's certificate, which may have expired during a recovery
   */
  public EnrollmentProtocol.Response renew(
      NodeIdentity peer, X509Certificate presented, EnrollmentProtocol.Request request) {
    Id member = peer.node();
    Optional<EnrollmentProtocol.Response> redirect = redirectToLeader();
    if (redirect.isPresent()) {
      return redirect.get();
    }
    Node node = node(Await.on(access.store().latest()), member);
    if (ExpiredCertificates.isReplaced(presented, validFrom(node))) {
      throw new LifecycleException(
          Reason.NOT_MEMBER, "node " + member + " has replaced this certificate with a newer one");
    }
    if (node.role() == Node.Role.WORKER && node.manager() != null) {
      throw new LifecycleException(Reason.TIMEOUT, "the node is being demoted; try again");
    }
    // A node that still has the certificate of an earlier promotion may also have a Raft log from
    // before a restore or a forced new cluster. It first becomes a worker, which deletes that log.
    if (node.role() == Node.Role.MANAGER && node.manager() == null && !peer.isManager()) {
      if (!request.readyForProbe()) {
        return EnrollmentProtocol.Response.requireProbe(member, leader());
      }
      promote(node, request);
    } else if (peer.isManager()
        && node.manager() != null
        && !node.manager().hasSameAddresses(request.manager())) {
      registerAddresses(node, request.manager());
    }
    return issueCertificate(member, signingRequest(request), request.address());
  }

  /**
   * Completes a promotion. No user is waiting for this response, so if the node is too old or its
   * addresses are unusable, the promotion is reverted and the node remains a worker.
   */
  private void promote(Node node, EnrollmentProtocol.Request request) {
    // The stored description is stale if the node was downgraded after its last session.
    Optional<String> outdated =
        FeatureLevel.checkNode(request.description(), access.store().state().featureLevel());
    if (outdated.isPresent()) {
      revertPromotion(node, outdated.get());
      throw new LifecycleException(Reason.CANNOT_SERVE, outdated.get());
    }
    try {
      registerAddresses(node, request.manager());
    } catch (LifecycleException e) {
      if (e.reason() == Reason.BAD_ADDRESS) {
        revertPromotion(node, String.valueOf(e.getMessage()));
      }
      throw e;
    }
  }

  private void revertPromotion(Node node, String reason) {
    LOG.atWarn().addKeyValue("node", node.id()).log("cannot promote the node: {}", reason);
    submit((state, admissionRequest) ->
        ManagerAdmission.rejectPromotion(state, admissionRequest, node.id(), reason));
  }

  /**
   * Checks that a new manager is reachable at its advertised addresses and that no other manager
   * uses them.
   */
  private void checkAddresses(NewNode newNode) {
    ClusterState state = access.store().state();
    try {
      newNode
          .manager()
          .ifPresent(addresses ->
              ManagerAddressRules.check(state, NodeAdmission.nodeOf(newNode), addresses));
    } catch (RejectedException e) {
      boolean demotionInProgress =
          state.nodes().anyMatch(node -> node.role() == Node.Role.WORKER && node.manager() != null);
      // If a manager is being demoted, the address may be this node's previous one and will be free
      // shortly.
      throw new LifecycleException(
          demotionInProgress ? Reason.TIMEOUT : Reason.BAD_ADDRESS, e.rejection().message());
    }
    newNode
        .manager()
        .ifPresent(addresses -> ReachabilityProbe.check(state, newNode.id(), addresses));
  }

  /** Stores a manager's addresses, provided that the manager responds at them. */
  private void registerAddresses(Node node, Node.Manager addresses) {
    checkAddresses(
        new NewNode(
            node.id(),
            node.role(),
            node.availability(),
            node.description(),
            Optional.of(addresses)));
    submit((state, request) ->
        ManagerAdmission.registerAddresses(state, request, node.id(), addresses));
  }

  private void submit(AdmissionFunction admission) {
    Await.on(access.submit(ACTOR, admission));
  }

  private EnrollmentProtocol.Response issueCertificate(
      Id member, SigningRequest key, String address) {
    // A leader that has been replaced could otherwise send the node back to an earlier root.
    ClusterState state = Await.on(access.store().latest());
    Cluster cluster = JoinTokens.cluster(state);
    boolean isManager = node(state, member).manager() != null;
    Node.Role role = isManager ? Node.Role.MANAGER : Node.Role.WORKER;
    if (isManager) {
      Await.on(addRaftMember.apply(member));
    }
    ClusterCa ca = ClusterCa.signing(cluster.trust(), cipher);
    X509Certificate certificate =
        ca.issueCertificate(
            key.publicKey(),
            new NodeIdentity(member, cluster.id(), role),
            List.of(address),
            clock.instant(),
            cluster.spec().certificateExpiry(),
            random);
    return new EnrollmentProtocol.Response(
        "",
        false,
        member,
        Pem.of(certificate),
        Pem.of(ClusterCa.issuerChain(cluster.trust())),
        isManager ? clusterKey.text() : "",
        isManager
            ? ManagerKeys.of(clusterKey, cluster).unlockKey().map(UnlockKey::text).orElse("")
            : "",
        InitialMessages.managers(state),
        isManager ? peers(state) : List.of());
  }

  private Node.Role roleOf(String text, Cluster cluster) {
    SwarmJoinToken token;
    try {
      token = SwarmJoinToken.parse(text);
    } catch (IllegalArgumentException e) {
      throw new LifecycleException(Reason.BAD_TOKEN, String.valueOf(e.getMessage()));
    }
    if (token.hasSecret(cipher.decryptString(cluster.trust().managerSecret()))) {
      return Node.Role.MANAGER;
    }
    if (token.hasSecret(cipher.decryptString(cluster.trust().workerSecret()))) {
      return Node.Role.WORKER;
    }
    throw LifecycleException.validTokenRequired();
  }

  private static SigningRequest signingRequest(EnrollmentProtocol.Request request) {
    try {
      return SigningRequest.parse(request.signingRequest());
    } catch (IllegalArgumentException e) {
      throw new LifecycleException(
          Reason.TOKEN_REJECTED, "invalid certificate signing request: " + e.getMessage());
    }
  }

  private Optional<EnrollmentProtocol.Response> redirectToLeader() {
    Leadership.View view = access.store().leadership().view();
    if (view.isSelf()) {
      return Optional.empty();
    }
    String address =
        InitialMessages.leaderAddress(access.store().state(), view)
            .orElseThrow(EnrollmentService::noLeader);
    return Optional.of(EnrollmentProtocol.Response.redirectTo(address));
  }

  /** Returns the leader's Raft address. */
  private RaftPeer leader() {
    Optional<Id> leader = access.store().leadership().view().leader();
    return peers(access.store().state()).stream()
        .filter(peer -> leader.filter(peer.node()::equals).isPresent())
        .findFirst()
        .orElseThrow(EnrollmentService::noLeader);
  }

  private static LifecycleException noLeader() {
    return new LifecycleException(Reason.TIMEOUT, "the cluster has no leader; try again");
  }

  private static Node node(ClusterState state, Id id) {
    return state
        .node(id)
        .orElseThrow(() ->
            new LifecycleException(
                Reason.NOT_MEMBER, "node " + id + " is no longer part of this cluster"));
  }

  /** Returns the managers' Raft addresses, sorted by node ID. */
  public static List<RaftPeer> peers(ClusterState state) {
    return state.nodesById().stream()
        .flatMap(node ->
            Stream.ofNullable(node.manager())
                .map(manager -> new RaftPeer(node.id(), manager.raftAddress(), validFrom(node))))
        .toList();
  }

  private static @Nullable Instant validFrom(Node node) {
    Node.@Nullable Tls tls = node.description().tls();
    return tls == null ? null : tls.validFrom();
  }
}
