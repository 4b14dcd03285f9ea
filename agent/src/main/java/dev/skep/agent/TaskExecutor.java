package dev.skep.agent;

import dev.skep.agent.disk.ImageDownloader;
import dev.skep.agent.files.PayloadStore;
import dev.skep.agent.images.ImageFetcher;
import dev.skep.agent.proxy.ProxyManager;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.ContainerRuntime.Observation;
import dev.skep.agent.runtime.ContainerSummary;
import dev.skep.agent.runtime.Download;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.agent.task.TaskContext.Failure;
import dev.skep.agent.task.TaskStateMachine;
import dev.skep.api.Id;
import dev.skep.api.engine.Placeholder;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.model.Task.StatusCause;
import dev.skep.api.util.FairSemaphore;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.agent.AssignedTask;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes task actions on the container runtime and supplies the secrets, configs and networks
 * that containers need. Callers must hold a {@link TaskPermit}, which limits how many tasks are
 * processed concurrently.
 */
final class TaskExecutor {
  private static final Logger LOG = LoggerFactory.getLogger(TaskExecutor.class);

  private final ContainerRuntime runtime;
  private final PayloadStore payloads;
  private final NetworkReconciler networks;
  private final VolumeReconciler volumes;
  private final Optional<ProxyManager> proxy;
  private final Consumer<String> onImagePulled;
  private final Predicate<AssignedTask> pulledForUpdate;
  private final ImageFetcher fetcher;
  private final Optional<ImageDownloader> downloader;
  private final Function<AssignedTask, String> evictionWait;
  private final RuntimeReachability reachability = new RuntimeReachability();
  private final EngineContention contention;
  private final FairSemaphore taskPermits;
  private final FairSemaphore pullPermits;

  /** Limits pulls of images that are present, which must not wait for other images to download. */
  private final FairSemaphore refreshPermits;

  private volatile Node.@Nullable Description lastDescription;

  /**
   * Creates an executor for the given runtime.
   *
   * @param payloads holds secret and config data
   * @param networks tracks the cluster networks that are available on this node
   * @param volumes tracks the volumes that tasks may use
   * @param proxy supplies the files of proxy tasks, or empty if they need none
   * @param onImagePulled called with the name of each pulled image that was not already present
   * @param pulledForUpdate returns whether a task's image was pulled for its service's update
   * @param fetcher obtains the images that are not in a registry
   * @param downloader keeps images from filling the disk, or is empty if there is no disk limit
   * @param evictionWait returns what a task waits for because of an eviction, or an empty string
   * @param contention limits each stack while several are changing containers
   * @param settings the concurrency limits
   */
  TaskExecutor(
      ContainerRuntime runtime,
      PayloadStore payloads,
      NetworkReconciler networks,
      VolumeReconciler volumes,
      Optional<ProxyManager> proxy,
      Consumer<String> onImagePulled,
      Predicate<AssignedTask> pulledForUpdate,
      ImageFetcher fetcher,
      Optional<ImageDownloader> downloader,
      Function<AssignedTask, String> evictionWait,
      EngineContention contention,
      Agent.Settings settings) {
    this.runtime = runtime;
    this.payloads = payloads;
    this.networks = networks;
    this.volumes = volumes;
    this.proxy = proxy;
    this.fetcher = fetcher;
    this.downloader = downloader;
    this.evictionWait = evictionWait;
    this.onImagePulled = onImagePulled;
    this.pulledForUpdate = pulledForUpdate;
    this.contention = contention;
    this.taskPermits = new FairSemaphore(settings.parallelTasks(), contention::limit);
    this.pullPermits = new FairSemaphore(settings.parallelPulls());
    this.refreshPermits = new FairSemaphore(settings.parallelPulls());
  }

  /**
   * Returns why the runtime is unavailable, including a suggested fix, or empty if it is available.
   */
  Optional<String> problem() {
    return reachability.problem();
  }

