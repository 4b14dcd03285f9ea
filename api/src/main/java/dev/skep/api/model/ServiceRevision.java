package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import java.util.Map;

/**
 * An immutable version of a service's spec. It is retained while a task, a rollback target, or a
 * stack refers to it.
 *
 * @param meta the metadata, with an empty name
 * @param service the ID of the service
 * @param number the revision number, which starts at 1 and increases with each change
 * @param spec the service spec
 * @param cause the reason why this revision was created
 */
@Withers
public record ServiceRevision(Metadata meta, Id service, long number, ServiceSpec spec, Cause cause)
    implements Resource, ServiceRevisionBuilder.With {

  /**
   * The reason for a spec change.
   *
   * @param failure whether this is an automatic rollback after a failed update
   * @param message a description of the failure, or the user and operation that requested the
   *     change, for example {@code anna: service scale}; empty if unknown
   */
  public record Cause(boolean failure, String message) {
    /** The cause of a change whose reason is unknown. */
    public static final Cause UNKNOWN = new Cause(false, "");

    /**
     * Returns the cause for a change that a user requested.
     *
     * @param operation the operation's CLI name, for example {@code scale}
     */
    public static Cause request(String user, String operation) {
      return new Cause(false, user + ": " + operation);
    }

    /** Returns whether a cause is the autoscaler, which changes only the number of replicas. */
    public static boolean isAutoscaler(Cause cause) {
      return cause.equals(request(Autoscale.ACTOR, Autoscale.OPERATION));
    }

    /** Returns the cause for an automatic rollback after a failed update. */
    public static Cause failure(String description) {
      return new Cause(true, description);
    }
  }

  /** Creates a revision with an unknown cause. */
  public static ServiceRevision of(Id id, Id service, long number, ServiceSpec spec) {
    return new ServiceRevision(Metadata.of(id, "", Map.of()), service, number, spec, Cause.UNKNOWN);
  }
}
