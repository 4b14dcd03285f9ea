package dev.skep.server.ops.images;

import dev.skep.admission.decision.Rejection;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.RetainedImages;
import dev.skep.api.util.FairSemaphore;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.ImageCheckRequest;
import dev.skep.api.wire.rest.ImageCheckView;
import dev.skep.api.wire.rest.ImagePushRequest;
import dev.skep.api.wire.rest.LayerStoreView;
import dev.skep.api.wire.rest.LayerStoreView.Blob;
import dev.skep.api.wire.rest.PushedImageView;
import dev.skep.api.wire.rest.StoredImageView;
import dev.skep.server.cluster.tunnel.UnreachableException;
import dev.skep.server.leader.image.ClusterImages;
import dev.skep.server.leader.image.ImageConnector;
import dev.skep.server.leader.image.LayerStore;
import dev.skep.server.leader.image.LayerStore.Client;
import dev.skep.server.leader.image.LayerTransfers;
import dev.skep.server.leader.image.LocalLayers;
import dev.skep.server.ops.access.Authorizer;
import dev.skep.server.ops.access.Permission;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Stores images on the nodes. Every deployer may push, because a {@link PushedImage} cannot replace
 * another image and has no effect until a service refers to it. No method blocks.
 */
public final class ImageOperations {
  /**
   * Maximum number of one client's concurrent transfers on a manager. All clients together can have
   * twice as many, which limits the memory for them.
   */
  private static final int MAX_TRANSFERS = 4;

  /** Maximum number of one client's running and waiting requests. */
  private static final int MAX_REQUESTS = 16;

  /** Maximum time for which a request waits for one of the transfers to end. */
  private static final Duration QUEUE_TIMEOUT = Duration.ofMinutes(10);

  private final Authorizer authorizer;
  private final ImageConnector connector;
  private final Limits limits;
  private final InstantSource clock;

  /** The limits that all clients of a manager share. Queries do not wait for transfers. */
  public static final class Limits {
    private final Map<String, Integer> requests = new ConcurrentHashMap<>();
    private final FairSemaphore transfers = new FairSemaphore(MAX_TRANSFERS);
    private final FairSemaphore queries = new FairSemaphore(2);
  }

  @FunctionalInterface
  private interface ClusterCall<T> {
    T run(ClusterImages images) throws InterruptedException;
  }

  /** A blocking call of this node's layer store. */
  @FunctionalInterface
  public interface LocalCall<T> {
    T run(LayerStore store) throws IOException;
  }

  /** A blocking transfer of this node. */
  @FunctionalInterface
  public interface TransferCall<T> {
    T run(LayerTransfers transfers) throws IOException, InterruptedException;
  }

  public ImageOperations(
      Authorizer authorizer, ImageConnector connector, Limits limits, InstantSource clock) {
    this.authorizer = authorizer;
    this.connector = connector;
    this.limits = limits;
    this.clock = clock;
  }

  /** Returns the layers that must be uploaded. Fails if too few nodes have space for them. */
  public CompletionStage<ImageCheckView> check(ImageCheckRequest request) {
    ClusterState state = state(Permission.STACK_WRITE);
    if (request.layers().size() > LayerStoreView.MAX_LAYERS) {
      throw Rejection.invalid(
          "the image has more than " + LayerStoreView.MAX_LAYERS + " layers; merge some of them");
    }
    request.layers().forEach(ImageOperations::checkDigest);
    return run(
        state, limits.queries, images -> new ImageCheckView(images.check(request, client())));
  }

  /**
   * Verifies a layer and stores it on at least one node.
   *
   * @param size an upper estimate of the content's size in bytes, as a decimal number
   * @param content a plain or gzipped tar archive, which the caller must close afterward
   */
  public CompletionStage<Blob> upload(String digest, String size, InputStream content) {
    ClusterState state = state(Permission.STACK_WRITE);
    checkDigest(digest);
    if (!size.matches("\\d{1,18}")) {
      throw Rejection.invalid("invalid size: must be a number of bytes");
    }
    return run(
        state,
        limits.transfers,
        images -> images.upload(digest, Long.parseLong(size), client(), content));
  }

  /** Records an image whose layers were uploaded, and creates its copies. */
  public CompletionStage<PushedImageView> push(String reference, ImagePushRequest request) {
    ClusterState state = state(Permission.STACK_WRITE);
    PushedImage image = parse(reference);
    byte[] config;
    try {
      config = Base64.getDecoder().decode(request.config());
    } catch (IllegalArgumentException e) {
      throw Rejection.invalid("invalid config: must be encoded in Base64");
    }
    return run(
        state, limits.transfers, images -> images.push(image, config, client(), clock.instant()));
  }

  /** Lists the images that reachable nodes store. */
  public CompletionStage<List<StoredImageView>> list() {
    return run(state(Permission.CLUSTER_READ), limits.queries, ClusterImages::list);
  }

  /**
   * Removes an image that no service or rollback needs. A deployer can remove only an image that no
   * other client has pushed.
   */
  public CompletionStage<StoredImageView> remove(String reference) {
    ClusterState state = state(Permission.STACK_WRITE);
    PushedImage image = parse(reference);
    return run(
        state,
        limits.queries,
        images ->
            images
                .remove(image, pushedBy -> checkRemoval(image, pushedBy))
                .orElseThrow(() ->
                    Rejection.notFound(
                        "no reachable node has image "
                            + image.displayName()
                            + "; see 'skep image ls'")));
  }

