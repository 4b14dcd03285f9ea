package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_NOT_MODIFIED;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.Version;
import dev.skep.agent.docker.Endpoints.Endpoint;
import dev.skep.agent.docker.EngineModel.CreateContainer;
import dev.skep.agent.docker.EngineModel.SystemInfo;
import dev.skep.agent.docker.host.BootEpoch;
import dev.skep.agent.docker.host.DiskWriteProbe;
import dev.skep.agent.docker.host.HostInfo;
import dev.skep.agent.docker.host.HostPathInspector;
import dev.skep.agent.files.PlaceholderExpander;
import dev.skep.agent.files.TaskFiles;
import dev.skep.agent.files.TaskFiles.TaskFile;
import dev.skep.agent.logs.LogArchive;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.ContainerSummary;
import dev.skep.agent.runtime.ForeignWriter;
import dev.skep.agent.runtime.IdMapping;
import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.LogStore;
import dev.skep.agent.runtime.MoveHookHost;
import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.ProxyHost;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ConfigErrorClassifier;
import dev.skep.agent.task.ObservedContainer;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.model.EngineOptions.PullPolicy;
import dev.skep.api.model.HostPathInventory;
import dev.skep.api.model.LifecycleHook;
import dev.skep.api.model.Network;
import dev.skep.api.model.Node;
import dev.skep.api.model.ReadinessCheck;
import dev.skep.api.model.VolumeInventory;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.ImageName;
import dev.skep.api.value.PushedImage;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.api.wire.agent.NodeNetworks.Overlay;
import dev.skep.net.Bridges;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A container runtime that runs tasks as containers on one Docker Engine. */
public final class DockerRuntime implements ContainerRuntime {
  /** The name of the subdirectory on which the tmpfs for secrets and configs is mounted. */
  public static final String TASK_FILES = "task-files";

  /**
   * The engine's error text for a container that is already connected, which happens when a request
   * is retried after a lost response.
   */
  private static final String ALREADY_CONNECTED = "already exists in network";

  /** The Ethernet MTU of 1500 bytes minus 50 bytes of VXLAN overhead (RFC 7348). */
  private static final int DEFAULT_MTU = 1_450;

  private final Settings settings;
  private final DockerEngine engine;
  private final LifecycleCommands commands;
  private final TaskFiles files;
  private final OverlayNetworks networks;
  private final PreviousIdentityCleaner previousIdentities;
  private final LocalVolumes localVolumes;
  private final HostPathInspector hostPaths = new HostPathInspector();
  private final TaskValidator validator;
  private final VolumeFiller filler;
  private final VolumeGuard guard;
  private final DefaultLogLimit logLimit;
  private final WritableLayers layers;
  private final Optional<LogArchive> logs;
  private final String epoch;
  private final Consumer<List<String>> nameServerListener;
  private final AtomicReference<List<String>> legacyPlugins = new AtomicReference<>(List.of());
  private volatile Runnable onSettingsChanged = () -> {};

  /** The last description, or null if the engine's settings may have changed since. */
  private volatile Node.@Nullable Description host;

  /** The settings at the last description, or null if the engine has never responded. */
  private volatile @Nullable EngineSettings engineSettings;

  /**
   * Cached {@code /version} response of the current engine, or null if it has not been queried yet.
   */
  private volatile @Nullable Version version;

  /** Whether the current engine has live restore, or null if it has not been queried yet. */
  private volatile @Nullable Boolean liveRestore;

  /** The data directory, and the directories from the most recent {@code /info} response. */
  private volatile Map<Content, Path> directories;

  private volatile @Nullable DiskWriteProbe diskProbe;

  /**
   * Settings of a Docker runtime.
   *
   * @param node the ID of the node whose containers the runtime manages
   * @param engine the engine's address, for example {@code unix:///var/run/docker.sock}
   * @param directory the directory for the tasks' secrets and configs. If it is not on a tmpfs, one
   *     is mounted on a subdirectory. The engine must see the same directory.
   * @param skepVersion the skep version to report in the node description
   * @param procRoot the proc(5) file system of the engine's PID namespace
   * @param taskSocket the socket that replaces the Docker socket in tasks
   */
  public record Settings(
      Id node,
      String engine,
      Path directory,
      String skepVersion,
      Path procRoot,
      TaskSocket taskSocket) {}

  /** Creates a runtime that does not archive logs. */
  public DockerRuntime(Settings settings, Bridges bridges) {
    this(settings, bridges, Optional.empty(), _ -> {});
  }