  /**
   * Returns whether the runtime responds to a ping, and records an outage if it does not. It sends
   * no ping during a known outage.
   */
  boolean checkReachable() {
    if (problem().isPresent()) {
      return false;
    }
    try {
      runtime.ping();
      return true;
    } catch (RuntimeFailure.Rejected _) {
      return true;
    } catch (RuntimeFailure e) {
      recordFailure(e);
      return false;
    }
  }

  /** Records that the runtime could not complete a request that concerns the whole node. */
  void recordFailure(RuntimeFailure failure) {
    reachability.recordFailure(failure);
  }

  /**
   * Returns the node description. While the engine is unavailable, returns the last known
   * description or one built from kernel information.
   */
  Node.Description describe() {
    try {
      Node.Description description = runtime.describe();
      lastDescription = description;
      reachability.recordSuccess();
      return description;
    } catch (RuntimeFailure e) {
      recordFailure(e);
      Node.Description last = lastDescription;
      return last != null ? last : runtime.describeHost();
    }
  }

  /** Returns all task containers, keyed by task ID. */
  Map<Id, ContainerSummary> list() throws RuntimeFailure {
    Map<Id, ContainerSummary> containers =
        runtime.list().stream()
            .collect(
                Collectors.toMap(
                    summary -> summary.handle().task(), Function.identity(), (a, b) -> a));
    reachability.recordSuccess();
    return containers;
  }

  /** Blocks until a task permit is available. See {@link TaskPermit#acquire}. */
  TaskPermit acquirePermit(String stack, Consumer<String> onWait) {
    return TaskPermit.acquire(taskPermits, stack, onWait);
  }

  /** See {@link EngineContention#recordChange}. */
  void recordChange(String stack) {
    contention.recordChange(stack);
  }

  ObservedContainer observe(ContainerHandle handle) throws RuntimeFailure {
    ObservedContainer observed = runtime.observe(handle);
    reachability.recordSuccess();
    return observed;
  }

  Observation observeWithExitCause(ContainerHandle handle) throws RuntimeFailure {
    Observation observation = runtime.observeWithExitCause(handle);
    reachability.recordSuccess();
    return observation;
  }

  /**
   * Describes the dependencies of a task's container that are not available on this node yet.
   * Returns an empty string if none are missing.
   */
  String describeMissing(AssignedTask task) {
    return Stream.of(
            evictionWait.apply(task),
            payloads.describeMissing(task),
            networks.describeMissing(task),
            volumes.describeMissing(task.id()),
            proxy.map(manager -> manager.describeMissing(task)).orElse(""))
        .filter(description -> !description.isEmpty())
        .collect(Collectors.joining(", "));
  }

  /** Returns whether the node has the bound instance of each volume that a task follows. */
  boolean hasBoundVolumes(Id task) throws RuntimeFailure {
    return volumes.verify(task);
  }

  /** Stamps the task's new volumes, and returns whether it can start. */
  boolean stampVolumes(Id task) throws RuntimeFailure {
    return volumes.stampBeforeStart(task);
  }

  /** Returns why an eviction or the task's volumes delay its start, or an empty string. */
  String holdReason(AssignedTask task) {
    String wait = evictionWait.apply(task);
    return wait.isEmpty() ? volumes.holdReason(task.id()) : "waiting for " + wait;
  }

  /** Returns the source of one of the task's bind mounts that does not exist. */
  Optional<String> findMissingPath(AssignedTask task) {
    return task.spec().container().mounts().stream()
        .filter(mount -> mount.type() == ContainerSpec.Mount.Type.BIND)
        .map(ContainerSpec.Mount::source)
        .filter(source -> !source.contains(Placeholder.OPEN) && runtime.lacksPath(source))
        .findFirst();
  }

  /** Returns whether the node has the task's image. */
  boolean hasImage(AssignedTask task) throws RuntimeFailure {
    return runtime.hasImage(task);
  }

  /** Pulls the task's image. Returns the error message, or an empty string on success. */
  String pullImage(AssignedTask task, TaskPermit permit)
      throws RuntimeFailure, InterruptedException {
    boolean wasPresent = runtime.hasImage(task);
    if (wasPresent && pulledForUpdate.test(task)) {
      // The old task might already have stopped, so do not wait for the registry again.
      return "";
    }
    return permit.whilePulling(
        wasPresent ? refreshPermits : pullPermits, () -> pull(task, wasPresent, permit));
  }

