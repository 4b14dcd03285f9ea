package dev.skep.admission.stack;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.Removals;
import dev.skep.admission.network.AmbiguousNames;
import dev.skep.admission.network.IpCapacityCheck;
import dev.skep.admission.payload.BackupPasswords;
import dev.skep.admission.service.PlacementAdmission;
import dev.skep.admission.service.PortTransfers;
import dev.skep.admission.service.ServiceAdmission;
import dev.skep.admission.service.StackOrder;
import dev.skep.admission.service.StandbyCheck;
import dev.skep.api.Id;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/** Admission rules for rolling back, removing and restoring stacks. */
public final class StackAdmission {
  private StackAdmission() {}

  /**
   * Rolls a stack back to an earlier revision. The result is recorded as a new revision. A removed
   * stack is restored to its last state.
   *
   * @param targetRevision the number of the target revision, or empty for the latest earlier
   *     revision that converged
   */
  public static AdmittedRequest rollback(
      ClusterState state, Request request, String name, OptionalLong targetRevision) {
    TransactionBuilder tx = new TransactionBuilder(request, ServiceRevision.Cause.STACK_ROLLBACK);
    Optional<RemovedStack> removed = StackRetention.findRestorable(state, name);
    if (removed.isEmpty()) {
      if (!exists(state, name)) {
        throw Rejection.notFound(
            ("stack %s does not exist and cannot be restored; run 'skep stack ls' or 'skep stack ls"
                    + " --removed' to list the stacks")
                .formatted(name));
      }
      Stack stack = ObjectLookup.stack(state, name);
      Stack.Revision target = RollbackTarget.of(stack, targetRevision);
      RollbackTarget.warning(stack, target, targetRevision)
          .ifPresent(
              message -> tx.warn(new AdmissionWarning(ChangeRisk.ROLLBACK_TARGET, message, false)));
      new StackRollback(state, tx, stack, target).apply();
    } else if (targetRevision.isEmpty()) {
      new StackRestore(state, tx, removed.get()).apply();
    } else {
      throw Rejection.failedPrecondition(
          "stack " + name + " was removed, and only its last state can be restored",
          "Run 'skep stack rollback %s' without --to.".formatted(name));
    }
    BackupPasswords.warnIfLost(state, tx);
    PortTransfers.checkAndReorder(state, tx);
    PlacementAdmission.checkRollback(state, tx);
    StackOrder.check(state, tx);
    IpCapacityCheck.check(state, tx);
    AmbiguousNames.check(state, tx);
    StandbyCheck.check(state, tx);
    AdmittedRequest admitted =
        OpenedPortWarnings.addTo(
            state, tx.build(), "add the address to the earlier files, and run 'skep apply'");
    return removed
        .map(copy -> new RestoredLogins(copy.logins()))
        .orElseGet(() -> RestoredLogins.of(state, name))
        .applyTo(state, admitted)
        .withRestoresPriorState(true);
  }

  /**
   * Removes the stack's services and marks the stack for removal. Its networks, secrets and configs
   * are deleted after the last service. A stack that was deployed through the Docker API has no
   * stack object, so one is created to drive the same cleanup. A copy is retained, from which
   * {@link #rollback} can restore the stack. The volumes that an expiring stack created are
   * deleted.
   */
  public static AdmittedRequest remove(ClusterState state, Request request, String name) {
    if (!exists(state, name)) {
      throw ObjectLookup.stackNotFound(name);
    }
    TransactionBuilder tx = new TransactionBuilder(request, "stack rm");
    remove(state, tx, name);
    StackOrder.check(state, tx);
    return tx.build();
  }

  /** Removes a stack without retaining a copy, and discards the copy from an earlier removal. */
  public static AdmittedRequest purge(ClusterState state, Request request, String name) {
    TransactionBuilder tx = new TransactionBuilder(request, "stack rm");
    Optional<RemovedStack> copy = StackRetention.find(state, name);
    if (exists(state, name)) {
      markRemoving(state, tx, name, StackServices.of(state, name));
      StackOrder.check(state, tx);
    } else if (copy.isEmpty()) {
      throw ObjectLookup.stackNotFound(name);
    }
    copy.ifPresent(found -> {
      StackRetention.discard(tx, found);
      tx.event(found.asStack(), EventReason.STACK_PURGED, "can no longer be restored: purged");
    });
    return tx.build();
  }