  /**
   * Creates a runtime. The engine does not have to be running yet.
   *
   * @param logs receives the log of each container before the container is removed
   * @param nameServerListener receives the engine's {@code dns} setting whenever it has been read
   * @throws java.io.UncheckedIOException if the directory cannot be used
   */
  public DockerRuntime(
      Settings settings,
      Bridges bridges,
      Optional<LogArchive> logs,
      Consumer<List<String>> nameServerListener) {
    this.nameServerListener = nameServerListener;
    this.logs = logs;
    this.settings = settings;
    this.engine = new DockerEngine(settings.engine(), DockerEngine.Timeouts.defaults());
    this.commands = new LifecycleCommands(engine);
    this.networks = new OverlayNetworks(engine, settings.node(), bridges, settings.procRoot());
    this.previousIdentities = new PreviousIdentityCleaner(engine, settings.node(), logs);
    this.files = new TaskFiles(settings.directory().resolve(TASK_FILES));
    this.localVolumes = new LocalVolumes(engine);
    this.validator = new TaskValidator(engine, localVolumes, settings.node());
    this.filler = new VolumeFiller(engine);
    this.guard = new VolumeGuard(engine);
    this.directories = Map.of(Content.STATE, settings.directory());
    this.logLimit = new DefaultLogLimit(engine);
    this.layers = new WritableLayers(engine, settings.procRoot());
    this.epoch = BootEpoch.of(settings.taskSocket().apiSocket());
  }

  /**
   * Returns the MTU of a network in bytes: the user-configured value, or else the largest that fits
   * in standard Ethernet frames between nodes.
   */
  public static int defaultMtu(Overlay network) {
    return network.mtu() == 0 ? DEFAULT_MTU : network.mtu();
  }

  @Override
  public Optional<MoveHookHost> moveHookHost() {
    return Optional.of(new DockerMoveHookHost(engine, files));
  }

  @Override
  public Optional<ProxyHost> proxyHost() {
    return Optional.of(new DockerProxyHost(this, engine, files));
  }

  @Override
  public Node.Description describe() throws RuntimeFailure {
    SystemInfo info = EngineInfo.query(engine);
    EngineSettings current = EngineSettings.read(engine, info, settings.procRoot(), engineSettings);
    if (current.config().error().isEmpty()) {
      nameServerListener.accept(current.nameServers());
    }
    engineSettings = current;
    logLimit.readDefaults(orEmpty(info.getLoggingDriver()), current.config());
    Node.Description found =
        EngineInfo.describe(info, settings.skepVersion()).withPlugins(current.plugins());
    host = found;
    Path root = Path.of(orEmpty(info.getDockerRootDir()));
    directories =
        Map.of(
            Content.IMAGES, DockerImageStore.imageDirectory(info),
            Content.CONTAINERS, root.resolve("containers"),
            Content.VOLUMES, root.resolve("volumes"),
            Content.STATE, settings.directory());
    return found;
  }

  /** Returns the current settings, even if no event has reported the engine's restart yet. */
  EngineSettings engineSettings() throws RuntimeFailure {
    @Nullable EngineSettings known = engineSettings;
    if (host == null || known == null || known.config().hasExited()) {
      describe();
    }
    return Objects.requireNonNull(engineSettings);
  }

  @Override
  public List<String> settingProblems(Supplier<Collection<AssignedTask>> tasks) {
    @Nullable EngineSettings known = engineSettings;
    return known == null ? List.of() : known.problemsFor(tasks);
  }

  @Override
  public void pollSettings() {
    @Nullable EngineSettings known = engineSettings;
    if (known != null) {
      List<String> found = EnginePlugins.legacy(known.config().root());
      if (!found.equals(legacyPlugins.getAndSet(found))) {
        onSettingsChanged.run();
      }
    }
  }

  @Override
  public Node.Description describeHost() {
    return HostInfo.describe(settings.skepVersion());
  }

  @Override
  public void ping() throws RuntimeFailure {
    engine.ping();
  }

  @Override
  public String checkDisk() throws RuntimeFailure {
    @Nullable DiskWriteProbe probe = diskProbe;
    if (probe == null || probe.hasFailed()) {
      // The repair of a disk can give the engine another data root.
      describe();
    }
    Path volumes = Objects.requireNonNull(directories.get(Content.VOLUMES));
    if (probe == null || !probe.directory().equals(volumes)) {
      probe = new DiskWriteProbe(volumes);
      diskProbe = probe;
    }
    return probe.check();
  }

