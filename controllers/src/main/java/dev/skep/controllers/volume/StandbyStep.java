package dev.skep.controllers.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Standby;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeMark;
import dev.skep.api.model.VolumeStamp;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A step that {@link StandbyPlanner} has chosen. Each can be interrupted and repeated. */
public sealed interface StandbyStep {
  /** Ends the attempt in progress, if there is one, and waits for a change or for the delay. */
  record Wait(Duration delay) implements StandbyStep {}

  /**
   * Changes the standbys of volumes in one commit, unless one of the volumes has changed.
   *
   * @param volumes the volumes with their new standbys, and the versions that the planner saw
   */
  record Update(List<Volume> volumes, Outcome outcome) implements StandbyStep {
    /** The effect of the update on the attempt in progress. */
    public enum Outcome {
      /** The attempt starts again. */
      NONE,
      COMPLETED,
      FAILED
    }
  }

  /** Ends a failed attempt without recording it, because the next one is likely to succeed. */
  record Retry() implements StandbyStep {}

  /** Gives up on the step in progress. */
  record Abort(StepFailure failure) implements StandbyStep {}

  /** A step that calls nodes. */
  sealed interface Call extends StandbyStep {}

  /**
   * Lists the rounds of the copies that should hold the latest round.
   *
   * @param copies the copies, by the name of their volume
   */
  record Check(Map<String, Standby.Copy> copies) implements Call {}

  /** Makes a copy incomplete again if a switchover completed it, and then failed. */
  record Reopen(String volume, Standby.Copy copy) implements Call {}

  /**
   * Turns the volume that a switchover left on the former primary into a standby copy that holds
   * its data as a round, and lists the rounds. A volume that cannot keep its data is not changed.
   */
  record Inherit(String volume, Standby.Round round, long generation) implements Call {}

  /** Measures whether a node has room for copies of the volumes. */
  record Measure(List<String> volumes, Id primary, Id node) implements Call {}

  /** Starts an attempt. It lists the rounds of each target, and inspects those that have none. */
  record Inspect(Plan plan) implements Call {}

  /** Captures the volumes on the primary. */
  record Capture(Plan plan, Id id, Duration maxPause) implements Call {}

  /** Creates an empty copy of a volume. */
  record Create(Id primary, String volume, Standby.Copy copy) implements Call {}

  /**
   * Turns a previous copy whose data could not be inherited into a standby copy without a round.
   */
  record Reuse(String volume, Standby.Copy copy, long generation) implements Call {}

  /**
   * Sends a volume's capture.
   *
   * @param keep the committed round, if it is in that copy
   * @param mark the mark that the copy records for the round, or null
   */
  record Send(
      Id primary,
      String volume,
      Standby.Copy copy,
      Id capture,
      Instant capturedAt,
      Optional<Id> keep,
      @Nullable VolumeMark mark)
      implements Call {}

  /**
   * The volumes and the targets of an attempt, which ends if one of them changes.
   *
   * @param stamps the stamps of the bound instances, by name
   * @param targets the copies, which are on one node, by the name of their volume
   * @param updatedAt the last update of each volume, by name. It reveals a switchover that has
   *     written to the copy and ended between two steps.
   */
  record Plan(
      Id primary,
      Map<String, VolumeStamp> stamps,
      Map<String, Standby.Copy> targets,
      Map<String, Instant> updatedAt) {
    /** Returns the ID of the node that has the copies. */
    public Id target() {
      return targets.values().iterator().next().node();
    }

    /** Returns whether another plan copies the same instances to the same targets. */
    boolean hasSameCopies(Plan other) {
      return primary.equals(other.primary)
          && stamps.equals(other.stamps)
          && targets.equals(other.targets);
    }
  }
}
