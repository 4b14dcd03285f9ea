package dev.skep.server.cluster.pki;

import dev.skep.api.Id;
import dev.skep.api.access.Tokens;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Token;
import dev.skep.api.pki.CaPin;
import dev.skep.api.pki.UserIdentity;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.AccessToken;
import dev.skep.api.value.Kind;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** A credential that a user presented, which has not been verified yet. */
public sealed interface UserCredential {

  /** The result of verifying a credential. */
  sealed interface Verdict {}

  /** The credential belongs to a token that has not expired. */
  record Valid(Token token) implements Verdict {}

  /**
   * The credential is rejected.
   *
   * @param reason a message that can be shown to the client
   * @param token the ID of the token that the credential refers to, which may never have existed
   * @param user the name under which that token acts, or empty if the cluster does not remember it
   * @param isProven whether only a holder of that token can have presented the credential
   */
  record Invalid(String reason, Id token, Optional<String> user, boolean isProven)
      implements Verdict {}

  /** Looks up the credential's token in a cluster state. */
  Verdict verify(ClusterState state, Instant now);

  /** A token from the {@code Authorization} header. */
  record Bearer(AccessToken token) implements UserCredential {
    @Override
    public Verdict verify(ClusterState state, Instant now) {
      return state
          .token(token.id())
          .filter(stored -> isEqual(stored.hash(), token.hash()))
          .map(stored -> checkExpiry(state, stored, now))
          .orElseGet(() ->
              new Invalid(
                  state.cluster().filter(this::isPinned).isPresent()
                      ? advise(state, "the token was revoked or is incorrect")
                      : "the token belongs to another cluster, or was revoked; check the address"
                          + " and the token",
                  token.id(),
                  nameOf(state, token.id()),
                  true)); // The ID is a hash of the secret.
    }

    private boolean isPinned(Cluster cluster) {
      return CaPin.of(Pem.certificate(cluster.trust().caCertificate())).equals(token.caPin());
    }
  }

  /**
   * A client certificate whose private key the client has proved to hold.
   *
   * @param hash the certificate's {@linkplain UserCertificate#hashOf hash}
   */
  record Certificate(UserIdentity identity, String hash) implements UserCredential {
    @Override
    public Verdict verify(ClusterState state, Instant now) {
      return state
          .token(identity.token())
          .filter(stored -> isEqual(stored.certificateHash(), hash))
          .map(stored -> checkExpiry(state, stored, now))
          .orElseGet(() ->
              new Invalid(
                  state.cluster().map(Cluster::id).equals(Optional.of(identity.cluster()))
                      ? advise(state, "the client certificate was revoked")
                      : "the client certificate belongs to another cluster; check the address",
                  identity.token(),
                  nameOf(state, identity.token()),
                  false)); // Anyone can create a certificate with this subject.
    }
  }

  /** A session that has ended looks like a revoked token. */
  private static String advise(ClusterState state, String problem) {
    return state.count(Kind.IDENTITYPROVIDER) == 0
        ? problem + "; ask an administrator for a new one"
        : problem + ", or its session has ended; run 'skep login', or ask an administrator";
  }

  /** Revocation deletes a token, so only its events still have its name. */
  private static Optional<String> nameOf(ClusterState state, Id token) {
    return state
        .token(token)
        .map(Tokens::userOf)
        .or(() -> state.history().nameOf(Kind.TOKEN, token).map(Tokens.TOKEN_PREFIX::concat));
  }

  private static boolean isEqual(String stored, String presented) {
    return MessageDigest.isEqual(
        stored.getBytes(StandardCharsets.US_ASCII), presented.getBytes(StandardCharsets.US_ASCII));
  }

  private static Verdict checkExpiry(ClusterState state, Token token, Instant now) {
    Optional<String> user = Optional.of(Tokens.userOf(token));
    if (token.session() != null && !Tokens.isValid(state, token, now)) {
      return new Invalid("the session has ended; run 'skep login'", token.id(), user, true);
    }
    Instant expiry = token.expiresAt();
    return expiry != null && token.isExpired(now)
        ? new Invalid(
            "token %s expired at %s; ask an administrator for a new one"
                .formatted(token.meta().name(), expiry.truncatedTo(ChronoUnit.SECONDS)),
            token.id(),
            user,
            true)
        : new Valid(token);
  }
}
