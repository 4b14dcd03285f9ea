package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.model.Service;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.model.Stack;
import dev.skep.api.model.StackExpiry;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeCleanup;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.ClusterTime;
import dev.skep.api.value.Kind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a stack expires only after its time to live, and that the cleanup deletes only
 * volumes that the services of an ended, expiring stack have created and that no one else uses. The
 * creator of a volume is the engine's ground truth, and not its label.
 */
final class StackExpiryInvariant implements Invariant {
  private static final String DELETION = "only the unused volumes of an ended stack are deleted";

  /** The owner ID of the expiring stack in which each service was created, by service ID. */
  private final Map<Id, Id> lifetimes = new HashMap<>();

  private final Set<Id> ended = new HashSet<>();
  private final Set<String> observed = new TreeSet<>();

  /** Returns the outcomes that have occurred. */
  Set<String> observed() {
    return observed;
  }

  @Override
  public void check(Commit commit) {
    for (Change change : commit.committed().changes()) {
      switch (change) {
        case Change.Created(Service service) ->
            commit
                .after()
                .stackByName(Stack.nameIn(service.meta().labels()))
                .map(Stack::expiry)
                .ifPresent(expiry -> lifetimes.put(service.id(), expiry.owner()));
        case Change.Updated(Stack before, Stack after) when !before.isRemoving() ->
            checkUpdate(commit, before.expiry(), after);
        case Change.Updated(VolumeCleanup _, VolumeCleanup after) when !after.kept().isEmpty() ->
            observed.add("volume kept");
        default -> {}
      }
    }
  }

  private void checkUpdate(Commit commit, @Nullable StackExpiry before, Stack stack) {
    @Nullable StackExpiry after = stack.expiry();
    if (before == null || after == null) {
      require(before == null && after == null, "a stack stays permanent or expiring", stack);
    } else if (stack.isRemoving()) {
      ended.add(before.owner());
      boolean expired = commit.planned().isPresent();
      observed.add(expired ? "stack expired" : "stack removed");
      require(
          !expired
              || !commit.after().time().plus(ClusterTime.TOLERANCE).isBefore(before.expiresAt()),
          "a stack does not expire early",
          stack);
    } else if (commit.planned().isEmpty()
        && stack.meta().version() == commit.after().revision().value()) {
      observed.add("stack renewed");
      require(after.renewedAt().equals(commit.after().time()), "each apply renews a stack", stack);
    }
  }

  private static void require(boolean condition, String name, Stack stack) {
    if (!condition) {
      throw new InvariantViolation(name, stack.meta().name() + " has " + stack.expiry());
    }
  }

  /** Checks the decision to delete a volume against the state on which it is based. */
  void checkDecision(ClusterState state, SimVolume volume) {
    if (state.activeSpecs().anyMatch(spec -> mounts(spec, volume))) {
      throw new InvariantViolation(DELETION, "a service mounts volume " + volume.name);
    }
    if (state.volumeByName(volume.name).filter(Volume::isBusy).isPresent()) {
      throw new InvariantViolation(DELETION, "volume " + volume.name + " is being moved or held");
    }
  }

  private static boolean mounts(ServiceSpec spec, SimVolume volume) {
    return spec.task().container().mounts().stream()
        .anyMatch(it -> it.source().equals(volume.name));
  }

  /** Checks a volume that the cleanup deletes. */
  void checkDeletion(SimVolume volume) {
    observed.add("volume deleted");
    if (volume.creator == null || !ended.contains(lifetimes.get(volume.creator))) {
      throw new InvariantViolation(DELETION, "no ended stack has created volume " + volume.name);
    }
  }

  /** Returns whether a volume belongs to an ended stack, and is not recorded as kept. */
  boolean isLeaked(ClusterState state, SimVolume volume) {
    return Volume.ownerIn(volume.labels)
        .filter(ended::contains)
        .filter(owner ->
            state
                .resource(Kind.VOLUME_CLEANUP, owner)
                .filter(cleanup -> ((VolumeCleanup) cleanup).kept().contains(volume.name))
                .isEmpty())
        .isPresent();
  }
}
