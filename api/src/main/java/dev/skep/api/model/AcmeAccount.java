package dev.skep.api.model;

import dev.skep.api.Bytes;
import dev.skep.api.Withers;
import dev.skep.api.value.SealedValue;

/**
 * The key that identifies the cluster to ACME servers. A cluster has at most one, which the leader
 * creates for the first route that needs it.
 *
 * @param meta the metadata, whose name is always {@link #NAME}
 * @param publicKey the public key in X.509 encoding
 * @param privateKey the PEM private key, encrypted with the cluster key
 * @param thumbprint the key's thumbprint (RFC 7638). It is public, and allows any proxy to answer
 *     an HTTP-01 challenge without knowing the order (RFC 8555, section 8.3).
 */
@Withers
public record AcmeAccount(Metadata meta, Bytes publicKey, SealedValue privateKey, String thumbprint)
    implements Resource, AcmeAccountBuilder.With {

  /** The only name. */
  public static final String NAME = "default";
}
