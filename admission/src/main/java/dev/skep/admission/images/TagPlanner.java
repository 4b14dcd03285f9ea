package dev.skep.admission.images;

import dev.skep.api.state.ClusterState;
import dev.skep.api.util.Backoff;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides when the leader checks one tag, for all services that follow it. An update starts only
 * directly after a check, so a digest that was withdrawn in the meantime is never deployed.
 *
 * @param checkedAt the end of this leader's last check
 * @param failures the number of consecutive failed checks
 */
public record TagPlanner(Instant checkedAt, int failures) {
  /** The planner of a leader that has not checked the tag yet. */
  public static final TagPlanner INITIAL = new TagPlanner(Instant.EPOCH, 0);

  /** The delays after failures. They never exceed the interval. */
  private static final Backoff RETRY = new Backoff(Duration.ofSeconds(10), Duration.ofHours(1));

  /** Returns the tags that services follow. */
  public static Set<String> tags(ClusterState state) {
    return state
        .activeSpecs()
        .filter(spec -> spec.followsTag() && TagGroup.whyUntracked(spec).isEmpty())
        .map(spec -> spec.image().tagged())
        .collect(Collectors.toSet());
  }

  /** Returns the time of the next check for the {@linkplain TagGroup#following groups} of a tag. */
  public Instant nextCheck(List<TagGroup> groups, Instant now) {
    if (now.isBefore(checkedAt)) {
      // A new term has set the cluster's time back.
      return now;
    }
    Instant earliest = checkedAt.plus(RETRY.delayAfter(Math.max(1, failures)));
    return groups.stream()
        .flatMap(group ->
            Stream.concat(
                Stream.of(checkedAt.plus(group.settings().orElseThrow().interval())),
                (failures > 0 ? Optional.of(earliest) : updateAt(group, now))
                    .map(time -> time.isAfter(earliest) ? time : earliest).stream()))
        .min(Comparator.naturalOrder())
        .orElse(Instant.MAX);
  }

  private static Optional<Instant> updateAt(TagGroup group, Instant now) {
    if (group.digestToRestore().isPresent()) {
      return Optional.of(now);
    }
    return group
        .newDigest()
        .filter(_ -> group.services().stream().allMatch(it -> it.tagStatus().problem().isEmpty()))
        .flatMap(digest -> {
          Optional<TagGroup.Hold> hold = group.automaticHold(digest, now);
          return hold.isEmpty() ? Optional.of(now) : hold.map(TagGroup.Hold::until);
        });
  }

  /** Returns whether a failure is reported now. A single one can be a brief outage. */
  public boolean reportsFailure() {
    return failures > 0;
  }

  /** Returns the planner after a check. */
  public TagPlanner afterCheck(boolean failed, Instant now) {
    return new TagPlanner(now, failed ? failures + 1 : 0);
  }
}
