package dev.skep.api.wire.rest;

import dev.skep.api.value.Immutable;
import java.util.List;

/**
 * The cluster's root CA and the progress of its rotation.
 *
 * @param certificate the PEM-encoded root certificate that the cluster trusts
 * @param rotationInProgress whether certificates from the previous root are still accepted
 * @param desiredCertificate the PEM-encoded root certificate that signs new node certificates
 * @param nodes the number of nodes, without those that an earlier rotation excluded
 * @param lagging the nodes that have no certificate from the desired root yet
 * @param trustingReplacedRoot the nodes that have a new certificate but still trust a replaced root
 * @param excluded the nodes that must join again, because a rotation was finished without them
 */
public record CaView(
    String certificate,
    boolean rotationInProgress,
    String desiredCertificate,
    int nodes,
    List<Member> lagging,
    List<Member> trustingReplacedRoot,
    List<Member> excluded) {
  public CaView {
    lagging = Immutable.list(lagging);
    trustingReplacedRoot = Immutable.list(trustingReplacedRoot);
    excluded = Immutable.list(excluded);
  }

  /**
   * A node that has not completed a rotation.
   *
   * @param id the node ID
   * @param hostname the node's hostname
   * @param down whether the node is down, so that it makes no progress
   */
  public record Member(String id, String hostname, boolean down) {}

  /**
   * A request to rotate the root CA.
   *
   * @param certificate the PEM-encoded new root certificate, or empty to generate one
   * @param key the PEM-encoded private key of that certificate, or empty to generate one
   * @param certificateExpirySeconds the new validity period of node certificates, or 0 to keep it
   */
  public record RotateRequest(String certificate, String key, long certificateExpirySeconds) {
    public RotateRequest {
      certificate = Immutable.string(certificate);
      key = Immutable.string(key);
    }

    /** Returns a description that omits the key. */
    @Override
    public String toString() {
      return "RotateRequest";
    }
  }

  /**
   * The response to a request to recover from expired certificates.
   *
   * @param minutes how long the node accepts expired certificates
   */
  public record Recovery(long minutes) {}
}
