package dev.skep.server.ops.stacks;

import dev.skep.admission.decision.AdmissionWarning;
import dev.skep.admission.decision.AdmittedRequest;
import dev.skep.admission.decision.RejectedException;
import dev.skep.admission.decision.Request;
import dev.skep.api.Id;
import dev.skep.api.model.ChangeRisk;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.model.ServiceSpec;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.Mutation;
import dev.skep.api.value.PushedImage;
import dev.skep.server.cluster.store.AdmissionFunction;
import dev.skep.server.leader.image.ClusterImages;
import dev.skep.server.leader.image.ImageConnector;
import dev.skep.server.ops.access.ChangeRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requires force for a rollback to a pushed image that no node has. A rollback does not wait for a
 * pull, so it would stop working tasks and then fail to replace them.
 */
public record RollbackImageCheck(ImageConnector connector) {
  /** Time after which a rollback continues unchecked, because it is often urgent. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(RollbackImageCheck.class);

  /** Returns the rollback with a warning for each image that is lost or could not be checked. */
  CompletionStage<AdmissionFunction> addTo(ChangeRequest change, AdmissionFunction rollback) {
    return change
        .evaluate(state ->
            CompletableFuture.supplyAsync(
                    () -> Optional.of(lostImages(state, rollback)), Thread::startVirtualThread)
                .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                  LOG.warn("cannot check the pushed images of a rollback: {}", failure.toString());
                  return Optional.empty();
                }))
        .thenApply(lost -> withWarnings(rollback, lost));
  }

  private Set<PushedImage> lostImages(ClusterState state, AdmissionFunction rollback) {
    AdmittedRequest admitted;
    try {
      admitted = rollback.evaluate(state, new Request(new Id(0, 0), state.time(), ""));
    } catch (RejectedException reportedByTheCommit) {
      return Set.of();
    }
    try (ClusterImages images = new ClusterImages(state, connector)) {
      return specsWithAnotherImage(state, admitted)
          .flatMap(spec -> pushedImage(spec).stream())
          .distinct()
          .filter(images::isLost)
          .collect(Collectors.toUnmodifiableSet());
    }
  }

  /** Adds the warnings to a rollback. An empty {@code lost} means that the check failed. */
  private static AdmissionFunction withWarnings(
      AdmissionFunction rollback, Optional<Set<PushedImage>> lost) {
    return (state, request) -> {
      AdmittedRequest admitted = rollback.evaluate(state, request);
      Stream<AdmissionWarning> warnings =
          specsWithAnotherImage(state, admitted)
              .flatMap(spec ->
                  pushedImage(spec)
                      .filter(image -> lost.isEmpty() || lost.get().contains(image))
                      .stream()
                      .map(image ->
                          lost.isEmpty()
                              ? uncheckedWarning(spec, image)
                              : lostWarning(spec, image)));
      return admitted.withWarnings(Stream.concat(admitted.warnings().stream(), warnings).toList());
    };
  }

  private static AdmissionWarning lostWarning(ServiceSpec spec, PushedImage image) {
    return new AdmissionWarning(
        ChangeRisk.IMAGE_UNAVAILABLE,
        "service %s would use image %s, which no reachable node has; %s"
            .formatted(spec.name(), image.displayName(), ClusterImages.restoreHint(image)),
        true);
  }

  private static AdmissionWarning uncheckedWarning(ServiceSpec spec, PushedImage image) {
    return new AdmissionWarning(
        ChangeRisk.IMAGE_UNAVAILABLE,
        "cannot check whether a node still has image %s of service %s; try again when 'skep image ls' responds"
            .formatted(image.displayName(), spec.name()),
        true);
  }

  private static Stream<ServiceSpec> specsWithAnotherImage(
      ClusterState state, AdmittedRequest admitted) {
    return admitted.transaction().mutations().stream()
        .flatMap(mutation ->
            mutation instanceof Mutation.Put(ServiceRevision revision)
                    && !state
                        .spec(revision.service())
                        .flatMap(RollbackImageCheck::pushedImage)
                        .equals(pushedImage(revision.spec()))
                ? Stream.of(revision.spec())
                : Stream.empty());
  }

  private static Optional<PushedImage> pushedImage(ServiceSpec spec) {
    return PushedImage.parse(spec.task().container().image());
  }
}
