package dev.skep.admission.service;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.admission.diff.FieldChange;
import dev.skep.admission.diff.FieldDiff;
import dev.skep.admission.diff.Removals;
import dev.skep.admission.images.HeldImages;
import dev.skep.admission.network.AmbiguousNames;
import dev.skep.admission.network.IpCapacityCheck;
import dev.skep.admission.network.StackNetworks;
import dev.skep.admission.payload.StackPayloads;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.LoopbackPorts;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.ServiceSpec.Mode;
import dev.skep.api.model.Stack;
import dev.skep.api.model.TaskSpec.NetworkAttachment;
import dev.skep.api.model.UpdateStatus;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.PreviousSpec;
import dev.skep.api.state.SafeReleases;
import dev.skep.api.state.VolumeSharing;
import dev.skep.api.validation.rules.ServiceRules;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.Kind;
import dev.skep.api.volume.AbandonedVolumes;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Admission rules for services that are managed individually instead of through a stack file. The
 * rules and messages follow Docker Swarm.
 */
public final class ServiceAdmission {
  private ServiceAdmission() {}

  /** Creates a service. A name is generated if the spec has none. */
  public static AdmittedRequest create(ClusterState state, Request request, ServiceSpec desired) {
    ServiceSpec named =
        desired.name().isEmpty()
            ? desired.withName(
                NameGenerator.generate(
                    request.transaction(), name -> state.serviceByName(name).isPresent()))
            : desired;
    TransactionBuilder tx = new TransactionBuilder(request, "service create");
    ServiceSpec spec = resolve(state, tx, named);
    if (state.serviceByName(spec.name()).isPresent()) {
      throw alreadyExists(spec.name());
    }
    // Do not report the fields, because the user has just specified them.
    ServiceWriter.create(state, tx, spec, List.of());
    warnIfStackExpires(state, tx, spec);
    PortTransfers.checkAndReorder(state, tx);
    PlacementAdmission.check(state, tx);
    IpCapacityCheck.check(state, tx);
    AmbiguousNames.check(state, tx);
    StandbyCheck.check(state, tx);
    Resource created = tx.written(Kind.SERVICE, spec.name()).orElseThrow();
    String image = ImageName.of(spec.task().container().image()).displayName();
    return tx.event(created, EventReason.SERVICE_CREATED, "created with image " + image).build();
  }

  /** Returns the rejection for a duplicate service name. */
  public static RejectedException alreadyExists(String name) {
    return Rejection.alreadyExists(
        "name conflicts with an existing object: service " + name + " already exists");
  }

  /**
   * Updates a service. Tasks that already match the new spec are not replaced, and a paused update
   * is resumed. The name and the mode of the service cannot be changed.
   */
  public static AdmittedRequest update(
      ClusterState state, Request request, String reference, ServiceEdit edit) {
    Service service = ObjectLookup.service(state, reference);
    ServiceSpec current = state.spec(service.id()).orElseThrow();
    ServiceSpec desired = edit.applyTo(current);
    if (!desired.name().equals(current.name())) {
      throw Rejection.unsupported("renaming services is not supported");
    }
    checkMode(current, desired);
    AutoscaleAdmission.checkBounds(desired);
    TransactionBuilder tx = new TransactionBuilder(request, "service update");
    ServiceSpec spec = resolve(state, tx, desired);
    warnIfStackExpires(state, tx, spec);
    if (spec.equals(current)) {
      return resumeIfPaused(state, tx, service, spec);
    }
    if (spec.isTriggeredJob() && spec.task().forceUpdate() != current.task().forceUpdate()) {
      String message =
          "a forced update does not start a run; use 'skep job run %s'".formatted(spec.name());
      tx.warn(new AdmissionWarning(ChangeRisk.NO_EFFECT, message, false));
    }
    List<FieldChange> fields = FieldDiff.changed(state, service, spec, null);
    HeldImages.warnIfOverridden(state, tx, service, spec);
    ServiceWriter.revise(state, tx, service, spec, fields);
    if (!spec.hasSameTaskConfigExceptConstraints(current)) {
      ForcedUpdates.restartDependents(state, tx, service);
    }
    PortTransfers.checkAndReorder(state, tx);
    PlacementAdmission.check(state, tx);
    IpCapacityCheck.check(state, tx);
    AmbiguousNames.check(state, tx);
    StandbyCheck.check(state, tx);
    return tx.event(service, EventReason.SERVICE_UPDATED, FieldChange.describeAll(fields)).build();
  }

