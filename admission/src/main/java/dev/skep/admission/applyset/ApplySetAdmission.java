package dev.skep.admission.applyset;

import static dev.skep.admission.decision.RejectedException.attributeTo;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.images.HeldImages;
import dev.skep.admission.network.AmbiguousNames;
import dev.skep.admission.network.IpCapacityCheck;
import dev.skep.admission.node.DashboardRules;
import dev.skep.admission.payload.BackupPasswords;
import dev.skep.admission.payload.StagedPayloads;
import dev.skep.admission.service.PayloadRollout;
import dev.skep.admission.service.PlacementAdmission;
import dev.skep.admission.service.PortTransfers;
import dev.skep.admission.service.StackOrder;
import dev.skep.admission.service.StandbyCheck;
import dev.skep.admission.stack.ExpiryRules;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.admission.stack.StackTransition;
import dev.skep.api.Id;
import dev.skep.api.access.ClusterCredential;
import dev.skep.api.intent.DesiredBackup;
import dev.skep.api.intent.DesiredCluster;
import dev.skep.api.intent.DesiredFloatingAddress;
import dev.skep.api.intent.DesiredGitSource;
import dev.skep.api.intent.DesiredIdentityProvider;
import dev.skep.api.intent.DesiredIngress;
import dev.skep.api.intent.DesiredNetwork;
import dev.skep.api.intent.DesiredNode;
import dev.skep.api.intent.DesiredNotification;
import dev.skep.api.intent.DesiredObject;
import dev.skep.api.intent.DesiredObjects;
import dev.skep.api.intent.DesiredPolicy;
import dev.skep.api.intent.DesiredStack;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.intent.StandalonePayload;
import dev.skep.api.model.ApplySet;
import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.GitSource;
import dev.skep.api.model.Node;
import dev.skep.api.model.Resource;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.Stack;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import dev.skep.api.state.ResourceReferences;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import dev.skep.api.volume.AbandonedVolumes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Admission rules for applying and deleting a set of manifests. Dependencies are applied first, so
 * that a stack can use the networks, secrets and configs in the same set. Deletions come last.
 */
public final class ApplySetAdmission {
  private final ClusterState state;
  private final TransactionBuilder tx;
  private final ApplySetMembers members;
  private final NodeSettings nodes;
  private final ClusterSettings cluster;
  private final ApplySetObjects objects;

  private ApplySetAdmission(
      ClusterState state, TransactionBuilder tx, String set, Set<ObjectName> transferred) {
    Rejection.check(NameRules.validateObjectName(set).map("set "::concat));
    this.state = state;
    this.tx = tx;
    members = new ApplySetMembers(state, tx, set, transferred);
    nodes = new NodeSettings(state, tx, members);
    cluster = new ClusterSettings(tx, members);
    objects = new ApplySetObjects(state, tx, members);
  }

  /**
   * Applies manifests. Objects other than stacks require a named apply set, and membership is
   * recorded only for named sets.
   */
  public static AdmittedRequest apply(
      ClusterState state,
      Request request,
      DesiredObjects desired,
      StagedPayloads staged,
      ApplyOptions options) {
    TransactionBuilder tx = new TransactionBuilder(request, ServiceRevision.Cause.APPLY);
    Optional<ApplySetAdmission> set =
        options.set().map(name -> new ApplySetAdmission(state, tx, name, options.transferred()));
    set.ifPresent(admission -> admission.applyObjects(desired, staged));
    for (DesiredStack stack : desired.stacks()) {
      ExpiryRules.checkApply(state, tx, stack.name(), options.ttl(), set.isPresent());
      new StackTransition(
              state,
              tx,
              HeldImages.keep(state, tx, stack),
              options.prunesStacks(),
              options.retry(),
              options.files())
          .apply(staged, options.ttl());
      set.ifPresent(admission -> admission.claimStack(stack.name()));
    }
    set.ifPresent(admission -> admission.finishMembers(desired, options));
    PayloadRollout.afterApply(state, tx);
    AbandonedVolumes.ofRenames(state, tx.servicesAfter(state))
        .forEach(loss -> tx.warn(AdmissionWarning.of(loss)));
    SourceRules.check(state, tx);
    FloatingAddressRules.check(state, tx);
    BackupRules.checkCount(state, tx);
    BackupPasswords.warnIfLost(state, tx);
    BackupRules.warnAboutOmissions(state, tx);
    DashboardRules.check(state, tx);
    PortTransfers.checkAndReorder(state, tx);
    PlacementAdmission.check(state, tx);
    StackOrder.check(state, tx);
    IpCapacityCheck.check(state, tx);
    AmbiguousNames.check(state, tx);
    StandbyCheck.check(state, tx);
    set.ifPresent(admission -> admission.write(EventReason.SET_APPLIED));
    return tx.build();
  }

