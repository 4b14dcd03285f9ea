package dev.skep.admission.token;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.access.Claims;
import dev.skep.api.access.Tokens;
import dev.skep.api.model.Access;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Session;
import dev.skep.api.model.Token;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.SealedValue;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Starts, renews and ends the sessions of the users of identity providers. */
public final class SessionAdmission {
  /** The actor of renewals. */
  public static final String ACTOR = "session-renewer";

  /** Maximum number of sessions of one rule, so that its users cannot lock out the others. */
  static final int MAX_PER_RULE = 1_000;

  /** Maximum number of sessions of one person. A further one ends the oldest. */
  static final int MAX_PER_PERSON = 16;

  private SessionAdmission() {}

  /**
   * The claims that a provider has confirmed.
   *
   * @param provider the provider with whose settings the ID token was verified
   * @param at a time before the provider was asked
   * @param refreshToken the credential for the next renewal, or null if there is none
   */
  public record Confirmation(
      IdentityProvider provider, Claims claims, Instant at, @Nullable SealedValue refreshToken) {}

  /**
   * The credentials of a new session. See {@link Token} for the components.
   *
   * @param proof the same for all exchanges of one ID token, and otherwise unique
   * @param retainUntil see {@link Session}; null for a person
   */
  public record NewSession(
      Id id, String hash, String certificateHash, Id proof, @Nullable Instant retainUntil) {}

  /** Returns the name under which a session with the given claims acts. */
  public static String userOf(Confirmation confirmed, boolean pipeline) {
    return Tokens.SESSION_PREFIX
        + confirmed.provider().meta().name()
        + "/"
        + confirmed.claims().user(pipeline);
  }

  /** Starts a session with the rights of the first matching rule. The requester is its user. */
  public static AdmittedRequest start(
      ClusterState state, Request request, Confirmation confirmed, NewSession desired) {
    IdentityProvider provider =
        current(state, confirmed)
            .orElseThrow(
                () -> Rejection.temporary("the identity provider has changed; sign in again"));
    boolean pipeline = desired.retainUntil() != null;
    Claims claims = confirmed.claims();
    Claims.Match match =
        claims
            .match(provider.spec(), pipeline)
            .orElseThrow(() ->
                Rejection.denied(
                    "no rule of identity provider %s matches (%s); ask an administrator for access"
                        .formatted(
                            provider.meta().name(), claims.describe(provider.spec(), pipeline))));
    // Names are unique, which also holds for concurrent requests to different managers.
    String name = "session-" + desired.proof().toString().substring(13);
    if (TokenAdmission.find(state, name).isPresent()) {
      throw Rejection.denied("the ID token has been used before; request a new one");
    }
    TransactionBuilder tx = new TransactionBuilder(request, "login");
    tx.requireUnchanged(provider);
    Session session =
        new Session(
            provider.id(),
            provider.spec().issuer(),
            claims.subject(),
            userOf(confirmed, pipeline),
            match.rule().name(),
            match.claims(),
            confirmed.refreshToken(),
            confirmed.at(),
            desired.retainUntil());
    makeRoom(state, tx, session);
    Token token =
        new Token(
            Metadata.of(desired.id(), name, Map.of()),
            match.rule().access(),
            desired.hash(),
            desired.certificateHash(),
            request.requester(),
            confirmed.at().plus(pipeline ? Session.PIPELINE_LIFETIME : Session.VALIDITY),
            session,
            session.identity());
    tx.create(token);
    String message = "signed in " + describe(match.rule());
    return tx.event(token, EventReason.SESSION_STARTED, message).build();
  }

  /** Returns the provider, unless it has been replaced or trusts other tokens by now. */
  private static Optional<IdentityProvider> current(ClusterState state, Confirmation confirmed) {
    IdentityProvider.Spec used = confirmed.provider().spec();
    return state
        .identityProvider(confirmed.provider().id())
        .filter(it ->
            it.spec().issuer().equals(used.issuer())
                && it.spec().clientId().equals(used.clientId())
                && it.spec().ca().equals(used.ca()));
  }

  private static String describe(IdentityProvider.Rule rule) {
    return "with the role %s of rule %s".formatted(rule.access().role().wireName(), rule.name());
  }

  private static void makeRoom(ClusterState state, TransactionBuilder tx, Session added) {
    List<Token> own =
        SessionPlanner.sessionsOf(state, added.provider())
            .filter(it -> !added.belongsToPipeline() && !sessionOf(it).belongsToPipeline())
            .filter(it -> sessionOf(it).subject().equals(added.subject()))
            .sorted(Comparator.comparing((Token it) -> it.meta().createdAt()).reversed())
            .toList();
    own.stream()
        .skip(MAX_PER_PERSON - 1)
        .forEach(oldest -> end(tx, oldest, "its user has too many sessions"));
    if (SessionPlanner.sessionsOf(state, added.provider())
            .filter(it -> sessionOf(it).rule().equals(added.rule()))
            .count()
        >= MAX_PER_RULE) {
      throw Rejection.temporary(
          "rule %s has %d sessions; try again when some have expired"
              .formatted(added.rule(), MAX_PER_RULE));
    }
  }

