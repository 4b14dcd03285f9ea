package dev.skep.agent.runtime;

import dev.skep.agent.task.ObservedContainer;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.HostPathInventory;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Node;
import dev.skep.api.model.NodeNetworkStatus.Attachment;
import dev.skep.api.model.NodeNetworkStatus.Condition;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** Runs containers for one node. Implementations are thread-safe, and calls may block. */
public interface ContainerRuntime extends AutoCloseable {
  /** Returns a description of the host and the engine. */
  Node.Description describe() throws RuntimeFailure;

  /**
   * Checks that the engine responds. This method blocks for at most a few seconds.
   *
   * @throws RuntimeFailure.Unavailable if the engine is unreachable or does not respond
   */
  void ping() throws RuntimeFailure;

  /**
   * Checks that the file system of the volumes accepts writes. A disk that is full, or to which
   * this process has no access, has not failed. This method blocks while the disk hangs, and one
   * thread at a time may call it.
   *
   * @return the failure with its remedy, or an empty string if there is none
   * @throws RuntimeFailure if the engine does not report where it stores the volumes
   */
  default String checkDisk() throws RuntimeFailure {
    return "";
  }

  /** Returns the parts of the node description that are available without the engine. */
  Node.Description describeHost();

  /**
   * Returns the known node addresses of any other cluster that the engine belongs to, such as a
   * Docker Swarm cluster.
   */
  List<String> foreignClusterAddresses() throws RuntimeFailure;

  /**
   * Returns an identifier that changes when the host reboots and all containers are lost. It is
   * stable across restarts of the agent and the engine.
   */
  String epoch();

  /** Lists all of this node's containers, including those of unknown tasks. */
  List<ContainerSummary> list() throws RuntimeFailure;

  /**
   * Lists the engine's named volumes, and its incomplete copies separately (see {@link
   * VolumeStore}).
   */
  VolumeInventory volumes() throws RuntimeFailure;

  /**
   * Calls the listener, on any thread, whenever the {@link #volumes} may have changed, until the
   * returned watch is closed.
   */
  Watch watchVolumes(Runnable listener);

  /** Returns the part of the {@link #volumes} that describes one volume, without a listing. */
  VolumeInventory volume(String name) throws RuntimeFailure;

  /**
   * Returns the counter of a volume, or 0 if it has none. See {@link
   * dev.skep.api.model.VolumeMark}.
   */
  default long volumePosition(String name) throws RuntimeFailure {
    return 0;
  }

  /** Returns a container that skep did not start, and that writes to one of a task's volumes. */
  default Optional<ForeignWriter> findForeignWriter(AssignedTask task) throws RuntimeFailure {
    return Optional.empty();
  }

  /** Returns whether a path is known not to exist on the host of the containers. */
  default boolean lacksPath(String path) {
    return false;
  }

  /**
   * Finds out what the source of a bind mount is on the host of the containers. Blocks briefly.
   *
   * @param compare whether to compute the digest of the files
   */
  default HostPathInventory.Finding inspectHostPath(String path, boolean compare) {
    return HostPathInventory.Finding.of(HostPathInventory.Content.UNKNOWN);
  }

  /** Stores a stamp with an existing local volume. It is on disk when this method returns. */
  void stampVolume(String name, VolumeStamp stamp) throws RuntimeFailure;

  /**
   * Makes the given volumes, and no others, survive a prune, also while the agent is not running.
   * Volumes that do not exist are ignored.
   *
   * @return false if the call must be repeated, because a manager has a helper container that it
   *     may abandon. A volume that a manager is deleting stays unprotected until then.
   */
  default boolean protectVolumes(Set<String> names) throws RuntimeFailure {
    return true;
  }

  /**
   * Calls the listener, on any thread, whenever another client may have changed the effect of
   * {@link #protectVolumes}, until the returned watch is closed.
   */
  default Watch watchVolumeProtection(Runnable listener) {
    return () -> {};
  }

  /** Removes everything that protects volumes, including incomplete copies. Deletes no volume. */
  default void releaseVolumes() throws RuntimeFailure {}

  /** Returns the current state of a task's container. */
  ObservedContainer observe(ContainerHandle handle) throws RuntimeFailure;

