package dev.skep.admission.access;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps a stack from declaring a local volume that belongs to another stack. It can mount such a
 * volume as {@code external}. Only new declarations are checked, so stacks that already share a
 * volume can still be updated.
 */
final class VolumeOwnership {
  private VolumeOwnership() {}

  /**
   * A stack's mount of a local volume.
   *
   * @param declared whether the stack defines the volume, instead of referring to an external one
   */
  private record Claim(String volume, String stack, boolean declared) {}

  /**
   * Checks the services that a transaction creates or changes.
   *
   * @throws dev.skep.admission.decision.RejectedException if one declares another stack's volume
   */
  static void check(ClusterState state, List<Mutation> mutations) {
    List<Claim> written =
        mutations.stream()
            .flatMap(mutation ->
                mutation instanceof Mutation.Put(ServiceRevision revision)
                    ? claimsOf(revision.service(), revision.spec())
                    : Stream.empty())
            .toList();
    List<Claim> added =
        written.stream()
            .filter(Claim::declared)
            .distinct()
            .filter(claim -> !isEstablished(state, claim))
            .toList();
    if (added.isEmpty()) {
      return;
    }
    Map<String, List<Claim>> current =
        Stream.concat(
                state.activeServices().flatMap(it -> claimsOf(it.id(), specOf(state, it))),
                written.stream())
            .collect(Collectors.groupingBy(Claim::volume));
    Map<String, List<Claim>> earlier =
        earlierClaims(state).collect(Collectors.groupingBy(Claim::volume));
    for (Claim claim : added) {
      findOwner(
              state,
              claim,
              current.getOrDefault(claim.volume(), List.of()),
              earlier.getOrDefault(claim.volume(), List.of()))
          .ifPresent(owner -> {
            throw Rejection.failedPrecondition(
                ("stack %s cannot declare volume %s, which belongs to stack %s; for separate data,"
                        + " give the volume another 'name', and to use the same files, declare it"
                        + " with 'external: true'")
                    .formatted(claim.stack(), claim.volume(), owner));
          });
    }
  }

  /** Returns whether one of the stack's services already declares the volume. */
  private static boolean isEstablished(ClusterState state, Claim claim) {
    return state
        .servicesMounting(claim.volume())
        .filter(service -> Stack.nameIn(service.meta().labels()).equals(claim.stack()))
        .flatMap(
            service -> VolumeUse.mountsOf(service.id(), specOf(state, service), claim.volume()))
        .anyMatch(VolumeOwnership::isDeclared);
  }

  private static boolean isDeclared(Mount mount) {
    return mount.volumeLabels().containsKey(Stack.NAMESPACE_LABEL);
  }

  private static ServiceSpec specOf(ClusterState state, Service service) {
    return state.spec(service.id()).orElseThrow();
  }

  /** Returns another stack that owns a volume, given the current and earlier mounts of it. */
  private static Optional<String> findOwner(
      ClusterState state, Claim claim, List<Claim> current, List<Claim> earlier) {
    String volume = claim.volume();
    boolean exists = state.nodes().anyMatch(node -> node.description().hasLocalVolume(volume));
    Stream<String> creators =
        state.nodesById().stream()
            .flatMap(node -> Stream.ofNullable(node.description().volumes()))
            .flatMap(inventory -> Stream.ofNullable(inventory.stacks().get(volume)));
    List<String> ownersOfData =
        exists
            ? Stream.concat(creators, earlier.stream().map(Claim::stack).sorted()).toList()
            : List.of();
    if (ownersOfData.contains(claim.stack())) {
      return Optional.empty();
    }
    // A stack that has imported its data uses an external volume that no stack has created.
    boolean mayBeImported = exists && !volume.startsWith(claim.stack() + "_");
    return Stream.concat(
            ownersOfData.stream(),
            current.stream().filter(it -> it.declared() || mayBeImported).map(Claim::stack))
        .filter(stack -> !stack.equals(claim.stack()))
        .findFirst();
  }

  /** Returns the declarations of earlier revisions, and of the stacks that can be restored. */
  private static Stream<Claim> earlierClaims(ClusterState state) {
    return Stream.concat(
            state
                .resources(Kind.SERVICE_REVISION)
                .map(ServiceRevision.class::cast)
                .flatMap(revision -> claimsOf(revision.service(), revision.spec())),
            state
                .resources(Kind.REMOVED_STACK)
                .map(RemovedStack.class::cast)
                .flatMap(it -> it.services().stream().flatMap(spec -> claimsOf(it.id(), spec))))
        .filter(Claim::declared);
  }

  /** Checks only the first slot, because two templates that collide also do so there. */
  private static Stream<Claim> claimsOf(Id service, ServiceSpec spec) {
    String stack = Stack.nameIn(spec.labels());
    List<Mount> mounts = stack.isEmpty() ? List.of() : spec.task().container().mounts();
    return mounts.stream()
        .flatMap(mount ->
            VolumeUse.nameOf(mount, service, spec, 1).stream()
                .map(name -> new Claim(name, stack, isDeclared(mount))));
  }
}
