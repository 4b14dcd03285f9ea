package dev.skep.server.leader.image;

import dev.skep.api.Id;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.LayerStoreView.Image;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides which copies of images the leader removes. It is pure, and has three safeguards:
 *
 * <ul>
 *   <li>A copy expires only after one leader has seen it unused for a whole grace period. A new
 *       leader starts again, so neither an election nor a restored state shortens the period.
 *   <li>A push changes the copy's version. That restarts the period, and the node ignores a removal
 *       of the previous version.
 *   <li>The time comes from the leader's monotonic clock, so no other clock matters.
 * </ul>
 *
 * @param unusedSince when each copy was first seen unused, in nanoseconds
 * @param expired the copies to remove
 */
record ImageExpiry(Map<Copy, Long> unusedSince, List<Copy> expired) {
  /** The state of a new leader. */
  static final ImageExpiry INITIAL = new ImageExpiry(Map.of(), List.of());

  /** How long an unused image is kept, so that users can deploy it. */
  static final Duration GRACE_PERIOD = Duration.ofHours(1);

  /** The grace period on a node that is near disk pressure. */
  static final Duration SHORT_GRACE_PERIOD = Duration.ofMinutes(10);

  /** One version of an image's record on one node. */
  record Copy(Id node, Image image) {}

  /**
   * Returns the decision for the next round.
   *
   * @param retained the images that the cluster needs, from a state that a quorum has confirmed
   *     after the survey
   */
  ImageExpiry next(LayerSurvey survey, Set<String> retained, long nowNanos) {
    // A service can use an image's content under a name that has not been recorded yet.
    Set<String> unrecorded =
        retained.stream()
            .filter(name ->
                survey.count(reply -> reply.image(name).isPresent())
                    < Math.min(LayerStores.COPIES, survey.replies().size()))
            .flatMap(name -> PushedImage.parse(name).stream())
            .map(PushedImage::configDigest)
            .collect(Collectors.toSet());
    Map<Copy, Long> unused = new HashMap<>();
    List<Copy> due = new ArrayList<>();
    for (LayerSurvey.Reply reply : survey.replies()) {
      Duration grace = reply.view().spareBytes() > 0 ? GRACE_PERIOD : SHORT_GRACE_PERIOD;
      for (Image image : reply.view().images()) {
        if (!retained.contains(image.name()) && !unrecorded.contains(image.config())) {
          Copy copy = new Copy(reply.node().id(), image);
          long since = unusedSince.getOrDefault(copy, nowNanos);
          unused.put(copy, since);
          if (nowNanos - since >= grace.toNanos()) {
            due.add(copy);
          }
        }
      }
    }
    return new ImageExpiry(Map.copyOf(unused), List.copyOf(due));
  }
}
