package dev.skep.controllers.gc;

import dev.skep.api.Id;
import dev.skep.api.model.Blob;
import dev.skep.api.model.Resource;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.api.value.PayloadVersion;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Deletes staged blobs that were never referenced or are no longer referenced. */
public final class BlobGcController implements Controller<BlobGcController.Scope, List<Blob>> {
  /**
   * Minimum age of a blob before it can be deleted. Staged blobs are normally used within seconds,
   * even with retries across a leader change.
   */
  public static final Duration GRACE_PERIOD = Duration.ofMinutes(10);

  /** Maximum number of deletions in one plan. */
  private static final int MAX_DELETIONS = 1_000;

  /** The single reconciliation key of this controller, which covers all blobs. */
  public enum Scope {
    BLOBS
  }

  @Override
  public Stream<Scope> allKeys(ClusterState state, Observations observations) {
    return Stream.of(Scope.BLOBS);
  }

  @Override
  public Set<Scope> affectedKeys(Change change, ClusterState state) {
    boolean relevant =
        switch (change) {
          case Change.Created(Blob _) -> true;
          case Change.Updated(Resource before, Resource after) ->
              !before.contents().equals(after.contents());
          case Change.Deleted(Resource before) -> !before.contents().isEmpty();
          default -> false;
        };
    return relevant ? Set.of(Scope.BLOBS) : Set.of();
  }

  /** Returns the unreferenced blobs, oldest first. */
  @Override
  public Optional<List<Blob>> observe(ClusterState state, Observations observations, Scope key) {
    if (state.count(Kind.BLOB) == 0) {
      return Optional.empty();
    }
    Set<Id> used =
        Resource.KINDS_WITH_CONTENTS.stream()
            .flatMap(state::resources)
            .flatMap(holder -> holder.contents().stream())
            .map(PayloadVersion::blob)
            .collect(Collectors.toSet());
    return Optional.of(
        state
            .resources(Kind.BLOB)
            .map(Blob.class::cast)
            .filter(blob -> !used.contains(blob.id()))
            .sorted(
                Comparator.comparing((Blob blob) -> blob.meta().createdAt())
                    .thenComparing(Blob::id))
            .toList());
  }

  @Override
  public Plan plan(List<Blob> unused, Instant now) {
    List<Mutation> mutations = new ArrayList<>();
    for (Blob blob : unused) {
      Instant due = blob.meta().createdAt().plus(GRACE_PERIOD);
      if (now.isBefore(due)) {
        return Plan.of(mutations).withRequeueAt(Optional.of(due));
      }
      if (mutations.size() == MAX_DELETIONS) {
        return Plan.of(mutations).withRequeueAt(Optional.of(now));
      }
      mutations.add(new Mutation.Delete(Kind.BLOB, blob.id()));
    }
    return Plan.of(mutations);
  }
}