  /**
   * Removes objects that an apply set created. If terminating services still use an object, its
   * deletion is deferred until they have been deleted. For nodes and the cluster, only the labels
   * that the set owns are removed.
   *
   * @param toRemove the objects to remove; objects that do not exist are ignored
   */
  public static AdmittedRequest remove(
      ClusterState state, Request request, String set, List<ObjectName> toRemove) {
    TransactionBuilder tx = new TransactionBuilder(request, "delete");
    ApplySetAdmission admission = new ApplySetAdmission(state, tx, set, Set.of());
    admission.remove(toRemove);
    StackOrder.check(state, tx);
    PlacementAdmission.check(state, tx);
    if (toRemove.stream().anyMatch(object -> object.kind() == Kind.INGRESS)) {
      // The proxy returns to the default ports, which a service may publish by now.
      PortTransfers.checkAndReorder(state, tx);
    }
    admission.write(EventReason.SET_REMOVED);
    return tx.build();
  }

  private void applyObjects(DesiredObjects desired, StagedPayloads staged) {
    for (DesiredObject object : desired.objects()) {
      attributeTo(object.kind().storedKind(), object.name(), () -> applyObject(object, staged));
    }
  }

  private void applyObject(DesiredObject desired, StagedPayloads staged) {
    switch (desired) {
      case DesiredCluster settings -> cluster.apply(state, settings);
      case DesiredNode node -> nodes.apply(node);
      case DesiredNetwork network -> objects.apply(network);
      case StandalonePayload payload -> objects.apply(payload, staged);
      case DesiredPolicy policy -> objects.apply(policy);
      case DesiredNotification notification -> objects.apply(notification);
      case DesiredIdentityProvider provider -> objects.apply(provider);
      case DesiredGitSource source -> objects.apply(source);
      case DesiredBackup backup -> members.claim(BackupRules.apply(state, tx, backup));
      case DesiredIngress ingress -> objects.apply(ingress);
      case DesiredFloatingAddress address ->
          members.claim(FloatingAddressRules.apply(state, tx, address));
      case DesiredStack _ -> {
        // The caller applies the stacks, because they do not require an apply set.
      }
    }
  }

  private void claimStack(String name) {
    tx.find(state, Kind.STACK, name).ifPresent(members::claim);
  }

  /**
   * Finds the object that a manifest refers to. Returns empty if it does not exist, and rejects an
   * ambiguous reference.
   */
  private Optional<Resource> find(ObjectName object) {
    return switch (object.kind()) {
      case NODE -> ObjectLookup.findNodeForManifest(state, object.name()).map(Resource.class::cast);
      case CLUSTER -> state.cluster().map(Resource.class::cast);
      default -> ObjectLookup.findByName(state, object.kind(), object.name());
    };
  }

  /**
   * Prunes the members that the manifests no longer define, and records the origins of the rest.
   */
  private void finishMembers(DesiredObjects desired, ApplyOptions options) {
    Map<Id, ObjectName> defined = new HashMap<>();
    Map<ObjectName, Id> written = new HashMap<>();
    tx.written().forEach(resource -> written.put(ObjectName.of(resource), resource.id()));
    for (ObjectName name : desired.names()) {
      find(name)
          .map(Resource::id)
          .or(() -> Optional.ofNullable(written.get(name)))
          .ifPresent(id -> defined.put(id, name));
    }
    boolean isChosenSet =
        !members.name().equals(ApplySet.DEFAULT_NAME)
            || GitSource.isSourceActor(tx.request().requester());
    PruneScope scope =
        new PruneScope(state, members.previous(), defined, options.provenance(), isChosenSet);
    if (options.prune()) {
      prune(scope);
    }
    if (state.featureLevel() >= FeatureLevel.SOURCE_LOCATIONS) {
      members.recordOrigins(scope);
    }
  }

