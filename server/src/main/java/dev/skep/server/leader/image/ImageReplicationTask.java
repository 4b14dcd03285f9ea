package dev.skep.server.leader.image;

import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.RetainedImages;
import dev.skep.api.value.PushedImage;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Replaces lost spare copies of pushed images while the cluster retains such an image. */
public final class ImageReplicationTask implements LeaderTask<ImageReplicationTask.Scope> {
  /** Interval between checks of the spare copies, which detect images that users removed. */
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(5);

  /** The single key, because one check does not query an unreachable node twice. */
  public enum Scope {
    IMAGES
  }

  private final ClusterImages.Connector connector;

  public ImageReplicationTask(ClusterImages.Connector connector) {
    this.connector = connector;
  }

  @Override
  public String name() {
    return "image-replication";
  }

  @Override
  public Set<Scope> keys(ClusterState state) {
    return imagesToKeep(state).findAny().isPresent() ? Set.of(Scope.IMAGES) : Set.of();
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Node before, Node after) ->
          before.status().state() != after.status().state();
      case Change.Deleted(Node _), Change.Deleted(RemovedStack _) -> true;
      default ->
          change.resource() instanceof ServiceRevision revision
              && PushedImage.matches(revision.spec().task().container().image());
    };
  }

  private static Stream<PushedImage> imagesToKeep(ClusterState state) {
    return RetainedImages.of(state).flatMap(image -> PushedImage.parse(image).stream());
  }

  private static Map<Id, Node.State> nodeStates(ClusterState state) {
    return state.nodesById().stream()
        .collect(Collectors.toMap(Node::id, node -> node.status().state()));
  }

  @Override
  public Activity start(Scope key, TermContext context) {
    return new Activity() {
      // A push creates its own spare copies, and the nodes need time to connect to a new leader.
      private Map<Id, Node.State> checkedNodes = nodeStates(context.state());
      private long checkedNanos = System.nanoTime();

      @Override
      public NextStep step() throws InterruptedException {
        ClusterState state = context.state();
        Duration remaining = CHECK_INTERVAL.minusNanos(System.nanoTime() - checkedNanos);
        if (remaining.isPositive() && nodeStates(state).equals(checkedNodes)) {
          return NextStep.after(remaining);
        }
        ClusterImages images = new ClusterImages(state, connector);
        for (PushedImage image : imagesToKeep(state).toList()) {
          images.replicate(image);
        }
        checkedNodes = nodeStates(state);
        checkedNanos = System.nanoTime();
        return NextStep.NOW;
      }
    };
  }
}
