package dev.skep.api.pki;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The identity in a node certificate. The subject uses Docker Swarm's format: {@code O=<cluster>,
 * OU=<role>, CN=<node>}.
 *
 * @param node the node ID
 * @param cluster the ID of the cluster whose root signed the certificate
 * @param role the node's role, which determines its permissions
 */
public record NodeIdentity(Id node, Id cluster, Node.Role role) {
  private static final String WORKER = "swarm-worker";
  private static final String MANAGER = "swarm-manager";

  /** The DNS names that node certificates have for their roles. */
  public static final Set<String> ROLE_NAMES = Set.of(WORKER, MANAGER);

  /** Matches the subject in RFC 2253 format, which lists the attributes in reverse order. */
  private static final Pattern SUBJECT =
      Pattern.compile("CN=(\\w+),OU=(" + WORKER + "|" + MANAGER + "),O=(\\w+)");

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
  public String organizationalUnit() {
    return isManager() ? MANAGER : WORKER;
  }

  /**
   * Reads the identity from a certificate. The caller must have verified the certificate's
   * signature.
   *
   * @throws CertificateException if the subject does not identify a node
   */
  public static NodeIdentity of(X509Certificate certificate) throws CertificateException {
    String subject = certificate.getSubjectX500Principal().getName();
    Matcher parts = SUBJECT.matcher(subject);
    try {
      if (parts.matches()) {
        Node.Role role = parts.group(2).equals(MANAGER) ? Node.Role.MANAGER : Node.Role.WORKER;
        return new NodeIdentity(Id.parse(parts.group(1)), Id.parse(parts.group(3)), role);
      }
    } catch (IllegalArgumentException e) {
      // The subject has the right attributes, but they are not IDs.
    }
    throw new CertificateException("not a node certificate: " + subject);
  }
}
