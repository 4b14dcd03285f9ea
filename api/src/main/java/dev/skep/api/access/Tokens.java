package dev.skep.api.access;

import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Session;
import dev.skep.api.model.Token;
import dev.skep.api.state.ClusterState;
import java.time.Instant;
import java.util.Optional;

/** Decides whether a token is valid, and under which name its client acts. */
public final class Tokens {
  /** The start of a token's user name. The name of a Unix user cannot contain a colon. */
  public static final String TOKEN_PREFIX = "token:";

  /** The start of a session's user name, which continues with {@code PROVIDER/USER}. */
  public static final String SESSION_PREFIX = "oidc:";

  private Tokens() {}

  /** Returns the name under which events and the audit log record a token's requests. */
  public static String userOf(Token token) {
    return token.session() == null ? TOKEN_PREFIX + token.meta().name() : token.createdBy();
  }

  /** Returns whether a string equals a user name, with or without its prefix and provider. */
  public static boolean isUser(String name, String text) {
    return name.equals(text)
        || name.equals(TOKEN_PREFIX + text)
        || (name.startsWith(SESSION_PREFIX)
            && name.substring(name.indexOf('/') + 1).equalsIgnoreCase(text));
  }

  /** Returns whether a token has not expired and, if it is a session, still has its rule. */
  public static boolean isValid(ClusterState state, Token token, Instant now) {
    return !token.isExpired(now) && (token.session() == null || ruleOf(state, token).isPresent());
  }

  /**
   * Returns the rule of a session. The result is empty if the session has ended, or if the rule no
   * longer gives the same rights for the same claims.
   */
  public static Optional<IdentityProvider.Rule> ruleOf(ClusterState state, Token token) {
    Session session = token.session();
    return session == null
        ? Optional.empty()
        : state
            .identityProvider(session.provider())
            .map(IdentityProvider::spec)
            .filter(provider -> provider.issuer().equals(session.issuer()))
            .stream()
            .flatMap(provider -> provider.rules().stream())
            .filter(rule ->
                rule.name().equals(session.rule())
                    && rule.appliesToPipelines() == session.belongsToPipeline()
                    && rule.access().equals(token.access())
                    && Claims.meetRule(session.claims(), rule))
            .findFirst();
  }
}
