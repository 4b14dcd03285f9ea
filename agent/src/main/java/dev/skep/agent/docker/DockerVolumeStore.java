package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.VolumeOptions;
import dev.skep.agent.docker.EngineModel.CreateContainer;
import dev.skep.agent.docker.VolumeListing.Entry;
import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.api.model.Volume;
import dev.skep.api.value.StoredVolume;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The volumes of a Docker Engine, which may be on another node.
 *
 * <p>The Engine API reads and writes files only through a container. This class uses a helper
 * container that is never started. Its image is empty and is imported on the spot, so no registry
 * is needed.
 */
public final class DockerVolumeStore implements VolumeStore {
  private static final String MOUNT_POINT = "/volume";

  /**
   * The name prefix of a helper that mounts an incomplete copy and its marker. Without it, a prune
   * would delete only the marker of a copy that is being written, which would then appear complete.
   */
  private static final String GUARD_PREFIX = Volume.HELPER_PREFIX + "guard-";

  /** An empty tar archive consists of two blocks of zeros. */
  private static final int EMPTY_ARCHIVE_BYTES = 1024;

  private static final Set<String> STOPPED = Set.of("created", "exited", "dead");

  private final DockerEngine engine;

  /** Creates a store that connects on first use to an address such as {@code unix:///a.sock}. */
  public DockerVolumeStore(String address) {
    this.engine = new DockerEngine(address, DockerEngine.Timeouts.defaults());
  }

  @Override
  public Optional<StoredVolume> inspect(String name) throws RuntimeFailure {
    Optional<Entry> found = find(name);
    if (found.isEmpty()) {
      return Optional.empty();
    }
    Entry volume = found.get();
    String copy = volume.copy();
    boolean incomplete = !copy.isEmpty() && find(VolumeListing.markerOf(copy)).isPresent();
    return Optional.of(
        new StoredVolume(
            name,
            orEmpty(volume.labels()),
            orEmpty(volume.options()),
            volume.isLocal(),
            copy,
            incomplete,
            orEmpty(volume.mountpoint())));
  }

  private Optional<Entry> find(String name) throws RuntimeFailure {
    return engine.find("/volumes/" + name, Entry.class);
  }

  @Override
  public List<VolumeSize> measure() throws RuntimeFailure {
    // Engines before version 23 ignore the query and also measure images and containers.
    return sizesOf(engine.get("/system/df?type=volume&verbose=true", VolumeListing.class));
  }

  static List<VolumeSize> sizesOf(VolumeListing listing) {
    Set<String> incomplete = listing.incomplete();
    return listing.named().stream()
        .filter(Entry::isLocal)
        .map(volume ->
            new VolumeSize(
                volume.name(),
                volume.usageData() == null ? -1 : volume.usageData().size(),
                incomplete.contains(volume.name())))
        .toList();
  }

  @Override
  public List<String> runningContainers(String name) throws RuntimeFailure {
    return containersOf(name).stream()
        .filter(container -> !isStopped(container))
        .map(DockerVolumeStore::nameOf)
        .toList();
  }

  @Override
  public List<String> writingTasks(String name) throws RuntimeFailure {
    return containersOf(name).stream()
        .filter(container -> !isStopped(container))
        .filter(container -> Labels.isTask(nameOf(container), orEmpty(container.getLabels())))
        .filter(container ->
            orEmpty(container.getMounts()).stream()
                .anyMatch(
                    mount -> name.equals(mount.getName()) && Boolean.TRUE.equals(mount.getRw())))
        .map(DockerVolumeStore::nameOf)
        .toList();
  }

  @Override
  public void remove(String name) throws RuntimeFailure {
    remove(name, _ -> true);
  }

  @Override
  public void removeIfUnchanged(StoredVolume observed) throws RuntimeFailure {
    remove(observed.name(), volume -> volume.isUnchangedSince(observed));
  }

  /**
   * The engine has no conditional deletion, but it keeps a volume to which a container refers. The
   * containers are listed before the check, so those of a later volume are never removed.
   */
  private void remove(String name, Predicate<StoredVolume> expected) throws RuntimeFailure {
    List<Container> containers = containersOf(name);
    Optional<StoredVolume> volume = inspect(name);
    if (volume.isEmpty()) {
      return;
    } else if (!expected.test(volume.get())) {
      throw new RuntimeFailure.Rejected("another operation has changed volume " + name);
    }
    for (Container container : containers) {
      boolean ours =
          isHelper(container) || Labels.isTask(nameOf(container), orEmpty(container.getLabels()));
      if (!ours || !isStopped(container)) {
        throw new RuntimeFailure.Rejected(
            "volume %s is in use by container %s; remove the container first"
                .formatted(name, nameOf(container)));
      }
    }
    for (Container container : containers) {
      removeContainer(container);
    }
    removeVolume(name);
    if (!volume.get().copy().isEmpty()) {
      removeVolume(VolumeListing.markerOf(volume.get().copy()));
    }
  }

