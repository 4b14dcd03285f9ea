package dev.skep.admission.node;

import dev.skep.api.model.Cluster;
import dev.skep.api.model.EventReason;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.FeatureLevel;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The progress toward the automatic finalization of an upgrade.
 *
 * <p>The cluster stores how long its leaders have seen it ready, instead of a deadline. Neither an
 * election nor the clock of another leader can therefore shorten the wait.
 *
 * <p>The values must be stored before the level is raised, so they cannot be new fields. They are
 * entries of {@link Cluster.Spec#swarmSettings}, which every release preserves and none interprets.
 */
public record Finalization(ClusterState state) {
  /** How long all nodes run a release before the cluster finalizes it. */
  public static final Duration DELAY = Duration.ofDays(1);

  /** The time between two records of the progress, which is the most that an election loses. */
  public static final Duration RECORD_INTERVAL = Duration.ofMinutes(15);

  /** The level at which an administrator holds the cluster. */
  private static final String HELD_LEVEL = "Finalization.HeldLevel";

  private static final String ELAPSED_SECONDS = "Finalization.ElapsedSeconds";

  /** The revision of the state from which the elapsed time was computed. */
  private static final String REVISION = "Finalization.Revision";

  /** Returns the highest level that any node supports. */
  public int targetLevel() {
    return state.nodes().mapToInt(node -> FeatureLevel.of(node.description())).max().orElse(0);
  }

  /** Returns whether a node supports a higher level than the cluster has. */
  public boolean isPending() {
    return targetLevel() > state.featureLevel() && state.cluster().isPresent();
  }

  /** Returns whether an administrator holds the cluster at its level. */
  public boolean isHeld() {
    return stored().getOrDefault(HELD_LEVEL, 0L) == state.featureLevel();
  }

  /** Returns whether the wait advances, which requires that a finalization would be accepted. */
  public boolean isCounting() {
    return isPending() && !isHeld() && obstacles().isEmpty();
  }

  /** Returns why a finalization would be rejected, with one entry for each node. */
  public List<String> obstacles() {
    return FeatureLevelAdmission.problems(state, targetLevel());
  }

  /** Returns the recorded part of the wait, or empty if it has not begun or must begin again. */
  public Optional<Duration> elapsed() {
    long revision = stored().getOrDefault(REVISION, 0L);
    return Optional.ofNullable(stored().get(ELAPSED_SECONDS))
        .map(Duration::ofSeconds)
        .filter(_ -> revision <= state.revision().value())
        // An earlier release does not reset the wait, but the last upgrade of a node has an event.
        .filter(_ ->
            state
                .events()
                .noneMatch(
                    it -> it.revision() > revision && it.is(EventReason.NODE_LEVEL_CHANGED)));
  }

  /** Returns whether the recorded progress is from before a node's upgrade or downgrade. */
  public boolean isOutdated() {
    return stored().containsKey(ELAPSED_SECONDS) && elapsed().isEmpty();
  }

  /** Returns the expected time of the finalization, or empty while the wait does not advance. */
  public Optional<Instant> expectedAt(Instant now) {
    if (!isCounting()) {
      return Optional.empty();
    }
    Instant recorded = state.cluster().orElseThrow().meta().updatedAt();
    Instant from = Collections.max(List.of(recorded, now.minus(RECORD_INTERVAL)));
    return Optional.of(
        elapsed()
            .map(done -> from.plus(DELAY.minus(done)))
            .orElse(now.plus(DELAY))
            .truncatedTo(ChronoUnit.MINUTES));
  }

  /** Describes what happens next and the user's choices, or returns empty if nothing is pending. */
  public Optional<String> describe(Instant now) {
    if (!isPending()) {
      return Optional.empty();
    }
    String subject = "the upgrade to feature level " + targetLevel();
    if (isHeld()) {
      return Optional.of(
          subject
              + " is held, so its features stay disabled; run 'skep cluster finalize --resume' to finalize it after a day, or 'skep cluster finalize' to do so now");
    }
    String when =
        expectedAt(now)
            .map(time -> "at about " + time)
            .orElseGet(() ->
                "after all nodes have run it for a day, but %s"
                    .formatted(FeatureLevelAdmission.summarize(obstacles())));
    return Optional.of(
        "%s is finalized %s; to keep a downgrade possible, run 'skep cluster finalize --hold', or to enable its features now, run 'skep cluster finalize'"
            .formatted(subject, when));
  }

  /** Returns the cluster with the given progress, and no hold. */
  Cluster withElapsed(Duration elapsed) {
    return with(Map.of(ELAPSED_SECONDS, elapsed.toSeconds(), REVISION, state.revision().value()));
  }

  /** Returns the cluster without progress, and with or without a hold. */
  Cluster reset(boolean held) {
    return with(held ? Map.of(HELD_LEVEL, (long) state.featureLevel()) : Map.of());
  }

  private Cluster with(Map<String, Long> values) {
    Map<String, Long> settings = new HashMap<>(stored());
    settings.keySet().removeAll(List.of(HELD_LEVEL, ELAPSED_SECONDS, REVISION));
    settings.putAll(values);
    Cluster cluster = state.cluster().orElseThrow();
    return cluster.withSpec(cluster.spec().withSwarmSettings(settings));
  }

  private Map<String, Long> stored() {
    return state.settings().swarmSettings();
  }
}
