package dev.skep.server.ops.view;

import dev.skep.api.model.Access;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.IdentityProvider;
import dev.skep.api.model.Quota;
import dev.skep.api.model.Token;
import dev.skep.api.state.ClusterLimits;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.QuotaUsage;
import dev.skep.api.state.index.Usage;
import dev.skep.api.state.index.Usage.Measure;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.QuotaView;
import dev.skep.api.wire.rest.QuotaView.Amounts;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Builds the API views of quotas and their use. */
public final class QuotaViews {
  /** Maximum number of quotas to list for a stack, so that the list fits on one screen. */
  private static final int MAX_QUOTAS = 20;

  private QuotaViews() {}

  private record Holder(String name, Access access) {}

  static QuotaView ofCluster(ClusterState state) {
    ClusterLimits limits = ClusterLimits.of(state);
    return new QuotaView(
        "cluster",
        amounts(state, state.usage().total()),
        new Amounts(limits.tasks(), 0, 0, limits.storedBytes()));
  }

  /** Returns the quota of a token, or empty if it is not a deployer. */
  public static Optional<QuotaView> of(ClusterState state, Token token) {
    return of(state, holder(token));
  }

  static Optional<QuotaView> of(ClusterState state, GitSource source) {
    return of(state, holder(source));
  }

  /**
   * Returns the use of a stack, followed by the quotas that it counts toward. Only administrators
   * can list tokens, so a deployer gets its own quota instead.
   */
  static List<QuotaView> ofStack(ClusterState state, String stack, Access client) {
    Stream<Holder> tokens =
        client.isAdmin()
            ? Stream.concat(
                state.tokens().filter(it -> it.session() == null).map(QuotaViews::holder),
                state.identityProviders().flatMap(QuotaViews::holders))
            : Stream.of(new Holder("your token", client));
    Stream<QuotaView> quotas =
        Stream.concat(tokens, state.gitSources().map(QuotaViews::holder))
            .filter(holder -> !holder.access().isAdmin() && holder.access().manages(stack))
            .sorted(Comparator.comparing(Holder::name))
            .limit(MAX_QUOTAS)
            .flatMap(holder -> of(state, holder).stream());
    QuotaView own =
        new QuotaView(
            "stack " + stack,
            amounts(state, state.usage().ofStack(stack)),
            Amounts.of(Quota.DEFAULT));
    return Stream.concat(Stream.of(own), quotas).toList();
  }

  private static Holder holder(Token token) {
    return new Holder("token " + token.meta().name(), token.access());
  }

  private static Stream<Holder> holders(IdentityProvider provider) {
    return provider.spec().rules().stream()
        .map(it -> new Holder("rule " + provider.meta().name() + "/" + it.name(), it.access()));
  }

  private static Holder holder(GitSource source) {
    return new Holder("gitsource " + source.meta().name(), source.spec().access());
  }

  private static Optional<QuotaView> of(ClusterState state, Holder holder) {
    return Optional.of(holder.access())
        .filter(access -> access.role() == Access.Role.DEPLOYER)
        .map(access ->
            new QuotaView(
                holder.name(),
                amounts(state, usageOf(state, access)),
                Amounts.of(ClusterLimits.of(state).quotaOf(access))));
  }

  /** Returns what a deployer's specs are charged, or what its tasks use if that is more. */
  private static Usage usageOf(ClusterState state, Access deployer) {
    Usage usage = state.usage().ofDeployer(deployer);
    Usage excess = QuotaUsage.of(state, QuotaUsage.assignedTasks(state, deployer)).minus(usage);
    for (Measure measure : QuotaUsage.MEASURES) {
      usage = usage.plus(measure, Math.max(0, excess.get(measure, state.count(Kind.NODE))));
    }
    return usage;
  }

  private static Amounts amounts(ClusterState state, Usage usage) {
    int nodes = state.count(Kind.NODE);
    return new Amounts(
        usage.get(Measure.TASKS, nodes),
        usage.get(Measure.NANO_CPUS, nodes),
        usage.get(Measure.MEMORY_BYTES, nodes),
        usage.get(Measure.STORED_BYTES, nodes));
  }
}
