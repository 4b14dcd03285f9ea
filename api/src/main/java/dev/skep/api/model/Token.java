package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The identity and rights of a remote client. It holds only hashes of the client's credentials, and
 * only a session changes. A deployer's requests increment its version to detect concurrent ones.
 * Deleting it revokes the credentials.
 *
 * @param meta the metadata; the ID is {@link dev.skep.api.value.AccessToken#id}
 * @param access the client's rights
 * @param hash the {@linkplain dev.skep.api.value.AccessToken#hash hash} of the bearer token, or
 *     empty for a session that has ended
 * @param certificateHash the SHA-256 hash of the client certificate in hexadecimal, or empty if the
 *     token has no certificate
 * @param createdBy the name of the principal that created the token, which is a session's user
 * @param expiresAt the time from which the token is rejected, or null if it does not expire
 * @param session how the token was obtained, or null if an administrator has created it
 * @param owner the {@linkplain Session#identity identity} of the user whose session this is or who
 *     created the token in a session, or else empty
 */
@Withers
public record Token(
    Metadata meta,
    Access access,
    String hash,
    String certificateHash,
    String createdBy,
    @Nullable Instant expiresAt,
    @SinceLevel(2) @Nullable Session session,
    @SinceLevel(2) String owner)
    implements Resource, TokenBuilder.With {

  public Token {
    hash = Immutable.string(hash);
    certificateHash = Immutable.string(certificateHash);
    owner = Immutable.string(owner);
  }

  /** Creates a token that is not a session. */
  public Token(
      Metadata meta,
      Access access,
      String hash,
      String certificateHash,
      String createdBy,
      @Nullable Instant expiresAt) {
    this(meta, access, hash, certificateHash, createdBy, expiresAt, null, "");
  }

  /** Returns whether the token has expired at the given time. */
  public boolean isExpired(Instant now) {
    return expiresAt != null && !now.isBefore(expiresAt);
  }
}
