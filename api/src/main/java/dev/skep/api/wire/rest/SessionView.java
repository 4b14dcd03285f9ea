package dev.skep.api.wire.rest;

import dev.skep.api.model.Session;
import dev.skep.api.model.Token;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The origin of a session.
 *
 * @param token the name under which the session is listed and revoked
 * @param issuer the provider's URL, which identifies the user together with the subject
 * @param subject the {@code sub} claim
 * @param user the user's name at the last renewal, which can differ from that at the sign-in
 * @param rule the name of the rule that has matched
 * @param claims the value with which each condition of the rule was met
 * @param renewable whether the managers renew the session through the provider
 * @param expiresAt when the session ends unless it is renewed
 */
public record SessionView(
    String token,
    String issuer,
    String subject,
    String user,
    String rule,
    Map<String, String> claims,
    boolean renewable,
    Instant expiresAt) {
  public SessionView {
    claims = WireDefaults.map(claims);
  }

  /** Returns the view of a token's session, or null if the token is not a session. */
  public static @Nullable SessionView of(Token token) {
    Session session = token.session();
    return session == null
        ? null
        : new SessionView(
            token.meta().name(),
            session.issuer(),
            session.subject(),
            session.user(),
            session.rule(),
            session.claims(),
            session.refreshToken() != null,
            Objects.requireNonNull(token.expiresAt()));
  }
}
