package dev.skep.server.ops.identity;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.token.SessionAdmission;
import dev.skep.admission.token.TokenAdmission;
import dev.skep.api.Id;
import dev.skep.api.access.Tokens;
import dev.skep.api.model.Access;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Node;
import dev.skep.api.model.Token;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.AccessToken;
import dev.skep.api.wire.rest.IdentityView;
import dev.skep.api.wire.rest.SessionView;
import dev.skep.api.wire.rest.TokenView;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import dev.skep.server.ops.access.Principal;
import dev.skep.server.ops.view.QuotaViews;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Creates, lists and revokes access tokens. */
public final class TokenOperations {
  private final Authorizer authorizer;

  public TokenOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /**
   * Returns the tokens of a cluster state, including expired ones, and its sessions, sorted by
   * name.
   */
  public List<TokenView> list(ClusterState state) {
    Authorizer.require(authorizer.principal(), Permission.CLUSTER_CREDENTIALS);
    return state
        .tokens()
        .filter(token -> token.session() == null || Tokens.isValid(state, token, state.time()))
        .map(token -> view(state, token))
        .sorted(Comparator.comparing(TokenView::name))
        .toList();
  }

  /** Creates a token and returns its credentials, of which the cluster keeps only hashes. */
  public CompletionStage<TokenView.Credentials> create(TokenView.CreateRequest body) {
    Cluster cluster =
        authorizer.cluster(Permission.CLUSTER_CREDENTIALS).store().state().cluster().orElseThrow();
    Access access = accessOf(body);
    NewCredentials credentials = NewCredentials.generate(cluster, body.certificate());
    AccessToken token = credentials.token();
    TokenAdmission.NewToken desired =
        new TokenAdmission.NewToken(
            token.id(),
            body.name(),
            access,
            token.hash(),
            credentials.certificateHash(),
            Duration.ofSeconds(body.ttlSeconds()));
    return authorizer
        .change()
        .submit((state, request) -> TokenAdmission.create(state, request, desired, owner(state)))
        .whenComplete((_, _) -> noteRights(token.id(), access))
        .thenApply(result -> credentials.toView(managers(result.committed().state())));
  }

  /**
   * Returns the {@linkplain Token#owner owner} of a new token. A session can end at any time, so
   * every token could outlive it, and its rule must allow that.
   */
  private String owner(ClusterState state) {
    Optional<Id> session = authorizer.principal().session();
    if (session.isPresent()
        && session
            .flatMap(state::token)
            .flatMap(token -> Tokens.ruleOf(state, token))
            .filter(IdentityProvider.Rule::createTokens)
            .isEmpty()) {
      throw Rejection.denied(
          "a token could outlive your session; set 'createTokens' in your rule of the identity provider, or connect over SSH");
    }
    return session.flatMap(state::token).map(Token::owner).orElse("");
  }

  /** Ends the principal's own session. */
  public CompletionStage<IdentityView> logOut() {
    ClusterAccess cluster = authorizer.cluster(Permission.CLUSTER_READ);
    Principal principal = authorizer.principal();
    Id session =
        principal
            .session()
            .orElseThrow(() ->
                Rejection.failedPrecondition(
                    "you have not signed in with an identity provider; to end a token, run 'skep token revoke'"));
    return cluster
        .submit(
            principal.name(),
            (state, request) ->
                SessionAdmission.end(state, request, session, "its user signed out"))
        .thenApply(_ -> new IdentityView(principal.name(), principal.access(), null));
  }

  private void noteRights(Id token, Access access) {
    authorizer.notes().add("ID " + token);
    authorizer.notes().add("role " + access.role().wireName());
    access.stacks().forEach(stack -> authorizer.notes().add("stack " + stack));
    access.grants().forEach(grant -> authorizer.notes().add("grant " + grant.wireName()));
    access.domains().forEach(domain -> authorizer.notes().add("domain " + domain));
    if (access.quota() != null) {
      authorizer.notes().add("quota " + access.quota().describe());
    }
  }

  /**
   * Revokes the token with the given name, including its client certificate. The result is computed
   * after the commit, so it includes a token that was created during the revocation.
   */
  public CompletionStage<TokenView.Revocation> revoke(String name) {
    Authorizer.require(authorizer.principal(), Permission.CLUSTER_CREDENTIALS);
    AtomicReference<Optional<Token>> revoked = new AtomicReference<>(Optional.empty());
    return authorizer
        .change()
        .submit((state, request) -> {
          revoked.set(TokenAdmission.find(state, name));
          return TokenAdmission.revoke(state, request, name);
        })
        .thenApply(result ->
            new TokenView.Revocation(
                TokenAdmission.validDescendants(
                    result.committed().state(),
                    Objects.requireNonNull(revoked.get()).orElseThrow(),
                    Instant.now())));
  }

  private static Access accessOf(TokenView.CreateRequest body) {
    try {
      return new Access(
          Access.Role.parse(body.role()),
          body.stacks(),
          body.grants().stream().map(Access.Grant::parse).collect(Collectors.toSet()),
          body.domains(),
          body.quota() == null ? null : body.quota().toQuota());
    } catch (IllegalArgumentException e) {
      throw Rejection.invalid(String.valueOf(e.getMessage()));
    }
  }

  /** Returns the managers' addresses, starting with this manager's. */
  private List<String> managers(ClusterState state) {
    Optional<Id> self = authorizer.node(Permission.NODE_READ).info().node();
    return state.nodesById().stream()
        .sorted(Comparator.comparing(node -> !self.equals(Optional.of(node.id()))))
        .flatMap(node -> Stream.ofNullable(node.manager()))
        .map(Node.Manager::apiAddress)
        .toList();
  }

  private static TokenView view(ClusterState state, Token token) {
    Access access = token.access();
    return new TokenView(
        token.id().toString(),
        token.meta().name(),
        access.role().wireName(),
        access.stacks(),
        access.grants().stream().map(Access.Grant::wireName).toList(),
        access.domains(),
        QuotaViews.of(state, token).orElse(null),
        !token.certificateHash().isEmpty(),
        token.createdBy(),
        token.meta().createdAt(),
        token.expiresAt(),
        SessionView.of(token),
        token.owner());
  }
}
