package dev.skep.server.cluster.membership.lifecycle;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.node.NewNode;
import dev.skep.admission.restore.RestoreAdmission;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.server.cluster.dispatcher.InitialMessages;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.LifecycleException.Reason;
import dev.skep.server.cluster.membership.ManagerKeys;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.server.cluster.membership.RestoreRequest;
import dev.skep.server.cluster.membership.enrollment.ClusterBootstrap;
import dev.skep.server.cluster.membership.enrollment.ManagerAddressCheck;
import dev.skep.server.cluster.membership.manager.ForceNewCluster;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.pki.SigningRequest;
import dev.skep.server.cluster.pki.SwarmJoinToken;
import dev.skep.store.atomix.StoreImport;
import java.io.IOException;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Creates the membership files of a manager from a backup. All methods block.
 *
 * <p>The manager is always a new node. Raft peers are identified by node ID, so a previous manager
 * that returns cannot replicate its log to it, even if it has taken over that manager's address.
 */
record BackupRestorer(NodeEnvironment environment, MemberFiles files, Backup backup) {
  /**
   * Writes the files atomically, including the Raft store.
   *
   * @return this node's ID
   * @throws LifecycleException if an address cannot be used or a previous manager is running
   */
  Id restore(RestoreRequest request) throws IOException {
    MemberRecord record = new ClusterBootstrap(environment, files).selectAddresses(request.node());
    if (request.node().listenAddress().isBlank()) {
      requireLocalAddress(record.advertiseHost(), "--advertise-addr");
      requireLocalAddress(record.dataPathAddress(), "--data-path-addr");
    }
    if (!request.force()) {
      requireNoRunningManager();
    }
    KeyPair pair = EcKeys.generate();
    Id node = SigningRequest.nodeId(pair.getPublic());
    ClusterKey key = clusterKey();
    Credentials credentials = issueCredentials(node, pair, key, record);
    Request step =
        new Request(Id.random(environment.random()), environment.clock().instant(), "restore");
    ClusterState restored =
        RestoreAdmission.restore(
            backup,
            step,
            new NewNode(
                node,
                Node.Role.MANAGER,
                request.node().availability(),
                environment.host().descriptionWithNetwork(),
                Optional.of(new Node.Manager(record.apiAddress(), record.raftAddress()))),
            request.reconnectTimeout());
    if (!request.keepTokens()) {
      EnvelopeCipher cipher = new EnvelopeCipher(key, environment.random());
      restored =
          RestoreAdmission.invalidateTokens(
              restored, step, () -> cipher.encrypt(SwarmJoinToken.newSecret(environment.random())));
    }
    ClusterState state = request.test() ? RestoreAdmission.isolate(restored, step) : restored;
    files.create(
        record.withManagers(List.of(new ManagerAddress(node, record.apiAddress()))),
        credentials,
        ManagerKeys.of(key, backup.cluster()),
        null,
        store -> StoreImport.run(ForceNewCluster.withoutPeers(node, store), state));
    return node;
  }

  /** Rejects a mistyped address, to which the surviving nodes could never reconnect. */
  private static void requireLocalAddress(String host, String option) {
    if (!host.isEmpty() && !ManagerAddressCheck.isLocalAddress(host)) {
      throw new LifecycleException(
          Reason.BAD_ADDRESS,
          "cannot restore the backup: this host does not have the address %s; correct %s. If the other nodes reach this host through NAT, add '--listen-addr 0.0.0.0:2377'"
              .formatted(host, option));
    }
  }

  /** Prevents a second cluster from competing for the same nodes. */
  private void requireNoRunningManager() {
    List<CompletableFuture<Optional<ManagerAddress>>> probes =
        InitialMessages.managers(backup.state()).stream()
            .map(manager ->
                CompletableFuture.supplyAsync(
                    () ->
                        Optional.of(manager)
                            .filter(it -> ManagerAddressCheck.respondsAt(it.node(), it.address())),
                    Thread::startVirtualThread))
            .toList();
    List<String> running =
        probes.stream()
            .flatMap(probe -> probe.join().stream())
            .map(ManagerAddress::address)
            .toList();
    if (!running.isEmpty()) {
      throw new LifecycleException(
          Reason.ALREADY_MEMBER,
          "cannot restore the backup: a manager of this cluster is still running at "
              + String.join(", ", running)
              + ". If the cluster has lost its quorum, run 'skep swarm init --force-new-cluster' on"
              + " that manager, which keeps its newer state. Otherwise, stop skepd there. With"
              + " --force, the changes since the backup are lost, and two clusters may run the same"
              + " services");
    }
  }

  private ClusterKey clusterKey() {
    try {
      ClusterKey key = ClusterKey.parse(backup.clusterKey());
      new EnvelopeCipher(key, environment.random()).decrypt(backup.cluster().trust().caKey());
      return key;
    } catch (IllegalArgumentException | IllegalStateException e) {
      throw Rejection.invalid("cannot restore the backup: its key does not decrypt its secrets");
    }
  }

  /** Issues a new certificate, so that the age of the backup does not matter. */
  private Credentials issueCredentials(Id node, KeyPair pair, ClusterKey key, MemberRecord record) {
    SecureRandom random = environment.random();
    Instant now = environment.clock().instant();
    Cluster cluster = backup.cluster();
    ClusterCa ca = ClusterCa.signing(cluster.trust(), new EnvelopeCipher(key, random));
    Instant from = ca.root().getNotBefore().toInstant();
    Instant until = ca.root().getNotAfter().toInstant();
    if (now.isBefore(from) || now.isAfter(until)) {
      throw Rejection.failedPrecondition(
          "cannot restore the backup: its root CA is valid from %s to %s, but this host's clock shows %s; check the clock"
              .formatted(from, until, now));
    }
    NodeIdentity identity = new NodeIdentity(node, cluster.id(), Node.Role.MANAGER);
    X509Certificate certificate =
        ca.issueCertificate(
            pair.getPublic(),
            identity,
            List.of(record.advertiseHost()),
            now,
            cluster.spec().certificateExpiry(),
            random);
    List<X509Certificate> issuers = ClusterCa.issuerChain(cluster.trust());
    return new Credentials(
        pair.getPrivate(),
        certificate,
        issuers.getLast(),
        identity,
        issuers.subList(0, issuers.size() - 1));
  }
}
