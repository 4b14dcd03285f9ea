package dev.skep.server.ops.status;

import dev.skep.api.model.Service;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.server.leader.image.ClusterImages;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds services whose pushed image is on no node, for example after {@code docker image prune
 * --all}. Thread-safe and non-blocking.
 */
public final class LostImageChecker {
  static final String REASON = "ImageLost";

  /**
   * Time after which a caller gets the previous result, so that a slow engine cannot delay the
   * status.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** How long a result without problems is reused. Problems are rechecked on each request. */
  private static final Duration CACHE_TTL = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(LostImageChecker.class);

  private final ClusterImages.Connector connector;
  private final InstantSource clock;
  private Instant checkedAt = Instant.EPOCH;
  private CompletableFuture<List<Problem>> scan = CompletableFuture.completedFuture(List.of());
  private List<Problem> previous = List.of();

  /** Creates a checker. It connects to engines only if a service uses a pushed image. */
  public LostImageChecker(ClusterImages.Connector connector, InstantSource clock) {
    this.connector = connector;
    this.clock = clock;
  }

  /** Returns a recent result, with at most one problem for each service. */
  public synchronized CompletionStage<List<Problem>> check(ClusterState state) {
    Instant now = clock.instant();
    boolean expired = Duration.between(checkedAt, now).abs().compareTo(CACHE_TTL) >= 0;
    if (scan.isDone() && (expired || !scan.resultNow().isEmpty())) {
      checkedAt = now;
      List<Problem> known = scan.resultNow();
      previous = known;
      ClusterImages images = new ClusterImages(state, connector);
      scan =
          CompletableFuture.supplyAsync(
                  () -> problems(state, images::isLost, known, now), Thread::startVirtualThread)
              .exceptionally(failure -> {
                LOG.warn("cannot check the pushed images", failure);
                return known;
              });
    }
    return scan.copy().completeOnTimeout(previous, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Evaluates all services. A problem that is already known keeps its start time. */
  static List<Problem> problems(
      ClusterState state, Predicate<PushedImage> isLost, List<Problem> known, Instant now) {
    List<Problem> problems = new ArrayList<>();
    for (Service service : state.activeServices().toList()) {
      String id = service.id().toString();
      Instant since =
          known.stream()
              .filter(problem -> problem.id().equals(id))
              .map(problem -> problem.health().since())
              .findFirst()
              .orElse(now);
      state
          .spec(service.id())
          .flatMap(spec -> PushedImage.parse(spec.task().container().image()))
          .filter(isLost)
          .map(image -> lost(image, since))
          .ifPresent(
              health -> problems.add(new Problem("service", id, service.meta().name(), health)));
    }
    return problems;
  }

  private static HealthView lost(PushedImage image, Instant since) {
    return HealthView.degraded(
        REASON,
        "no reachable node has image %s; %s"
            .formatted(image.displayName(), ClusterImages.restoreHint(image)),
        since);
  }
}
