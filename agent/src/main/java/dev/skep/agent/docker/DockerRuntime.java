package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_NOT_MODIFIED;

import dev.skep.agent.docker.Endpoints.Endpoint;
import dev.skep.agent.files.TaskFiles;
import dev.skep.agent.files.TaskFiles.TaskFile;
import dev.skep.agent.runtime.ContainerRuntime;
import dev.skep.agent.runtime.Handle;
import dev.skep.agent.runtime.ImageShelf;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.Sighting;
import dev.skep.agent.task.Misconfiguration;
import dev.skep.agent.task.Observed;
import dev.skep.api.Bytes;
import dev.skep.api.Id;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.Node;
import dev.skep.api.session.AssignedTask;
import dev.skep.api.session.NodeNetworks.Overlay;
import dev.skep.api.tree.Mapping;
import dev.skep.api.tree.Tree;
import dev.skep.api.value.ImageName;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** Tasks as containers of one Docker Engine. */
public final class DockerRuntime implements ContainerRuntime {
  /** What the engine says of a container that was connected before, when an answer was lost. */
  private static final String CONNECTED = "already exists in network";

  private final Settings settings;
  private final DockerEngine engine;
  private final TaskFiles files;
  private final OverlayNetworks networks;
  private final String epoch;
  private volatile Node.@Nullable Description host;

  /** Of the engine that answers now; null until it was asked. */
  private volatile @Nullable Tree version;

  /** Where the images were when the engine was described last. */
  private volatile @Nullable Path images;

  /**
   * Where a runtime works.
   *
   * @param node the node whose containers it makes and touches
   * @param engine the engine's address, for example {@code unix:///var/run/docker.sock}
   * @param directory below /run, for what is lost with a boot. Secrets and configs are in it; where
   *     it does not lie on a tmpfs, one is mounted on a directory in it. The engine has to see the
   *     same directory.
   * @param skepVersion for the node's description
   * @param processes the proc(5) file system that has the engine's processes by the numbers that
   *     the engine gives them
   */
  public record Settings(
      Id node, String engine, Path directory, String skepVersion, Path processes) {
    /** Settings for an engine in this process's namespace of processes. */
    public Settings(Id node, String engine, Path directory, String skepVersion) {
      this(node, engine, directory, skepVersion, Path.of("/proc"));
    }
  }

  /**
   * A runtime on an engine, which need not be there yet.
   *
   * @throws java.io.UncheckedIOException if the directory cannot be used
   */
  public DockerRuntime(Settings settings) {
    this(settings, DockerRuntime::defaultMtu);
  }

  /**
   * A runtime on an engine, which need not be there yet.
   *
   * @param mtu the largest packet that containers on a network may send, in bytes
   * @throws java.io.UncheckedIOException if the directory cannot be used
   */
  public DockerRuntime(Settings settings, ToIntFunction<Overlay> mtu) {
    this.settings = settings;
    this.engine = new DockerEngine(settings.engine(), DockerEngine.Limits.generous());
    this.networks = new OverlayNetworks(engine, settings.node(), mtu, settings.processes());
    this.files = new TaskFiles(settings.directory().resolve("task-files"));
    this.epoch = BootEpoch.of(settings.directory());
  }

  /**
   * The largest packet that containers on a network may send, in bytes: as its user chose, or what
   * plain Ethernet between the nodes leaves.
   */
  public static int defaultMtu(Overlay network) {
    return OverlayBridge.mtu(network);
  }

  @Override
  public Node.Description describe() throws RuntimeFailure {
    Tree info = engine.ask(EngineRequest.get("/info"));
    Node.Description found = EngineInfo.describe(info, settings.skepVersion());
    host = found;
    images = DockerImageShelf.folder(info);
    return found;
  }

  @Override
  public Node.Description describeHost() {
    return HostFacts.describe(settings.skepVersion());
  }

  @Override
  public List<String> neighbours() throws RuntimeFailure {
    return EngineSwarm.of(engine).addresses(engine);
  }

  @Override
  public String epoch() {
    return epoch;
  }

  @Override
  public List<Sighting> list() throws RuntimeFailure {
    List<Tree> containers =
        engine
            .ask(
                EngineRequest.get("/containers/json")
                    .with("all", "true")
                    .withFilters(Map.of("label", Labels.filter(settings.node()))))
            .items();
    List<Sighting> sightings = new ArrayList<>();
    Set<Id> tasks = new HashSet<>();
    for (Tree container : containers) {
      owner(container)
          .ifPresent(handle -> {
            tasks.add(handle.task());
            sightings.add(new Sighting(handle, phase(container.at("State").text())));
          });
    }
    for (Id task : withFiles()) {
      if (tasks.add(task)) {
        // Files that a crash left behind; there is no container to find by this name.
        Handle nothing = new Handle(task, task.toString(), Duration.ZERO);
        sightings.add(new Sighting(nothing, Sighting.Phase.ENDED));
      }
    }
    return sightings;
  }