  /**
   * The state of a container, and the cause of its exit.
   *
   * @param stoppedWithEngine whether the container has exited and may have been stopped by its
   *     engine, because the engine has restarted since and does not keep containers running
   * @param signaled whether a client may have sent any signal to the container since its start
   */
  record Observation(ObservedContainer container, boolean stoppedWithEngine, boolean signaled) {
    /** Creates an observation without a known cause. */
    public Observation(ObservedContainer container) {
      this(container, false, false);
    }
  }

  /**
   * Like {@link #observe}, but also determines the cause of an exit. Both must come from the same
   * inspection, because a prune can remove an exited container at any time.
   *
   * @throws RuntimeFailure if the engine is unavailable, which includes that it is shutting down
   */
  default Observation observeWithExitCause(ContainerHandle handle) throws RuntimeFailure {
    return new Observation(observe(handle));
  }

  /**
   * Creates the given cluster networks if they are missing. Previously created networks that are no
   * longer listed are removed once no container is attached to them.
   */
  NetworkResult ensureNetworks(List<Overlay> networks) throws RuntimeFailure;

  /**
   * Calls the listeners, on any thread, until the returned watch is closed.
   *
   * @param onRemoved called when a network may have been removed, for example by a prune
   * @param onStatusChanged called when the {@link #networkStatus} has changed
   */
  default Watch watchNetworks(Runnable onRemoved, Runnable onStatusChanged) {
    return () -> {};
  }

  /**
   * Returns a message for each setting of the runtime that skep cannot follow, without blocking.
   *
   * @param tasks returns the node's tasks, because some settings affect only certain tasks
   */
  default List<String> settingProblems(Supplier<Collection<AssignedTask>> tasks) {
    return List.of();
  }

  /** Calls {@link Watcher#onEventsLost} if a setting has changed for which there is no event. */
  default void pollSettings() {}

  /**
   * Returns the last known state of the cluster networks in the runtime, without blocking. The
   * result is empty until the runtime has been checked for the first time.
   */
  default Optional<NetworkStatus> networkStatus() {
    return Optional.of(new NetworkStatus(List.of(), List.of()));
  }

  /**
   * The state of the cluster networks in a runtime.
   *
   * @param attachments the standalone containers on those networks
   * @param conditions the problems that the runtime cannot repair
   */
  record NetworkStatus(List<Attachment> attachments, List<Condition> conditions) {}

  /**
   * The result of creating networks.
   *
   * @param available the networks that exist. If a network was rejected, {@link #create} reports
   *     the reason for each task that needs it.
   * @param delayed the reason, keyed by network ID, for each network that cannot be created yet and
   *     should be retried soon
   */
  record NetworkResult(List<Overlay> available, Map<Id, String> delayed) {
    /** Returns a result in which all requested networks exist. */
    public static NetworkResult all(List<Overlay> networks) {
      return new NetworkResult(networks, Map.of());
    }
  }

  /** Returns whether the task's image is present, so that {@link #create} can use it. */
  boolean hasImage(AssignedTask task) throws RuntimeFailure;

  /**
   * Pulls the task's image. This can take minutes; interrupting the calling thread cancels the
   * pull. Unless the pull policy is {@code always}, an image from Docker Hub never replaces one
   * that was built on this host.
   *
   * @param credentials the logins to try in order, before the host's own credentials
   * @throws RuntimeFailure.Rejected if the image cannot be pulled, in which case {@code create}
   *     also fails
   */
  void pullImage(AssignedTask task, List<RegistryCredentials> credentials)
      throws RuntimeFailure, InterruptedException;

  /**
   * Returns the engine's image store, or empty if this runtime does not use images. The store
   * reuses the image directory from the most recent {@link #describe} call, if any.
   */
  Optional<ImageStore> images();

  /** Returns the node's disks, or empty if this runtime stores nothing. */
  default Optional<NodeStorage> storage() {
    return Optional.empty();
  }

  /**
   * Creates the container and its files without starting it. The task's cluster networks must
   * already have been passed to {@link #ensureNetworks}.
   *
   * @param payloads the data of the secrets and configs that the task references, keyed by digest
   * @return the resulting state of the container
   * @throws RuntimeFailure.Rejected if a setting in the task spec cannot be applied. The message
   *     names the setting, and no setting is ever silently ignored.
   */
  ObservedContainer create(AssignedTask task, Map<String, Bytes> payloads) throws RuntimeFailure;

  /** Starts the container. */
  void start(ContainerHandle handle) throws RuntimeFailure;

