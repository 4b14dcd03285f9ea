package dev.skep.api.model;

import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The record that an expiring stack has ended, so that the volumes it created are deleted. It
 * outlasts the stack, because a node with such a volume can be down.
 *
 * @param meta the metadata; the ID is the {@link StackExpiry#owner}, and the creation time is the
 *     time at which the stack ended
 * @param stack the stack's name, which a later stack can have too
 * @param kept the names of the volumes that are never deleted, because something else has used them
 */
@Withers
public record VolumeCleanup(Metadata meta, String stack, List<String> kept)
    implements Resource, VolumeCleanupBuilder.With {
  /** Minimum lifetime of the record, which allows for volumes that a node reports late. */
  public static final Duration RETENTION = Duration.ofDays(7);

  public VolumeCleanup {
    kept = Immutable.list(kept);
  }

  /** Creates the record for the end of a stack. */
  public static VolumeCleanup of(String stack, StackExpiry expiry) {
    return new VolumeCleanup(
        Metadata.of(expiry.owner(), expiry.owner().toString(), Map.of()), stack, List.of());
  }

  /** Returns an empty stack with this record's stack name, for use as the subject of an event. */
  public Stack asStack() {
    return Stack.of(meta.withName(stack), "", List.of());
  }
}
