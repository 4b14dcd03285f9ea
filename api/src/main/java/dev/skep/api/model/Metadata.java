package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Instant;
import java.util.Map;

/**
 * Metadata common to all resources.
 *
 * @param id the resource ID, which never changes and is never reused
 * @param name the name, which is unique within its kind for user-named resources; empty for tasks,
 *     revisions, and blobs
 * @param labels the user-defined labels, never null
 * @param version the revision at which the spec was last written, or 0 before the first commit.
 *     Preconditions compare this value, and status updates do not change it.
 * @param createdAt the commit time of the resource's creation
 * @param updatedAt the commit time of the last spec update; for a task that should no longer run,
 *     the time at which it was marked for shutdown
 */
@Withers
public record Metadata(
    Id id,
    String name,
    Map<String, String> labels,
    long version,
    Instant createdAt,
    Instant updatedAt)
    implements MetadataBuilder.With {
  public Metadata {
    labels = Immutable.map(labels);
    updatedAt = updatedAt.equals(createdAt) ? createdAt : updatedAt;
  }

  /**
   * Creates metadata for an uncommitted resource. The version and timestamps are assigned at
   * commit.
   */
  public static Metadata of(Id id, String name, Map<String, String> labels) {
    return new Metadata(id, name, labels, 0, Instant.EPOCH, Instant.EPOCH);
  }

  /** Returns a copy with the version and timestamps assigned by a commit that writes the spec. */
  public Metadata committed(long newVersion, Instant created, Instant updated) {
    return new Metadata(id, name, labels, newVersion, created, updated);
  }
}
