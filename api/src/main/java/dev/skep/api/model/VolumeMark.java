package dev.skep.api.model;

/**
 * The value of the counter that a node keeps next to the bound copy of a volume. The node
 * increments it after the data has been copied for a round or a snapshot, and before that copy is
 * committed. A disk with a lower value than the committed one has therefore gone back in time.
 *
 * @param generation the {@link Volume#generation} of the copy. Positions of different generations
 *     are not comparable.
 * @param position the value of the counter
 */
public record VolumeMark(long generation, long position) {

  /** Returns a volume that records this mark, unless it has a later one or another generation. */
  public Volume recordIn(Volume volume) {
    return volume.generation() == generation && position > volume.position()
        ? volume.withPosition(position)
        : volume;
  }
}
