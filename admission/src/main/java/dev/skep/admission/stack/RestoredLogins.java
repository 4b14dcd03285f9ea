package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.RegistryLogin;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Provides registry credentials for services that are recreated by a stack rollback, since their
 * original credentials were deleted along with them. Each service receives the newest credentials
 * that another service in the stack has for the same registry.
 *
 * @param logins the credentials of the stack's services, oldest first
 */
record RestoredLogins(List<RegistryLogin> logins) {
  static RestoredLogins of(ClusterState state, String stack) {
    return new RestoredLogins(
        StackServices.of(state, stack).stream()
            .flatMap(service -> service.logins().stream())
            .sorted(Comparator.comparing(RegistryLogin::storedAt))
            .toList());
  }

  /** Returns the rollback with credentials added to the recreated services. */
  AdmittedRequest applyTo(ClusterState state, AdmittedRequest rollback) {
    if (logins.isEmpty()) {
      return rollback;
    }
    Map<Id, String> images = new HashMap<>();
    for (Mutation mutation : rollback.transaction().mutations()) {
      if (mutation instanceof Mutation.Put(ServiceRevision revision)) {
        images.put(revision.id(), revision.spec().task().container().image());
      }
    }
    List<Mutation> mutations =
        rollback.transaction().mutations().stream()
            .map(mutation ->
                mutation instanceof Mutation.Put(Service service)
                        && state.service(service.id()).isEmpty()
                        && images.containsKey(service.revision())
                    ? new Mutation.Put(withRestoredLogin(service, images.get(service.revision())))
                    : mutation)
            .toList();
    return rollback.withTransaction(rollback.transaction().withMutations(mutations));
  }

  private Service withRestoredLogin(Service service, String image) {
    ImageName name = ImageName.of(image);
    Optional<RegistryLogin> newest =
        logins.stream()
            .filter(login -> login.registry().equals(name.registry()))
            .reduce((older, newer) -> newer);
    // Keep the original timestamp, so that newer cluster-wide credentials for the registry take
    // precedence.
    return newest
        .map(login ->
            new RegistryLogin(RegistryLogin.scope(name), login.credentials(), login.storedAt()))
        .map(login -> service.withLogins(List.of(login)))
        .orElse(service);
  }
}
