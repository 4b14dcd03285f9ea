package dev.skep.api.model;

import dev.skep.api.SinceLevel;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import dev.skep.api.value.Strings;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * An OpenID Connect provider, and the rules by which its users and pipelines get a {@link Session}
 * (docs/guides/sign-in.md).
 *
 * @param meta the metadata, including the name and labels
 * @param problem why sessions cannot be renewed, or empty
 */
@Withers
@SinceLevel(2)
public record IdentityProvider(Metadata meta, Spec spec, String problem)
    implements Resource, IdentityProviderBuilder.With {
  /** Maximum number of providers in a cluster. Each manager caches the keys of all of them. */
  public static final int MAX_PROVIDERS = 16;

  private static final int MAX_PROBLEM_LENGTH = 500;

  public IdentityProvider {
    problem = Strings.storedLine(Immutable.string(problem), MAX_PROBLEM_LENGTH);
  }

  /**
   * The settings of a provider.
   *
   * @param issuer an HTTPS URL, which must equal the {@code iss} claim of the provider's tokens
   * @param clientId the cluster's client at the provider, or empty if only pipelines sign in
   * @param clientSecret the name of the secret with the client's password, or empty for a public
   *     client
   * @param scopes the scopes to request in addition to {@code openid}
   * @param ca the PEM-encoded CA certificates of the provider, or empty for those of the host
   * @param renewInterval the time between two renewals of a person's session
   * @param rules the rules, of which the first matching one applies
   */
  public record Spec(
      String issuer,
      String clientId,
      String clientSecret,
      List<String> scopes,
      String ca,
      Duration renewInterval,
      List<Rule> rules) {
    /** The default and maximum interval. It leaves ten minutes for retries. */
    public static final Duration MAX_RENEW_INTERVAL = Duration.ofMinutes(5);

    public Spec {
      clientId = Immutable.string(clientId);
      clientSecret = Immutable.string(clientSecret);
      scopes = Immutable.list(scopes);
      ca = Immutable.string(ca);
      rules = Immutable.list(rules);
    }

    /** Returns the names of the secrets that the provider uses. */
    public List<String> secrets() {
      return clientSecret.isEmpty() ? List.of() : List.of(clientSecret);
    }
  }

  /**
   * Gives rights to the identities that have certain claims.
   *
   * @param name unique among the provider's rules
   * @param audience the {@code aud} claim of a pipeline's token, or empty if the rule is for people
   * @param claims the patterns for each claim, in which {@code *} matches any characters; each
   *     claim must have a value that matches one of its patterns
   * @param createTokens whether the sessions can create access tokens, which outlive them
   */
  public record Rule(
      String name,
      String audience,
      Map<String, List<String>> claims,
      Access access,
      boolean createTokens) {
    public Rule {
      audience = Immutable.string(audience);
      claims = Immutable.map(claims);
    }

    /** Returns whether the rule has an audience. */
    public boolean appliesToPipelines() {
      return !audience.isEmpty();
    }
  }
}
