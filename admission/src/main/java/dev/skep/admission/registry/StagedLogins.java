package dev.skep.admission.registry;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.ObjectChange.Action;
import dev.skep.api.Id;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.value.RegistryLogin;
import dev.skep.api.value.RegistryName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Staged registry credentials that were submitted with a request. Each service in the request
 * stores the credentials for its image's registry. As in Swarm, a service keeps its existing
 * credentials if no new ones are submitted.
 *
 * @param credentials the staged credentials, by registry
 */
public record StagedLogins(Map<RegistryName, PayloadVersion> credentials) {
  private static final Set<Action> REQUESTED_ACTIONS =
      Set.of(Action.CREATED, Action.UPDATED, Action.UNCHANGED);

  public StagedLogins {
    credentials = Map.copyOf(credentials);
  }

  /**
   * Adds these credentials to the services in an admitted stack request. A change of credentials
   * alone does not replace any tasks.
   *
   * @see #applyToSingleService for requests that affect a single service
   */
  public AdmittedRequest applyTo(ClusterState state, AdmittedRequest admitted) {
    return applyTo(state, admitted, Long.MAX_VALUE);
  }

  /**
   * Adds these credentials to the target of a single-service request, which is the first changed
   * service. Dependent services may also change, but the credentials were not submitted for their
   * images.
   */
  public AdmittedRequest applyToSingleService(ClusterState state, AdmittedRequest admitted) {
    return applyTo(state, admitted, 1);
  }

  private AdmittedRequest applyTo(ClusterState state, AdmittedRequest admitted, long maxServices) {
    if (credentials.isEmpty()) {
      return admitted;
    }
    Set<String> remaining =
        admitted.changes().stream()
            .filter(change ->
                change.kind() == Kind.SERVICE && REQUESTED_ACTIONS.contains(change.action()))
            .limit(maxServices)
            .map(ObjectChange::name)
            .collect(Collectors.toCollection(LinkedHashSet::new));
    Map<Id, ServiceSpec> revised = new HashMap<>();
    List<Mutation> mutations = new ArrayList<>();
    for (Mutation mutation : admitted.transaction().mutations()) {
      if (mutation instanceof Mutation.Put(ServiceRevision revision)) {
        revised.put(revision.id(), revision.spec());
      }
      mutations.add(
          mutation instanceof Mutation.Put(Service service)
                  && remaining.remove(service.meta().name())
              ? new Mutation.Put(withCredentials(state, service, revised).orElse(service))
              : mutation);
    }
    Set<Precondition> preconditions = new LinkedHashSet<>(admitted.transaction().preconditions());
    for (String name : remaining) {
      Service current = state.serviceByName(name).orElseThrow();
      withCredentials(state, current, revised)
          .ifPresent(service -> {
            mutations.add(new Mutation.Put(service));
            preconditions.add(Precondition.unchanged(current));
          });
    }
    return admitted.withTransaction(
        admitted
            .transaction()
            .withMutations(mutations)
            .withPreconditions(List.copyOf(preconditions)));
  }

  /**
   * Returns the service with the credentials for its image, or empty if none were submitted or it
   * already uses the same ones.
   */
  private Optional<Service> withCredentials(
      ClusterState state, Service service, Map<Id, ServiceSpec> revised) {
    ServiceSpec spec =
        Optional.ofNullable(revised.get(service.revision()))
            .or(() -> state.spec(service.id()))
            .orElseThrow();
    String image = spec.task().container().image();
    ImageName name = ImageName.of(image);
    List<RegistryLogin> shared = state.cluster().map(Cluster::logins).orElse(List.of());
    Optional<String> current =
        RegistryLogin.select(image, service.logins(), shared)
            .map(login -> login.credentials().digest());
    return Optional.ofNullable(credentials.get(name.registry()))
        .filter(login -> !current.equals(Optional.of(login.digest())))
        .map(login -> new RegistryLogin(RegistryLogin.scope(name), login))
        .map(login -> service.withLogins(RegistryLogin.with(service.logins(), login)));
  }
}