  @Override
  public Observed observe(Handle handle) throws RuntimeFailure {
    return inspect(handle).map(Inspection::observed).orElseGet(Observed.Absent::new);
  }

  @Override
  public Provided provide(List<Overlay> wanted) throws RuntimeFailure {
    return networks.provide(wanted);
  }

  @Override
  public boolean hasImage(AssignedTask task) throws RuntimeFailure {
    String image = ImageName.of(task.spec().container().image()).complete();
    return engine.find(EngineRequest.get("/images/" + image + "/json")).isPresent();
  }

  @Override
  public void fetchImage(AssignedTask task, Optional<Bytes> login)
      throws RuntimeFailure, InterruptedException {
    new ImageFetch(engine).fetch(ImageName.of(task.spec().container().image()), login);
  }

  @Override
  public Optional<ImageShelf> images() {
    return Optional.of(new DockerImageShelf(engine, images));
  }

  @Override
  public Observed create(AssignedTask task, Map<String, Bytes> payloads) throws RuntimeFailure {
    check(task);
    Endpoints endpoints = Endpoints.of(task, networks.of(task), networks::nameOf);
    List<TaskFile> written = writeFiles(task, payloads, endpoints);
    ContainerRequest request =
        new ContainerRequest(task, settings.node(), host(), written, endpoints);
    int first = takesAllNetworks(endpoints) ? endpoints.all().size() : 1;
    Observed made = make(task, request.body(first));
    connect(task, endpoints.all().subList(first, endpoints.all().size()));
    return made;
  }

  private Observed make(AssignedTask task, Mapping body) throws RuntimeFailure {
    try {
      boolean move = InterfaceSysctls.areIn(body) && EngineInfo.takesInterfaceSysctls(version());
      EngineRequest request =
          EngineRequest.post("/containers/create")
              .with("name", task.name())
              .withBody(move ? InterfaceSysctls.movedToNetworks(body) : body);
      return new Observed.Created(engine.create(request), "");
    } catch (RuntimeFailure.Refused e) {
      if (EngineRefusal.statusOf(e) == HTTP_CONFLICT) {
        return settleConflict(task, e);
      }
      throw isForMisconfiguration(e) ? e.forMisconfiguration() : e;
    }
  }

  /** Asked once for each connection to its events: another engine comes with another one. */
  private Tree version() throws RuntimeFailure {
    @Nullable Tree known = version;
    if (known == null) {
      known = engine.ask(EngineRequest.get("/version"));
      version = known;
    }
    return known;
  }

  private List<TaskFile> writeFiles(
      AssignedTask task, Map<String, Bytes> payloads, Endpoints endpoints) throws RuntimeFailure {
    ContainerSpec.Dns dns = task.spec().container().dns();
    return ResolverFile.isNeeded(dns, endpoints)
        ? files.write(
            ResolverFile.addTo(task), host(), ResolverFile.addTo(payloads, dns, endpoints))
        : files.write(task, host(), payloads);
  }

  private boolean takesAllNetworks(Endpoints endpoints) throws RuntimeFailure {
    return endpoints.all().size() <= 1 || EngineInfo.takesSeveralNetworks(version());
  }

  private void connect(AssignedTask task, List<Endpoint> endpoints) throws RuntimeFailure {
    for (Endpoint endpoint : endpoints) {
      try {
        engine.run(endpoint.connection(task.name()));
      } catch (RuntimeFailure.Refused e) {
        if (!e.text().contains(CONNECTED)) {
          // It would start without this network.
          remove(Handle.of(task));
          throw e;
        }
      }
    }
  }

  /** Refuses what can be known before anything is made, so that it leaves nothing behind. */
  private void check(AssignedTask task) throws RuntimeFailure {
    ContainerSpec container = task.spec().container();
    Node.Description node = host();
    List<ContainerSpec.Mount> volumes;
    try {
      if (EngineInfo.needsCheck(container)) {
        EngineInfo.check(container, version());
      }
      volumes = new ContainerRequest(task, settings.node(), node, List.of()).describedVolumes();
    } catch (RuntimeFailure.Refused e) {
      throw e.forMisconfiguration();
    }
    for (ContainerSpec.Mount volume : volumes) {
      Optional<String> problem =
          ExistingVolume.find(engine, volume.source())
              .flatMap(existing -> existing.problem(volume, node.hostname()));
      if (problem.isPresent()) {
        throw new RuntimeFailure.Refused(problem.get()).forMisconfiguration();
      }
    }
  }

