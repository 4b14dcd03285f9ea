package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.Network;
import dev.skep.api.model.Payload;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.RemovedStackBuilder;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.Mutation;
import dev.skep.api.store.Store;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.api.wire.codec.ApiCodec;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes and discards the copies from which removed stacks can be restored. */
final class StackRetention {
  /**
   * Maximum size of the copies that one request writes, in bytes. The rest of the transaction size
   * limit is needed for the removal itself.
   */
  private static final int MAX_BYTES = Store.MAX_TRANSACTION_BYTES / 3;

  private StackRetention() {}

  /** Returns the copy with the given name, whether or not it can be restored. */
  static Optional<RemovedStack> find(ClusterState state, String name) {
    return ObjectLookup.findByName(state, Kind.REMOVED_STACK, name).map(RemovedStack.class::cast);
  }

  /** Returns the copy with the given name, provided that the stack has no services left. */
  static Optional<RemovedStack> findRestorable(ClusterState state, String name) {
    return find(state, name)
        .filter(copy -> !copy.services().isEmpty() && !state.activeStackNames().contains(name));
  }

  static void discard(TransactionBuilder tx, RemovedStack copy) {
    tx.requireUnchanged(copy);
    tx.mutate(new Mutation.Delete(Kind.REMOVED_STACK, copy.id()));
  }

  /**
   * Copies a stack that is about to be removed. The copy replaces an earlier one with that name.
   *
   * @param services the stack's services, at least one
   */
  static void retain(
      ClusterState state, TransactionBuilder tx, String name, List<Service> services) {
    RemovedStack copy = copy(state, tx, name, services);
    long size =
        ApiCodec.encode(copy).getBytes(StandardCharsets.UTF_8).length
            + copy.contents().stream().mapToLong(PayloadVersion::sizeBytes).sum();
    find(state, name).ifPresent(earlier -> discard(tx, earlier));
    if (size + tx.written(RemovedStack.class).mapToLong(RemovedStack::sizeBytes).sum()
        <= MAX_BYTES) {
      tx.mutate(new Mutation.Put(copy.withSizeBytes(size)));
      return;
    }
    // The empty copy keeps the Docker CLI's next requests from retaining only a part of the stack.
    tx.mutate(
        new Mutation.Put(
            RemovedStackBuilder.builder().meta(copy.meta()).revisions(copy.revisions()).build()));
    tx.warn(
        new AdmissionWarning(
            ChangeRisk.STACK_NOT_RETAINED,
            "stack %s cannot be restored, because one request can retain at most %s MiB"
                .formatted(name, MAX_BYTES >> 20),
            false));
  }

  private static RemovedStack copy(
      ClusterState state, TransactionBuilder tx, String name, List<Service> services) {
    Optional<Stack> stack = state.stackByName(name).filter(found -> !found.isRemoving());
    List<ServiceSpec> specs =
        services.stream().map(service -> state.spec(service.id()).orElseThrow()).toList();
    Set<Id> pruned =
        stack.stream()
            .flatMap(found -> found.pruned().stream())
            .map(Stack.PrunedResource::id)
            .collect(Collectors.toSet());
    Set<String> attached =
        specs.stream()
            .flatMap(spec -> spec.addressedNetworks().stream())
            .collect(Collectors.toSet());
    return new RemovedStack(
        tx.newMetadata(Kind.REMOVED_STACK, name, Map.of()),
        stack.map(Stack::manifest).orElse(""),
        services.stream().map(Service::revision).toList(),
        specs,
        RestoredLogins.of(state, name).logins(),
        owned(state, Kind.NETWORK, name)
            .filter(it -> !pruned.contains(it.id()) || attached.contains(it.meta().name()))
            .map(Network.class::cast)
            .map(it -> new Stack.NetworkEntry(it.meta().name(), it.meta().labels(), it.spec()))
            .toList(),
        contents(owned(state, Kind.SECRET, name), pruned, specs),
        contents(owned(state, Kind.CONFIG, name), pruned, specs),
        tx.request().requester(),
        0,
        stack.map(Stack::expiry).map(StackExpiry::ttl).orElse(null),
        stack
            .filter(_ -> state.featureLevel() >= FeatureLevel.RESTORED_STACK_IDS)
            .map(Stack::id)
            .orElse(null));
  }

  static Stream<Resource> owned(ClusterState state, Kind kind, String stack) {
    return state
        .resources(kind)
        .filter(resource -> stack.equals(resource.meta().labels().get(Stack.NAMESPACE_LABEL)))
        .sorted(Comparator.comparing(resource -> resource.meta().name()));
  }

  /**
   * Selects the newest version of each secret or config that a service uses. After a rollback of a
   * service, that is not the object's current version.
   */
  private static List<RemovedStack.Content> contents(
      Stream<Resource> payloads, Set<Id> pruned, List<ServiceSpec> specs) {
    Map<Id, Set<String>> used = new HashMap<>();
    for (ServiceSpec spec : specs) {
      spec.files()
          .forEach(
              file -> used.computeIfAbsent(file.object(), _ -> new HashSet<>()).add(file.digest()));
    }
    return payloads
        .map(Payload.class::cast)
        .filter(payload -> !pruned.contains(payload.id()) || used.containsKey(payload.id()))
        .map(payload -> {
          Set<String> digests = used.getOrDefault(payload.id(), Set.of());
          PayloadVersion version =
              payload.versions().reversed().stream()
                  .filter(candidate -> digests.contains(candidate.digest()))
                  .findFirst()
                  .orElse(payload.versions().getLast());
          return new RemovedStack.Content(payload.meta().name(), payload.meta().labels(), version);
        })
        .toList();
  }
}
