package dev.skep.server.cluster.pki;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x500.style.IETFUtils;

/**
 * The identity in a node certificate. The subject uses Docker Swarm's format: {@code O=<cluster>,
 * OU=<role>, CN=<node>}.
 *
 * @param node the node ID
 * @param cluster the ID of the cluster whose root signed the certificate
 * @param role the node's role, which determines its permissions
 */
public record NodeIdentity(Id node, Id cluster, Node.Role role) {
  /** The organizational unit (OU) in worker certificates. */
  static final String WORKER = "swarm-worker";

  /** The organizational unit (OU) in manager certificates. */
  static final String MANAGER = "swarm-manager";

  /**
   * Returns the role to put in a node's certificate. A node that is being demoted keeps its manager
   * certificate until it has left the Raft cluster.
   */
  public static Node.Role roleFor(Node node) {
    return node.role() == Node.Role.MANAGER || node.manager() != null
        ? Node.Role.MANAGER
        : Node.Role.WORKER;
  }

  /** Returns whether this is the identity of a manager. */
  public boolean isManager() {
    return role == Node.Role.MANAGER;
  }

  /** Returns the organizational unit (OU) for the role. */
  String organizationalUnit() {
    return isManager() ? MANAGER : WORKER;
  }

  /**
   * Reads the identity from a certificate. The caller must have verified the certificate's
   * signature.
   *
   * @throws CertificateException if the subject does not identify a node
   */
  public static NodeIdentity of(X509Certificate certificate) throws CertificateException {
    X500Name subject = X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded());
    try {
      return new NodeIdentity(
          Id.parse(attribute(subject, BCStyle.CN)),
          Id.parse(attribute(subject, BCStyle.O)),
          role(attribute(subject, BCStyle.OU)));
    } catch (IllegalArgumentException e) {
      throw new CertificateException("not a node certificate: " + subject, e);
    }
  }

  private static Node.Role role(String organizationalUnit) {
    return switch (organizationalUnit) {
      case MANAGER -> Node.Role.MANAGER;
      case WORKER -> Node.Role.WORKER;
      default -> throw new IllegalArgumentException("unknown role: " + organizationalUnit);
    };
  }

  private static String attribute(X500Name name, ASN1ObjectIdentifier type) {
    RDN[] attributes = name.getRDNs(type);
    if (attributes.length != 1) {
      throw new IllegalArgumentException(
          "expected one subject attribute of type " + type + ", found " + attributes.length);
    }
    return IETFUtils.valueToString(attributes[0].getFirst().getValue());
  }
}
