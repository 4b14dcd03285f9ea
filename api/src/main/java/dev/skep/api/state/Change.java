package dev.skep.api.state;

import dev.skep.api.Id;
import dev.skep.api.model.Reason;
import dev.skep.api.model.Resource;
import dev.skep.api.value.Kind;
import org.jspecify.annotations.Nullable;

/** A single change that a commit applied to the cluster state. */
public sealed interface Change {
  /** A resource was created. */
  record Created(Resource after) implements Change {}

  /** A resource was updated. */
  record Updated(Resource before, Resource after) implements Change {}

  /** A resource was deleted. */
  record Deleted(Resource before) implements Change {}

  /** An object's wait reason changed. A null reason means that it was cleared. */
  record WaitReasonChanged(Kind kind, Id id, @Nullable Reason reason) implements Change {}

  /** An event was recorded. The entry holds this occurrence and the count so far. */
  record EventRecorded(HistoryEntry entry) implements Change {}

  /** A leader started a new term. */
  record TermStarted(long term, Id leader) implements Change {}

  /**
   * Returns the resource after the change, or its last state if it was deleted. Returns null for
   * changes that do not affect a resource.
   */
  default @Nullable Resource resource() {
    return switch (this) {
      case Created created -> created.after();
      case Updated updated -> updated.after();
      case Deleted deleted -> deleted.before();
      case WaitReasonChanged _, EventRecorded _, TermStarted _ -> null;
    };
  }
}
