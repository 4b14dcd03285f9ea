package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An immutable version of a service's spec. It is retained while a task, a rollback target, or a
 * stack refers to it.
 *
 * @param meta the metadata, with an empty name
 * @param service the ID of the service
 * @param number the revision number, which starts at 1 and increases with each change
 * @param spec the service spec
 * @param cause the reason why this revision was created
 * @param deployer the rights of the deployer that wrote the spec, or null if an administrator did
 */
@Withers
public record ServiceRevision(
    Metadata meta,
    Id service,
    long number,
    ServiceSpec spec,
    Cause cause,
    @Nullable Access deployer)
    implements Resource, ServiceRevisionBuilder.With {

  /**
   * The reason for a spec change.
   *
   * @param actor the user or component that requested the change, or empty if it is unknown or the
   *     change is an automatic rollback
   * @param operation the operation that the actor used, for example {@code service scale}
   * @param rollback the reason for an automatic rollback after a failed update; otherwise null
   */
  public record Cause(String actor, String operation, @Nullable Reason rollback) {
    /** The operation of a stack rollback. */
    public static final String STACK_ROLLBACK = "stack rollback";

    /** The operation of a requested service rollback. */
    public static final String SERVICE_ROLLBACK = "service rollback";

    /** The operation that applies manifests, from files or from Git. */
    public static final String APPLY = "apply";

    /** The operation that gives services the current digest of their image tag. */
    public static final String IMAGE_UPDATE = "image update";

    /** The cause of a change whose reason is unknown. */
    public static final Cause UNKNOWN = new Cause("", "", null);

    /**
     * Returns the cause for a change that a user requested.
     *
     * @param operation the operation's CLI name, for example {@code scale}
     */
    public static Cause request(String user, String operation) {
      return new Cause(user, operation, null);
    }

    /** Returns whether a cause is the autoscaler, which changes only the number of replicas. */
    public static boolean isAutoscaler(Cause cause) {
      return cause.equals(request(Autoscale.ACTOR, Autoscale.OPERATION));
    }

    /** Returns whether a cause is the rollback of a stack, which is otherwise an ordinary apply. */
    public static boolean isStackRollback(Cause cause) {
      return cause.equals(request(cause.actor, STACK_ROLLBACK));
    }

    /** Returns whether a cause is a user's rollback of a service or a stack. */
    public static boolean isManualRollback(Cause cause) {
      return cause.equals(request(cause.actor, SERVICE_ROLLBACK)) || isStackRollback(cause);
    }

    /** Returns whether a cause is an automatic or a requested update of only the digest. */
    public static boolean isImageUpdate(Cause cause) {
      return cause.equals(request(cause.actor, IMAGE_UPDATE));
    }

    /** Returns whether a cause changes a digest only to the one that the image's tag has. */
    public static boolean advancesImage(Cause cause) {
      return cause.operation.equals(APPLY) || isImageUpdate(cause);
    }

    /** Returns the cause for an automatic rollback after a failed update. */
    public static Cause failure(Reason rollback) {
      return new Cause("", "", rollback);
    }

    /** Returns whether this is an automatic rollback after a failed update. */
    public boolean failure() {
      return rollback != null;
    }

    /**
     * Describes the failure, or the request as in {@code anna: service scale}. Returns an empty
     * string if the cause is unknown.
     */
    public String message() {
      if (rollback != null) {
        return rollback.message();
      }
      return equals(UNKNOWN) ? "" : actor + ": " + operation;
    }
  }

  /** Creates a revision with an unknown cause. */
  public static ServiceRevision of(Id id, Id service, long number, ServiceSpec spec) {
    return new ServiceRevision(
        Metadata.of(id, "", Map.of()), service, number, spec, Cause.UNKNOWN, null);
  }
}