  private void prune(PruneScope scope) {
    Map<Boolean, List<ApplySet.Member>> byScope =
        members.unmentioned().stream().collect(Collectors.partitioningBy(scope::covers));
    List<ApplySet.Member> foreign = byScope.getOrDefault(false, List.of());
    members.warnAboutUnpruned(foreign.stream().filter(scope::isInDoubt).toList());
    List<Resource> obsolete =
        byScope.getOrDefault(true, List.of()).stream()
            .flatMap(member -> state.resource(member.kind(), member.object()).stream())
            .toList();
    obsolete.stream().filter(this::outlivesPruning).forEach(members::drop);
    List<Resource> pruned = obsolete.stream().filter(it -> !outlivesPruning(it)).toList();
    members.warnIfNothingRemains(pruned, foreign);
    removeAll(pruned);
    FloatingAddressRules.warnAboutPruning(state, tx);
  }

  /** A source that pruned itself would stop the cluster from following its repository. */
  private boolean outlivesPruning(Resource resource) {
    return members.isTransferred(resource)
        || (resource instanceof GitSource source && source.spec().set().equals(members.name()));
  }

  private void remove(List<ObjectName> toRemove) {
    List<Resource> found = toRemove.stream().flatMap(object -> find(object).stream()).toList();
    found.stream()
        .filter(resource -> !(resource instanceof Node || resource instanceof Cluster))
        .forEach(resource -> {
          ApplySetObjects.checkNotOwnedByStack(resource);
          members.checkNotOwnedByOtherSet(resource);
        });
    removeAll(found);
  }

  /**
   * Removes members of the set. Stacks and the users of credentials are removed first, because they
   * use the other objects.
   */
  private void removeAll(List<Resource> toRemove) {
    List<Resource> ordered = new ArrayList<>(toRemove);
    ordered.sort(
        Comparator.comparing((Resource resource) -> resource.kind() != Kind.STACK)
            .thenComparing(resource -> !ClusterCredential.USER_KINDS.contains(resource.kind()))
            .thenComparing(Resource::kind)
            .thenComparing(resource -> resource.meta().name()));
    for (Resource resource : ordered) {
      switch (resource) {
        case Node node -> nodes.release(node);
        case Cluster settings -> cluster.release(settings);
        case Resource foreign when members.isOwnedByOtherSet(foreign) -> members.drop(foreign);
        case Stack stack -> {
          members.drop(stack);
          if (!stack.isRemoving()) {
            StackAdmission.remove(state, tx, stack.meta().name());
            StackAdmission.reportDeferredRemovals(state, tx, stack.meta().name());
          }
        }
        case GitSource source -> {
          members.drop(source);
          SourceRules.delete(state, tx, source, !source.spec().set().equals(members.name()));
        }
        case ScheduledBackup backup -> {
          members.drop(backup);
          BackupRules.delete(state, tx, backup);
        }
        default -> deleteWhenUnused(resource);
      }
    }
  }

  /**
   * Deletes an object immediately if it is unused, or otherwise marks it for deletion when it
   * becomes unused.
   */
  private void deleteWhenUnused(Resource resource) {
    ResourceReferences references = ResourceConsumers.after(state, tx);
    references
        .checkCredentials(resource)
        .or(() -> ClusterCredential.checkDeletion(tx.credentialUsersAfter(state), resource))
        .ifPresent(use -> {
          throw Rejection.failedPrecondition(use);
        });
    List<ResourceReferences.Reference> uses = references.blockingGc(resource);
    uses.stream()
        .filter(use ->
            use.active() && use.retentionReason() == ResourceReferences.RetentionReason.CURRENT)
        .findFirst()
        .ifPresent(activeUse -> {
          throw Rejection.failedPrecondition(
              "%s '%s' is in use by the following service: %s"
                  .formatted(
                      resource.kind().displayName(), resource.meta().name(), activeUse.name()));
        });
    if (uses.isEmpty()) {
      tx.delete(resource);
      members.drop(resource);
    } else {
      tx.requireUnchanged(resource);
      members.markForDeletion(resource);
      tx.reportChange(resource, ObjectChange.Action.REMOVED);
    }
  }

  private void write(EventReason reason) {
    members.checkSize();
    members.warnAboutAdoptions();
    // Recording where unchanged objects come from is not worth an event.
    boolean hasEffect = !tx.changesNothing() || members.hasChanged();
    Optional<ApplySet> set = members.write();
    if (set.isPresent() && hasEffect) {
      long changed = tx.changes().stream().filter(ObjectChange::isChange).count();
      tx.event(
          set.get(), reason, changed + (changed == 1 ? " object changed" : " objects changed"));
    }
  }
}
