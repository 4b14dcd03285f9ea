package dev.skep.simulation;

import dev.skep.api.Id;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.IncompleteCopies.FailedDownload;
import dev.skep.controllers.volume.CleanupPlanner;
import dev.skep.controllers.volume.CleanupPlanner.Abandoned;
import dev.skep.controllers.volume.CleanupPlanner.Inspection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Deletes the abandoned incomplete copies that {@link CleanupPlanner} chooses, for one term. */
final class SimCopyCleanup extends SimLeaderActivity {
  private final VolumeDataInvariant invariant;

  SimCopyCleanup(SimWorld world, SimManager manager, VolumeDataInvariant invariant) {
    super(world, manager, "copy cleanup");
    this.invariant = invariant;
  }

  @Override
  void step() {
    if (state().term() != term) {
      return;
    }
    List<Abandoned> copies = CleanupPlanner.abandoned(state());
    List<FailedDownload> downloads = CleanupPlanner.failedDownloads(state());
    if (!downloads.isEmpty() && (copies.isEmpty() || world.latencyRandom().withProbability(0.5))) {
      FailedDownload download = world.latencyRandom().pick(downloads);
      disturb(0.1);
      call(() -> delete(download), _ -> stepAfter(RETRY_DELAY));
      return;
    } else if (copies.isEmpty()) {
      stepAfterChange();
      return;
    }
    Abandoned abandoned = world.latencyRandom().pick(copies);
    disturb(0.1);
    call(() -> inspect(abandoned), _ -> stepAfter(RETRY_DELAY));
  }

  @Override
  long stepTime() {
    return super.stepTime() + world.faultSettings().cleanupDelay;
  }

  private void inspect(Abandoned abandoned) {
    String name = abandoned.copy().name();
    Id target = abandoned.copy().node().id();
    Id source = Objects.requireNonNull(abandoned.original().node());
    SimHost host = connect(source);
    Optional<StoredVolume> copy = inspect(target, name);
    if (copy.isEmpty()) {
      stepAfter(RETRY_DELAY);
      return;
    }
    // The original can be gone before its node has reported that.
    if (isUnlucky(0.3) && world.faultSettings().removesGuards && !host.engine().isInUse(name)) {
      host.engine()
          .volume(name)
          .ifPresent(original -> {
            note("finds that a user has deleted " + name + " on " + host.name());
            host.engine().removeVolume(name);
            world.invariants().onVolumeDeleted(host, original);
          });
    }
    Inspection seen =
        new Inspection(
            copy.get(),
            inspect(source, name),
            host.engine().volume(name).map(it -> it.stamp).orElse(null));
    int userDeletions = invariant.userDeletions();
    confirm(() -> delete(abandoned, seen, userDeletions), _ -> stepAfter(RETRY_DELAY));
  }

  private void delete(FailedDownload download) {
    Id node = download.copy().node().id();
    inspect(node, download.copy().name())
        .filter(download::matches)
        .ifPresent(observed -> {
          invariant.observe("restore cleanup Delete");
          deleteIfUnchanged(
              node,
              observed,
              volume -> invariant.checkRestoreDeletes(volume, download.restore().toString()));
        });
    stepAfter(RETRY_DELAY);
  }

  private void delete(Abandoned abandoned, Inspection seen, int userDeletions) {
    if (!CleanupPlanner.mayDelete(state(), abandoned, seen)) {
      stepAfter(RETRY_DELAY);
      return;
    }
    invariant.observe("move cleanup Delete");
    invariant.checkAbandoned(state(), abandoned.copy().node().id(), seen.copy());
    call(
        () -> {
          deleteIfUnchanged(
              abandoned.copy().node().id(),
              seen.copy(),
              volume -> invariant.checkCleanupDeletes(volume, userDeletions));
          stepAfter(POLL_INTERVAL);
        },
        _ -> stepAfter(RETRY_DELAY));
  }
}