  @Override
  public List<String> foreignClusterAddresses() throws RuntimeFailure {
    return EngineSwarmInfo.of(engine).addresses(engine);
  }

  @Override
  public String epoch() {
    return epoch;
  }

  @Override
  public List<ContainerSummary> list() throws RuntimeFailure {
    List<Container> containers =
        engine.query(docker ->
            docker
                .listContainersCmd()
                .withShowAll(true)
                .withLabelFilter(Labels.filter(settings.node())));
    List<ContainerSummary> summaries = new ArrayList<>();
    Set<Id> tasks = new HashSet<>();
    for (Container container : containers) {
      taskHandle(container)
          .ifPresent(handle -> {
            tasks.add(handle.task());
            summaries.add(new ContainerSummary(handle, phase(orEmpty(container.getState()))));
          });
    }
    for (Id task : tasksWithFiles()) {
      if (tasks.add(task)) {
        // A crash left task files without a container. Return a placeholder entry whose name
        // matches no container.
        ContainerHandle placeholder = new ContainerHandle(task, task.toString(), Duration.ZERO);
        summaries.add(new ContainerSummary(placeholder, ContainerSummary.Phase.EXITED));
      }
    }
    return summaries;
  }

  @Override
  public VolumeInventory volumes() throws RuntimeFailure {
    return localVolumes.inventory();
  }

  @Override
  public VolumeInventory volume(String name) throws RuntimeFailure {
    return localVolumes.inventoryOf(name);
  }

  @Override
  public long volumePosition(String name) throws RuntimeFailure {
    return localVolumes.position(name);
  }

  @Override
  public boolean lacksPath(String path) {
    try {
      return Files.notExists(Path.of(path));
    } catch (InvalidPathException _) {
      return false;
    }
  }

  @Override
  public HostPathInventory.Finding inspectHostPath(String path, boolean compare) {
    return hostPaths.inspect(path, compare);
  }

  @Override
  public Optional<ForeignWriter> findForeignWriter(AssignedTask task) throws RuntimeFailure {
    return task.spec().container().mounts().isEmpty()
        ? Optional.empty()
        : ForeignWriters.find(
            engine, task, request(task, List.of(), Endpoints.none()).namedVolumes());
  }

  @Override
  public void stampVolume(String name, VolumeStamp stamp) throws RuntimeFailure {
    localVolumes.stamp(name, stamp);
  }

  @Override
  public boolean protectVolumes(Set<String> names) throws RuntimeFailure {
    return guard.protect(names, Instant.now());
  }

  @Override
  public Watch watchVolumeProtection(Runnable listener) {
    return EngineEvents.forVolumeGuard(engine, guard::onStopping, listener);
  }

  @Override
  public void releaseVolumes() throws RuntimeFailure {
    guard.removeAll();
  }

  @Override
  public Watch watchVolumes(Runnable listener) {
    return EngineEvents.forVolumes(engine, listener);
  }

  @Override
  public ObservedContainer observe(ContainerHandle handle) throws RuntimeFailure {
    return inspect(handle)
        .map(ContainerInspection::observed)
        .orElseGet(ObservedContainer.Absent::new);
  }

  @Override
  public Observation observeWithExitCause(ContainerHandle handle) throws RuntimeFailure {
    Optional<InspectContainerResponse> found = inspect(handle);
    ObservedContainer container =
        found.map(ContainerInspection::observed).orElseGet(ObservedContainer.Absent::new);
    boolean signaled = found.filter(SignalRecord::exists).isPresent();
    return new Observation(
        container,
        container instanceof ObservedContainer.Exited
            && EngineRestart.hasStopped(engine, settings.engine(), found.orElseThrow()),
        signaled);
  }

  @Override
  public NetworkResult ensureNetworks(List<Overlay> desired) throws RuntimeFailure {
    previousIdentities.ensureRemoved();
    return networks.reconcile(desired);
  }

  @Override
  public Watch watchNetworks(Runnable onRemoved, Runnable onStatusChanged) {
    return networks.watch(onRemoved, onStatusChanged);
  }

  @Override
  public Optional<NetworkStatus> networkStatus() {
    return networks.status();
  }

  @Override
  public boolean hasImage(AssignedTask task) throws RuntimeFailure {
    String name = task.spec().container().image();
    return DockerImageStore.find(engine, name)
        .filter(image -> !PushedImage.matches(name) || DockerImageStore.isRunnable(image))
        .isPresent();
  }

