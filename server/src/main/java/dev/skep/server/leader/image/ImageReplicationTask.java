package dev.skep.server.leader.image;

import dev.skep.api.Id;
import dev.skep.api.model.FloatingAddress;
import dev.skep.api.model.Node;
import dev.skep.api.model.RemovedStack;
import dev.skep.api.model.ServiceRevision;
import dev.skep.api.state.Change;
import dev.skep.api.state.ClusterState;
import dev.skep.api.state.RetainedImages;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.LayerQuery;
import dev.skep.server.leader.runtime.LeaderTask;
import dev.skep.server.leader.runtime.NextStep;
import dev.skep.server.leader.runtime.TermContext;
import dev.skep.server.metrics.GaugeBuilder;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces lost copies of pushed images, and removes unused ones. It runs if the cluster retains
 * such an image, or if this manager has seen one.
 */
public final class ImageReplicationTask implements LeaderTask<ImageReplicationTask.Scope> {
  /** Interval between checks, which detect files that were deleted or are corrupt. */
  private static final Duration CHECK_INTERVAL = Duration.ofMinutes(5);

  /** Minimum time before a requested check, because a worker can report a loss at any time. */
  private static final Duration MIN_CHECK_INTERVAL = Duration.ofSeconds(3);

  /**
   * Time after which a check removes no more images from a node, so that none can block repairs.
   */
  private static final Duration REMOVAL_TIME = Duration.ofSeconds(30);

  /** The properties of a node that determine where copies belong. */
  private record NodeState(Node.State state, boolean manager, boolean drainedWorker) {
    static NodeState of(Node node) {
      return new NodeState(node.status().state(), node.manager() != null, node.isDrainedWorker());
    }
  }

  /** The single key, because one check does not query an unreachable node twice. */
  public enum Scope {
    IMAGES
  }

  private static final Logger LOG = LoggerFactory.getLogger(ImageReplicationTask.class);

  private final ImageConnector connector;
  private final InstantSource clock;

  /** The result of the latest check of this term, or empty before the first one. */
  private volatile OptionalLong underReplicated = OptionalLong.empty();

  private volatile boolean checkRequested;
  private volatile Runnable wakeUp = () -> {};

  public ImageReplicationTask(ImageConnector connector, InstantSource clock) {
    this.clock = clock;
    this.connector = connector;
  }

  /** Starts the next check early, because a copy was lost. Does not block. */
  public void requestCheck() {
    checkRequested = true;
    wakeUp.run();
  }

  /** Returns the metrics of the latest check, if any. They are current only on the leader. */
  public List<GaugeSnapshot> metrics() {
    return underReplicated.stream()
        .mapToObj(count ->
            GaugeBuilder.single(
                "skep_images_under_replicated",
                "Number of needed pushed images that have too few copies after the latest repair.",
                count))
        .toList();
  }

  @Override
  public String name() {
    return "image-replication";
  }

  @Override
  public Set<Scope> keys(ClusterState state) {
    return connector.local().filter(local -> local.store().isUsed()).isPresent()
            || imagesToKeep(state).findAny().isPresent()
        ? Set.of(Scope.IMAGES)
        : Set.of();
  }

  @Override
  public void onKeysChanged(Runnable callback) {
    wakeUp = callback;
    connector.local().ifPresent(local -> local.store().onFirstUse(callback));
  }

  @Override
  public boolean affects(Change change, ClusterState state) {
    return switch (change) {
      case Change.Updated(Node before, Node after) ->
          !NodeState.of(before).equals(NodeState.of(after));
      case Change.Deleted(Node _), Change.Deleted(RemovedStack _) -> true;
      default ->
          change.resource() instanceof FloatingAddress
              || (change.resource() instanceof ServiceRevision revision
                  && PushedImage.matches(revision.spec().task().container().image()));
    };
  }

  private static Stream<PushedImage> imagesToKeep(ClusterState state) {
    return RetainedImages.of(state).flatMap(image -> PushedImage.parse(image).stream());
  }

  private static Map<Id, NodeState> nodeStates(ClusterState state) {
    return state.nodesById().stream().collect(Collectors.toMap(Node::id, NodeState::of));
  }

  private static Set<String> retained(TermContext context) throws InterruptedException {
    return imagesToKeep(context.confirmedState())
        .map(PushedImage::toString)
        .collect(Collectors.toSet());
  }

  private static void collect(
      LayerStores stores, LayerSurvey survey, ImageExpiry expiry, TermContext context)
      throws InterruptedException {
    for (LayerSurvey.Reply reply : survey.replies()) {
      try {
        LayerStore store = stores.of(reply.node());
        long start = System.nanoTime();
        for (ImageExpiry.Copy copy : expiry.expired()) {
          // A slow node can delay this loop, so each removal needs a current state.
          if (copy.node().equals(reply.node().id())
              && System.nanoTime() - start < REMOVAL_TIME.toNanos()
              && !retained(context).contains(copy.image().name())) {
            store.remove(copy.image());
            LOG.info("removed unused image {} from node {}", copy.image().name(), reply.name());
          }
        }
        if (reply.isManager() || !reply.blobs().isEmpty()) {
          store.maintain();
        }
      } catch (IOException e) {
        LOG.warn("cannot collect the unused layers of node {}: {}", reply.name(), e.getMessage());
      }
    }
  }

  @Override
  public Activity start(Scope key, TermContext context) {
    underReplicated = OptionalLong.empty();
    return new Activity() {
      // A push creates its own copies, and the nodes need time to connect to a new leader.
      private Map<Id, NodeState> checkedNodes = nodeStates(context.state());
      private long checkedNanos = System.nanoTime();
      private ImageExpiry expiry = ImageExpiry.INITIAL;

      @Override
      public NextStep step() throws InterruptedException {
        ClusterState state = context.state();
        Duration interval = checkRequested ? MIN_CHECK_INTERVAL : CHECK_INTERVAL;
        Duration remaining = interval.minusNanos(System.nanoTime() - checkedNanos);
        if (remaining.isPositive() && nodeStates(state).equals(checkedNodes)) {
          return NextStep.after(remaining);
        }
        checkRequested = false;
        try (ClusterImages images = new ClusterImages(state, connector)) {
          LayerSurvey survey = images.stores().survey(LayerQuery.ALL);
          long failed = 0;
          for (PushedImage image : imagesToKeep(state).toList()) {
            if (!images.replicator().repair(image, survey, clock.instant())) {
              failed++;
            }
          }
          underReplicated = OptionalLong.of(failed);
          expiry = expiry.next(survey, retained(context), System.nanoTime());
          collect(images.stores(), survey, expiry, context);
        }
        checkedNodes = nodeStates(state);
        checkedNanos = System.nanoTime();
        return NextStep.NOW;
      }
    };
  }
}
