package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.SealedValue;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The origin of a {@link Token} that a person or a pipeline has obtained from an {@link
 * IdentityProvider}.
 *
 * @param provider the provider's ID
 * @param issuer the {@code iss} claim, which identifies the user together with the subject
 * @param subject the {@code sub} claim
 * @param user the user's name at the last confirmation, which can differ from that at the sign-in
 * @param rule the name of the rule that gave the token its rights
 * @param claims the value with which each condition of that rule was met
 * @param refreshToken the provider's credential for a renewal, or null if there is none
 * @param confirmedAt when the provider last confirmed the claims
 * @param retainUntil the time until which a pipeline could present its ID token again, or null for
 *     a person. The record stays until then, which prevents a second exchange.
 */
@Withers
public record Session(
    Id provider,
    String issuer,
    String subject,
    String user,
    String rule,
    Map<String, String> claims,
    @Nullable SealedValue refreshToken,
    Instant confirmedAt,
    @Nullable Instant retainUntil)
    implements SessionBuilder.With {
  /** The time for which a person's session is valid after the provider has confirmed it. */
  public static final Duration VALIDITY = Duration.ofMinutes(15);

  /** The age at which a person must sign in again, which is a working day. */
  public static final Duration MAX_AGE = Duration.ofHours(12);

  /** The lifetime of a pipeline's session, which is enough to build and deploy an image. */
  public static final Duration PIPELINE_LIFETIME = Duration.ofHours(1);

  public Session {
    user = Immutable.string(user);
    claims = Immutable.map(claims);
  }

  /** Returns a string that identifies the user, even after a change of the user's name. */
  public String identity() {
    return issuer + " " + subject;
  }

  /** Returns whether a pipeline has started the session. */
  public boolean belongsToPipeline() {
    return retainUntil != null;
  }
}
