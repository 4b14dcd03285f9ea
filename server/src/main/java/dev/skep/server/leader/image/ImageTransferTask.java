package dev.skep.server.leader.image;

import dev.skep.api.model.Node;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.util.FairSemaphore;
import dev.skep.api.value.PushedImage;
import dev.skep.server.cluster.dispatcher.ImageProvider;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Copies pushed images to the nodes that request them. The keys are the requests, which are not in
 * the cluster state, because a node repeats its request to the next leader. This class is
 * thread-safe.
 */
public final class ImageTransferTask
    implements LeaderTask<ImageTransferTask.Request>, ImageProvider {
  /**
   * Maximum number of one owner's concurrent transfers. All owners together can have twice as many,
   * which fits the data connections of one holder.
   */
  static final int MAX_TRANSFERS = 32;

  /** Maximum number of transfers to one node, so that a slow node cannot delay the other nodes. */
  private static final int MAX_PER_NODE = 2;

  private final ImageLoader loader;

  private final FairSemaphore permits = new FairSemaphore(MAX_TRANSFERS);

  /** The requests that hold a permit. An owner has at most one for each node. */
  private final Set<Request> requests = ConcurrentHashMap.newKeySet();

  private volatile Runnable keysChanged = () -> {};

  /** One request of a node. A repeated request is a different key. */
  public static final class Request {
    private final Node node;
    private final PushedImage image;
    private final String owner;
    private final Consumer<String> onDone;

    private Request(Node node, PushedImage image, String owner, Consumer<String> onDone) {
      this.node = node;
      this.image = image;
      this.owner = owner;
      this.onDone = onDone;
    }

    @Override
    public String toString() {
      return image + " for node " + node.meta().name();
    }
  }

  /** Creates a task that runs the callback when a load has revealed a damaged copy. */
  public ImageTransferTask(ImageConnector connector, Runnable onCopyLost) {
    this.loader = new ImageLoader(connector, onCopyLost);
  }

  /** Starts to copy an image to a node, or does nothing if too many transfers are running. */
  @Override
  public List<String> provide(Node node, PushedImage image, String owner, Consumer<String> onDone) {
    synchronized (this) {
      List<Request> toNode =
          requests.stream().filter(it -> it.node.id().equals(node.id())).toList();
      List<String> owners = toNode.stream().map(it -> it.owner).toList();
      if (toNode.stream().anyMatch(it -> it.image.equals(image))) {
        return List.of();
      } else if (owners.contains(owner) || owners.size() >= MAX_PER_NODE) {
        return owners;
      } else if (!permits.tryAcquire(owner)) {
        return permits.holders();
      }
      requests.add(new Request(node, image, owner, onDone));
    }
    keysChanged.run();
    return List.of();
  }

  @Override
  public String name() {
    return "image-transfer";
  }

  @Override
  public Set<Request> keys(ClusterState state) {
    return Set.copyOf(requests);
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return false;
  }

  @Override
  public void onKeysChanged(Runnable callback) {
    keysChanged = callback;
  }

  @Override
  public Activity start(Request request, TermContext context) {
    return () -> {
      if (!requests.contains(request)) {
        // The copy has ended. After a failure, the node decides whether to repeat it.
        keysChanged.run();
        return NextStep.ON_CHANGE;
      }
      String error = "internal error; see the leader's daemon log";
      try {
        loader.load(context.state(), request.node, request.image);
        error = "";
      } catch (ImageTransferException e) {
        error = String.valueOf(e.getMessage());
      } finally {
        // The end of the term may have caused the error.
        boolean reportable = context.isActive();
        if (requests.remove(request)) {
          permits.release(request.owner);
        }
        if (reportable) {
          request.onDone.accept(error);
        }
      }
      return NextStep.NOW;
    };
  }
}
