package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.DivergedCopy;
import dev.skep.api.model.Node;
import dev.skep.api.model.Standby;
import dev.skep.api.state.ClusterState;
import dev.skep.api.volume.Standbys;
import java.util.List;
import java.util.Optional;

/**
 * Decides how the {@linkplain Standby#retained retained} rounds of a volume become diverged copies.
 * It deletes no data.
 */
public final class RetainedRoundPlanner {
  private RetainedRoundPlanner() {}

  /** A retained round of the named volume. */
  public record Entry(String volume, Standby.Round round) {
    /** Returns the name that the copy receives. */
    public String newName() {
      return DivergedCopy.nameAt(volume, round.capturedAt());
    }

    @Override
    public String toString() {
      return volume + " on " + round.copy().hostname();
    }
  }

  /** The action on the copy that has a retained round. */
  public sealed interface Step {}

  /**
   * Gives the copy its new name, and records that.
   *
   * @param promote the capture to make the copy's data first, or empty if the rename has begun
   */
  public record Rename(Optional<Id> promote) implements Step {}

  /** Records that the copy no longer holds any round. */
  public record Forget() implements Step {}

  /** Returns the retained rounds on nodes that are ready. */
  public static List<Entry> due(ClusterState state) {
    return state
        .standbyVolumes()
        .flatMap(volume ->
            Standbys.of(volume).retained().stream().map(it -> new Entry(volume.name(), it)))
        .filter(entry ->
            state
                .node(entry.round().copy().node())
                .filter(node -> node.status().state() == Node.State.READY)
                .isPresent())
        .toList();
  }

  /**
   * Returns the step for a round. If the copy has lost that round, its newest one is kept instead.
   *
   * @param begun whether the node has a volume with the new name
   * @param held the captures that the copy holds, newest first; ignored if the rename has begun
   */
  public static Step plan(Entry entry, boolean begun, List<Id> held) {
    if (begun) {
      return new Rename(Optional.empty());
    } else if (held.isEmpty()) {
      return new Forget();
    }
    Id recorded = entry.round().capture();
    return new Rename(Optional.of(held.contains(recorded) ? recorded : held.getFirst()));
  }
}
