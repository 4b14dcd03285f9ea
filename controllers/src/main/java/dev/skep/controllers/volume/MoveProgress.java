package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.Withers;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.StoredVolume;
import dev.skep.api.volume.IncompleteCopies;
import dev.skep.api.volume.Switchovers;
import dev.skep.api.volume.VolumeMoves;
import dev.skep.api.volume.VolumeOperation.Moving;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The progress of one move in one leader term. The phase is in the cluster state, and the data that
 * has been copied is on the target. All times come from one monotonic clock.
 *
 * @param volumes the names of the volumes that move together, sorted
 * @param source the ID of the node that has the originals
 * @param move the move when this leader began to work on it
 * @param term the leader term
 * @param stage the latest stage that this term has reached
 * @param space the result of {@link MoveStep.Measure}, or null
 * @param copies the ID of the copy that this term uses, by the volume's name
 * @param standbyCopies the ID of the standby copy on the target, by the volume's name. The move
 *     adopts such a copy.
 * @param passes the finished live passes, oldest first
 * @param failedPasses the number of passes that have failed
 * @param replaced whether this term may have deleted a complete volume on the target
 * @param observed the result of the previous step if it was an inspection, and otherwise empty
 * @param failure the failure of the previous step, or null
 * @param failingSince the time of the first failure since the latest progress, or null
 * @param progressAt the time at which the move last finished a step or transferred data
 */