  /** The Docker CLI deploys a stack one service at a time, and cannot show that it expires. */
  private static void warnIfStackExpires(
      ClusterState state, TransactionBuilder tx, ServiceSpec spec) {
    String stack = Stack.nameIn(spec.labels());
    state
        .stackByName(stack)
        .filter(found -> !found.isRemoving())
        .map(Stack::expiry)
        .map(expiry ->
            "stack %s expires at %s, together with this service and its volumes; only 'skep apply' renews it"
                .formatted(stack, expiry.expiresAt().truncatedTo(ChronoUnit.SECONDS)))
        .ifPresent(
            message -> tx.warn(new AdmissionWarning(ChangeRisk.STACK_EXPIRES, message, false)));
  }

  /** Rejects a change of the service mode. */
  public static void checkMode(ServiceSpec current, ServiceSpec desired) {
    if (desired.mode().getClass() != current.mode().getClass()
        || desired.isTriggeredJob() != current.isTriggeredJob()) {
      throw Rejection.unsupported("service mode change is not allowed");
    }
  }

  private static ServiceSpec withVolumeSharing(
      ClusterState state, TransactionBuilder tx, ServiceSpec desired) {
    return ReplicaVolumes.resolve(state, tx, desired, ReplicaVolumes.Origin.COMMAND);
  }

  private static ServiceSpec resolve(
      ClusterState state, TransactionBuilder tx, ServiceSpec desired) {
    return new ServiceReferences(
            new StackNetworks(state, tx),
            new StackPayloads(state, Kind.SECRET, tx),
            new StackPayloads(state, Kind.CONFIG, tx))
        .resolve(SafeReleases.resolve(withVolumeSharing(state, tx, desired), state.featureLevel()));
  }

  /**
   * Resumes a paused rolling update, if there is one. Any update request does this, even one that
   * changes nothing.
   */
  private static AdmittedRequest resumeIfPaused(
      ClusterState state, TransactionBuilder tx, Service service, ServiceSpec spec) {
    @Nullable UpdateStatus update = service.update();
    if (update == null || !update.isPaused()) {
      tx.reportUnchanged(service);
      return tx.build();
    }
    // A rollout always starts with a new revision, even if the spec is identical.
    ServiceRevision revision = tx.createRevision(state, service, spec);
    tx.update(
        service,
        service.startRollout(revision).withPreviousRevision(service.previousRevision()),
        true,
        List.of());
    return tx.event(service, EventReason.UPDATE_RESUMED, "update resumed").build();
  }

  /**
   * Updates a service like {@link #update}, but increments its version even if nothing changes, as
   * Swarm clients expect.
   */
  public static AdmittedRequest updateOrTouch(
      ClusterState state, Request request, String reference, ServiceEdit edit) {
    AdmittedRequest updated = update(state, request, reference, edit);
    if (!updated.changesNothing()) {
      return updated;
    }
    Service service = ObjectLookup.service(state, reference);
    TransactionBuilder tx = new TransactionBuilder(request, "service update");
    tx.keepUnchanged(service);
    tx.mutate(new Mutation.Put(service));
    return tx.build();
  }

  /**
   * Changes the replica count. For a job, this changes the total number of completions, as in
   * Swarm.
   */
  public static AdmittedRequest scale(
      ClusterState state, Request request, String reference, long replicas) {
    Service service = ObjectLookup.service(state, reference);
    ServiceSpec spec = state.spec(service.id()).orElseThrow();
    TransactionBuilder tx = new TransactionBuilder(request, "scale");
    ServiceSpec scaled =
        withVolumeSharing(
            state, tx, VolumeSharing.request(spec.withMode(scaled(spec.mode(), replicas))));
    Rejection.check("service " + scaled.name(), ServiceRules.checkCount(scaled));
    AutoscaleAdmission.checkBounds(scaled);
    if (scaled.equals(spec)) {
      tx.reportUnchanged(service);
      return tx.build();
    }
    ServiceWriter.revise(
        state, tx, service, scaled, FieldDiff.changed(state, service, scaled, null));
    PlacementAdmission.check(state, tx);
    IpCapacityCheck.check(state, tx);
    StandbyCheck.check(state, tx);
    String unit = spec.isJob() ? " completions" : " replicas";
    return tx.event(service, EventReason.SERVICE_SCALED, "scaled to " + replicas + unit).build();
  }

  private static Mode scaled(Mode mode, long number) {
    return switch (mode) {
      case Mode.Replicated _ -> new Mode.Replicated(number);
      case Mode.ReplicatedJob job -> Mode.ReplicatedJob.fromRequest(job.maxConcurrent(), number);
      case Mode.Global _, Mode.GlobalJob _ ->
          throw Rejection.invalid("scale can only be used with replicated or replicated-job mode");
    };
  }

  /** Removes a service. Its tasks are stopped in the background. */
  public static AdmittedRequest remove(ClusterState state, Request request, String reference) {
    Service service = ObjectLookup.service(state, reference);
    TransactionBuilder tx = new TransactionBuilder(request, "service rm");
    PlacementAdmission.checkRemoval(state, service);
    StackOrder.checkRemoval(state, service);
    remove(tx, service);
    AmbiguousNames.check(state, tx);
    return tx.build();
  }

