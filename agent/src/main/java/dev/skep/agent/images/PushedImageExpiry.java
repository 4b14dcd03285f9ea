package dev.skep.agent.images;

import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.value.PushedImage;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes old pushed images regardless of disk usage, because every build adds one. This class is
 * thread-safe.
 */
final class PushedImageExpiry {
  /** Minimum time that an image without a container is kept, so that a rollback is fast. */
  static final Duration GRACE_PERIOD = Duration.ofHours(1);

  /** The grace period while the node needs space. It covers an update that pulls in advance. */
  static final Duration SHORT_GRACE_PERIOD = Duration.ofMinutes(10);

  /** Time for which a need for space lasts. It is renewed while disk pressure lasts. */
  private static final Duration NEED_DURATION = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(PushedImageExpiry.class);

  private final ImageStore store;
  private final Map<String, Instant> idleSince = new HashMap<>();
  private volatile Instant spaceNeededAt = Instant.MIN;

  PushedImageExpiry(ImageStore store) {
    this.store = store;
  }

  /** Shortens the grace period for a while. */
  void onSpaceNeeded(Instant now) {
    spaceNeededAt = now;
  }

  /** Returns the images that can be removed if the managers confirm that they are unused. */
  synchronized List<String> expired(Instant now) throws RuntimeFailure {
    List<String> idle =
        store.list().stream()
            .filter(image -> !image.inUse())
            .flatMap(image -> image.names().stream())
            .filter(PushedImage::matches)
            .toList();
    idleSince.keySet().retainAll(Set.copyOf(idle));
    boolean needsSpace = now.isBefore(spaceNeededAt.plus(NEED_DURATION));
    Duration grace = needsSpace ? SHORT_GRACE_PERIOD : GRACE_PERIOD;
    return idle.stream()
        .filter(name -> !idleSince.computeIfAbsent(name, _ -> now).plus(grace).isAfter(now))
        .toList();
  }

  /** Removes the expired images among the unused ones. Other tags of an image are kept. */
  synchronized void remove(Set<String> unused, Instant now) throws RuntimeFailure {
    for (String name : expired(now).stream().filter(unused::contains).toList()) {
      try {
        store.remove(new ImageStore.StoredImage(name, List.of(name), 0, false));
        idleSince.remove(name);
        LOG.info("removed unused image {}", name);
      } catch (RuntimeFailure.Rejected e) {
        LOG.info("cannot remove image {}: {}", name, e.message());
      }
    }
  }
}