  @Override
  public void pullImage(AssignedTask task, List<RegistryCredentials> credentials)
      throws RuntimeFailure, InterruptedException {
    ContainerSpec container = task.spec().container();
    ImageName name = ImageName.of(container.image());
    if (name.isPinned()
        || container.engine().pull() == PullPolicy.ALWAYS
        || !new DockerImageResolver(engine).mayBeLocalBuild(name, credentials)) {
      new ImagePuller(engine).pullImage(name, credentials);
    }
  }

  @Override
  public Optional<ImageStore> images() {
    return Optional.of(new DockerImageStore(engine, directories.get(Content.IMAGES)));
  }

  @Override
  public Optional<NodeStorage> storage() {
    return Optional.of(
        new DockerStorage(
            engine, layers, settings.procRoot(), () -> directories, this::taskHandle));
  }

  @Override
  public ObservedContainer create(AssignedTask assigned, Map<String, Bytes> payloads)
      throws RuntimeFailure {
    previousIdentities.ensureRemoved();
    AssignedTask task =
        validator.validate(engineSettings().withDnsDefaults(assigned), host(), this::version);
    engineSettings().checkVolumes(task, host());
    Endpoints endpoints = Endpoints.of(task, networks.ensureForTask(task), networks::nameOf);
    ContainerSpec filled =
        filler.fill(
            task.spec().container(),
            new PlaceholderExpander(task, host()),
            payloads,
            engineSettings().idsOf(task));
    List<TaskFile> written = writeFiles(task, payloads, endpoints);
    int initialCount = canCreateWithAllNetworks(endpoints) ? endpoints.count() : 1;
    AssignedTask limited = logLimit.apply(task.withContainer(filled));
    ObservedContainer created =
        createContainer(task, request(limited, written, endpoints).command(initialCount));
    if (created instanceof ObservedContainer.Created && logLimit.isMissingFrom(limited)) {
      removeContainer(task.name(), true);
      created =
          createContainer(
              task,
              request(DefaultLogLimit.withLimit(task.withContainer(filled)), written, endpoints)
                  .command(initialCount));
    }
    for (Endpoint endpoint : endpoints.all().stream().skip(initialCount).toList()) {
      connect(task, endpoint.name(), new ContainerNetwork().withIpamConfig(endpoint.ipam()));
    }
    if (endpoints.bridge() && initialCount < endpoints.count()) {
      connect(task, Network.BRIDGE, new ContainerNetwork());
    }
    return created;
  }

  private ContainerRequest request(AssignedTask task, List<TaskFile> written, Endpoints endpoints)
      throws RuntimeFailure {
    return new ContainerRequest(
        settings.taskSocket().redirect(task), settings.node(), host(), written, endpoints);
  }

  private ObservedContainer createContainer(AssignedTask task, CreateContainer command)
      throws RuntimeFailure {
    try {
      if (InterfaceSysctls.arePresentIn(command)
          && EngineInfo.supportsInterfaceSysctls(version())) {
        InterfaceSysctls.moveToEndpoints(command);
      }
      if (hasLiveRestore()) {
        Map<String, String> labels = new HashMap<>(orEmpty(command.getLabels()));
        labels.put(Labels.LIVE_RESTORE, "true");
        command.withLabels(labels);
      }
      return new ObservedContainer.Created(engine.createContainer(command), "");
    } catch (RuntimeFailure.Rejected e) {
      if (EngineApiException.statusOf(e) == HTTP_CONFLICT) {
        return resolveNameConflict(task, e);
      }
      if (isConfigError(e)) {
        throw e.asConfigError();
      }
      // The status does not suffice: a missing network or volume plugin has the same one.
      throw e.message().startsWith("No such image") ? e.asMissingImage() : e;
    }
  }

  /**
   * Returns the engine's version. It is cached until the event stream reconnects, because replacing
   * the engine always breaks that stream.
   */
  private Version version() throws RuntimeFailure {
    @Nullable Version cached = version;
    if (cached == null) {
      cached = engine.query(DockerClient::versionCmd);
      version = cached;
    }
    return cached;
  }

  private boolean hasLiveRestore() throws RuntimeFailure {
    @Nullable Boolean cached = liveRestore;
    if (cached == null) {
      cached = EngineRestart.hasLiveRestore(engine);
      liveRestore = cached;
    }
    return cached;
  }

