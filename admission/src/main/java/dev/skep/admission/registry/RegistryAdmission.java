package dev.skep.admission.registry;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.value.RegistryName;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Admission rules for cluster-wide registry credentials, which apply to all services that use
 * images from that registry.
 */
public final class RegistryAdmission {
  /**
   * Maximum number of registries with stored credentials. Each entry increases the size of the
   * cluster object.
   */
  private static final int MAX_REGISTRIES = 100;

  private RegistryAdmission() {}

  /** Adds or replaces the credentials for a registry. Running tasks are not affected. */
  public static AdmittedRequest login(
      ClusterState state, Request request, RegistryName registry, StagedLogins logins) {
    PayloadVersion credentials =
        Optional.ofNullable(logins.credentials().get(registry))
            .orElseThrow(
                () -> Rejection.invalid("no password was provided for registry " + registry));
    Cluster cluster = state.cluster().orElseThrow();
    TransactionBuilder tx = new TransactionBuilder(request, "registry login");
    List<RegistryLogin> others =
        cluster.logins().stream().filter(other -> !other.registry().equals(registry)).toList();
    if (others.size() >= MAX_REGISTRIES) {
      throw Rejection.invalid(
          "credentials can be stored for at most "
              + MAX_REGISTRIES
              + " registries; use 'skep registry logout' to remove one");
    }
    RegistryLogin login = new RegistryLogin(registry.host(), credentials);
    tx.update(
        cluster, cluster.withLogins(Stream.concat(others.stream(), Stream.of(login)).toList()));
    return tx.event(cluster, EventReason.REGISTRY_LOGIN, "logged in to " + registry).build();
  }

  /** Removes all credentials for a registry, including those stored with individual services. */
  public static AdmittedRequest logout(ClusterState state, Request request, RegistryName registry) {
    Cluster cluster = state.cluster().orElseThrow();
    TransactionBuilder tx = new TransactionBuilder(request, "registry logout");
    Predicate<RegistryLogin> isRetained = login -> !login.registry().equals(registry);
    if (!cluster.logins().stream().allMatch(isRetained)) {
      tx.update(cluster, cluster.withLogins(cluster.logins().stream().filter(isRetained).toList()));
    }
    state
        .services()
        .filter(service -> !service.logins().stream().allMatch(isRetained))
        .sorted(Comparator.comparing(Service::id))
        .forEach(service -> {
          tx.requireUnchanged(service);
          tx.mutate(
              new Mutation.Put(
                  service.withLogins(service.logins().stream().filter(isRetained).toList())));
        });
    if (tx.changesNothing()) {
      throw Rejection.notFound("not logged in to " + registry);
    }
    return tx.event(cluster, EventReason.REGISTRY_LOGOUT, "logged out of " + registry).build();
  }
}
