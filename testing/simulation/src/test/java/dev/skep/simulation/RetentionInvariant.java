package dev.skep.simulation;

import dev.skep.admission.decision.ObjectLookup;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.FileReference;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.Kind;
import java.util.List;
import java.util.Optional;

/**
 * Checks that a removed stack is retained with its services and the content that they used, and
 * that the copy stays until it expires or the stack has services again.
 */
final class RetentionInvariant implements Invariant {
  private static final String NAME = "a removed stack can be restored";

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Updated(Stack before, Stack after)
            when after.isRemoving() && !before.isRemoving() && !isExpiry(commit, before) ->
            checkRetained(commit, before);
        case Change.Deleted(RemovedStack copy) -> checkDeletion(commit, copy);
        default -> {}
      }
    }
  }

  /** A stack that expires leaves no copy. */
  private static boolean isExpiry(Commit commit, Stack stack) {
    return stack.expiry() != null && commit.planned().isPresent();
  }

  private static void checkRetained(Commit commit, Stack stack) {
    ClusterState before = commit.before();
    List<ServiceSpec> specs =
        before
            .activeServices()
            .filter(stack::owns)
            .map(it -> before.spec(it.id()).orElseThrow())
            .toList();
    boolean retained =
        find(commit.after(), stack.meta().name())
            .filter(copy -> copy.services().containsAll(specs))
            .filter(copy -> specs.stream().allMatch(spec -> hasContent(copy, spec)))
            .isPresent();
    if (!specs.isEmpty() && !retained) {
      throw new InvariantViolation(NAME, stack.meta().name() + " has no complete copy");
    }
  }

  private static boolean hasContent(RemovedStack copy, ServiceSpec spec) {
    ContainerSpec container = spec.task().container();
    return hasAll(copy.secrets(), container.secrets())
        && hasAll(copy.configs(), container.configs());
  }

  private static boolean hasAll(List<RemovedStack.Content> contents, List<FileReference> files) {
    return files.stream()
        .allMatch(file -> contents.stream().anyMatch(it -> it.name().equals(file.name())));
  }

  private static void checkDeletion(Commit commit, RemovedStack copy) {
    String name = copy.meta().name();
    ClusterState after = commit.after();
    boolean superseded =
        after.activeStackNames().contains(name)
            || after.stackByName(name).filter(stack -> !stack.isRemoving()).isPresent()
            || find(after, name).isPresent();
    if (!superseded && after.time().isBefore(copy.expiresAt())) {
      throw new InvariantViolation(NAME, "the copy of " + name + " was deleted before it expired");
    }
  }

  private static Optional<RemovedStack> find(ClusterState state, String name) {
    return ObjectLookup.findByName(state, Kind.REMOVED_STACK, name).map(RemovedStack.class::cast);
  }
}
