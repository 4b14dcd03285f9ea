package dev.skep.controllers.gc;

import dev.skep.api.Id;
import dev.skep.api.model.EventReason;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.Resource;
import dev.skep.api.model.Service;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Deletes the copy of a removed stack when it expires, when newer copies need its space, or when a
 * stack with its name has services.
 */
public final class RemovedStackGcController
    implements Controller<RemovedStackGcController.Scope, RemovedStackGcController.View> {
  /**
   * How long a copy is kept while its stack has services. This is ample time for the Docker CLI to
   * remove the remaining services one at a time.
   */
  public static final Duration REMOVAL_TIMEOUT = Duration.ofMinutes(10);

  /** Maximum number of copies, which is more than the number of files in an apply set. */
  static final int MAX_COUNT = 1_000;

  /** Maximum total size of the copies in bytes, because every manager keeps them in memory. */
  static final long MAX_BYTES = 32L << 20;

  /** The single reconciliation key of this controller, because the limits cover all copies. */
  public enum Scope {
    REMOVED_STACKS
  }

  /**
   * The copies of removed stacks.
   *
   * @param copies the copies, newest first
   * @param activeStacks the names of the stacks that have services
   */
  public record View(List<RemovedStack> copies, Set<String> activeStacks) {}

  @Override
  public Stream<Scope> allKeys(ClusterState state, Observations observations) {
    return Stream.of(Scope.REMOVED_STACKS);
  }

  @Override
  public Set<Scope> affectedKeys(Change change, ClusterState state) {
    return change instanceof Change.Created(Resource created)
            && (created instanceof RemovedStack
                || (created instanceof Service && hasCopy(state, created)))
        ? Set.of(Scope.REMOVED_STACKS)
        : Set.of();
  }

  private static boolean hasCopy(ClusterState state, Resource service) {
    return Optional.ofNullable(service.meta().labels().get(Stack.NAMESPACE_LABEL))
        .flatMap(stack -> state.idByName(Kind.REMOVED_STACK, stack))
        .isPresent();
  }

  @Override
  public Optional<View> observe(ClusterState state, Observations observations, Scope key) {
    List<RemovedStack> copies =
        state
            .resources(Kind.REMOVED_STACK)
            .map(RemovedStack.class::cast)
            .sorted(
                Comparator.comparingLong((RemovedStack copy) -> -copy.meta().version())
                    .thenComparing(RemovedStack::id))
            .toList();
    return copies.isEmpty()
        ? Optional.empty()
        : Optional.of(new View(copies, state.activeStackNames()));
  }

  /**
   * Sorts copies so that the oldest ones of the user who occupies the most are deleted first. One
   * user's removals then cannot displace the few copies of another.
   */
  private static List<RemovedStack> byPriority(List<RemovedStack> newestFirst) {
    Map<String, Long> used = new HashMap<>();
    Map<Id, Long> rank = new HashMap<>();
    for (RemovedStack copy : newestFirst) {
      long share = Math.max(copy.sizeBytes(), MAX_BYTES / MAX_COUNT);
      rank.put(copy.id(), used.merge(copy.removedBy(), share, Long::sum));
    }
    return newestFirst.stream()
        .sorted(Comparator.comparingLong(copy -> rank.getOrDefault(copy.id(), 0L)))
        .toList();
  }

  @Override
  public Plan plan(View view, Instant now) {
    List<Mutation> mutations = new ArrayList<>();
    List<Instant> deadlines = new ArrayList<>();
    long bytes = 0;
    for (RemovedStack copy : byPriority(view.copies())) {
      boolean active = view.activeStacks().contains(copy.meta().name());
      boolean restorable = !active && !copy.services().isEmpty();
      Instant deadline =
          restorable ? copy.expiresAt() : copy.meta().createdAt().plus(REMOVAL_TIMEOUT);
      boolean expired = !now.isBefore(deadline);
      if (!expired && deadlines.size() < MAX_COUNT && bytes + copy.sizeBytes() <= MAX_BYTES) {
        deadlines.add(deadline);
        bytes += copy.sizeBytes();
        continue;
      }
      mutations.add(new Mutation.Delete(Kind.REMOVED_STACK, copy.id()));
      if (restorable) {
        String cause = expired ? "the retention period ended" : "newer removals needed the space";
        mutations.add(
            event(copy.asStack(), EventReason.STACK_PURGED, "can no longer be restored: " + cause));
      }
    }
    return Plan.of(mutations).withRequeueAt(deadlines.stream().min(Instant::compareTo));
  }
}
