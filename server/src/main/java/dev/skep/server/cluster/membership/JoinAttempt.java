package dev.skep.server.cluster.membership;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.pki.NodeIdentity;
import dev.skep.server.cluster.pki.ClusterCa;
import dev.skep.server.cluster.pki.Credentials;
import dev.skep.server.cluster.pki.EcKeys;
import dev.skep.server.cluster.pki.Pem;
import dev.skep.server.cluster.pki.SigningRequest;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * An in-progress attempt to join a cluster. It is stored on disk so that it can be resumed after a
 * crash.
 *
 * @param request the user's join request, whose token is a secret
 * @param keyPem the node's private key; the node ID is derived from it, so repeated enrollments
 *     yield the same node
 * @param signingRequestPem the certificate signing request
 */
public record JoinAttempt(JoinRequest request, String keyPem, String signingRequestPem) {
  /** Creates a join attempt with a newly generated key. */
  public static JoinAttempt of(JoinRequest request) {
    KeyPair pair = EcKeys.generate();
    return new JoinAttempt(request, Pem.of(pair.getPrivate()), SigningRequest.pem(pair));
  }

  /**
   * Returns temporary credentials that only prove possession of this node's key. They are signed by
   * a throwaway CA, not by a cluster.
   *
   * @param random the source of certificate serial numbers
   */
  public Credentials temporaryCredentials(Instant now, RandomGenerator random) {
    PublicKey key = SigningRequest.parse(signingRequestPem).publicKey();
    Id node = SigningRequest.nodeId(key);
    ClusterCa throwawayCa = ClusterCa.create(now, random);
    NodeIdentity identity = new NodeIdentity(node, node, Node.Role.MANAGER);
    X509Certificate certificate =
        throwawayCa.issueCertificate(key, identity, List.of(), now, ClusterCa.MIN_VALIDITY, random);
    return new Credentials(Pem.privateKey(keyPem), certificate, throwawayCa.root(), identity);
  }

  /** Returns a description that omits the token and the key. */
  @Override
  public String toString() {
    return "JoinAttempt[" + request + "]";
  }
}
