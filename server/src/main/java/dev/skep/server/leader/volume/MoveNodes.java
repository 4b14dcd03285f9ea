package dev.skep.server.leader.volume;

import dev.skep.api.Id;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.controllers.volume.MoveProgress;
import dev.skep.controllers.volume.MoveStep;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The connections to the two nodes of a move. They stay open between steps, so that the steps for
 * which the tasks are stopped do not wait for new tunnels. This class is thread-safe.
 */
final class MoveNodes implements AutoCloseable {
  private final NodeVolumes.Connector connector;
  private final Supplier<ClusterState> state;
  private final Id source;
  private final Id target;
  private final Map<String, KnownStamp> stamps = new ConcurrentHashMap<>();

  // The following fields are guarded by this object's monitor.
  private final Map<Id, NodeVolumes> open = new HashMap<>();
  private boolean closed;

  /** A stamp, and the IDs of the containers that referred to its volume before it was read. */
  private record KnownStamp(VolumeStamp stamp, List<String> references) {}

  MoveNodes(NodeVolumes.Connector connector, Supplier<ClusterState> state, Id source, Id target) {
    this.connector = connector;
    this.state = state;
    this.source = source;
    this.target = target;
  }

  NodeVolumes target() {
    return connect(target);
  }

  /** Observes a volume on both nodes. See {@link MoveStep.Inspect}. */
  MoveProgress.Observation inspect(String name, boolean stopped) {
    NodeVolumes from = connect(source);
    return new MoveProgress.Observation(
        name,
        from.get(volumes -> volumes.inspect(name)),
        state
            .get()
            .volumeByName(name)
            .map(it -> MoveProgress.Observation.stampOf(it, () -> readStamp(from, it)))
            .orElse(null),
        target().get(volumes -> volumes.inspect(name)),
        from.get(volumes ->
            stopped ? volumes.runningContainers(name) : volumes.standaloneContainers(name, false)));
  }

  /** Observes a volume only on the target. See {@link MoveStep.InspectCopies}. */
  MoveProgress.Observation inspectCopy(String name) {
    return new MoveProgress.Observation(
        name, Optional.empty(), null, target().get(volumes -> volumes.inspect(name)), List.of());
  }

  /**
   * Reading a stamp takes a helper container. The engine never deletes a volume to which a
   * container refers, so the result stays valid for as long as one such container exists.
   */
  private @Nullable VolumeStamp readStamp(NodeVolumes node, Volume volume) {
    List<String> references = node.get(volumes -> volumes.references(volume.name()));
    @Nullable KnownStamp known = stamps.get(volume.name());
    @Nullable VolumeStamp stamp =
        known != null && !Collections.disjoint(known.references(), references)
            ? known.stamp()
            : node.stampOf(volume);
    if (stamp != null) {
      stamps.put(volume.name(), new KnownStamp(stamp, references));
    }
    return stamp;
  }

  private NodeVolumes connect(Id node) {
    synchronized (this) {
      @Nullable NodeVolumes existing = open.get(node);
      if (existing != null) {
        return existing;
      }
    }
    // Connecting can block, which must not delay a call of close.
    NodeVolumes volumes = NodeVolumes.connect(connector, state.get(), node);
    synchronized (this) {
      if (!closed) {
        open.put(node, volumes);
        return volumes;
      }
    }
    volumes.close();
    throw volumes.failure("the step was interrupted", true);
  }

  @Override
  public synchronized void close() {
    closed = true;
    open.values().forEach(NodeVolumes::close);
    open.clear();
  }
}
