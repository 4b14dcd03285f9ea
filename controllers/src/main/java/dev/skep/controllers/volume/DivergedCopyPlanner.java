package dev.skep.controllers.volume;

import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Volume;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.VolumeUse;
import dev.skep.api.volume.DivergedCopies;
import dev.skep.api.volume.Failbacks;
import dev.skep.api.volume.Failovers;
import dev.skep.api.volume.VolumeBinding;
import dev.skep.api.volume.VolumeOperation;
import dev.skep.api.volume.VolumeOperation.Relocation;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Decides when the data on a former primary is bound again, or receives its own name. */
public final class DivergedCopyPlanner {
  private DivergedCopyPlanner() {}

  /** A diverged copy of a volume, and the node that has it. */
  public record Entry(Volume volume, DivergedCopy copy, Node node) {
    /** Returns the name that the copy receives. */
    public String newName() {
      return copy.nameFor(volume.name());
    }
  }

  /** A group of volumes that returns to its former primary. */
  public record Failback(List<Volume> group, Node node) {}

  /** Returns the failback that is due for the group that begins with a volume. */
  public static Optional<Failback> failback(ClusterState state, String name) {
    return state
        .volumeByName(name)
        .flatMap(volume -> findFailback(state, volume))
        .filter(it -> it.group().getFirst().name().equals(name))
        .filter(it -> Failbacks.isDue(state, it.group(), it.node().id()));
  }

  private static Optional<Failback> findFailback(ClusterState state, Volume volume) {
    List<Volume> group = Failbacks.group(state, volume);
    return Failbacks.findNode(state, group).map(node -> new Failback(group, node));
  }

  /**
   * Returns the copies to rename now. A copy waits until its node is ready and has stopped the
   * tasks that use it, and for the end of a restore on that node.
   */
  public static List<Entry> renamable(ClusterState state) {
    return entries(state)
        .filter(it -> DivergedCopies.heldBy(it.volume(), it.node()).equals(Optional.of(it.copy())))
        .filter(it -> !VolumeBinding.isOutdated(it.volume()))
        .filter(it -> !isCompletingCopy(it))
        .filter(it -> findFailback(state, it.volume()).isEmpty())
        .filter(it -> VolumeUse.usersOn(state, it.node().id(), it.volume().name()).isEmpty())
        .filter(it ->
            VolumeOperation.findRestore(state, it.volume().name())
                .filter(restore -> restore.node().equals(it.node().id()))
                .isEmpty())
        .toList();
  }

  /**
   * Returns the copies whose records are no longer needed: their host reports the new name, or has
   * lost the data and has become the standby. No other node can end a record.
   */
  public static List<Entry> finished(ClusterState state) {
    return entries(state)
        .filter(it -> DivergedCopies.isHostOf(it.copy(), it.node()))
        .filter(it -> DivergedCopies.heldBy(it.volume(), it.node()).isEmpty())
        .filter(it ->
            it.node().description().hasLocalVolume(it.newName())
                || (it.node().id().equals(it.copy().node())
                    && Failovers.latestRound(state, it.volume())
                        .filter(round -> round.copy().node().equals(it.node().id()))
                        .isPresent()))
        .toList();
  }

  /** A host that has lost its data keeps its record, and a move or failover can return to it. */
  private static boolean isCompletingCopy(Entry entry) {
    return Relocation.of(entry.volume())
        .filter(Relocation::isSwitching)
        .filter(move -> move.target().equals(entry.node().id()))
        .isPresent();
  }

  private static Stream<Entry> entries(ClusterState state) {
    return state
        .volumes()
        .filter(volume -> !volume.diverged().isEmpty())
        .sorted(Comparator.comparing(Volume::name))
        .flatMap(volume ->
            volume.diverged().stream()
                .flatMap(copy ->
                    state.nodesById().stream()
                        .filter(node -> node.status().state() == Node.State.READY)
                        .map(node -> new Entry(volume, copy, node))));
  }
}