  /** The engine calls a request that it does not understand a bad one. */
  private static boolean isForMisconfiguration(RuntimeFailure.Refused refused) {
    return EngineRefusal.statusOf(refused) == HTTP_BAD_REQUEST
        || Misconfiguration.isToldBy(refused.text());
  }

  /** The name is taken. Perhaps by the very container, when an earlier answer was lost. */
  private Observed settleConflict(AssignedTask task, RuntimeFailure.Refused conflict)
      throws RuntimeFailure {
    Optional<Tree> found = find(task.name());
    if (found.isEmpty()) {
      throw new RuntimeFailure.Unavailable("the engine is still making " + task.name());
    }
    if (!isOf(found.get(), task.id())) {
      throw conflict;
    }
    return Inspection.observed(found.get());
  }

  @Override
  public void start(Handle handle) throws RuntimeFailure {
    // It may run already.
    engine.run(EngineRequest.post("/containers/" + handle.name() + "/start"), HTTP_NOT_MODIFIED);
  }

  @Override
  public void signal(Handle handle) throws RuntimeFailure {
    Optional<Tree> found = inspect(handle);
    if (found.isPresent()) {
      send(handle, Inspection.stopSignal(found.get()));
    }
  }

  @Override
  public void kill(Handle handle) throws RuntimeFailure {
    if (inspect(handle).isPresent()) {
      send(handle, "SIGKILL");
    }
  }

  private void send(Handle handle, String signal) throws RuntimeFailure {
    // It may have ended by itself meanwhile.
    engine.run(
        EngineRequest.post("/containers/" + handle.name() + "/kill").with("signal", signal),
        HTTP_NOT_FOUND,
        HTTP_CONFLICT);
  }

  @Override
  public void remove(Handle handle) throws RuntimeFailure {
    if (inspect(handle).isEmpty()) {
      return;
    }
    // It may be gone, or somebody else may be removing it.
    engine.run(
        EngineRequest.delete("/containers/" + handle.name())
            .with("v", "true")
            .with("force", "true"),
        HTTP_NOT_FOUND,
        HTTP_CONFLICT);
  }

  @Override
  public void release(Handle handle) throws RuntimeFailure {
    try {
      files.remove(handle.task());
    } catch (IOException e) {
      throw new RuntimeFailure.Refused("its files cannot be removed: " + e.getMessage(), e);
    }
  }

  @Override
  public Watch watch(Watcher watcher) {
    return EngineEvents.ofTasks(engine, settings.node(), () -> version = null, watcher);
  }

  @Override
  public void close() {
    networks.close();
    engine.close();
  }

  /** The task's container; others are not seen. */
  private Optional<Tree> inspect(Handle handle) throws RuntimeFailure {
    return find(handle.name()).filter(container -> isOf(container, handle.task()));
  }

  private Optional<Tree> find(String name) throws RuntimeFailure {
    return engine.find(EngineRequest.get("/containers/" + name + "/json"));
  }

  private boolean isOf(Tree container, Id task) {
    String name = plain(container.at("Name").text());
    return Labels.owner(name, container.at("Config").at("Labels").pairs(), settings.node())
        .filter(owner -> owner.task().equals(task))
        .isPresent();
  }

  private Optional<Handle> owner(Tree container) {
    for (String name : container.at("Names").texts()) {
      Optional<Handle> owner =
          Labels.owner(plain(name), container.at("Labels").pairs(), settings.node());
      if (owner.isPresent()) {
        return owner;
      }
    }
    return Optional.empty();
  }

  private List<Id> withFiles() {
    try {
      return files.tasks();
    } catch (IOException e) {
      return List.of();
    }
  }

  private Node.Description host() throws RuntimeFailure {
    Node.Description known = host;
    return known == null ? describe() : known;
  }

  private static Sighting.Phase phase(String state) {
    return switch (state) {
      case "created" -> Sighting.Phase.CREATED;
      case "exited", "dead", "removing" -> Sighting.Phase.ENDED;
      default -> Sighting.Phase.RUNNING;
    };
  }

  /** The engine puts a slash before names. */
  private static String plain(String name) {
    return name.startsWith("/") ? name.substring(1) : name;
  }
}
