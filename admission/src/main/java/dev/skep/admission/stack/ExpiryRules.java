package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.OwnedVolumes;
import dev.skep.api.volume.OwnedVolumes.Copy;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Admission rules for stacks that expire. */
public final class ExpiryRules {
  /** The source and actor of the events about the deletion of volumes. */
  public static final String CLEANUP = "volume cleanup";

  private ExpiryRules() {}

  /**
   * Checks an apply against the lifetime of its stack, and warns if the stack keeps a lifetime that
   * the request does not mention.
   *
   * @param ttl the requested time to live, or empty if the request has none
   * @param inSet whether the stack is applied as part of an apply set or a Git source
   */
  public static void checkApply(
      ClusterState state,
      TransactionBuilder tx,
      String stack,
      Optional<Duration> ttl,
      boolean inSet) {
    Optional<StackExpiry> current = current(state, stack);
    if (ttl.isPresent() && current.isEmpty() && StackAdmission.exists(state, stack)) {
      throw Rejection.failedPrecondition(
          "stack %s is permanent, and --ttl would make it expire".formatted(stack),
          "Choose another name with --stack, or omit --ttl.");
    }
    if (current.isPresent() && inSet) {
      throw Rejection.failedPrecondition(
          "stack %s expires, so an apply set or a Git source cannot manage it".formatted(stack),
          "Give the stack in the files another name, or wait until it has expired.");
    }
    if (current.isPresent() && ttl.isEmpty()) {
      String kept = keptVolumes(state, stack, current.get());
      warn(
          tx,
          ("stack %s is not permanent: it expires %s after this apply, together with the volumes"
                  + " that it created%s; to make it permanent, run 'skep stack rm %s', which deletes"
                  + " the same volumes, and apply it again without --ttl")
              .formatted(
                  stack,
                  current.get().ttlText(),
                  kept.isEmpty() ? "" : " (but not " + kept + ")",
                  stack));
    }
  }

  /** Lists the volumes that a stack mounts but does not own, as after a restore of the cluster. */
  private static String keptVolumes(ClusterState state, String stack, StackExpiry expiry) {
    List<ServiceSpec> specs =
        StackServices.of(state, stack).stream()
            .flatMap(service -> state.spec(service.id()).stream())
            .toList();
    Set<String> owned =
        OwnedVolumes.all(state).stream()
            .filter(copy -> copy.owner().equals(expiry.owner()))
            .map(Copy::name)
            .collect(Collectors.toSet());
    return existingVolumes(
        state,
        name ->
            !owned.contains(name)
                && specs.stream().anyMatch(spec -> OwnedVolumes.mounts(spec, name)));
  }

  private static String existingVolumes(ClusterState state, Predicate<String> filter) {
    return state
        .nodes()
        .flatMap(node -> Stream.ofNullable(node.description().volumes()))
        .flatMap(inventory -> inventory.local().stream())
        .distinct()
        .filter(filter)
        .sorted()
        .collect(Collectors.joining(", "));
  }

  /** Returns the lifetime of a stack, or empty if it is permanent, is being removed, or is new. */
  static Optional<StackExpiry> current(ClusterState state, String stack) {
    return state.stackByName(stack).filter(found -> !found.isRemoving()).map(Stack::expiry);
  }

  /**
   * Checks the volumes of a stack that is applied, rolled back or restored, and returns its renewed
   * lifetime, or empty if it is permanent.
   *
   * @param ttl the new time to live, or empty to keep the current one
   */
  static Optional<StackExpiry> renew(
      ClusterState state, TransactionBuilder tx, DesiredStack desired, Optional<Duration> ttl) {
    requireNoPendingDeletion(state, desired);
    Optional<StackExpiry> current = current(state, desired.name());
    Optional<StackExpiry> next =
        ttl.or(() -> current.map(StackExpiry::ttl))
            .map(duration ->
                StackExpiry.starting(
                    current
                        .map(StackExpiry::owner)
                        .orElseGet(() -> tx.newId(Kind.VOLUME_CLEANUP, desired.name())),
                    duration));
    if (next.isPresent()) {
      desired.services().forEach(spec -> requirePrivateVolumes(desired.name(), spec));
      if (current.isEmpty()) {
        warnAboutExistingVolumes(state, tx, desired);
      }
    }
    return next;
  }

  private static void requirePrivateVolumes(String stack, ServiceSpec spec) {
    for (Mount mount : spec.task().container().mounts()) {
      Optional<String> sharing = OwnedVolumes.findSharing(spec, mount);
      if (sharing.isPresent()) {
        RejectedException.attributeTo(
            Kind.SERVICE,
            spec.name(),
            () -> {
              throw Rejection.failedPrecondition(
                  ("volume %s of service %s %s, but stack %s expires, and can have only volumes"
                          + " that are deleted with it")
                      .formatted(mount.source(), spec.name(), sharing.get(), stack),
                  "Declare the volume without 'external', 'name', 'driver' and 'driver_opts', for"
                      + " example with '!override {}' in an additional file.");
            });
      }
    }
  }