  /** Removes a service as part of a larger transaction. */
  public static void remove(TransactionBuilder tx, Service service) {
    RouteAdmission.checkRemoval(service);
    tx.remove(service, service.markRemoving());
    tx.event(service, EventReason.SERVICE_REMOVED, "removed");
  }

  /**
   * Reverts a service to its previous spec. As in Swarm, the current spec becomes the previous one,
   * so a second rollback undoes the first, unless that spec {@linkplain ServiceWriter#isHeldBack is
   * held back}.
   */
  public static AdmittedRequest rollback(ClusterState state, Request request, String reference) {
    Service service = ObjectLookup.service(state, reference);
    ServiceSpec previous =
        PreviousSpec.of(state, service)
            .orElseThrow(() ->
                Rejection.failedPrecondition(
                    "service " + service.id() + " does not have a previous spec",
                    ("Service %s has no earlier configuration to roll back to. To change it,"
                            + " use 'skep service update' or 'skep apply'.")
                        .formatted(service.meta().name())));
    TransactionBuilder tx = new TransactionBuilder(request, ServiceRevision.Cause.SERVICE_ROLLBACK);
    CompletedWork.checkRollback(state, service, previous);
    checkNetworks(state, tx, previous);
    checkLoopbackPorts(state, tx, service, previous);
    AbandonedVolumes.ofRollback(state, service, previous)
        .forEach(loss -> tx.warn(AdmissionWarning.of(loss)));
    ServiceSpec current = state.spec(service.id()).orElseThrow();
    boolean replacesTasks = !previous.hasSameTaskConfig(current);
    ServiceRevision next = tx.createRevision(state, service, previous);
    // Jobs have no rolling updates or rollbacks. A job starts a new run instead.
    @Nullable UpdateStatus status =
        previous.isJob()
            ? null
            : UpdateStatus.rollingBack(
                next.id(), request.receivedAt(), ReasonCode.ROLLBACK_REQUESTED.of());
    tx.update(
        service,
        (replacesTasks ? service.startRollout(next) : service.updateInPlace(next))
            .withPreviousRevision(
                ServiceWriter.isHeldBack(state, service) ? null : service.revision())
            .withUpdate(status),
        replacesTasks && !previous.isTriggeredJob(),
        FieldDiff.changed(state, service, previous, null));
    tx.reportRemovals(Removals.ofUpdate(state, current, previous));
    PayloadRollout.warnAboutEarlierSecrets(state, tx);
    ReplacedFiles.warn(tx, current, previous);
    PlacementAdmission.checkRollback(state, tx);
    if (!previous.hasSameTaskConfigExceptConstraints(current)) {
      ForcedUpdates.restartDependents(state, tx, service);
    }
    PortTransfers.checkAndReorder(state, tx);
    return tx.event(service, EventReason.SERVICE_ROLLED_BACK, "rolled back to the previous spec")
        .build()
        .withRestoresPriorState(true);
  }

  /** Reports the loopback addresses that a rollback keeps, or rejects it if it cannot keep them. */
  private static void checkLoopbackPorts(
      ClusterState state, TransactionBuilder tx, Service service, ServiceSpec previous) {
    ServiceRules.findHostIpProblem(previous)
        .ifPresent(problem -> {
          throw Rejection.failedPrecondition(
              "a rollback of service %s would open a loopback port to other hosts: %s"
                  .formatted(previous.name(), problem),
              "Set the earlier values with 'skep apply' or 'skep service update' instead.");
        });
    ServiceSpec written =
        state
            .serviceRevision(Objects.requireNonNull(service.previousRevision()))
            .orElseThrow()
            .spec();
    LoopbackPorts.opened(previous.endpoint().ports(), written.endpoint().ports()).stream()
        .map(port ->
            ("container port %d/%s of service %s stays published only on %s; to open it to other"
                    + " hosts, publish it on 0.0.0.0 with 'skep service update --publish-add'")
                .formatted(
                    port.target(), port.protocol().wireName(), previous.name(), port.hostIp()))
        .forEach(message -> tx.warn(new AdmissionWarning(ChangeRisk.NO_EFFECT, message, false)));
  }

  private static void checkNetworks(
      ClusterState state, TransactionBuilder tx, ServiceSpec previous) {
    StackNetworks networks = new StackNetworks(state, tx);
    for (NetworkAttachment attachment : previous.task().networks()) {
      if (!networks.exists(attachment.network())) {
        throw Rejection.failedPrecondition(
            "the previous spec of service %s uses network %s, which no longer exists"
                .formatted(previous.name(), attachment.network()));
      }
    }
  }
}