@Withers
public record MoveProgress(
    List<String> volumes,
    Id source,
    Volume.Move move,
    long term,
    Stage stage,
    @Nullable Space space,
    Map<String, String> copies,
    Map<String, String> standbyCopies,
    List<Pass> passes,
    int failedPasses,
    boolean replaced,
    List<Observation> observed,
    @Nullable StepFailure failure,
    @Nullable Instant failingSince,
    Instant progressAt)
    implements MoveProgressBuilder.With {
  /** The stages within the phases that stop the tasks. */
  public enum Stage {
    STARTED,
    /** The final pass has succeeded. */
    VERIFIED,
    /** The copies are marked as complete. */
    MARKED
  }

  /**
   * The result of {@link MoveStep.Inspect} for one volume.
   *
   * @param name the volume's name
   * @param source the volume on the source, or empty if it does not exist
   * @param stamp the stamp that the volume on the source has or is about to get, or null
   * @param target the volume on the target, or empty if it does not exist
   * @param containers the names of the running containers that use the volume on the source
   */
  public record Observation(
      String name,
      Optional<StoredVolume> source,
      @Nullable VolumeStamp stamp,
      Optional<StoredVolume> target,
      List<String> containers) {
    /**
     * Returns the {@link #stamp} to record. A node stamps whichever volume it has, and can report
     * that before the next step, so a stamp that is not expected yet is not read.
     */
    public static @Nullable VolumeStamp stampOf(
        Volume volume, Supplier<@Nullable VolumeStamp> read) {
      return volume.expectedStamp().isPresent() ? read.get() : volume.stamp();
    }
  }

  /** The space that all copies still need, and the space that they may use on the target. */
  public record Space(long neededBytes, long availableBytes) {}

  /**
   * A live pass over all volumes.
   *
   * @param changedBytes the total size of the files that the pass had to read
   * @param sentBytes the number of bytes that the source sent
   */
  public record Pass(long changedBytes, long sentBytes, Instant finishedAt) {}

  /** Returns the initial progress of a volume's move, or empty if it is not being moved. */
  public static Optional<MoveProgress> start(ClusterState state, Volume volume, Instant now) {
    Volume.@Nullable Move move = Moving.of(volume).map(Moving::move).orElse(null);
    return volume.node() == null || move == null
        ? Optional.empty()
        : Optional.of(
            new MoveProgress(
                VolumeMoves.of(state, move.attempt()).stream().map(Volume::name).toList(),
                volume.node(),
                move,
                state.term(),
                Stage.STARTED,
                null,
                Map.of(),
                standbyCopies(state, move),
                List.of(),
                0,
                false,
                List.of(),
                null,
                null,
                now));
  }

  private static Map<String, String> standbyCopies(ClusterState state, Volume.Move move) {
    Map<String, String> copies = new TreeMap<>();
    for (Volume volume : VolumeMoves.of(state, move.attempt())) {
      Switchovers.copyOn(volume, move.target()).ifPresent(it -> copies.put(volume.name(), it.id()));
    }
    return Collections.unmodifiableMap(copies);
  }

  /** Returns the progress after a step without a result has succeeded. */
  public MoveProgress after(MoveStep step, Instant now) {
    MoveProgress next = withObserved(List.of()).withFailure(null);
    return switch (step) {
      case MoveStep.Delete delete -> next.deleting(delete).advancedAt(now);
      case MoveStep.Create(StoredVolume original, String copy) ->
          next.using(original.name(), copy).advancedAt(now);
      case MoveStep.Reuse reuse -> next.using(reuse.volume(), reuse.copy()).advancedAt(now);
      case MoveStep.FinalPass _ -> next.withStage(Stage.VERIFIED).advancedAt(now);
      case MoveStep.MarkComplete _ -> next.withStage(Stage.MARKED).advancedAt(now);
      // These waits have their own timeouts.
      case MoveStep.Wait(MoveStep.Awaited awaited)
          when awaited == MoveStep.Awaited.BACKUP
              || awaited == MoveStep.Awaited.JOB
              || awaited == MoveStep.Awaited.DEPENDENCY
              || awaited == MoveStep.Awaited.BUDGET ->
          next.advancedAt(now);
      case MoveStep.Wait _ -> next.withFailingSince(null);
      case MoveStep.Measure _, MoveStep.LivePass _, MoveStep.Stop _ -> next.advancedAt(now);
      default -> next;
    };
  }

  /** Returns the progress after an inspection. It adopts the copies of earlier leaders. */
  public MoveProgress afterInspection(List<Observation> observations) {
    MoveProgress next = withObserved(observations).withFailure(null);
    for (Observation observation : observations) {
      Optional<StoredVolume> copy = observation.target().filter(this::created);
      if (copy.isPresent() && !copies.containsKey(observation.name())) {
        next = next.using(observation.name(), copy.get().copy());
      }
    }
    return next;
  }

  /** Returns the progress after a live pass has succeeded. */
  public MoveProgress afterLivePass(Pass pass) {
    return after(new MoveStep.LivePass(), pass.finishedAt())
        .withPasses(Stream.concat(passes.stream(), Stream.of(pass)).toList());
  }

  /** Returns the progress after a step has failed. */
  public MoveProgress afterFailure(MoveStep step, StepFailure cause, Instant now) {
    boolean pass = step instanceof MoveStep.LivePass || step instanceof MoveStep.FinalPass;
    return (step instanceof MoveStep.Delete delete && cause.unreachable() ? deleting(delete) : this)
        .withFailedPasses(failedPasses + (pass ? 1 : 0))
        .withObserved(List.of())
        .withFailure(cause)
        .withFailingSince(failingSince == null ? now : failingSince);
  }

  /** Returns the progress after the move has finished a step or transferred data at a time. */
  public MoveProgress advancedAt(Instant time) {
    return time.isBefore(progressAt) ? this : withFailingSince(null).withProgressAt(time);
  }

  private MoveProgress deleting(MoveStep.Delete delete) {
    return withReplaced(replaced || !delete.observed().incomplete());
  }

  private MoveProgress using(String volume, String copy) {
    Map<String, String> all = new TreeMap<>(copies);
    all.put(volume, copy);
    return withCopies(Collections.unmodifiableMap(all));
  }

  /** Returns the ID for a new copy. A deposed leader cannot mistake it for one that it has seen. */
  String newCopy(Volume volume) {
    return move.attempt()
        + "-"
        + term
        + "-"
        + volumes.indexOf(volume.name())
        + IncompleteCopies.idSuffix(volume);
  }

  /**
   * Returns whether this move has created a volume, in any term, or adopts it as a standby copy.
   */
  boolean created(StoredVolume found) {
    return found.copy().startsWith(move.attempt().toString())
        || (found.incomplete() && found.copy().equals(standbyCopies.get(found.name())));
  }
}
