package dev.skep.simulation;

import dev.skep.api.model.ScheduledBackup;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeRestore;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.VolumeBinding;
import dev.skep.api.volume.VolumeOperation;
import dev.skep.api.volume.VolumeOperation.Phase;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Checks every commit against the transitions that the model of a volume allows. */
final class VolumeModelInvariant implements Invariant {
  @Override
  public void check(Commit commit) {
    Set<String> changed = new TreeSet<>();
    for (Change change : commit.committed().changes()) {
      if (change instanceof Change.Updated(Volume before, Volume after)) {
        checkBinding(before, after);
      }
      if (change.resource() instanceof Volume volume) {
        changed.add(volume.name());
      } else if (change.resource() instanceof ScheduledBackup backup) {
        backup.activeRestores().map(VolumeRestore::volume).forEach(changed::add);
      }
    }
    changed.forEach(name -> checkOperations(name, commit));
  }

  private static void checkBinding(Volume before, Volume after) {
    VolumeBinding from = VolumeBinding.of(before);
    VolumeBinding to = VolumeBinding.of(after);
    if (before.generation() == after.generation()
        && from.getClass() != to.getClass()
        && !from.successors().contains(to.getClass())) {
      throw new InvariantViolation(
          "a binding changes as the model allows",
          "%s: %s to %s".formatted(after.name(), from, to));
    }
  }

  private static List<VolumeOperation> operations(ClusterState state, String name) {
    return VolumeOperation.of(state, name, EnumSet.allOf(Phase.class));
  }

  private static void checkOperations(String name, Commit commit) {
    List<VolumeOperation> operations = operations(commit.after(), name);
    List<Phase> before =
        operations(commit.before(), name).stream().map(VolumeOperation::phase).toList();
    List<Phase> after = operations.stream().map(VolumeOperation::phase).toList();
    boolean skipsPhase =
        after.stream()
            .filter(phase -> !before.contains(phase))
            .flatMap(phase -> phase.predecessor().stream())
            .anyMatch(predecessor -> !before.contains(predecessor));
    if (skipsPhase
        || operations.stream().filter(it -> !(it instanceof VolumeOperation.BackingUp)).count()
            > 1) {
      throw new InvariantViolation(
          "an operation changes as the model allows",
          "%s: %s to %s".formatted(name, before, after));
    }
  }
}
