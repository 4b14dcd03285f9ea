package dev.skep.server.ops.stacks;

import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.Consent;
import dev.skep.admission.decision.ObjectChange;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.diff.Removals;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.util.Futures;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.api.wire.rest.ApplySetDeleteRequest;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.ManifestProblem;
import dev.skep.api.wire.rest.StackView;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.httpclient.HttpProxySettings;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.ChangeRequest;
import dev.skep.server.ops.access.ImpactReview;
import dev.skep.server.ops.access.OperationException;
import dev.skep.server.ops.images.ImageLookup;
import dev.skep.server.ops.logs.ClusterLogs;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Applies manifests to stacks and apply sets. A dry run only reports what would change. A change
 * that leaves a running service without an eligible node, or prunes a whole apply set, is rejected
 * without the requester's {@link Consent}.
 */
public final class StackOperations {
  private final Authorizer authorizer;
  private final ImageLookup images;
  private final RollbackImageCheck imageCheck;
  private final ClusterLogs logs;
  private final HttpProxySettings httpProxy;

  public StackOperations(
      Authorizer authorizer,
      ImageLookup images,
      RollbackImageCheck imageCheck,
      ClusterLogs logs,
      HttpProxySettings httpProxy) {
    this.httpProxy = httpProxy;
    this.logs = logs;
    this.authorizer = authorizer;
    this.images = images;
    this.imageCheck = imageCheck;
  }

  /** Applies the Compose files of a stack in one transaction. */
  public CompletionStage<ChangeReport> apply(
      String stack, ApplyRequest files, Consent consent, boolean ignoreBudget) {
    return ApplyOperation.execute(
        authorizer.changeStack(stack).withConsent(consent).withIgnoreBudget(ignoreBudget),
        images,
        httpProxy,
        files);
  }

  /** Applies the manifests of an apply set in one transaction. */
  public CompletionStage<ChangeReport> applySet(
      String set, ApplyRequest files, Consent consent, boolean ignoreBudget) {
    return ApplyOperation.execute(
        authorizer
            .changeStacks()
            .withTarget("", set)
            .withConsent(consent)
            .withIgnoreBudget(ignoreBudget),
        images,
        httpProxy,
        files);
  }

  /**
   * Restores an earlier revision of a stack, or a removed stack. This also requires force if no
   * node has one of its pushed images.
   */
  public CompletionStage<ChangeReport> rollback(
      String stack, StackView.RollbackRequest body, Consent consent, boolean ignoreBudget) {
    OptionalLong revision = body.to() == 0 ? OptionalLong.empty() : OptionalLong.of(body.to());
    ChangeRequest change =
        authorizer.changeStack(stack).withConsent(consent).withIgnoreBudget(ignoreBudget);
    return imageCheck
        .addTo(change, (state, request) -> StackAdmission.rollback(state, request, stack, revision))
        .thenCompose(rollback -> change.commitOrPreview(body.dryRun(), rollback, List.of()));
  }

  /**
   * Removes a stack and its objects.
   *
   * @param purge whether to prevent the stack from being restored and to delete its archived logs,
   *     even if it was removed earlier
   * @param force whether to remove it even if another stack depends on it
   */
  public CompletionStage<ChangeReport> remove(String stack, boolean purge, boolean force) {
    ChangeRequest change = authorizer.changeStack(stack).withForce(force);
    if (!purge) {
      return change.commit(
          removal((state, request) -> StackAdmission.remove(state, request, stack)));
    }
    Supplier<CompletionStage<List<String>>> purgeLogs =
        () -> logs.purge(change.cluster().store().state(), stack);
    return change
        .commit(removal((state, request) -> StackAdmission.purge(state, request, stack)))
        // Logs can outlast the stack's copy, for example on a node that missed an earlier purge.
        .exceptionallyCompose(failure ->
            isNotFound(failure) && !stack.isEmpty()
                ? purgeLogs
                    .get()
                    .thenCompose(warnings ->
                        CompletableFuture.failedStage(
                            warnings.isEmpty()
                                ? failure
                                : new UnreachableException(String.join("\n", warnings))))
                : CompletableFuture.failedStage(failure))
        .thenCompose(
            report -> purgeLogs.get().thenApply(warnings -> withWarnings(report, warnings)));
  }

  /** Returns an operation that also reports what remains after a removal. */
  private static AdmissionFunction removal(AdmissionFunction admission) {
    return ImpactReview.withDriftCheck((state, request) -> {
      AdmittedRequest admitted = admission.evaluate(state, request);
      Stream<ObjectChange> volumes =
          admitted.changed().stream()
              .filter(change -> change.kind() == Kind.SERVICE)
              .flatMap(change -> state.serviceByName(change.name()).stream())
              .flatMap(
                  service -> Removals.keptVolumes(state, state.spec(service.id()).orElseThrow()))
              .distinct()
              .sorted()
              .map(name ->
                  new ObjectChange(Kind.VOLUME, name, ObjectChange.Action.KEPT, false, List.of()));
      return admitted.withChanges(Stream.concat(admitted.changes().stream(), volumes).toList());
    });
  }

  private static boolean isNotFound(Throwable failure) {
    return Futures.unwrap(failure) instanceof RejectedException
        && OperationException.of(failure).reason() == OperationException.Reason.NOT_FOUND;
  }

  private static ChangeReport withWarnings(ChangeReport report, List<String> warnings) {
    Stream<ManifestProblem> added =
        warnings.stream().map(text -> new ManifestProblem("warning", "", 0, 0, text));
    return new ChangeReport(
        report.stack(),
        report.set(),
        report.revision(),
        report.dryRun(),
        report.changes(),
        Stream.concat(report.warnings().stream(), added).toList(),
        report.tasks(),
        report.requiresForce());
  }

  /** Removes objects that were created from an apply set's manifests. */
  public CompletionStage<ChangeReport> removeFromSet(
      String set, ApplySetDeleteRequest body, boolean force) {
    List<ObjectName> objects =
        body.objects().stream()
            .map(item -> new ObjectName(kind(item.kind()), item.name()))
            .toList();
    return authorizer
        .changeStacks()
        .withTarget("", set)
        .withForce(force)
        .commitOrPreview(
            body.dryRun(),
            ImpactReview.withDriftCheck(
                (state, request) -> ApplySetAdmission.remove(state, request, set, objects)),
            List.of());
  }

  private static Kind kind(String name) {
    return ManifestKind.byDisplayName(name)
        .map(ManifestKind::storedKind)
        .orElseThrow(() ->
            Rejection.invalid(
                "unknown kind '"
                    + name
                    + "': an apply set can contain "
                    + String.join(
                        ", ",
                        ManifestKind.all().map(ManifestKind::displayName).sorted().toList())));
  }
}