  /**
   * Runs a health check command in a container and returns its exit code. This method blocks until
   * the command exits, without a timeout. The engine's health status does not change.
   *
   * @param container the engine's ID for the container
   * @throws RuntimeFailure.Rejected if the container is not running
   */
  int runHealthCheck(String container, List<String> command)
      throws RuntimeFailure, InterruptedException;

  /**
   * Runs a hook in a container, and returns its exit code or {@link
   * ContainerRunner.Exit#TIMED_OUT}. A command that times out is killed. If an interrupted call has
   * left the command running, this method waits for that process instead of starting another.
   *
   * @throws RuntimeFailure.Rejected if the container is paused or not running
   */
  int runHook(String container, LifecycleHook hook) throws RuntimeFailure;

  /**
   * Runs a readiness check once, and returns its exit code or {@link
   * ContainerRunner.Exit#TIMED_OUT}. A command that times out is killed. Until it has exited,
   * further checks time out without starting a process.
   *
   * @throws RuntimeFailure.Rejected if the container is paused or not running
   */
  int runReadinessCheck(String container, ReadinessCheck check) throws RuntimeFailure;

  /** Returns what the cluster's proxy needs, or empty if this runtime does not run real proxies. */
  default Optional<ProxyHost> proxyHost() {
    return Optional.empty();
  }

  /** Returns the host for the hooks of floating addresses, or empty if it cannot run them. */
  default Optional<MoveHookHost> moveHookHost() {
    return Optional.empty();
  }

  /** Sends the stop signal to the container if it is running. */
  void signal(ContainerHandle handle) throws RuntimeFailure;

  /** Kills the container immediately if it is running. */
  void kill(ContainerHandle handle) throws RuntimeFailure;

  /** Removes the container, if it exists, along with its anonymous volumes. */
  void remove(ContainerHandle handle) throws RuntimeFailure;

  /**
   * Removes the container, and records the task's error with its archived log.
   *
   * @param error the task's error, or an empty string if it did not fail
   */
  default void remove(ContainerHandle handle, String error) throws RuntimeFailure {
    remove(handle);
  }

  /**
   * Removes the container of a task that is still assigned, to free disk space. Even an empty log
   * is archived, so that it is not reported as deleted.
   *
   * @param error the task's error, or an empty string if it did not fail
   * @param withVolumes whether to remove its anonymous volumes
   */
  default void reclaim(ContainerHandle handle, String error, boolean withVolumes)
      throws RuntimeFailure {
    remove(handle, error);
  }

  /**
   * Returns the logs of removed containers, or empty if this runtime archives none. A removal
   * archives the container's log first, and continues if that fails.
   */
  default Optional<LogStore> archivedLogs() {
    return Optional.empty();
  }

  /**
   * Archives the log of a stopped task container that another client is about to remove.
   *
   * @param container the ID of the container
   * @param errors returns the error of a task, or an empty string
   */
  default void archiveLog(String container, Function<Id, String> errors) throws RuntimeFailure {}

  /** Removes the task's secret and config files, if there are any. */
  void removeFiles(ContainerHandle handle) throws RuntimeFailure;

  /**
   * Gives the slot of an ended task the kept data that its container has in anonymous volumes. It
   * has no effect if the container was created with the volumes of its slot.
   */
  default void keepAnonymousVolumes(AssignedTask task) throws RuntimeFailure {}

  /**
   * Subscribes to container events until the returned watch is closed. Events may be delivered on
   * any thread. They are only hints and may be duplicated, late or spurious.
   */
  Watch watch(Watcher watcher);

  /** Releases the runtime's resources in this process. Containers keep running. */
  @Override
  void close();

  /** Receives container events. Implementations must return quickly. */
  interface Watcher {
    /** Called when a task's container may have changed. */
    void onChanged(Id task);

    /** Called when a client has sent a signal to a task's container that usually stops it. */
    default void onSignaled(Id task) {}

    /** Called when the kernel has killed a process in a task's container for lack of memory. */
    default void onOutOfMemory(Id task) {}

    /**
     * Called when a task's container has been started, whether by the agent or by another client.
     */
    void onStarted(Id task);

    /**
     * Called when events may have been lost, for example during an engine outage, or when the
     * engine has reloaded its configuration. The receiver should inspect the engine and all
     * containers again.
     */
    void onEventsLost();
  }

  /** An event subscription, which is canceled by closing it. */
  interface Watch extends AutoCloseable {
    @Override
    void close();
  }
}
