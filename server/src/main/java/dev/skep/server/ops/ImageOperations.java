package dev.skep.server.ops;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.util.FairSemaphore;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.PushedImageView;
import dev.skep.server.leader.image.ClusterImages;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Stores images on the nodes. Every deployer may push, because a {@link PushedImage} cannot replace
 * another image and has no effect until a service refers to it.
 */
public final class ImageOperations {
  /**
   * Maximum number of one client's concurrent uploads to a manager. All clients together can have
   * twice as many, which limits the memory for them.
   */
  static final int MAX_UPLOADS = 4;

  /** Time after which an upload is confirmed although its spare copy is still being created. */
  private static final Duration REPLICATION_WAIT = Duration.ofSeconds(30);

  private final Authorizer authorizer;
  private final NodeEndpoints endpoints;
  private final FairSemaphore uploads;

  ImageOperations(Authorizer authorizer, NodeEndpoints endpoints, FairSemaphore uploads) {
    this.authorizer = authorizer;
    this.endpoints = endpoints;
    this.uploads = uploads;
  }

  /**
   * Checks whether an image must be uploaded, in which case the result has no nodes.
   *
   * @param bytes the expected size, or 0 if unknown; the check fails if no node has space for it
   */
  public CompletionStage<PushedImageView> find(String reference, long bytes) {
    ClusterImages images = images();
    PushedImage image = parse(reference);
    return CompletableFuture.supplyAsync(
        () ->
            new PushedImageView(
                reference,
                images.find(image, upload(bytes)).stream().toList(),
                List.of(),
                List.of()),
        Thread::startVirtualThread);
  }

  /**
   * Stores an image without blocking the caller.
   *
   * @param bytes the expected size, or 0 if unknown
   * @param archive the output of {@code docker save}, which the caller must close afterward
   */
  public CompletionStage<PushedImageView> push(String reference, long bytes, InputStream archive) {
    ClusterImages images = images();
    PushedImage image = parse(reference);
    String client = authorizer.principal().name();
    if (!uploads.tryAcquire(client)) {
      throw Rejection.temporary(
          "this manager is already receiving images from %s, and has no free upload for you; try again later"
              .formatted(String.join(", ", uploads.holders())));
    }
    CompletableFuture<List<String>> nodes = new CompletableFuture<>();
    Thread.ofVirtual()
        .name("skep-image-upload")
        .start(() -> {
          try {
            List<String> first = List.of(images.store(image, upload(bytes), archive));
            var _ = nodes.completeOnTimeout(first, REPLICATION_WAIT.toSeconds(), TimeUnit.SECONDS);
            nodes.complete(images.replicate(image));
          } catch (RuntimeException | InterruptedException e) {
            nodes.completeExceptionally(e);
          } finally {
            uploads.release(client);
          }
        });
    return nodes.thenApply(names -> new PushedImageView(reference, names, List.of(), List.of()));
  }

  private ClusterImages.Upload upload(long bytes) {
    return new ClusterImages.Upload(bytes, authorizer.allows(Permission.CLUSTER_WRITE));
  }

  private ClusterImages images() {
    return new ClusterImages(
        authorizer.cluster(Permission.STACK_WRITE).store().state(), endpoints::images);
  }

  private static PushedImage parse(String reference) {
    return PushedImage.parse(reference)
        .orElseThrow(() ->
            Rejection.invalid(
                "invalid image name '%s': must have the form %sPATH:ARCHITECTURE-DIGEST"
                    .formatted(reference, PushedImage.PREFIX)));
  }
}