  private String pull(AssignedTask task, boolean wasPresent, TaskPermit permit)
      throws RuntimeFailure, InterruptedException {
    try {
      String image = task.spec().container().image();
      if (PushedImage.matches(image)) {
        download(image, () -> fetcher.fetch(image, permit.transferWaitListener()));
        return "";
      }
      if (wasPresent) {
        download(image, () -> runtime.pullImage(task, payloads.credentialsFor(task)));
      } else {
        pullMissing(task, image);
      }
      return "";
    } catch (RuntimeFailure.Rejected e) {
      // As in Swarm, a failed pull does not fail the task. The task fails only if its container
      // cannot be created.
      LOG.warn("task {}: {}", task.name(), e.message());
      return e.message();
    }
  }

  /** Pulls and records a new image. The engine may complete a pull that is canceled late. */
  private void pullMissing(AssignedTask task, String image)
      throws RuntimeFailure, InterruptedException {
    AtomicInteger notRejected = new AtomicInteger();
    try {
      download(
          image,
          () -> {
            notRejected.incrementAndGet();
            try {
              runtime.pullImage(task, payloads.credentialsFor(task));
            } catch (RuntimeFailure.Rejected e) {
              notRejected.decrementAndGet();
              throw e;
            }
          });
    } catch (RuntimeFailure.Rejected | InterruptedException e) {
      // An image that appears although the engine rejected each pull is someone else's.
      if (notRejected.get() > 0) {
        recordIfPresent(task, image);
      }
      throw e;
    }
    onImagePulled.accept(image);
  }

  private void recordIfPresent(AssignedTask task, String image) {
    try {
      if (runtime.hasImage(task)) {
        onImagePulled.accept(image);
      }
    } catch (RuntimeFailure e) {
      LOG.debug("cannot inspect image {} after its pull was canceled: {}", image, e.message());
    }
  }

  /** Runs a download within the disk limit. */
  void download(String image, Download download) throws RuntimeFailure, InterruptedException {
    if (downloader.isPresent()) {
      downloader.get().download(image, download);
    } else {
      download.run();
    }
  }

  /**
   * Creates the task's container.
   *
   * @param note additional context to include in a failure, such as the error of an earlier pull
   * @param onCreated receives the observed state of the new container
   * @return the failure, or empty on success
   */
  Optional<Failure> create(AssignedTask task, String note, Consumer<ObservedContainer> onCreated)
      throws RuntimeFailure {
    try {
      AssignedTask mounted = proxy.isPresent() ? proxy.get().withMounts(task) : task;
      onCreated.accept(runtime.create(mounted, payloads.payloadsFor(task)));
      return Optional.empty();
    } catch (RuntimeFailure.Rejected e) {
      // A failed pull is the real cause of "No such image", and `service ps` shows only the error.
      boolean missing = e.isMissingImage() || (!note.isEmpty() && !runtime.hasImage(task));
      String error = missing && !note.isEmpty() ? e.message() + " (" + note + ")" : e.message();
      @Nullable StatusCause imageCause = missing ? StatusCause.IMAGE_UNAVAILABLE : null;
      return Optional.of(
          new Failure(error, note, e.isConfigError() ? StatusCause.MISCONFIGURED : imageCause));
    }
  }

  /** Starts the container. Returns the failure, or empty on success. */
  Optional<Failure> start(ContainerHandle handle) throws RuntimeFailure {
    try {
      runtime.start(handle);
      return Optional.empty();
    } catch (RuntimeFailure.Rejected e) {
      return Optional.of(TaskStateMachine.startFailure(e.message()));
    }
  }

  /**
   * Returns the underlying runtime. Direct calls bypass the concurrency limit and do not update the
   * engine's reachability status.
   */
  ContainerRuntime runtime() {
    return runtime;
  }
}