  private List<TaskFile> writeFiles(
      AssignedTask task, Map<String, Bytes> payloads, Endpoints endpoints) throws RuntimeFailure {
    ContainerSpec.Dns dns = task.spec().container().dns();
    IdMapping ids = engineSettings().idsOf(task);
    boolean isolated = endpoints.areAllInternal() && !EngineInfo.forwardsInternalQueries(version());
    return ContainerResolvConf.isNeeded(task.spec().container(), endpoints, isolated)
        ? files.write(
            ContainerResolvConf.addTo(task),
            host(),
            ContainerResolvConf.addTo(payloads, dns, endpoints),
            ids)
        : files.write(task, host(), payloads, ids);
  }

  private boolean canCreateWithAllNetworks(Endpoints endpoints) throws RuntimeFailure {
    return endpoints.count() <= 1 || EngineInfo.supportsMultipleNetworks(version());
  }

  private void connect(AssignedTask task, String network, ContainerNetwork endpoint)
      throws RuntimeFailure {
    try {
      engine.run(docker ->
          docker
              .connectToNetworkCmd()
              .withNetworkId(network)
              .withContainerId(task.name())
              .withContainerNetwork(endpoint));
    } catch (RuntimeFailure.Rejected e) {
      if (!e.message().contains(ALREADY_CONNECTED)) {
        // Remove the container, which would otherwise start without this network.
        remove(ContainerHandle.of(task));
        throw e;
      }
    }
  }

  /**
   * Returns whether a rejection was caused by an invalid task spec, which the engine usually
   * reports as 400 Bad Request.
   */
  private static boolean isConfigError(RuntimeFailure.Rejected rejection) {
    return EngineApiException.statusOf(rejection) == HTTP_BAD_REQUEST
        || ConfigErrorClassifier.isConfigError(rejection.message());
  }

  /**
   * Resolves a container name conflict. The name may belong to this task's own container if an
   * earlier create response was lost.
   */
  private ObservedContainer resolveNameConflict(AssignedTask task, RuntimeFailure.Rejected conflict)
      throws RuntimeFailure {
    Optional<InspectContainerResponse> found = find(task.name());
    if (found.isEmpty()) {
      throw new RuntimeFailure.Unavailable("the engine is still creating container " + task.name());
    }
    if (!belongsTo(found.get(), task.id())) {
      throw conflict;
    }
    ObservedContainer existing = ContainerInspection.observed(found.get());
    if (existing instanceof ObservedContainer.Absent) {
      throw new RuntimeFailure.Unavailable("the engine is still removing container " + task.name());
    }
    return existing;
  }

  @Override
  public void keepAnonymousVolumes(AssignedTask task) throws RuntimeFailure {
    Optional<InspectContainerResponse> found = inspect(ContainerHandle.of(task));
    if (found.isPresent()) {
      new AnonymousVolumes(engine).keep(task, found.get());
    }
  }

  @Override
  public void start(ContainerHandle handle) throws RuntimeFailure {
    // The container may already be running.
    engine.run(docker -> docker.startContainerCmd(handle.name()), HTTP_NOT_MODIFIED);
  }

  @Override
  public int runHealthCheck(String container, List<String> command)
      throws RuntimeFailure, InterruptedException {
    return HealthChecks.run(engine, container, command);
  }

  @Override
  public int runHook(String container, LifecycleHook hook) throws RuntimeFailure {
    return commands.runHook(container, hook);
  }

  @Override
  public int runReadinessCheck(String container, ReadinessCheck check) throws RuntimeFailure {
    return commands.runReadinessCheck(container, check);
  }

  @Override
  public void signal(ContainerHandle handle) throws RuntimeFailure {
    Optional<InspectContainerResponse> found = inspect(handle);
    if (found.isPresent()) {
      sendSignal(handle, ContainerInspection.stopSignal(found.get()));
    }
  }

  @Override
  public void kill(ContainerHandle handle) throws RuntimeFailure {
    if (inspect(handle).isPresent()) {
      sendSignal(handle, "SIGKILL");
    }
  }

  private void sendSignal(ContainerHandle handle, String signal) throws RuntimeFailure {
    // The container may have exited in the meantime.
    engine.run(
        docker -> docker.killContainerCmd(handle.name()).withSignal(signal),
        HTTP_NOT_FOUND,
        HTTP_CONFLICT);
  }

  @Override
  public void remove(ContainerHandle handle) throws RuntimeFailure {
    remove(handle, "");
  }

  @Override
  public void remove(ContainerHandle handle, String error) throws RuntimeFailure {
    remove(handle, error, false, true);
  }

