package dev.skep.server.leader.volume;

import static java.net.HttpURLConnection.HTTP_UNAVAILABLE;

import dev.skep.agent.docker.EngineApiException;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.api.Id;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReasonCode;
import dev.skep.api.model.Volume;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.state.ClusterState;
import dev.skep.api.value.StoredVolume;
import dev.skep.server.cluster.tunnel.UnreachableException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A blocking connection to the volumes of one node. It reports every failure as a {@link
 * VolumeException} that names the node.
 */
public final class NodeVolumes implements AutoCloseable {
  private final Id id;
  private final String hostname;
  private final VolumeStore store;

  /** Gives a manager access to the volumes of the cluster's nodes. */
  @FunctionalInterface
  public interface Connector {
    /**
     * Returns the volume store of a node. May block.
     *
     * @throws UnreachableException if the node is unknown, is down, or has no engine
     */
    VolumeStore connect(Id node);
  }

  /** A call that returns a result. */
  @FunctionalInterface
  public interface Query<T> {
    T apply(VolumeStore store) throws RuntimeFailure;
  }

  /** A call that returns nothing. */
  @FunctionalInterface
  public interface Action {
    void apply(VolumeStore store) throws RuntimeFailure;
  }

  /** Connects to a node. An unreachable engine may not be noticed until the first call. */
  public NodeVolumes(Connector connector, Node node) {
    this.id = node.id();
    this.hostname = node.meta().name();
    try {
      this.store = connector.connect(node.id());
    } catch (UnreachableException e) {
      throw failure(String.valueOf(e.getMessage()), true);
    }
  }

  /** Connects to the node with the given ID, and fails if it has left the cluster. */
  public static NodeVolumes connect(Connector connector, ClusterState state, Id node) {
    return new NodeVolumes(
        connector,
        state
            .node(node)
            .orElseThrow(
                () -> new VolumeException("node " + node + " has left the cluster", false)));
  }

  /** Returns the ID of the node. */
  public Id id() {
    return id;
  }

  /** Runs a call and returns its result. */
  public <T> T get(Query<T> query) {
    try {
      return query.apply(store);
    } catch (RuntimeFailure e) {
      int status = EngineApiException.statusOf(e);
      if (status == HTTP_UNAVAILABLE) {
        // The response is from this manager's end of the tunnel, and already names the node.
        throw new VolumeException(EngineApiException.messageOf(e), true);
      }
      boolean unreachable = e instanceof RuntimeFailure.Unavailable;
      // The message of a connection failure names this manager's end of the tunnel.
      throw failure(
          unreachable && status == 0
              ? "its Docker Engine is unreachable or did not respond in time"
              : EngineApiException.messageOf(e),
          unreachable);
    }
  }

  /** Runs a call. */
  public void run(Action action) {
    get(volumes -> {
      action.apply(volumes);
      return true;
    });
  }

  /** Returns a volume that can be copied to another node, and fails for any other volume. */
  public StoredVolume requireMovable(String name) {
    StoredVolume volume =
        get(volumes -> volumes.inspect(name))
            .orElseThrow(
                () -> new VolumeException(ReasonCode.VOLUME_NOT_ON_NODE.of(name, hostname)));
    if (!volume.isMovable()) {
      throw new VolumeException(ReasonCode.VOLUME_NOT_MOVABLE.of(name, hostname));
    }
    return volume;
  }

  /** Fails if a running container that skep cannot stop mounts a volume. */
  public void requireNoStandaloneContainer(String name) {
    List<String> running = get(volumes -> volumes.standaloneContainers(name, false));
    if (!running.isEmpty()) {
      throw new VolumeException(
          ReasonCode.VOLUME_USED_BY_CONTAINER.of(running.getFirst(), hostname));
    }
  }

  /** Fails if a container that skep does not remove, even a stopped one, refers to a volume. */
  public void requireRemovable(String name) {
    List<String> containers = get(volumes -> volumes.standaloneContainers(name, true));
    if (!containers.isEmpty()) {
      throw failure(
          "volume %s is in use by container %s; remove the container first"
              .formatted(name, containers.getFirst()),
          false);
    }
  }

  /** Returns the stamp of a bound volume, or null if it has none or is not expected to have one. */
  @Nullable VolumeStamp stampOf(Volume volume) {
    return volume
        .expectedStamp()
        .flatMap(_ -> get(volumes -> volumes.stamp(volume.name())))
        .orElse(null);
  }

  /**
   * Fails if the node has lost the bound instance of a volume, or if that instance is outdated. The
   * engine is queried, because the node may not have reported a re-creation yet.
   */
  public void requireBound(Volume volume) {
    if (volume.isMissingOrOutdated() || !volume.matches(stampOf(volume))) {
      boolean exists = get(volumes -> volumes.inspect(volume.name())).isPresent();
      throw new VolumeException(
          (exists ? ReasonCode.VOLUME_NOT_BOUND_INSTANCE : ReasonCode.VOLUME_NOT_ON_NODE)
              .of(volume.name(), hostname));
    }
  }

  /** Fails if the node no longer has the copy of a volume with the given ID. */
  void requireCopy(String name, String copy) {
    if (get(volumes -> volumes.inspect(name)).filter(it -> it.copy().equals(copy)).isEmpty()) {
      throw new VolumeException(ReasonCode.VOLUME_COPY_DELETED.of(hostname));
    }
  }

  /** Returns an exception whose message names this node. */
  public VolumeException failure(String problem, boolean unreachable) {
    return new VolumeException("node " + hostname + ": " + problem, unreachable);
  }

  @Override
  public void close() {
    store.close();
  }
}
