package dev.skep.server.ops;

import dev.skep.admission.applyset.ApplySetAdmission;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.stack.StackAdmission;
import dev.skep.api.intent.ManifestKind;
import dev.skep.api.intent.ObjectName;
import dev.skep.api.value.Kind;
import dev.skep.api.wire.rest.ApplyRequest;
import dev.skep.api.wire.rest.ApplySetDeleteRequest;
import dev.skep.api.wire.rest.ChangeReport;
import dev.skep.api.wire.rest.StackView;
import dev.skep.server.ops.images.ImageLookup;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * Applies manifests to stacks and apply sets. A dry run only reports what would change. A change
 * that leaves a running service without an eligible node, or prunes a whole apply set, is rejected
 * unless {@code force} is set.
 */
public final class StackOperations {
  private final Authorizer authorizer;
  private final ImageLookup images;
  private final RollbackImageCheck imageCheck;

  StackOperations(Authorizer authorizer, ImageLookup images, RollbackImageCheck imageCheck) {
    this.authorizer = authorizer;
    this.images = images;
    this.imageCheck = imageCheck;
  }

  /** Applies the Compose files of a stack in one transaction. */
  public CompletionStage<ChangeReport> apply(String stack, ApplyRequest files, boolean force) {
    return ApplyOperation.execute(authorizer.changeStack(stack).withForce(force), images, files);
  }

  /** Applies the manifests of an apply set in one transaction. */
  public CompletionStage<ChangeReport> applySet(String set, ApplyRequest files, boolean force) {
    return ApplyOperation.execute(
        authorizer.changeStacks().withTarget("", set).withForce(force), images, files);
  }

  /**
   * Restores an earlier revision of a stack, or a removed stack. This also requires force if no
   * node has one of its pushed images.
   */
  public CompletionStage<ChangeReport> rollback(
      String stack, StackView.RollbackRequest body, boolean force) {
    OptionalLong revision = body.to() == 0 ? OptionalLong.empty() : OptionalLong.of(body.to());
    ChangeRequest change = authorizer.changeStack(stack).withForce(force);
    return imageCheck
        .addTo(
            change.cluster().store(),
            (state, request) -> StackAdmission.rollback(state, request, stack, revision))
        .thenCompose(rollback -> change.commitOrPreview(body.dryRun(), rollback, List.of()));
  }

  /**
   * Removes a stack and its objects.
   *
   * @param purge whether to prevent the stack from being restored, even if it was removed earlier
   */
  public CompletionStage<ChangeReport> remove(String stack, boolean purge) {
    return authorizer
        .changeStack(stack)
        .commit((state, request) ->
            purge
                ? StackAdmission.purge(state, request, stack)
                : StackAdmission.remove(state, request, stack));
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
            (state, request) -> ApplySetAdmission.remove(state, request, set, objects),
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