  private void checkRemoval(PushedImage image, Set<String> pushedBy) {
    if (!client().administrator() && !pushedBy.equals(Set.of(client().name()))) {
      throw Rejection.denied(
          "another client has pushed image %s, so only an administrator can remove it"
              .formatted(image.displayName()));
    }
    ClusterState latest =
        authorizer.cluster(Permission.STACK_WRITE).store().latest().toCompletableFuture().join();
    List<String> services =
        RetainedImages.servicesByImage(latest).getOrDefault(image.toString(), List.of());
    if (!services.isEmpty()) {
      throw Rejection.failedPrecondition(describeUse(latest, image, services));
    }
  }

  /** Explains why an image must stay, and names the command that releases it, if there is one. */
  private static String describeUse(ClusterState state, PushedImage image, List<String> services) {
    String name = image.toString();
    String users = String.join(", ", services);
    List<String> stacks = RetainedImages.removedStacksWith(state, name);
    // For a stack that still has services, a purge would remove them too.
    if (RetainedImages.isNeededByActiveService(state, name)
        || RetainedImages.ofHooks(state).anyMatch(name::equals)
        || stacks.stream().anyMatch(state.activeStackNames()::contains)) {
      return "image %s is in use by %s, or a rollback needs it; skep removes it when it is no longer needed"
          .formatted(image.displayName(), users);
    } else if (stacks.isEmpty()) {
      return "image %s is in use by %s until the removal of its tasks has finished; try again shortly"
          .formatted(image.displayName(), users);
    }
    return ("image %s is kept so that a rollback can restore the removed stack %s; to release it, run"
            + " 'skep stack rm --purge %s', which deletes the stack's saved definition, secrets, and"
            + " archived logs, and then repeat this command")
        .formatted(image.displayName(), String.join(", ", stacks), String.join(" ", stacks));
  }

  /** Calls this node's layer store on another thread. Managers do so through a tunnel. */
  public <T> CompletionStage<T> onLocalStore(LocalCall<T> call) {
    LayerStore store = local().store();
    return start(() -> call.run(store), new CompletableFuture<>());
  }

  /**
   * Runs a transfer of this node on another thread.
   *
   * @param disconnected completes when the manager's connection ends, which cancels the transfer
   */
  public <T> CompletionStage<T> transfer(TransferCall<T> call, CompletionStage<?> disconnected) {
    LayerTransfers transfers = local().transfers();
    return start(() -> call.run(transfers), disconnected);
  }

  private LocalLayers local() {
    authorizer.node(Permission.NODE_ENGINE);
    return connector
        .local()
        .orElseThrow(() -> Rejection.unsupported("this node has no layer store"));
  }

  private static <T> CompletionStage<T> start(Callable<T> call, CompletionStage<?> canceled) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return call.call();
          } catch (LayerTransfers.ConnectionLostException e) {
            throw new UnreachableException(String.valueOf(e.getMessage()));
          } catch (IOException e) {
            throw Rejection.failedPrecondition(String.valueOf(e.getMessage()));
          } catch (InterruptedException e) {
            throw Rejection.failedPrecondition("the transfer was canceled");
          } catch (Exception e) {
            throw new CompletionException(e);
          }
        },
        task -> canceled.thenRun(Thread.startVirtualThread(task)::interrupt));
  }

  private <T> CompletionStage<T> run(
      ClusterState state, FairSemaphore permits, ClusterCall<T> call) {
    String client = client().name();
    if (limits.requests.merge(client, 1, Integer::sum) > MAX_REQUESTS) {
      endRequest(client);
      throw busy(permits);
    }
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            if (!permits.tryAcquire(client, QUEUE_TIMEOUT)) {
              throw busy(permits);
            }
            try (ClusterImages images = new ClusterImages(state, connector)) {
              return call.run(images);
            } finally {
              permits.release(client);
            }
          } catch (InterruptedException e) {
            throw new CompletionException(e);
          } finally {
            endRequest(client);
          }
        },
        Thread::startVirtualThread);
  }

  private void endRequest(String client) {
    limits.requests.computeIfPresent(client, (_, count) -> count == 1 ? null : count - 1);
  }

  private static RuntimeException busy(FairSemaphore permits) {
    return Rejection.temporary(
        "this manager is busy with the images of %s, and has no free upload for you; try again later"
            .formatted(String.join(", ", permits.holders())));
  }

  private Client client() {
    return new Client(authorizer.principal().name(), authorizer.allows(Permission.CLUSTER_WRITE));
  }

  private ClusterState state(Permission permission) {
    return authorizer.cluster(permission).store().state();
  }

  private static void checkDigest(String digest) {
    if (!LayerStoreView.isDigest(digest)) {
      throw Rejection.invalid(
          "invalid diff ID '%s': must have the form sha256:HEX".formatted(digest));
    }
  }

  private static PushedImage parse(String reference) {
    return PushedImage.parse(reference)
        .orElseThrow(() ->
            Rejection.invalid(
                "invalid image name '%s': must have the form %sPATH:ARCHITECTURE-DIGEST"
                    .formatted(reference, PushedImage.PREFIX)));
  }
}
