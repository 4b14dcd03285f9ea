package dev.skep.server.leader.image;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PushedImage;
import dev.skep.server.cluster.dispatcher.ImageProvider;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.util.Map;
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
  /** Maximum number of nodes that receive an image at the same time, each through this manager. */
  static final int MAX_TRANSFERS = 8;

  private final ClusterImages.Connector connector;

  /** Each node has at most one transfer, so that it cannot delay the other nodes. */
  private final Map<Id, Request> requests = new ConcurrentHashMap<>();

  private volatile Runnable keysChanged = () -> {};

  /** One request of a node. A repeated request is a different key. */
  public static final class Request {
    private final Node node;
    private final PushedImage image;
    private final Consumer<String> onDone;

    private Request(Node node, PushedImage image, Consumer<String> onDone) {
      this.node = node;
      this.image = image;
      this.onDone = onDone;
    }

    @Override
    public String toString() {
      return image + " for node " + node.meta().name();
    }
  }

  public ImageTransferTask(ClusterImages.Connector connector) {
    this.connector = connector;
  }

  /** Starts to copy an image to a node, or does nothing if too many transfers are running. */
  @Override
  public void provide(Node node, PushedImage image, Consumer<String> onDone) {
    synchronized (this) {
      if (requests.size() >= MAX_TRANSFERS || requests.containsKey(node.id())) {
        return;
      }
      requests.put(node.id(), new Request(node, image, onDone));
    }
    keysChanged.run();
  }

  @Override
  public String name() {
    return "image-transfer";
  }

  @Override
  public Set<Request> keys(ClusterState state) {
    return Set.copyOf(requests.values());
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
      if (!request.equals(requests.get(request.node.id()))) {
        // The copy has ended. After a failure, the node decides whether to repeat it.
        keysChanged.run();
        return NextStep.ON_CHANGE;
      }
      String error = "internal error; see the leader's daemon log";
      try {
        new ClusterImages(context.state(), connector).copyTo(request.node, request.image);
        error = "";
      } catch (ImageTransferException e) {
        error = String.valueOf(e.getMessage());
      } finally {
        // The end of the term may have caused the error.
        boolean reportable = context.isActive();
        requests.remove(request.node.id());
        if (reportable) {
          request.onDone.accept(error);
        }
      }
      return NextStep.NOW;
    };
  }
}
