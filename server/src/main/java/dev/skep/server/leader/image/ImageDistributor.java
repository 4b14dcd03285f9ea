package dev.skep.server.leader.image;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.state.Change;
import dev.skep.api.state.RetainedImages;
import dev.skep.api.store.CommitResult;
import dev.skep.api.store.Store;
import dev.skep.api.value.PushedImage;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies pushed images to the nodes that request them, and replaces lost spare copies while this
 * manager is the leader. It has no thread unless a service uses a pushed image. This class is
 * thread-safe.
 */
public final class ImageDistributor implements AutoCloseable {
  /** Maximum number of nodes that receive an image at the same time, each through this manager. */
  private static final int MAX_TRANSFERS = 8;

  /** Interval between checks of the spare copies, which detect images that users removed. */
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(5);

  private static final Logger LOG = LoggerFactory.getLogger(ImageDistributor.class);

  private final Store store;
  private final ClusterImages.Connector connector;
  private final Semaphore nodesChanged = new Semaphore(0);

  /** Each node has at most one transfer, so that it cannot delay the other nodes. */
  private final Map<Id, Thread> transfers = new HashMap<>();

  private @Nullable Thread replicator;
  private boolean closed;

  /** Creates an idle distributor. The caller must report commits and leadership changes to it. */
  public ImageDistributor(Store store, ClusterImages.Connector connector) {
    this.store = store;
    this.connector = connector;
  }

  /**
   * Starts to copy an image to a node, or does nothing if too many transfers are running.
   *
   * @param onDone receives the error message, or an empty string on success
   */
  public synchronized void provide(Node node, PushedImage image, Consumer<String> onDone) {
    if (!closed && transfers.size() < MAX_TRANSFERS) {
      transfers.computeIfAbsent(
          node.id(),
          _ -> Thread.ofVirtual().name("skep-image-copy").start(() -> copy(node, image, onDone)));
    }
  }

  private void copy(Node node, PushedImage image, Consumer<String> onDone) {
    String error = "";
    try {
      new ClusterImages(store.state(), connector).copyTo(node, image);
    } catch (ImageTransferException | InterruptedException e) {
      error = String.valueOf(e.getMessage());
    } catch (RuntimeException e) {
      LOG.error("failed to copy image {}", image, e);
      error = "internal error; see the leader's daemon log";
    }
    synchronized (this) {
      transfers.remove(node.id());
      // If this manager is stopping, the node repeats its request to the next leader.
      if (!closed) {
        onDone.accept(error);
      }
    }
  }

  /** Handles a commit without blocking. */
  public void committed(CommitResult commit) {
    for (Change change : commit.changes()) {
      switch (change) {
        case Change.Created(ServiceRevision revision)
            when PushedImage.matches(revision.spec().task().container().image()) ->
            reconcile();
        case Change.Updated(Node before, Node after)
            when before.status().state() != after.status().state() ->
            nodesChanged.release();
        case Change.Deleted(Node _) -> nodesChanged.release();
        default -> {}
      }
    }
  }

  /** Starts checking the spare copies if needed, for example after an election. */
  public synchronized void reconcile() {
    if (replicator == null && !imagesToKeep().isEmpty()) {
      replicator = Thread.ofVirtual().name("skep-image-replicator").start(this::replicate);
    }
  }

  private synchronized List<PushedImage> imagesToKeep() {
    return closed || !store.leadership().view().isSelf()
        ? List.of()
        : RetainedImages.of(store.state())
            .flatMap(image -> PushedImage.parse(image).stream())
            .toList();
  }

  /** Waits until a check is due, runs it, and schedules the next one. */
  private void replicate() {
    try {
      if (nodesChanged.tryAcquire(CHECK_INTERVAL.toSeconds(), TimeUnit.SECONDS)) {
        nodesChanged.drainPermits();
      }
      ClusterImages images = new ClusterImages(store.state(), connector);
      for (PushedImage image : imagesToKeep()) {
        images.replicate(image);
      }
    } catch (InterruptedException _) {
      // The manager is stopping.
    } catch (RuntimeException e) {
      LOG.error("failed to check the copies of pushed images; will retry", e);
    }
    synchronized (this) {
      replicator = null;
      reconcile();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    transfers.values().forEach(Thread::interrupt);
    if (replicator != null) {
      replicator.interrupt();
    }
  }
}
