package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The identity and rights of a remote client. It holds only hashes of the client's credentials, and
 * never changes, except that a deployer's requests increment its version to detect concurrent ones.
 * Deleting it revokes the credentials.
 *
 * @param meta the metadata; the ID is {@link dev.skep.api.value.AccessToken#id}
 * @param access the client's rights
 * @param hash the {@linkplain dev.skep.api.value.AccessToken#hash hash} of the bearer token
 * @param certificateHash the SHA-256 hash of the client certificate in hexadecimal, or empty if the
 *     token has no certificate
 * @param createdBy the name of the principal that created the token
 * @param expiresAt the time from which the token is rejected, or null if it does not expire
 */
@Withers
public record Token(
    Metadata meta,
    Access access,
    String hash,
    String certificateHash,
    String createdBy,
    @Nullable Instant expiresAt)
    implements Resource, TokenBuilder.With {

  public Token {
    certificateHash = Immutable.string(certificateHash);
  }

  /** Returns whether the token has expired at the given time. */
  public boolean isExpired(Instant now) {
    return expiresAt != null && !now.isBefore(expiresAt);
  }
}
