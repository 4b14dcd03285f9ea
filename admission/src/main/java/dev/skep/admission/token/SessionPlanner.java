package dev.skep.admission.token;

import static dev.skep.admission.token.SessionAdmission.hasEnded;
import static dev.skep.admission.token.SessionAdmission.sessionOf;

import dev.skep.api.Id;
import dev.skep.api.access.Tokens;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Session;
import dev.skep.api.model.Token;
import dev.skep.api.state.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides when the leader renews and removes the sessions of one provider.
 *
 * @param retries the time of the next attempt for each session whose renewal has failed
 */
public record SessionPlanner(Map<Id, Instant> retries) {
  /** The planner at the start of a term. */
  public static final SessionPlanner INITIAL = new SessionPlanner(Map.of());

  /** The delay after a failed renewal, which allows 20 attempts before the session expires. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(30);

  /** Maximum number of sessions that one transaction removes. */
  private static final int BATCH_SIZE = 100;

  public SessionPlanner {
    retries = Map.copyOf(retries);
  }

  /** The next piece of work. */
  public sealed interface Step {}

  /** Commit {@link SessionAdmission#sweep}. */
  public record Sweep() implements Step {}

  /** Ask the provider about a session's user. */
  public record Renew(IdentityProvider provider, Token token) implements Step {}

  /** Nothing is due before the given time, unless the state changes. */
  public record Wait(Instant until) implements Step {}

  /** Returns the IDs of the providers that have sessions or a problem, including deleted ones. */
  public static Set<Id> providers(ClusterState state) {
    return Stream.concat(
            state.tokens().flatMap(it -> Stream.ofNullable(it.session())).map(Session::provider),
            state.identityProviders().filter(it -> !it.problem().isEmpty()).map(Resource::id))
        .collect(Collectors.toSet());
  }

  static Stream<Token> sessionsOf(ClusterState state, Id provider) {
    return state
        .tokens()
        .filter(it -> it.session() != null && it.session().provider().equals(provider));
  }

  static Stream<Token> renewable(ClusterState state, Id provider, Instant now) {
    return sessionsOf(state, provider)
        .filter(it -> sessionOf(it).refreshToken() != null && Tokens.isValid(state, it, now));
  }

  /** Returns a batch of the sessions that are invalid, except for those that must be retained. */
  static List<Token> obsolete(ClusterState state, Id provider, Instant now) {
    return sessionsOf(state, provider)
        .filter(it -> hasEnded(it) ? !endOf(it).isAfter(now) : !Tokens.isValid(state, it, now))
        .sorted(Comparator.comparing(Token::id))
        .limit(BATCH_SIZE)
        .toList();
  }

  private static Instant endOf(Token token) {
    return Objects.requireNonNull(
        hasEnded(token) ? sessionOf(token).retainUntil() : token.expiresAt());
  }

  /** Returns the next piece of work for a provider. */
  public Step plan(ClusterState state, Id id, Instant now) {
    IdentityProvider provider = state.identityProvider(id).orElse(null);
    Instant next =
        sessionsOf(state, id)
            .map(SessionPlanner::endOf)
            .min(Comparator.naturalOrder())
            .orElse(now.plus(Session.VALIDITY));
    if (!obsolete(state, id, now).isEmpty()) {
      return new Sweep();
    } else if (provider == null) {
      return new Wait(next);
    }
    Token first =
        renewable(state, id, now)
            .min(Comparator.comparing((Token it) -> dueAt(provider, it)).thenComparing(Token::id))
            .orElse(null);
    if (first == null) {
      return provider.problem().isEmpty() ? new Wait(next) : new Sweep();
    }
    Instant due = dueAt(provider, first);
    return due.isAfter(now)
        ? new Wait(due.isBefore(next) ? due : next)
        : new Renew(provider, first);
  }

  private Instant dueAt(IdentityProvider provider, Token token) {
    Instant regular = sessionOf(token).confirmedAt().plus(provider.spec().renewInterval());
    Instant retry = retries.getOrDefault(token.id(), regular);
    return retry.isAfter(regular) ? retry : regular;
  }

  /**
   * Returns the planner after an attempt. If it has not renewed the session, the next one waits.
   */
  public SessionPlanner afterAttempt(ClusterState state, Renew attempt, Instant now) {
    Map<Id, Instant> next = new HashMap<>(retries);
    next.keySet().removeIf(id -> state.token(id).isEmpty());
    Duration interval = attempt.provider().spec().renewInterval();
    next.put(attempt.token().id(), now.plus(Collections.min(List.of(interval, RETRY_DELAY))));
    return new SessionPlanner(next);
  }
}
