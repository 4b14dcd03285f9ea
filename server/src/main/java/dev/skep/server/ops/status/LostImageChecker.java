package dev.skep.server.ops.status;

import dev.skep.api.model.HealthReason;
import dev.skep.api.model.Service;
import dev.skep.api.model.WarningReason;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.HealthView;
import dev.skep.api.wire.rest.StatusView.Problem;
import dev.skep.api.wire.rest.StatusView.Warning;
import dev.skep.server.leader.image.ClusterImages;
import dev.skep.server.leader.image.ImageConnector;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds services whose pushed image is on no node, for example after the loss of two nodes, and
 * such images without a spare copy. Thread-safe and non-blocking.
 */
public final class LostImageChecker {

  /**
   * Time after which a caller gets the previous result, so that a slow node cannot delay the
   * status.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** How long a result without problems is reused. Problems are rechecked on each request. */
  private static final Duration CACHE_TTL = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(LostImageChecker.class);

  private final ImageConnector connector;
  private final InstantSource clock;
  private Instant checkedAt = Instant.EPOCH;
  private Findings previous = new Findings(List.of(), List.of());
  private CompletableFuture<Findings> scan = CompletableFuture.completedFuture(previous);

  /**
   * The result of a check.
   *
   * @param problems one for each service whose image is lost
   * @param warnings one for each image of a service that has no spare copy
   */
  public record Findings(List<Problem> problems, List<Warning> warnings) {}

  /** Creates a checker. It connects to nodes only if a service uses a pushed image. */
  public LostImageChecker(ImageConnector connector, InstantSource clock) {
    this.connector = connector;
    this.clock = clock;
  }

  /** Returns a recent result, with at most one problem for each service. */
  public synchronized CompletionStage<Findings> check(ClusterState state) {
    Instant now = clock.instant();
    boolean expired = Duration.between(checkedAt, now).abs().compareTo(CACHE_TTL) >= 0;
    if (scan.isDone() && (expired || !scan.resultNow().problems().isEmpty())) {
      checkedAt = now;
      Findings known = scan.resultNow();
      previous = known;
      scan =
          CompletableFuture.supplyAsync(
                  () -> {
                    try (ClusterImages images = new ClusterImages(state, connector)) {
                      return new Findings(
                          problems(state, images::isLost, known.problems(), now),
                          warnings(state, images::findOnlyHolder));
                    }
                  },
                  Thread::startVirtualThread)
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

  /** Warns about each image of a service that only one node has. */
  static List<Warning> warnings(
      ClusterState state, Function<PushedImage, Optional<String>> onlyHolder) {
    return state
        .activeServices()
        .flatMap(service -> state.spec(service.id()).stream())
        .map(spec -> spec.task().container().image())
        .distinct()
        .sorted()
        .flatMap(name -> PushedImage.parse(name).stream())
        .flatMap(image -> onlyHolder.apply(image).map(node -> noSpareCopy(image, node)).stream())
        .toList();
  }

  private static Warning noSpareCopy(PushedImage image, String node) {
    return Warning.of(
        WarningReason.NO_SPARE_IMAGE_COPY,
        ("only node %s has image %s, so it is lost if that node fails; skep"
                + " creates a spare copy within 5 minutes if another node has enough free disk space")
            .formatted(node, image.displayName()));
  }

  private static HealthView lost(PushedImage image, Instant since) {
    return HealthView.degraded(
        HealthReason.IMAGE_LOST,
        "no reachable node has image %s; %s"
            .formatted(image.displayName(), ClusterImages.restoreHint(image)),
        since);
  }
}
