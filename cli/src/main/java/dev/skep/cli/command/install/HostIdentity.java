package dev.skep.cli.command.install;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.skep.api.pki.CertificateChains;
import dev.skep.api.wire.rest.NodeView;
import dev.skep.cli.client.DaemonHost;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Verifies which node a host is, before it gets the unlock key or its address is saved. A
 * compromised host controls all of its {@link HostFacts}, so one of these conditions must hold:
 *
 * <ul>
 *   <li>The SSH address is one that the context or the cluster has for the node.
 *   <li>The host signs a challenge with the key of the node's certificate.
 *   <li>The node is a manager, and the host shows that it already has the unlock key. Autolock
 *       encrypts the key of a manager's certificate, so such a host cannot sign.
 * </ul>
 *
 * @param addresses returns the SSH addresses that are known to lead to a node
 * @param roots returns the PEM-encoded root certificates of the cluster
 * @param unlockKey returns the unlock key, or an empty string if autolock is off
 */
record HostIdentity(
    Function<NodeView, Stream<DaemonHost.Ssh>> addresses,
    Supplier<List<String>> roots,
    Supplier<String> unlockKey) {
  /** Returns why a host is not accepted as the node that it claims to be, or empty if it is. */
  Optional<String> findProblem(RemoteHost host, NodeView node) {
    if (addresses.apply(node).anyMatch(host::isAt) || proves(host, node)) {
      return Optional.empty();
    }
    return Optional.of(
        ("the host claims to be node %s, but is not at a known address of that node and cannot prove it;"
                + " if the claim is true, install openssl on the host%s, and otherwise treat the host as compromised")
            .formatted(
                node.hostname(),
                UpgradeRules.isManager(node) ? " and start and unlock skepd" : ""));
  }

  private boolean proves(RemoteHost host, NodeView node) {
    String challenge = "skep-host-identity-" + UUID.randomUUID();
    HostFacts response = HostFacts.parse("", Duration.ZERO, host.run("prove_identity", challenge));
    try {
      return (UpgradeRules.isManager(node) && hasUnlockKey(challenge, response.first("key-digest")))
          || hasNodeKey(host.facts(), node, challenge, response.first("signature"));
    } catch (GeneralSecurityException | IllegalArgumentException _) {
      // The response is missing or malformed.
      return false;
    }
  }

  private boolean hasUnlockKey(String challenge, String response) throws GeneralSecurityException {
    String key = unlockKey.get();
    byte[] digest = MessageDigest.getInstance("SHA-256").digest((challenge + key).getBytes(UTF_8));
    return !key.isEmpty() && HexFormat.of().formatHex(digest).equals(response);
  }

  private boolean hasNodeKey(HostFacts host, NodeView node, String challenge, String response)
      throws GeneralSecurityException {
    if (!host.certifiedNode().equals(Optional.of(node.id()))) {
      return false;
    }
    X509Certificate certificate = host.certificate().orElseThrow();
    certificate.checkValidity();
    Signature signature = Signature.getInstance("SHA256withECDSA");
    signature.initVerify(certificate.getPublicKey());
    signature.update(challenge.getBytes(UTF_8));
    return signature.verify(Base64.getDecoder().decode(response))
        && roots.get().stream()
            .flatMap(pem -> CertificateChains.parse(pem).stream())
            .anyMatch(root -> CertificateChains.isSignedBy(certificate, root));
  }
}