  @Override
  public void createCopy(StoredVolume original, String copy) throws RuntimeFailure {
    Map<String, String> labels = new HashMap<>(original.labels());
    labels.put(VolumeListing.COPY_LABEL, copy);
    engine.run(docker -> docker.createVolumeCmd().withName(VolumeListing.markerOf(copy)));
    try {
      engine.run(docker ->
          docker
              .createVolumeCmd()
              .withName(original.name())
              .withLabels(labels)
              .withDriverOpts(original.options()));
      // The engine reports success if the volume already exists.
      if (find(original.name()).filter(volume -> volume.copy().equals(copy)).isEmpty()) {
        throw new RuntimeFailure.Rejected("volume " + original.name() + " already exists");
      }
    } catch (RuntimeFailure.Rejected e) {
      removeVolume(VolumeListing.markerOf(copy));
      throw e;
    }
    createHelper(
        GUARD_PREFIX,
        List.of(
            mount(original.name(), MOUNT_POINT, false),
            mount(VolumeListing.markerOf(copy), "/marker", false)));
  }

  @Override
  public void markComplete(String copy) throws RuntimeFailure {
    for (Container container : containersOf(VolumeListing.markerOf(copy))) {
      if (isHelper(container)) {
        removeContainer(container);
      }
    }
    removeVolume(VolumeListing.markerOf(copy));
  }

  @Override
  public Archive attach(String name, boolean writable) throws RuntimeFailure {
    detach(name);
    return new HelperArchive(
        engine, createHelper(Volume.HELPER_PREFIX, List.of(mount(name, MOUNT_POINT, writable))));
  }

  private static Mount mount(String volume, String target, boolean writable) {
    return new Mount()
        .withType(MountType.VOLUME)
        .withSource(volume)
        .withTarget(target)
        .withReadOnly(!writable)
        .withVolumeOptions(new VolumeOptions().withNoCopy(true));
  }

  /** Creates a container that is never started, and returns its ID. */
  private String createHelper(String prefix, List<Mount> mounts) throws RuntimeFailure {
    String helper = prefix + UUID.randomUUID();
    engine.importImage(helper, new byte[EMPTY_ARCHIVE_BYTES]);
    CreateContainer command = new CreateContainer(helper);
    command
        .withName(helper)
        .withCmd("never-started")
        .withHostConfig(new HostConfig().withNetworkMode("none").withMounts(mounts));
    try {
      return engine.createContainer(command);
    } catch (RuntimeFailure.Rejected e) {
      engine.run(docker -> docker.removeImageCmd(helper), HTTP_NOT_FOUND);
      throw e;
    }
  }

  private record HelperArchive(DockerEngine engine, String container) implements Archive {
    @Override
    public InputStream read() throws RuntimeFailure {
      return engine.open("/containers/" + container + "/archive?path=" + MOUNT_POINT);
    }

    /** The first entry is the mount point, so the volume's root keeps its owner and mode too. */
    @Override
    public void write(InputStream archive) throws RuntimeFailure {
      engine.upload(docker ->
          docker
              .copyArchiveToContainerCmd(container)
              .withRemotePath("/")
              .withTarInputStream(archive));
    }
  }

  @Override
  public void detach(String name) throws RuntimeFailure {
    for (Container container : containersOf(name)) {
      if (isHelper(container) && !nameOf(container).startsWith(GUARD_PREFIX)) {
        removeContainer(container);
      }
    }
  }

  private List<Container> containersOf(String volume) throws RuntimeFailure {
    return engine.query(docker ->
        docker.listContainersCmd().withShowAll(true).withFilter("volume", List.of(volume)));
  }

  /** Does not force the removal, so the engine rejects it if the container has just started. */
  private void removeContainer(Container container) throws RuntimeFailure {
    engine.run(
        docker -> docker.removeContainerCmd(container.getId()).withRemoveVolumes(true),
        HTTP_NOT_FOUND);
    if (isHelper(container)) {
      engine.run(docker -> docker.removeImageCmd(nameOf(container)), HTTP_NOT_FOUND);
    }
  }

  private void removeVolume(String name) throws RuntimeFailure {
    engine.run(docker -> docker.removeVolumeCmd(name), HTTP_NOT_FOUND);
  }

  private static boolean isHelper(Container container) {
    return nameOf(container).startsWith(Volume.HELPER_PREFIX);
  }

  private static boolean isStopped(Container container) {
    return STOPPED.contains(orEmpty(container.getState()));
  }

  /** Returns the container's name without the leading slash that the engine adds. */
  private static String nameOf(Container container) {
    return orEmpty(container.getNames()).stream()
        .map(name -> name.substring(1))
        .findFirst()
        .orElse(container.getId());
  }

  @Override
  public ContainerRunner containers() {
    return new DockerContainerRunner(engine);
  }

  @Override
  public void close() {
    engine.close();
  }
}
