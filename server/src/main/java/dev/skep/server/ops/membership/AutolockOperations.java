package dev.skep.server.ops.membership;

import dev.skep.admission.node.AutolockAdmission;
import dev.skep.admission.node.ManagerAdmission;
import dev.skep.api.model.Cluster;
import dev.skep.api.value.SealedValue;
import dev.skep.api.value.UnlockKey;
import dev.skep.api.wire.rest.UnlockKeyView;
import dev.skep.server.cluster.membership.NodeLifecycle;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.store.ClusterAccess;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Unlocks this manager, and manages the cluster's unlock key. */
public final class AutolockOperations {
  private final Authorizer authorizer;

  AutolockOperations(Authorizer authorizer) {
    this.authorizer = authorizer;
  }

  /** Unlocks this manager. */
  public CompletionStage<Void> unlock(UnlockKey key) {
    return authorizer.node(Permission.NODE_WRITE).unlock(key);
  }

  /** Returns the current unlock key. */
  public CompletionStage<UnlockKeyView> key() {
    ClusterAccess cluster = authorizer.cluster(Permission.CLUSTER_CREDENTIALS);
    return cluster
        .store()
        .latest()
        .thenApply(state ->
            new UnlockKeyView(
                state.cluster().map(Cluster::unlockKey).map(cluster::decryptString).orElse(""),
                state
                    .nodes()
                    .filter(node -> node.manager() != null)
                    .filter(node -> !ManagerAdmission.countsTowardQuorum(state, node))
                    .map(node -> node.meta().name())
                    .sorted()
                    .toList()));
  }

  /** Turns autolock on with a random key, unless it is already on. */
  public CompletionStage<UnlockKeyView> enable() {
    return key()
        .thenCompose(current ->
            current.key().isEmpty() ? rotate() : CompletableFuture.completedStage(current));
  }

  /** Sets a new random key. */
  public CompletionStage<UnlockKeyView> rotate() {
    return setKey(UnlockKey.generate(new SecureRandom()));
  }

  /** Turns autolock on with the given key, or replaces the current key. */
  public CompletionStage<UnlockKeyView> setKey(UnlockKey key) {
    SealedValue encrypted = authorizer.cluster(Permission.CLUSTER_CREDENTIALS).encrypt(key.text());
    return change((state, request) -> AutolockAdmission.setKey(state, request, encrypted));
  }

  /** Turns autolock off. */
  public CompletionStage<UnlockKeyView> disable() {
    return change(AutolockAdmission::disable);
  }

  /** Commits a change, and waits until it has taken effect on this manager's disk. */
  private CompletionStage<UnlockKeyView> change(AdmissionFunction admission) {
    NodeLifecycle node = authorizer.node(Permission.CLUSTER_CREDENTIALS);
    return authorizer
        .change()
        .submit(admission)
        .thenCompose(_ -> key())
        .thenCompose(view -> node.updateKeyFiles().thenApply(_ -> view));
  }
}
