package dev.skep.simulation;

import dev.skep.admission.stack.ExpiryRules;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.OwnedVolumes.Copy;
import dev.skep.controllers.volume.CleanupPlanner;
import java.util.List;
import java.util.Optional;

/** Deletes the simulated volumes that {@link CleanupPlanner} chooses, for one term. */
final class SimVolumeCleanup extends SimLeaderActivity {
  private final StackExpiryInvariant invariant;

  SimVolumeCleanup(SimWorld world, SimManager manager, StackExpiryInvariant invariant) {
    super(world, manager, ExpiryRules.CLEANUP);
    this.invariant = invariant;
  }

  @Override
  void step() {
    if (state().term() != term) {
      return;
    }
    List<Copy> copies = CleanupPlanner.deletable(state());
    if (copies.isEmpty()) {
      stepAfter(RETRY_DELAY);
      return;
    }
    Copy copy = world.random().pick(copies);
    disturb(0.2);
    call(
        () -> {
          Optional<SimVolume> volume = connect(copy.node().id()).engine().volume(copy.name());
          if (volume.isEmpty()) {
            stepAfter(POLL_INTERVAL);
            return;
          }
          StoredVolume observed = volume.get().inspect();
          confirm(() -> delete(copy, volume.get(), observed), _ -> stepAfter(RETRY_DELAY));
        },
        _ -> stepAfter(RETRY_DELAY));
  }

  private void delete(Copy copy, SimVolume inspected, StoredVolume observed) {
    if (!CleanupPlanner.mayDelete(state(), copy, observed)) {
      stepAfter(POLL_INTERVAL);
      return;
    }
    invariant.checkDecision(state(), inspected);
    call(
        () -> {
          SimHost host = connect(copy.node().id());
          deleteIfUnchanged(
              copy.node().id(),
              observed,
              volume -> {
                invariant.checkDeletion(volume);
                world.invariants().onVolumeDeleted(host, volume);
              });
          stepAfter(POLL_INTERVAL);
        },
        _ -> stepAfter(RETRY_DELAY));
  }
}
