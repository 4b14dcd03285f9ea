package dev.skep.admission.payload;

import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.ObjectLookup;
import dev.skep.admission.decision.Ownership;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Rejection;
import dev.skep.admission.decision.Request;
import dev.skep.admission.decision.TransactionBuilder;
import dev.skep.api.Id;
import dev.skep.api.access.ClusterCredential;
import dev.skep.api.model.Access;
import dev.skep.api.model.Blob;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.Metadata;
import dev.skep.api.model.Payload;
import dev.skep.api.model.Resource;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.ResourceReferences;
import dev.skep.api.validation.rules.PayloadRules;
import dev.skep.api.value.Kind;
import dev.skep.api.value.NameRules;
import dev.skep.api.value.SealedValue;
import java.util.List;
import java.util.Map;

/**
 * Admission rules for secrets and configs that are managed individually instead of through a stack
 * file. The rules and messages follow Docker Swarm.
 */
public final class PayloadAdmission {
  private PayloadAdmission() {}

  /**
   * Stores encrypted content as an unreferenced blob with the ID {@link #blobId}. This is the only
   * operation that emits no event, because it merely prepares for a later request.
   */
  public static AdmittedRequest stageBlob(Request request, SealedValue content) {
    return stageBlob(request, Access.ADMIN, content);
  }

  /** Stages content that counts toward the requester's quota until its blob is deleted. */
  public static AdmittedRequest stageBlob(Request request, Access access, SealedValue content) {
    TransactionBuilder tx = new TransactionBuilder(request, "stage");
    Map<String, String> labels =
        access.stacks().isEmpty() ? Map.of() : Map.of(Blob.OWNER_LABEL, access.stacks().getFirst());
    tx.create(new Blob(Metadata.of(blobId(request.transaction()), "", labels), content));
    return tx.build();
  }

  /** Returns the ID that {@link #stageBlob} assigns to the blob in the given transaction. */
  public static Id blobId(Id transaction) {
    return Id.derive(transaction, "blob");
  }

  /** Creates a standalone secret or config from staged content. */
  public static AdmittedRequest create(ClusterState state, Request request, NewPayload desired) {
    check(state, desired);
    Kind kind = desired.kind();
    TransactionBuilder tx = new TransactionBuilder(request, kind.displayName() + " create");
    Metadata meta = tx.newMetadata(kind, desired.name(), desired.labels());
    Payload payload = Payload.of(kind, meta, desired.version(), desired.templateDriver());
    tx.create(payload);
    EventReason reason =
        kind == Kind.SECRET ? EventReason.SECRET_CREATED : EventReason.CONFIG_CREATED;
    return tx.event(payload, reason, "created").build();
  }

  private static void check(ClusterState state, NewPayload desired) {
    String kind = desired.kind().displayName();
    if (NameRules.validateFileName(desired.name()).isPresent()) {
      throw Rejection.invalid(
          "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end"
              + " character must be [a-zA-Z0-9]");
    }
    Rejection.check(kind, PayloadRules.check(desired.kind(), desired.version().sizeBytes()));
    String driver = desired.templateDriver();
    if (!driver.isEmpty() && !driver.equals(FileReference.GOLANG)) {
      throw Rejection.unsupported(
          "template driver '" + driver + "' is not supported; the only supported driver is golang");
    }
    if (state.idByName(desired.kind(), desired.name()).isPresent()) {
      throw new RejectedException(
          new Rejection.AlreadyExists(
              kind + " " + desired.name() + " already exists",
              "To change its content, run 'skep %s update %s FILE'."
                  .formatted(kind, desired.name())));
    }
  }

  /** Replaces the labels of a secret or config. No other field can be changed. */
  public static AdmittedRequest relabel(
      Request request, Resource payload, Map<String, String> labels) {
    TransactionBuilder tx =
        new TransactionBuilder(request, payload.kind().displayName() + " update");
    if (payload.meta().labels().equals(labels)) {
      tx.reportUnchanged(payload);
      return tx.build();
    }
    Resource after = payload.with(payload.meta().withLabels(labels));
    tx.update(payload, after);
    EventReason reason =
        payload.kind() == Kind.SECRET ? EventReason.SECRET_UPDATED : EventReason.CONFIG_UPDATED;
    return tx.event(after, reason, "labels updated").build();
  }

  /** Removes a secret or config. The request is rejected if it is in use. */
  public static AdmittedRequest remove(
      ClusterState state, Request request, Kind kind, String reference) {
    Resource payload = ObjectLookup.named(state, kind, Resource.class, reference);
    checkUnused(state, payload);
    Ownership.checkNotOwned(state, payload);
    TransactionBuilder tx = new TransactionBuilder(request, payload.kind().displayName() + " rm");
    tx.delete(payload);
    EventReason reason =
        payload.kind() == Kind.SECRET ? EventReason.SECRET_REMOVED : EventReason.CONFIG_REMOVED;
    return tx.event(payload, reason, "removed").build();
  }

  /**
   * Rejects the removal of a secret or config that is in use. The error uses Swarm's message if a
   * current service spec references the object, and a skep-specific message if a rollback revision
   * or a remaining task does.
   */
  private static void checkUnused(ClusterState state, Resource payload) {
    ResourceReferences usage = ResourceReferences.in(state);
    List<String> serviceNames =
        usage.of(payload).stream()
            .filter(use ->
                use.active() && use.retentionReason() == ResourceReferences.RetentionReason.CURRENT)
            .map(ResourceReferences.Reference::name)
            .distinct()
            .sorted()
            .toList();
    if (!serviceNames.isEmpty()) {
      throw Rejection.invalid(
          "%s '%s' is in use by the following service%s: %s"
              .formatted(
                  payload.kind().displayName(),
                  payload.meta().name(),
                  serviceNames.size() == 1 ? "" : "s",
                  String.join(", ", serviceNames)));
    }
    usage
        .checkDeletion(payload)
        .ifPresent(use -> {
          throw usage.isBeingReleased(payload)
              ? Rejection.temporary(use)
              : Rejection.failedPrecondition(use);
        });
    ClusterCredential.checkDeletion(ClusterCredential.users(state), payload)
        .ifPresent(use -> {
          throw Rejection.failedPrecondition(use);
        });
  }
}