  static boolean exists(ClusterState state, String name) {
    return state.stackByName(name).filter(stack -> !stack.isRemoving()).isPresent()
        || state.activeStackNames().contains(name);
  }

  /**
   * Removes a service that might be the first step of {@code docker stack rm}, which sends one
   * request per object. The service's stack is retained, unless an earlier step has already
   * retained it.
   */
  public static AdmittedRequest removeService(
      ClusterState state, Request request, String reference) {
    Service service = ObjectLookup.service(state, reference);
    TransactionBuilder tx = new TransactionBuilder(request, "service rm");
    StackOrder.checkPartialRemoval(state, service);
    ServiceAdmission.remove(tx, service);
    String name = service.meta().labels().get(Stack.NAMESPACE_LABEL);
    if (name != null && NameRules.validateObjectName(name).isEmpty()) {
      List<Service> services = StackServices.of(state, name);
      Set<Id> retained =
          StackRetention.find(state, name)
              .map(copy -> Set.copyOf(copy.revisions()))
              .orElse(Set.of());
      if (!services.stream().map(Service::revision).allMatch(retained::contains)) {
        StackRetention.retain(state, tx, name, services);
      }
    }
    return tx.build();
  }

  /**
   * Deletes the record of a stack whose objects have all been removed individually through the
   * Docker API. Does nothing if any of its objects still exist.
   */
  public static AdmittedRequest deleteRecord(ClusterState state, Request request, String name) {
    TransactionBuilder tx = new TransactionBuilder(request, "stack rm");
    boolean isEmpty =
        Stream.of(Kind.SERVICE, Kind.NETWORK, Kind.SECRET, Kind.CONFIG)
            .flatMap(state::resources)
            .noneMatch(
                resource -> name.equals(resource.meta().labels().get(Stack.NAMESPACE_LABEL)));
    state
        .stackByName(name)
        .filter(stack -> isEmpty && !stack.isRemoving())
        .ifPresent(_ -> remove(state, tx, name));
    return tx.build();
  }

  /**
   * Marks the remaining objects of the stack that the given object belongs to for removal. The
   * stack must have no services. The objects are deleted as soon as its last tasks have terminated.
   */
  public static AdmittedRequest removeLeftovers(
      ClusterState state, Request request, Kind kind, String reference) {
    Resource part = ObjectLookup.named(state, kind, Resource.class, reference);
    String name = part.meta().labels().get(Stack.NAMESPACE_LABEL);
    if (name == null || !StackServices.of(state, name).isEmpty()) {
      throw Rejection.failedPrecondition(
          part.kind().displayName() + " '" + part.meta().name() + "' is still in use by tasks");
    }
    TransactionBuilder tx = new TransactionBuilder(request, "stack rm");
    remove(state, tx, name);
    return tx.build();
  }

  /** Removes a stack as part of a larger transaction. */
  public static void remove(ClusterState state, TransactionBuilder tx, String name) {
    List<Service> services = StackServices.of(state, name);
    if (!services.isEmpty()) {
      StackRetention.retain(state, tx, name, services);
    }
    markRemoving(state, tx, name, services);
  }

  /** Reports the networks, secrets and configs that are deleted after a stack's last service. */
  public static void reportDeferredRemovals(
      ClusterState state, TransactionBuilder tx, String name) {
    Stream.of(Kind.NETWORK, Kind.SECRET, Kind.CONFIG)
        .flatMap(kind -> StackRetention.owned(state, kind, name))
        .forEach(resource -> tx.reportChange(resource, ObjectChange.Action.REMOVED));
  }

  private static void markRemoving(
      ClusterState state, TransactionBuilder tx, String name, List<Service> services) {
    Optional<Stack> existing = state.stackByName(name);
    ExpiryRules.end(state, tx, name);
    for (Service service : services) {
      tx.remove(service, service.markRemoving());
      tx.reportRemovals(Removals.ofService(state, state.spec(service.id()).orElseThrow()));
    }
    Stack stack =
        existing.orElseGet(
            () -> Stack.of(tx.newMetadata(Kind.STACK, name, Map.of()), "", List.of()));
    if (existing.isPresent()) {
      tx.remove(stack, stack.markRemoving());
    } else {
      tx.mutate(new Mutation.Put(stack.markRemoving()));
      tx.reportChange(stack, ObjectChange.Action.REMOVED);
    }
    tx.event(
        stack,
        EventReason.STACK_REMOVED,
        "removed, including "
            + services.size()
            + (services.size() == 1 ? " service" : " services"));
  }
}
