package dev.skep.admission.access;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.access.ClusterCredential;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Secret;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Keeps each {@link ClusterCredential} out of the stacks, whichever of the two is written last. */
final class CredentialRules {
  private CredentialRules() {}

  /**
   * Rejects mutations that make a cluster-level object use a stack's secret. A reference that skep
   * 0.1 accepted keeps working, and {@code skep status} reports it.
   */
  static void check(ClusterState state, List<Mutation> mutations) {
    Map<Id, Resource> users = new TreeMap<>();
    ClusterCredential.users(state).forEach(user -> users.put(user.id(), user));
    Map<String, String> writtenStacks = new HashMap<>();
    for (Mutation mutation : mutations) {
      switch (mutation) {
        case Mutation.Put(Secret secret) ->
            writtenStacks.put(secret.meta().name(), Stack.nameIn(secret.meta().labels()));
        case Mutation.Put(Resource object) -> users.put(object.id(), object);
        case Mutation.Delete(Kind _, Id id) -> users.remove(id);
        default -> {}
      }
    }
    for (ClusterCredential credential :
        users.values().stream().flatMap(ClusterCredential::of).toList()) {
      String before = credential.stack(state);
      String after = writtenStacks.getOrDefault(credential.secret(), before);
      if (after.isEmpty()) {
        continue;
      }
      if (ClusterCredential.all(state).noneMatch(credential::equals)) {
        throw Rejection.failedPrecondition(
            "%s cannot use secret %s, because it belongs to stack %s; create a separate secret with 'skep secret create'"
                .formatted(credential.user(), credential.secret(), after));
      } else if (!after.equals(before)) {
        throw Rejection.failedPrecondition(
            "secret %s cannot belong to stack %s, because %s uses a secret with that name; choose another name"
                .formatted(credential.secret(), after, credential.user()));
      }
    }
  }
}