  static Session sessionOf(Token token) {
    return Objects.requireNonNull(token.session());
  }

  /**
   * Extends a session with the rights that its user has now, or ends it. A session that has ended
   * in the meantime stays ended.
   */
  public static AdmittedRequest renew(
      ClusterState state, Request request, Id id, Confirmation confirmed) {
    TransactionBuilder tx = new TransactionBuilder(request, "renewal");
    Token token = findValid(state, request, id).orElse(null);
    IdentityProvider provider = current(state, confirmed).orElse(null);
    if (token == null
        || provider == null
        || !confirmed.at().isAfter(sessionOf(token).confirmedAt())) {
      return tx.build();
    }
    Session session = sessionOf(token);
    Claims.Match match = confirmed.claims().match(provider.spec(), false).orElse(null);
    if (!confirmed.claims().subject().equals(session.subject())) {
      end(tx, token, "the provider has renewed it for another subject");
    } else if (match == null) {
      end(tx, token, "no rule matches any longer");
    } else {
      Instant expiry =
          Collections.min(
              List.of(
                  confirmed.at().plus(Session.VALIDITY),
                  token.meta().createdAt().plus(Session.MAX_AGE)));
      tx.update(
          token,
          token
              .withAccess(match.rule().access())
              .withExpiresAt(expiry)
              .withSession(
                  session
                      .withUser(userOf(confirmed, false))
                      .withRule(match.rule().name())
                      .withClaims(match.claims())
                      .withRefreshToken(confirmed.refreshToken())
                      .withConfirmedAt(confirmed.at())));
      if (!match.rule().name().equals(session.rule())) {
        String message = token.createdBy() + " continues " + describe(match.rule());
        tx.event(token, EventReason.SESSION_CHANGED, message);
      }
    }
    setProblem(tx, provider, "");
    return tx.build();
  }

  private static Optional<Token> findValid(ClusterState state, Request request, Id id) {
    return state.token(id).filter(it -> Tokens.isValid(state, it, request.receivedAt()));
  }

  /**
   * Records that a renewal has failed without an answer about the user.
   *
   * @param rotated the refresh token that the provider has issued nevertheless, or null
   */
  public static AdmittedRequest renewalFailed(
      ClusterState state, Request request, Id id, String problem, @Nullable SealedValue rotated) {
    TransactionBuilder tx = new TransactionBuilder(request, "renewal");
    findValid(state, request, id)
        .ifPresent(token -> {
          Session session = sessionOf(token);
          if (rotated != null) {
            tx.update(token, token.withSession(session.withRefreshToken(rotated)));
          }
          setProblem(tx, state.identityProvider(session.provider()).orElseThrow(), problem);
        });
    return tx.build();
  }

  private static void setProblem(TransactionBuilder tx, IdentityProvider provider, String problem) {
    if (!provider.withProblem(problem).equals(provider)) {
      tx.update(provider, provider.withProblem(problem));
      if (provider.problem().isEmpty()) {
        tx.event(provider, EventReason.SESSION_RENEWAL_FAILED, problem);
      }
    }
  }

  /**
   * Ends a session, if it exists.
   *
   * @param reason a clause that can follow "because"
   */
  public static AdmittedRequest end(ClusterState state, Request request, Id id, String reason) {
    TransactionBuilder tx = new TransactionBuilder(request, "logout");
    state.token(id).ifPresent(token -> end(tx, token, reason));
    return tx.build();
  }

  /** Deletes a session. One that prevents a second exchange only loses its credentials. */
  static void end(TransactionBuilder tx, Token token, String reason) {
    Instant now = tx.request().receivedAt();
    Instant retainUntil = sessionOf(token).retainUntil();
    if (!hasEnded(token)) {
      String message = "ended the session of %s, because %s".formatted(token.createdBy(), reason);
      tx.event(token, EventReason.SESSION_ENDED, message);
    }
    if (retainUntil == null || !retainUntil.isAfter(now)) {
      TokenAdmission.delete(tx, token);
    } else if (!hasEnded(token)) {
      // As for a deletion, there is no precondition.
      tx.mutate(
          new Mutation.Put(
              token
                  .withAccess(Access.NONE)
                  .withHash("")
                  .withCertificateHash("")
                  .withExpiresAt(now)));
      tx.reportChange(token, ObjectChange.Action.REMOVED);
    }
  }

  static boolean hasEnded(Token token) {
    return token.hash().isEmpty();
  }

  /** Ends the {@linkplain SessionPlanner#obsolete obsolete} sessions of a provider. */
  public static AdmittedRequest sweep(ClusterState state, Request request, Id provider) {
    TransactionBuilder tx = new TransactionBuilder(request, "renewal");
    Instant now = request.receivedAt();
    for (Token token : SessionPlanner.obsolete(state, provider, now)) {
      end(tx, token, token.isExpired(now) ? "it expired" : "its rule was changed or removed");
    }
    // Without a session to renew, no success could clear the problem.
    state
        .identityProvider(provider)
        .filter(_ -> SessionPlanner.renewable(state, provider, now).findAny().isEmpty())
        .ifPresent(it -> setProblem(tx, it, ""));
    return tx.build();
  }
}
