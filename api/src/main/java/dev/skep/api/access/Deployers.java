package dev.skep.api.access;

import dev.skep.api.Id;
import dev.skep.api.model.Access;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.Token;
import dev.skep.api.state.CapacityLimits;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The deployers that control a service. Each of them can make the service's tasks fail at any time,
 * so an automatic action on the service must stay within the limits of all of them.
 *
 * @param rights the distinct rights of the deployers; empty if only administrators have access
 */
public record Deployers(ClusterState state, Service service, List<Access> rights) {
  public Deployers {
    rights = List.copyOf(rights);
  }

  /**
   * Finds the tokens, sign-in rules and Git sources that manage a service's stack. The deployer
   * that wrote the spec is included even after its token has ended, because its containers keep
   * running.
   */
  public static Deployers of(ClusterState state, Service service) {
    Stream<Access> author =
        Stream.concat(Stream.of(service.revision()), Stream.ofNullable(service.previousRevision()))
            .flatMap(id -> state.serviceRevision(id).stream())
            .flatMap(revision -> Stream.ofNullable(revision.deployer()))
            .limit(1);
    Stream<Access> tokens =
        Stream.concat(
            state.tokens().filter(token -> !token.isExpired(state.time())).map(Token::access),
            state
                .identityProviders()
                .flatMap(provider -> provider.spec().rules().stream())
                .map(IdentityProvider.Rule::access));
    Stream<Access> sources = state.gitSources().map(source -> source.spec().access());
    String stack = Stack.nameIn(service.meta().labels());
    return new Deployers(
        state,
        service,
        Stream.concat(author, Stream.concat(tokens, sources))
            .filter(access -> !access.isAdmin() && access.manages(stack))
            .distinct()
            .toList());
  }

  /**
   * Returns what an earlier spec of the service would give to a deployer beyond its limits, or
   * empty if there is nothing. Settings that the current spec also has do not count.
   */
  public Optional<String> findExceededLimit(ServiceSpec earlier) {
    ServiceSpec current = state.spec(service.id()).orElseThrow();
    return rights.stream()
        .map(access -> new ServiceLimits(state, access, Map.of()))
        .flatMap(limits -> {
          Set<String> existing = Set.copyOf(limits.problems(current));
          return limits.problems(earlier).stream().filter(problem -> !existing.contains(problem));
        })
        .findFirst();
  }

  /** Returns the quota or share of a deployer that restoring a spec would exceed, if any. */
  public Optional<String> findExceededQuota(ServiceSpec earlier) {
    ServiceRevision revision =
        ServiceRevision.of(
            Id.derive(service.revision(), "rollback"), service.id(), service.number() + 1, earlier);
    List<Mutation> rollback =
        List.of(new Mutation.Put(revision), new Mutation.Put(service.startRollout(revision)));
    return rights.stream()
        .flatMap(access -> new CapacityLimits(state, access, rollback).findProblem().stream())
        .findFirst();
  }

  /** Returns the quota or cluster limit that mutations would exceed, or empty if there is none. */
  public Optional<String> findExceededCapacity(List<Mutation> mutations) {
    return Stream.concat(rights.stream(), Stream.of(Access.ADMIN))
        .flatMap(access -> new CapacityLimits(state, access, mutations).findProblem().stream())
        .findFirst();
  }
}
