package dev.skep.admission.token;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.access.Tokens;
import dev.skep.api.model.Access;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Token;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Creates and revokes access tokens. */
public final class TokenAdmission {
  /** Maximum number of tokens, which is ample for one per person and pipeline. */
  static final int MAX_TOKENS = 1_000;

  /** Maximum lifetime of a token that expires. A longer one is probably in the wrong unit. */
  private static final Duration MAX_TTL = Duration.ofDays(3_650);

  private TokenAdmission() {}

  /**
   * A token to create. See {@link Token} for the components.
   *
   * @param ttl the token's lifetime, or zero if it does not expire
   */
  public record NewToken(
      Id id, String name, Access access, String hash, String certificateHash, Duration ttl) {}

  /** Creates a token for a requester who has not signed in with an identity provider. */
  public static AdmittedRequest create(ClusterState state, Request request, NewToken desired) {
    return create(state, request, desired, "");
  }

  /**
   * Creates a token. It replaces an expired token with the same name.
   *
   * @param owner see {@link Token}
   */
  public static AdmittedRequest create(
      ClusterState state, Request request, NewToken desired, String owner) {
    Rejection.check(NameRules.validateFileName(desired.name()));
    Rejection.check(desired.access().findProblem());
    if (desired.ttl().isNegative() || desired.ttl().compareTo(MAX_TTL) > 0) {
      throw Rejection.invalid(
          "a token's lifetime must be between 1 second and " + MAX_TTL.toDays() + " days");
    }
    TransactionBuilder tx = new TransactionBuilder(request, "token create");
    Optional<Token> existing = find(state, desired.name());
    if (existing.isPresent() && !existing.get().isExpired(request.receivedAt())) {
      throw Rejection.alreadyExists(
          "token %s already exists; choose another name, or run 'skep token revoke %s' first"
              .formatted(desired.name(), desired.name()));
    }
    if (existing.isEmpty()
        && state.tokens().filter(token -> token.session() == null).count() >= MAX_TOKENS) {
      throw Rejection.failedPrecondition(
          "a cluster can have at most "
              + MAX_TOKENS
              + " tokens; remove unused or expired ones with 'skep token revoke'");
    }
    existing.ifPresent(expired -> delete(tx, expired));
    Token token =
        new Token(
            Metadata.of(desired.id(), desired.name(), Map.of()),
            desired.access(),
            desired.hash(),
            desired.certificateHash(),
            request.requester(),
            desired.ttl().isZero() ? null : request.receivedAt().plus(desired.ttl()),
            null,
            owner);
    tx.create(token);
    String message = "created with the role " + desired.access().role().wireName();
    return tx.event(token, EventReason.TOKEN_CREATED, message).build();
  }

  /**
   * Revokes the token with the given name. ID prefixes are not accepted, because a mistyped name
   * could then revoke another token.
   */
  public static AdmittedRequest revoke(ClusterState state, Request request, String name) {
    Token token = find(state, name).orElseThrow(() -> ObjectLookup.notFound(Kind.TOKEN, name));
    TransactionBuilder tx = new TransactionBuilder(request, "token revoke");
    if (token.session() == null) {
      delete(tx.event(token, EventReason.TOKEN_REVOKED, "revoked"), token);
    } else {
      SessionAdmission.end(tx, token, "it was revoked");
    }
    return tx.build();
  }

  /**
   * Returns the names of the valid tokens that a token created directly or indirectly, each before
   * its creator. Revoking the creator does not revoke them, because only the user knows whether
   * they must keep working.
   *
   * @param creator the token, which the state does not have to contain
   */
  public static List<String> validDescendants(ClusterState state, Token creator, Instant now) {
    return descendants(state, creator).stream()
        .filter(token -> !token.isExpired(now))
        .map(token -> token.meta().name())
        .toList();
  }

  private static List<Token> descendants(ClusterState state, Token root) {
    List<Token> others =
        state
            .tokens()
            .filter(token -> token.session() == null && !token.id().equals(root.id()))
            .sorted(Comparator.comparing(token -> token.meta().name()))
            .collect(Collectors.toCollection(ArrayList::new));
    List<Token> found = new ArrayList<>(List.of(root));
    for (int i = 0; i < found.size(); i++) {
      Metadata creator = found.get(i).meta();
      String principal = Tokens.userOf(found.get(i));
      String owner = found.get(i).session() == null ? "" : found.get(i).owner();
      // An older token was created by an earlier token with the same name.
      Predicate<Token> isChild =
          token ->
              (owner.isEmpty() ? token.createdBy().equals(principal) : token.owner().equals(owner))
                  && !token.meta().createdAt().isBefore(creator.createdAt());
      others.stream().filter(isChild).forEach(found::add);
      others.removeIf(isChild);
    }
    return found.subList(1, found.size()).reversed();
  }

  /**
   * Deletes a token at any version. A deployer's requests increment the version, so with a
   * precondition, a stream of requests could prevent the revocation.
   */
  static void delete(TransactionBuilder tx, Token token) {
    tx.mutate(new Mutation.Delete(Kind.TOKEN, token.id()));
    tx.reportChange(token, ObjectChange.Action.REMOVED);
  }

  /** Returns the token with exactly the given name, even if it has expired. */
  public static Optional<Token> find(ClusterState state, String name) {
    return ObjectLookup.findByName(state, Kind.TOKEN, name).map(Token.class::cast);
  }
}
