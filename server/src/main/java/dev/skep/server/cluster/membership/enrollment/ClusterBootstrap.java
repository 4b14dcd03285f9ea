package dev.skep.server.cluster.membership.enrollment;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.node.NewNode;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.api.value.UnlockKey;
import dev.skep.api.wire.agent.SessionMessage.ManagerAddress;
import dev.skep.server.cluster.dispatcher.HostPort;
import dev.skep.server.cluster.membership.BootstrapRecord;
import dev.skep.server.cluster.membership.InitRequest;
import dev.skep.server.cluster.membership.LifecycleException;
import dev.skep.server.cluster.membership.ManagerKeys;
import dev.skep.server.cluster.membership.MemberFiles;
import dev.skep.server.cluster.membership.MemberRecord;
import dev.skep.server.cluster.membership.NodeEnvironment;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.ClusterKey;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.EnvelopeCipher;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.pki.SigningRequest;
import dev.skep.server.cluster.pki.SwarmJoinToken;
import java.io.IOException;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Creates the membership files for the first manager of a new cluster. */
public record ClusterBootstrap(NodeEnvironment environment, MemberFiles files) {
  /**
   * Generates and stores the certificate authority, the join tokens, the keys and this node's
   * certificate.
   *
   * @return this node's ID
   * @throws LifecycleException if an address in the request cannot be used
   */
  public Id bootstrap(InitRequest request) throws IOException {
    checkEncryption(request);
    MemberRecord record = selectAddresses(request);

    SecureRandom random = environment.random();
    Instant now = environment.clock().instant();
    ManagerKeys keys =
        new ManagerKeys(
            ClusterKey.generate(random),
            request.autolock() ? Optional.of(UnlockKey.generate(random)) : Optional.empty());
    ClusterCa ca = ClusterCa.create(now, random);
    KeyPair pair = EcKeys.generate();
    Id node = SigningRequest.nodeId(pair.getPublic());
    BootstrapRecord bootstrapRecord = bootstrapRecord(request, record, node, ca, keys);
    NodeIdentity identity = new NodeIdentity(node, bootstrapRecord.cluster(), Node.Role.MANAGER);
    X509Certificate certificate =
        ca.issueCertificate(
            pair.getPublic(),
            identity,
            List.of(record.advertiseHost()),
            now,
            request.spec().certificateExpiry(),
            random);
    files.create(
        record.withManagers(List.of(new ManagerAddress(node, record.apiAddress()))),
        new Credentials(pair.getPrivate(), certificate, ca.root(), identity),
        keys,
        bootstrapRecord);
    return node;
  }

  /**
   * Returns the addresses of a first manager.
   *
   * @throws LifecycleException if an address in the request cannot be used
   */
  public MemberRecord selectAddresses(InitRequest request) throws IOException {
    AdvertiseAddressSelector addresses = AdvertiseAddressSelector.forLocalHost();
    List<HostPort> listenAddresses =
        MemberAddresses.selectListenAddresses(addresses, request.listenAddress(), environment);
    HostPort listen = listenAddresses.getFirst();
    HostPort advertised = addresses.advertiseAddress(request.advertiseAddress(), listen.port());
    return MemberAddresses.record(
        advertised,
        !request.advertiseAddress().isBlank(),
        listen,
        listenAddresses.getLast(),
        addresses.dataPathAddress(request.dataPathAddress()));
  }

  private void checkEncryption(InitRequest request) {
    String error =
        request.spec().encryptNetworks()
            ? environment.host().descriptionWithNetwork().encryptionError()
            : "";
    if (!error.isEmpty()) {
      throw Rejection.failedPrecondition(
          "cannot encrypt all networks, because this node does not support encryption: " + error);
    }
  }

  private BootstrapRecord bootstrapRecord(
      InitRequest request, MemberRecord record, Id node, ClusterCa ca, ManagerKeys keys) {
    SecureRandom random = environment.random();
    EnvelopeCipher cipher = new EnvelopeCipher(keys.clusterKey(), random);
    Cluster.Trust trust =
        new Cluster.Trust(
            Pem.of(ca.root()),
            cipher.encrypt(Pem.of(ca.key())),
            cipher.encrypt(SwarmJoinToken.newSecret(random)),
            cipher.encrypt(SwarmJoinToken.newSecret(random)));
    NewNode firstNode =
        new NewNode(
            node,
            Node.Role.MANAGER,
            request.availability(),
            environment.host().descriptionWithNetwork(),
            Optional.of(new Node.Manager(record.apiAddress(), record.raftAddress())));
    List<String> hosts =
        Stream.concat(
                AdvertiseAddressSelector.forLocalHost().all().stream(),
                environment.host().swarmNodeAddresses().stream())
            .toList();
    return new BootstrapRecord(
        Id.random(random),
        SwarmCoexistence.forLocalHost().avoidConflicts(request.spec(), hosts),
        trust,
        firstNode,
        keys.unlockKey().map(key -> cipher.encrypt(key.text())).orElse(null));
  }
}
