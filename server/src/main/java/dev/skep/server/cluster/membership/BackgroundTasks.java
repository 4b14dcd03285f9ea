package dev.skep.server.cluster.membership;

import dev.skep.api.Id;
import dev.skep.api.state.Backup;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.rest.AutoscaleView;
import dev.skep.api.wire.rest.RouteTrafficView;
import dev.skep.api.wire.rest.VolumeView;
import dev.skep.controllers.Observations;
import dev.skep.server.cluster.dispatcher.ImageProvider;
import dev.skep.server.cluster.store.ClusterAccess;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** The tasks that a manager runs while it is the leader, apart from the controllers. */
public interface BackgroundTasks extends AutoCloseable {
  /** Returns the receiver of the nodes' requests for pushed images. */
  ImageProvider images();

  /** Returns the retained images that the cluster would lose with a node. Blocks. */
  List<PushedImage> imagesLostWithout(Id node) throws InterruptedException;

  /** Returns the autoscaler's status of a service, or empty if it has made no decision for it. */
  Optional<AutoscaleView> autoscaleStatus(Id service);

  /** Returns the recent traffic of the routes, which only the leader knows. */
  RouteTrafficView routeTraffic();

  /** Returns the status of the move with the given first volume, if this manager performs it. */
  Optional<VolumeView.MoveStatus> moveStatus(String volume);

  /** Receives the dispatcher's latest observations of the nodes. Must not block. */
  void observe(Observations observations);

  /** Stops all tasks. */
  @Override
  void close();

  /** Creates the tasks when a node becomes a manager. */
  @FunctionalInterface
  interface Factory {
    /**
     * Creates the tasks, which follow the manager's leadership until they are closed.
     *
     * @param node the manager's node ID
     * @param clock the cluster's clock
     * @param export creates a backup of a state, which contains the cluster key
     */
    BackgroundTasks start(
        Id node, ClusterAccess cluster, InstantSource clock, Function<ClusterState, Backup> export);
  }
}