  @Override
  public void reclaim(ContainerHandle handle, String error, boolean withVolumes)
      throws RuntimeFailure {
    remove(handle, error, true, withVolumes);
  }

  private void remove(ContainerHandle handle, String error, boolean reclaiming, boolean withVolumes)
      throws RuntimeFailure {
    Optional<InspectContainerResponse> found = inspect(handle);
    if (found.isEmpty()) {
      return;
    }
    Optional<Runnable> afterRemoval =
        logs.flatMap(
            archive -> ContainerLogs.archive(engine, found.get(), error, reclaiming, archive));
    // Scripts delete the volumes of a removed stack as soon as its containers are gone.
    guard.awaitChange();
    removeContainer(handle.name(), withVolumes);
    afterRemoval.ifPresent(Runnable::run);
  }

  @Override
  public Optional<LogStore> archivedLogs() {
    return logs.map(LogStore.class::cast);
  }

  @Override
  public void archiveLog(String container, Function<Id, String> errors) throws RuntimeFailure {
    Optional<InspectContainerResponse> found = find(container);
    if (logs.isPresent() && found.isPresent()) {
      ContainerLogs.archiveStoppedTask(engine, found.get(), errors, logs.get());
    }
  }

  private void removeContainer(String name, boolean withVolumes) throws RuntimeFailure {
    // The container may already be deleted, or another client may be removing it.
    engine.run(
        docker -> docker.removeContainerCmd(name).withRemoveVolumes(withVolumes).withForce(true),
        HTTP_NOT_FOUND,
        HTTP_CONFLICT);
  }

  @Override
  public void removeFiles(ContainerHandle handle) throws RuntimeFailure {
    try {
      files.remove(handle.task());
    } catch (IOException e) {
      throw new RuntimeFailure.Rejected(
          "cannot remove the task's secret and config files: " + e.getMessage(), e);
    }
  }

  @Override
  public Watch watch(Watcher watcher) {
    Watch tasks = EngineEvents.forTasks(engine, settings.node(), this::forgetSettings, watcher);
    onSettingsChanged =
        () -> {
          forgetSettings();
          watcher.onEventsLost();
        };
    Watch reloads = EngineEvents.forReloads(engine, onSettingsChanged);
    return () -> {
      tasks.close();
      reloads.close();
    };
  }

  private void forgetSettings() {
    host = null;
    version = null;
    liveRestore = null;
    logLimit.reset();
  }

  @Override
  public void close() {
    engine.close();
  }

  /**
   * Inspects the task's container. Returns empty if no container has the expected name or the
   * container is not owned by this task.
   */
  private Optional<InspectContainerResponse> inspect(ContainerHandle handle) throws RuntimeFailure {
    return find(handle.name()).filter(container -> belongsTo(container, handle.task()));
  }

  private Optional<InspectContainerResponse> find(String name) throws RuntimeFailure {
    return engine.find(docker -> docker.inspectContainerCmd(name));
  }

  private boolean belongsTo(InspectContainerResponse container, Id task) {
    String name = stripLeadingSlash(orEmpty(container.getName()));
    return Labels.findOwner(name, orEmpty(container.getConfig().getLabels()), settings.node())
        .filter(taskHandle -> taskHandle.task().equals(task))
        .isPresent();
  }

  private Optional<ContainerHandle> taskHandle(Container container) {
    for (String name : orEmpty(container.getNames())) {
      Optional<ContainerHandle> taskHandle =
          Labels.findOwner(
              stripLeadingSlash(name), orEmpty(container.getLabels()), settings.node());
      if (taskHandle.isPresent()) {
        return taskHandle;
      }
    }
    return Optional.empty();
  }

  private List<Id> tasksWithFiles() {
    try {
      return files.tasks();
    } catch (IOException e) {
      return List.of();
    }
  }

  private Node.Description host() throws RuntimeFailure {
    Node.Description cached = host;
    return cached == null ? describe() : cached;
  }

  private static ContainerSummary.Phase phase(String state) {
    return switch (state) {
      case "created" -> ContainerSummary.Phase.CREATED;
      case "exited", "dead", "removing" -> ContainerSummary.Phase.EXITED;
      default -> ContainerSummary.Phase.RUNNING;
    };
  }

  /** Strips the leading slash that the engine adds to container names. */
  static String stripLeadingSlash(String name) {
    return name.startsWith("/") ? name.substring(1) : name;
  }
}
