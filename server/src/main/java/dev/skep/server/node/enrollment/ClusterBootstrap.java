package dev.skep.server.node.enrollment;

import dev.skep.admission.node.NewNode;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Node;
import dev.skep.api.session.SessionMessage.ManagerAddress;
import dev.skep.server.ca.ClusterCa;
import dev.skep.server.ca.Credentials;
import dev.skep.server.ca.EcKeys;
import dev.skep.server.ca.NodeIdentity;
import dev.skep.server.ca.Pem;
import dev.skep.server.ca.SigningRequest;
import dev.skep.server.ca.SwarmJoinToken;
import dev.skep.server.keys.ClusterKey;
import dev.skep.server.keys.EnvelopeCipher;
import dev.skep.server.node.BootstrapRecord;
import dev.skep.server.node.InitRequest;
import dev.skep.server.node.LifecycleException;
import dev.skep.server.node.MemberFiles;
import dev.skep.server.node.MemberRecord;
import dev.skep.server.node.NodeEnvironment;
import dev.skep.server.session.HostPort;
import java.io.IOException;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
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
    AdvertiseAddressSelector addresses = AdvertiseAddressSelector.forLocalHost();
    List<HostPort> listenAddresses =
        MemberAddresses.selectListenAddresses(addresses, request.listenAddress(), environment);
    HostPort listen = listenAddresses.getFirst();
    HostPort advertised = addresses.advertiseAddress(request.advertiseAddress(), listen.port());
    MemberRecord record =
        MemberAddresses.record(
            advertised,
            listen,
            listenAddresses.getLast(),
            addresses.dataPathAddress(request.dataPathAddress()));

    SecureRandom random = environment.random();
    Instant now = environment.clock().instant();
    ClusterKey key = ClusterKey.generate(random);
    ClusterCa ca = ClusterCa.create(now, random);
    KeyPair pair = EcKeys.generate();
    Id node = SigningRequest.nodeId(pair.getPublic());
    BootstrapRecord bootstrapRecord =
        bootstrapRecord(request, record, node, ca, new EnvelopeCipher(key, random));
    NodeIdentity identity = new NodeIdentity(node, bootstrapRecord.cluster(), Node.Role.MANAGER);
    X509Certificate certificate =
        ca.issueCertificate(
            pair.getPublic(),
            identity,
            List.of(record.advertiseHost()),
            now,
            request.spec().certificateExpiry(),
            random);
    try {
      files.create(
          record.withManagers(List.of(new ManagerAddress(node, record.apiAddress()))),
          Credentials.of(pair.getPrivate(), certificate, ca.root()),
          key,
          bootstrapRecord);
    } catch (CertificateException e) {
      throw new IllegalStateException(
          "a newly issued certificate failed validation against its own CA", e);
    }
    return node;
  }

  private BootstrapRecord bootstrapRecord(
      InitRequest request, MemberRecord record, Id node, ClusterCa ca, EnvelopeCipher cipher) {
    SecureRandom random = environment.random();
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
            environment.host().description(),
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
        firstNode);
  }
}