  /** A new stack must neither get the data of the ended one, nor lose its volume to the cleanup. */
  private static void requireNoPendingDeletion(ClusterState state, DesiredStack desired) {
    Optional<Copy> pending =
        OwnedVolumes.awaitingDeletion(state).stream()
            .filter(copy -> mounts(desired, copy.name()))
            .findFirst();
    if (pending.isPresent()) {
      Node node = pending.get().node();
      throw Rejection.failedPrecondition(
          "volume %s on node %s belongs to an expiring stack that has ended, and is not deleted yet"
              .formatted(pending.get().name(), node.meta().name()),
          node.isDown()
              ? "The node is down. Bring it back, or use another stack name."
              : "Try again when 'skep volume ls' no longer lists the volume. If it remains, run 'skep watch --since 1h --warnings'.");
    }
  }

  private static void warnAboutExistingVolumes(
      ClusterState state, TransactionBuilder tx, DesiredStack desired) {
    String existing = existingVolumes(state, name -> mounts(desired, name));
    if (!existing.isEmpty()) {
      warn(
          tx,
          "stack %s uses the data of existing volumes, which are kept when it expires: %s"
              .formatted(desired.name(), existing));
    }
  }

  private static boolean mounts(DesiredStack desired, String volume) {
    return desired.services().stream().anyMatch(spec -> OwnedVolumes.mounts(spec, volume));
  }

  /** Starts the deletion of the volumes of a stack that is being removed, if the stack expires. */
  static void end(ClusterState state, TransactionBuilder tx, String stack) {
    current(state, stack)
        .ifPresent(expiry -> {
          tx.mutate(new Mutation.Put(VolumeCleanup.of(stack, expiry)));
          List<Copy> owned =
              OwnedVolumes.all(state).stream()
                  .filter(copy -> copy.owner().equals(expiry.owner()))
                  .toList();
          if (!owned.isEmpty()) {
            warn(
                tx,
                "stack %s has a time to live, so these volumes are deleted unless another service uses them: %s"
                    .formatted(stack, OwnedVolumes.names(owned)));
          }
        });
  }

  /**
   * Restarts the lifetimes of all stacks after a restore of the cluster state, and gives up their
   * volumes. The lost history may have renewed a stack, or given its volumes to another service.
   */
  public static AdmittedRequest afterRestore(ClusterState state, TransactionBuilder tx) {
    state
        .resources(Kind.VOLUME_CLEANUP)
        .sorted(Comparator.comparing(Resource::id))
        .forEach(cleanup -> tx.mutate(new Mutation.Delete(cleanup.kind(), cleanup.id())));
    for (Resource stack :
        state.resources(Kind.STACK).sorted(Comparator.comparing(Resource::id)).toList()) {
      String name = stack.meta().name();
      current(state, name)
          .map(expiry -> StackExpiry.starting(tx.newId(Kind.VOLUME_CLEANUP, name), expiry.ttl()))
          .ifPresent(expiry -> {
            tx.update(stack, ((Stack) stack).withExpiry(expiry));
            tx.event(
                stack,
                EventReason.EXPIRY_POSTPONED,
                "expires in %s, because the cluster was recovered; its existing volumes will be kept"
                    .formatted(expiry.ttlText()));
          });
    }
    return tx.build();
  }

  /**
   * Records that a node's copy of a volume was deleted. Its node's next report ends the binding.
   */
  public static AdmittedRequest recordDeletion(Request request, VolumeCleanup cleanup, Copy copy) {
    return new TransactionBuilder(request, CLEANUP)
        .event(
            cleanup.asStack(),
            EventReason.VOLUME_CLEANED_UP,
            "deleted volume %s on node %s".formatted(copy.name(), copy.node().meta().name()))
        .build();
  }

  /** Records that a node's copy of a volume could not be deleted. */
  public static AdmittedRequest recordFailure(
      Request request, VolumeCleanup cleanup, Copy copy, String error) {
    return new TransactionBuilder(request, CLEANUP)
        .event(
            cleanup.asStack(),
            EventReason.VOLUME_CLEANUP_FAILED,
            "cannot delete volume %s, and will retry: %s".formatted(copy.name(), error))
        .build();
  }

  private static void warn(TransactionBuilder tx, String message) {
    tx.warn(new AdmissionWarning(ChangeRisk.STACK_EXPIRES, message, false));
  }
}
