package dev.skep.admission.network;

import static dev.skep.admission.decision.RejectedException.attributeTo;

import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Network;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Applies the networks of a stack and looks up the networks that its services can attach to. */
public final class StackNetworks {
  private final ClusterState state;
  private final TransactionBuilder tx;
  private final List<Stack.NetworkEntry> parts = new ArrayList<>();

  /** Creates an instance that adds its changes to the given transaction. */
  public StackNetworks(ClusterState state, TransactionBuilder tx) {
    this.state = state;
    this.tx = tx;
  }

  /** Returns the networks that the stack owns, sorted by name. */
  public List<Stack.NetworkEntry> parts() {
    return parts.stream().sorted(Comparator.comparing(Stack.NetworkEntry::name)).toList();
  }

  /**
   * Prunes or keeps the networks that were removed from the stack's files. A pruned network is only
   * reported here; it is deleted after its last task has detached.
   *
   * @return the pruned networks
   */
  public List<Stack.PrunedResource> handleRemoved(List<Stack.NetworkEntry> before, boolean prune) {
    Set<String> desired = parts.stream().map(Stack.NetworkEntry::name).collect(Collectors.toSet());
    List<Stack.PrunedResource> pruned = new ArrayList<>();
    for (Stack.NetworkEntry part : before) {
      Optional<Network> network = state.networkByName(part.name());
      if (network.isEmpty() || desired.contains(part.name())) {
        continue;
      }
      if (prune) {
        pruned.add(new Stack.PrunedResource(Kind.NETWORK, network.get().id()));
        tx.reportChange(network.get(), ObjectChange.Action.REMOVED);
      } else {
        parts.add(part);
        tx.requireUnchanged(network.get());
        tx.reportChange(network.get(), ObjectChange.Action.KEPT);
      }
    }
    return pruned;
  }

  /**
   * Creates or updates the networks that the stack owns, and checks that its external networks
   * exist.
   */
  public void apply(String stack, List<DesiredNetwork> desired) {
    for (DesiredNetwork network : desired) {
      attributeTo(
          Kind.NETWORK,
          network.name(),
          () -> {
            if (!network.external()) {
              apply(stack, network);
            } else if (!exists(network.name())) {
              throw Rejection.invalid(
                  ("network \"%s\" is declared as external, but could not be found. You need to create a"
                          + " swarm-scoped network before the stack is deployed")
                      .formatted(network.name()));
            }
          });
    }
  }

  private void apply(String stack, DesiredNetwork desired) {
    if (tx.written(Kind.NETWORK, desired.name()).isPresent()) {
      throw Rejection.alreadyExists(
          ("network %s of stack %s is also defined outside the stack; rename one of them, or"
                  + " reference the other one with 'external: true'")
              .formatted(desired.name(), stack));
    }
    parts.add(new Stack.NetworkEntry(desired.name(), desired.labels(), desired.spec()));
    Optional<Network> existing = state.networkByName(desired.name());
    if (existing.isEmpty()) {
      create(state, tx, desired);
      return;
    }
    Network network = existing.get();
    if (!stack.equals(network.meta().labels().get(Stack.NAMESPACE_LABEL))) {
      throw Rejection.networkExists(desired.name());
    }
    checkSpecUnchanged(network, desired, "the stack");
    relabel(tx, network, desired.labels());
  }

  /** Updates the labels of a network, which are its only mutable field. */
  public static void relabel(TransactionBuilder tx, Network network, Map<String, String> labels) {
    tx.updateIfChanged(network, network.withMeta(network.meta().withLabels(labels)));
  }

  /** Creates a network from its definition in a file. */
  public static Network create(ClusterState state, TransactionBuilder tx, DesiredNetwork desired) {
    Rejection.check(NameRules.validateObjectName(desired.name()).map("network "::concat));
    if (Network.PREDEFINED.contains(desired.name())) {
      throw Rejection.invalid(
          "network %s is predefined by the engine and cannot be created; reference it with 'external: true'"
              .formatted(desired.name()));
    }
    SubnetRules.check(state, tx, desired.name(), desired.spec());
    EncryptionRules.checkNetwork(state, desired.name(), desired.spec());
    Metadata meta = tx.newMetadata(Kind.NETWORK, desired.name(), desired.labels());
    Network network = new Network(meta, desired.spec());
    tx.create(network, FieldDiff.created(network));
    return network;
  }

  /**
   * Rejects any change to a network's immutable settings.
   *
   * @param removable the object that the user must remove to recreate the network, for the error
   *     message
   */
  public static void checkSpecUnchanged(Network network, DesiredNetwork desired, String removable) {
    if (!network.spec().equals(desired.spec())) {
      throw Rejection.invalid(
          ("network %s already exists with different settings, which cannot be changed; use a"
                  + " different name or remove %s first")
              .formatted(desired.name(), removable));
    }
  }

  /**
   * Returns whether services can attach to a network with this name. For an existing network, this
   * also adds a precondition that it is unchanged at commit time.
   */
  public boolean exists(String name) {
    if (Network.PREDEFINED.contains(name)) {
      return true;
    }
    Optional<Network> found = state.networkByName(name);
    found.ifPresent(tx::requireUnchanged);
    return found.isPresent() || tx.written(Kind.NETWORK, name).isPresent();
  }
}
