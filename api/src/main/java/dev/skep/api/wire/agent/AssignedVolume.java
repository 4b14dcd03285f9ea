package dev.skep.api.wire.agent;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.CapturePurpose;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader's instructions for a node's copy of a volume.
 *
 * @param name the volume's name
 * @param protect whether the copy, if it exists, must survive a prune
 * @param stamp the stamp that the copy should have, or null to leave it unchanged
 * @param requirement what the node must have before it starts one of the {@code tasks}
 * @param tasks the IDs of the node's tasks that follow the binding and have not terminated
 * @param waitFor what those tasks must wait for before they start, as a phrase that can follow
 *     {@code waiting for}; empty if they need not wait
 * @param captures the purposes of the captures that the node must keep; it deletes all others
 * @param position the lowest value that the counter of the copy with the stamp can have
 * @param held whether the tasks must not start after their containers have been created
 */
@Withers
public record AssignedVolume(
    String name,
    boolean protect,
    @Nullable VolumeStamp stamp,
    Requirement requirement,
    List<Id> tasks,
    String waitFor,
    List<CapturePurpose> captures,
    long position,
    boolean held)
    implements AssignedVolumeBuilder.With {
  public AssignedVolume {
    tasks = List.copyOf(tasks);
    captures = List.copyOf(captures);
  }

  /** Creates the instructions for a copy that needs no capture. */
  public AssignedVolume(
      String name,
      boolean protect,
      @Nullable VolumeStamp stamp,
      Requirement requirement,
      List<Id> tasks,
      String waitFor) {
    this(name, protect, stamp, requirement, tasks, waitFor, List.of(), 0, false);
  }

  /** Identifies the volumes that a task can use. */
  public enum Requirement {
    /** The volume has no data yet, so the task may create it. */
    NONE,
    /** The volume must exist. It is not known to have a stamp yet. */
    EXISTS,
    /** The volume must have the stamp. */
    STAMPED
  }

  /** Returns whether the tasks can use what the node has. */
  public boolean isSatisfiedBy(VolumeInventory found) {
    @Nullable VolumeStamp present = found.stamps().get(name);
    if (present != null && stamp != null && present.supersedes(stamp)) {
      return false;
    }
    return switch (requirement) {
      case NONE -> true;
      case EXISTS -> found.local().contains(name);
      case STAMPED -> present != null && stamp != null && present.isSameInstance(stamp);
    };
  }

  /**
   * Returns whether the bound instance has gone back in time, so that the node must stamp it as
   * outdated.
   *
   * @param counter the value of its counter, which was read after these instructions had arrived
   */
  public boolean isRewound(VolumeInventory found, long counter) {
    return counter < position && withRequirement(Requirement.STAMPED).isSatisfiedBy(found);
  }

  /**
   * Returns whether the copy has the stamp, but the leader has not recorded that yet. No task may
   * start until it has, because a volume that is re-created earlier receives the same stamp.
   */
  public boolean awaitsConfirmation(VolumeInventory found) {
    return requirement != Requirement.STAMPED
        && withRequirement(Requirement.STAMPED).isSatisfiedBy(found);
  }

  /**
   * Returns whether the node must write the {@link #stamp}. It never replaces the stamp of a later
   * generation, and never turns a re-created volume into the bound instance.
   */
  public boolean needsStamp(VolumeInventory found) {
    if (stamp == null || requirement == Requirement.STAMPED || !found.local().contains(name)) {
      return false;
    }
    @Nullable VolumeStamp present = found.stamps().get(name);
    return present == null || !present.volume().equals(stamp.volume())
        ? stamp.bound()
        : stamp.supersedes(present);
  }
}
