package dev.skep.controllers.backup;

import dev.skep.api.Id;
import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.state.Transaction.Precondition;
import dev.skep.api.value.Kind;
import dev.skep.controllers.Controller;
import dev.skep.controllers.Observations;
import dev.skep.controllers.Plan;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Releases the hold on a volume when its operation has ended, was deleted, or has a result for it.
 */
public final class VolumeHoldController implements Controller<Id, Volume> {
  @Override
  public Stream<Id> allKeys(ClusterState state, Observations observations) {
    return held(state);
  }

  private static Stream<Id> held(ClusterState state) {
    return state.volumes().filter(Volume::isHeld).map(Volume::id);
  }

  @Override
  public Set<Id> affectedKeys(Change change, ClusterState state) {
    return change.resource() instanceof ScheduledBackup
        ? held(state).collect(Collectors.toSet())
        : Set.of();
  }

  @Override
  public Optional<Volume> observe(ClusterState state, Observations observations, Id key) {
    return state
        .resource(Kind.VOLUME, key)
        .map(Volume.class::cast)
        .filter(volume ->
            volume.isHeld() && state.backups().noneMatch(backup -> needs(backup, volume)));
  }

  private static boolean needs(ScheduledBackup backup, Volume volume) {
    return backup.activeRestores().map(VolumeRestore::id).anyMatch(volume::isHeldBy)
        || (backup.runId().filter(volume::isHeldBy).isPresent()
            && !backup.hasResult(volume.name()));
  }

  @Override
  public Plan plan(Volume volume, Instant now) {
    Volume released = volume.withHold(null);
    return Plan.of(
        List.of(Precondition.unchanged(volume)),
        List.of(
            released.equals(Volume.unbound(volume.meta()))
                ? new Mutation.Delete(Kind.VOLUME, volume.id())
                : new Mutation.Put(released)));
  }
}
