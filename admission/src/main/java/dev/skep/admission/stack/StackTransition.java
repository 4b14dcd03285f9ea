package dev.skep.admission.stack;

import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.network.StackNetworks;
import dev.skep.admission.payload.StackPayloads;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.service.ReplicaVolumes;
import dev.skep.admission.service.ServiceReferences;
import dev.skep.api.Id;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.SafeReleases;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Computes the changes that take a stack from its current state to the desired state. The
 * transaction can be shared, so that several stacks and other objects change atomically. The caller
 * must check for port conflicts and IP address capacity afterward.
 */
public final class StackTransition {
  private final ClusterState state;
  private final DesiredStack desired;
  private final boolean prune;
  private final boolean retry;
  private final List<String> files;
  private final TransactionBuilder tx;
  private final StackNetworks networks;
  private final StackPayloads secrets;
  private final StackPayloads configs;
  private final StackWriter stack;

  /**
   * Creates a transition to the desired stack.
   *
   * @param prune whether to delete objects that are no longer in the files; otherwise they remain
   *     part of the stack
   * @param retry whether to retry the rollouts that have stopped
   * @param files the file names to record in the stack history
   */
  public StackTransition(
      ClusterState state,
      TransactionBuilder tx,
      DesiredStack desired,
      boolean prune,
      boolean retry,
      List<String> files) {
    this.state = state;
    this.desired = desired;
    this.prune = prune;
    this.retry = retry;
    this.files = files;
    this.tx = tx;
    this.networks = new StackNetworks(state, tx);
    this.secrets = new StackPayloads(state, Kind.SECRET, tx);
    this.configs = new StackPayloads(state, Kind.CONFIG, tx);
    this.stack = new StackWriter(state, tx, desired);
  }

  /**
   * Adds all required changes to the transaction.
   *
   * @param ttl the stack's time to live, or empty to keep its lifetime
   */
  public void apply(StagedPayloads staged, Optional<Duration> ttl) {
    applyWithCause(staged, StackWriter.Cause.APPLIED, ttl);
    // The name now belongs to a new stack.
    StackRetention.findRestorable(state, desired.name())
        .ifPresent(copy -> StackRetention.discard(tx, copy));
  }

  /** Adds the changes that restore an earlier revision to the transaction. */
  void rollBackTo(Stack.Revision earlier, StagedPayloads staged) {
    applyWithCause(staged, StackWriter.Cause.rolledBackTo(earlier), Optional.empty());
  }

  /** Adds the changes that restore a removed stack to the transaction. */
  void restore(StagedPayloads staged, RemovedStack copy) {
    StackWriter.Cause cause = StackWriter.Cause.RESTORED;
    if (copy.manifest().isEmpty()) {
      // A stack from the Docker API has a stack object only while it is being removed.
      applyObjects(staged);
      state
          .stackByName(desired.name())
          .ifPresent(removing -> {
            tx.requireUnchanged(removing);
            tx.mutate(new Mutation.Delete(Kind.STACK, removing.id()));
          });
      tx.event(copy.asStack(), cause.eventReason(), "restored after its removal");
    } else {
      Optional.ofNullable(copy.stack()).ifPresent(stack::reuseId);
      applyWithCause(staged, cause, Optional.ofNullable(copy.ttl()));
    }
    StackRetention.discard(tx, copy);
  }

  /** Adds the changes to the stack's objects, and returns its service revisions by name. */
  private Map<String, Id> applyObjects(StagedPayloads staged) {
    Rejection.check(NameRules.validateObjectName(desired.name()));
    checkNames();
    networks.apply(desired.name(), desired.networks());
    secrets.apply(desired.name(), desired.secrets(), staged.secrets());
    configs.apply(desired.name(), desired.configs(), staged.configs());
    ServiceReferences references = new ServiceReferences(networks, secrets, configs);
    List<ServiceSpec> specs =
        desired.services().stream()
            .map(spec -> ReplicaVolumes.resolve(state, tx, spec, ReplicaVolumes.Origin.FILE))
            .map(spec -> SafeReleases.resolve(spec, state.featureLevel()))
            .map(references::resolve)
            .toList();
    Map<String, Id> applied = stack.before().map(Stack.Revision::services).orElse(Map.of());
    StackServices services = new StackServices(state, tx, desired.name(), applied, prune, retry);
    services.apply(new FilledVolumes(state, tx).keepContent(specs));
    return services.revisions();
  }

  private void applyWithCause(
      StagedPayloads staged, StackWriter.Cause cause, Optional<Duration> ttl) {
    Optional<StackExpiry> expiry = ExpiryRules.renew(state, tx, desired, ttl);
    Map<String, Id> revisions = applyObjects(staged);
    // Handle removed objects last, so that they are reported after created and updated ones.
    List<Stack.PrunedResource> pruned = new ArrayList<>();
    stack
        .before()
        .ifPresent(earlier -> {
          pruned.addAll(networks.handleRemoved(earlier.networks(), prune));
          pruned.addAll(secrets.handleRemoved(earlier.secrets(), prune));
          pruned.addAll(configs.handleRemoved(earlier.configs(), prune));
        });
    stack.write(
        new StackWriter.StackContents(
            revisions, networks.parts(), secrets.parts(), configs.parts()),
        pruned,
        files,
        expiry,
        cause);
  }

  private void checkNames() {
    List<String> names = desired.services().stream().map(ServiceSpec::name).toList();
    Set<String> seen = new HashSet<>();
    Set<String> duplicates =
        names.stream().filter(name -> !seen.add(name)).collect(Collectors.toSet());
    Rejection.check(
        names.stream()
            .filter(duplicates::contains)
            .findFirst()
            .map(name -> "service " + name + " is defined twice"));
  }
}
