package dev.skep.api.model;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.value.Immutable;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of a volume's standby. The volumes that tasks need on one node are captured in the same
 * pause, and their standbys change in the same commit.
 *
 * @param target the copy that receives the next round, or null while no node is suitable
 * @param latest the latest round that is complete and on disk for all of those volumes, or null. It
 *     is on another node than the target while a new target receives its first round.
 * @param problem why the latest attempt did not complete a round, or null
 * @param skippedRounds the number of rounds that have been skipped or have failed
 */
@Withers
public record Standby(
    @Nullable Copy target, @Nullable Round latest, @Nullable Reason problem, long skippedRounds)
    implements StandbyBuilder.With {
  /** A standby that has no node yet. */
  public static final Standby NONE = new Standby(null, null, null, 0);

  /**
   * An incomplete volume with the original's name on another node.
   *
   * @param hostname the node's hostname when it was chosen
   * @param id the copy ID with which the volume is created
   */
  public record Copy(Id node, String hostname, String id) {
    public Copy {
      hostname = Immutable.string(hostname);
      id = Immutable.string(id);
    }
  }

  /**
   * A crash-consistent state of the volumes that a copy holds.
   *
   * @param capture the ID of the capture that was sent
   * @param capturedAt a time on the leader's clock. The state has every write that the service had
   *     acknowledged before it. It advances without a new capture while the volumes are unchanged.
   * @param pause how long the writers were frozen for the capture
   * @param bytes the disk usage of this volume's files
   */
  @Withers
  public record Round(Copy copy, Id capture, Instant capturedAt, Duration pause, long bytes)
      implements StandbyRoundBuilder.With {}

  /** Returns the distinct copies that the standby needs, which nothing else may delete. */
  public Stream<Copy> copies() {
    return Stream.concat(Stream.ofNullable(target), Stream.ofNullable(latest).map(Round::copy))
        .distinct();
  }
}
