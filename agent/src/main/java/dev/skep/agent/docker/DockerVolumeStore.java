package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.Driver;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.VolumeOptions;
import dev.skep.agent.docker.PauseContainers.Role;
import dev.skep.agent.docker.VolumeListing.Entry;
import dev.skep.agent.logs.LogArchiver;
import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.runtime.VolumeStore;
import dev.skep.api.model.VolumeStamp;
import dev.skep.api.value.StoredVolume;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The volumes of a Docker Engine, which may be on another node.
 *
 * <p>It uses {@link PauseContainers} to read stamps, and to protect incomplete copies from a prune.
 */
public final class DockerVolumeStore implements VolumeStore {
  private static final String MOUNT_POINT = "/volume";
  private static final int MAX_STAMP_ARCHIVE_BYTES = 16 * 1024;

  /** The delays between the attempts add up to less than {@link VolumeGuard#HELPER_TIMEOUT}. */
  private static final int MAX_REMOVAL_ATTEMPTS = 8;

  private static final Duration FIRST_REMOVAL_DELAY = Duration.ofMillis(100);

  private final DockerEngine engine;
  private final PauseContainers helpers;
  private final LogArchiver logs;
  private final BooleanSupplier diskFull;
  private final ContainerRunner.NodeEnvironmentSource environment;

  /** Creates a store that archives no logs. */
  public DockerVolumeStore(String address) {
    this(address, LogArchiver.NONE);
  }

  /**
   * Creates a store that connects on first use to an address such as {@code unix:///a.sock}.
   *
   * @param logs keeps the logs of the stopped tasks that are removed along with a volume
   */
  public DockerVolumeStore(String address, LogArchiver logs) {
    this(address, logs, () -> false, Map::of);
  }

  /**
   * Creates a store whose pulls do not fill the engine's disk.
   *
   * @param diskFull returns whether the disk is too full for a pull; may block
   */
  public DockerVolumeStore(
      String address,
      LogArchiver logs,
      BooleanSupplier diskFull,
      ContainerRunner.NodeEnvironmentSource environment) {
    this.logs = logs;
    this.environment = environment;
    this.diskFull = diskFull;
    this.engine = new DockerEngine(address, DockerEngine.Timeouts.defaults());
    this.helpers = new PauseContainers(engine);
  }

  @Override
  public Optional<StoredVolume> inspect(String name) throws RuntimeFailure {
    Optional<Entry> found = find(name);
    if (found.isEmpty()) {
      return Optional.empty();
    }
    Entry volume = found.get();

    return Optional.of(
        new StoredVolume(
            name,
            orEmpty(volume.labels()),
            orEmpty(volume.options()),
            volume.isLocal(),
            volume.copy(),
            volume.isIncomplete(engine),
            orEmpty(volume.mountpoint())));
  }

  private Optional<Entry> find(String name) throws RuntimeFailure {
    return Entry.find(engine, name);
  }

  @Override
  public Optional<VolumeStamp> stamp(String name) throws RuntimeFailure {
    Optional<String> directory = find(name).flatMap(StampFile::directoryOf);
    if (directory.isEmpty()) {
      return Optional.empty();
    }
    Mount mount =
        new Mount()
            .withType(MountType.BIND)
            .withSource(directory.get())
            .withTarget(MOUNT_POINT)
            .withReadOnly(true);
    for (int attempt = 1; ; attempt++) {
      // If this process fails or loses the connection, the node's agent removes the container.
      String container = helpers.create(Role.ARCHIVE, List.of(mount), Map.of());
      try {
        // The engine sends an empty archive if a prune removes the container during the read.
        Optional<VolumeStamp> stamp = readStamp(container);
        if (stamp.isPresent() || isIntact(container)) {
          return stamp;
        } else if (attempt == PauseContainers.MAX_ATTEMPTS) {
          throw new RuntimeFailure.Unavailable(
              "cannot read the stamp of volume %s, because a prune keeps removing its helper container"
                  .formatted(name));
        }
      } catch (RuntimeFailure.Rejected e) {
        if (EngineApiException.statusOf(e) == HTTP_NOT_FOUND && isIntact(container)) {
          return Optional.empty();
        } else if (attempt == PauseContainers.MAX_ATTEMPTS) {
          throw e;
        }
      } finally {
        helpers.remove(container);
      }
    }
  }

  private Optional<VolumeStamp> readStamp(String container) throws RuntimeFailure {
    String uri =
        "/containers/"
            + EnginePaths.segment(container)
            + "/archive?path="
            + MOUNT_POINT
            + "/"
            + StampFile.NAME;
    try (InputStream archive = engine.open(uri)) {
      // The limit applies to a compromised worker, which can send headers of any size.
      TarArchiveInputStream tar =
          new TarArchiveInputStream(
              new ByteArrayInputStream(archive.readNBytes(MAX_STAMP_ARCHIVE_BYTES)));
      return tar.getNextEntry() == null ? Optional.empty() : StampFile.parse(tar);
    } catch (IOException e) {
      throw new RuntimeFailure.Unavailable(
          "cannot read the stamp of a volume: " + e.getMessage(), e);
    }
  }

  private boolean isIntact(String container) throws RuntimeFailure {
    return engine
        .find(docker -> docker.inspectContainerCmd(container))
        .filter(found -> found.getState() != null && "created".equals(found.getState().getStatus()))
        .isPresent();
  }

  @Override
  public List<VolumeSize> measure() throws RuntimeFailure {
    return sizesOf(engine.get(VolumeListing.WITH_SIZES, VolumeListing.class));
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
  public List<String> references(String name) throws RuntimeFailure {
    return containersOf(name).stream().map(Container::getId).toList();
  }

  @Override
  public List<String> runningContainers(String name) throws RuntimeFailure {
    return runningContainersOf(name).stream().map(DockerVolumeStore::nameOf).toList();
  }

  @Override
  public List<String> standaloneContainers(String name, boolean includeStopped)
      throws RuntimeFailure {
    return (includeStopped ? containersOf(name) : runningContainersOf(name))
        .stream()
            .filter(container -> !PauseContainers.includes(container))
            .filter(container -> !Labels.isTask(nameOf(container), orEmpty(container.getLabels())))
            .map(DockerVolumeStore::nameOf)
            .filter(container -> !container.startsWith(ContainerRunner.BACKUP_PREFIX))
            .toList();
  }

  @Override
  public List<String> writingTasks(String name) throws RuntimeFailure {
    return runningContainersOf(name).stream()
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
    @Nullable String marker = null;
    try {
      for (int attempt = 1; ; attempt++) {
        List<Container> containers = containersOf(name);
        // This can take seconds, so it precedes the checks.
        containers.stream()
            .filter(it -> Labels.isTask(nameOf(it), orEmpty(it.getLabels())))
            .forEach(task -> logs.archiveLog(task.getId()));
        Optional<StoredVolume> volume = inspect(name);
        if (volume.isEmpty()) {
          return;
        } else if (!expected.test(volume.get())) {
          throw new RuntimeFailure.Rejected("another operation has changed volume " + name);
        }
        requireRemovable(name, containers);

        if (marker == null && containers.stream().anyMatch(Role.GUARD::includes)) {
          marker = new VolumeGuard(engine).markDeletion(name);
        }
        try {
          removeWithContainers(volume.get(), containers);
          return;
        } catch (RuntimeFailure.Rejected e) {
          // The agent may have started a new guard before it saw the marker. A guard also keeps
          // the volume while the engine is creating or removing it, and then cannot be removed.
          if (attempt == MAX_REMOVAL_ATTEMPTS) {
            throw e;
          } else if (EngineApiException.statusOf(e) == HTTP_CONFLICT) {
            sleep(FIRST_REMOVAL_DELAY.multipliedBy(1L << (attempt - 1)));
          }
        }
      }
    } finally {
      if (marker != null) {
        helpers.remove(marker);
      }
    }
  }

  private static void sleep(Duration delay) throws RuntimeFailure {
    try {
      Thread.sleep(delay);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RuntimeFailure.Unavailable("the removal of a volume was interrupted", e);
    }
  }

  private void requireRemovable(String name, List<Container> containers) throws RuntimeFailure {
    for (Container container : containers) {
      boolean stoppedTask =
          Labels.isTask(nameOf(container), orEmpty(container.getLabels()))
              && ListedContainers.isStopped(engine, container);
      if (!stoppedTask && !PauseContainers.includes(container)) {
        throw new RuntimeFailure.Rejected(
            "volume %s is in use by container %s; remove the container first"
                .formatted(name, nameOf(container)));
      }
    }
  }

  private void removeWithContainers(StoredVolume volume, List<Container> containers)
      throws RuntimeFailure {
    for (Container container : containers) {
      if (Role.GUARD.includes(container)) {
        new VolumeGuard(engine).exclude(container, volume.name());
      } else if (PauseContainers.includes(container)) {
        helpers.remove(container.getId());
      } else {
        // Without force, the engine rejects the removal if the container has just started.
        engine.run(
            docker -> docker.removeContainerCmd(container.getId()).withRemoveVolumes(true),
            HTTP_NOT_FOUND);
      }
    }
    removeVolume(volume.name());
    if (!volume.copy().isEmpty()) {
      removeVolume(VolumeListing.markerOf(volume.copy()));
    }
  }

  /** The engine creates both volumes along with the container, so a prune cannot separate them. */
  @Override
  public void createCopy(StoredVolume original, String copy) throws RuntimeFailure {
    Map<String, String> labels = new HashMap<>(original.labels());
    labels.put(VolumeListing.COPY_LABEL, copy);

    String name = original.name();
    if (find(name).filter(volume -> !volume.copy().equals(copy)).isEmpty()) {
      // The engine creates volumes in the order of the mounts, so the copy never appears complete.
      helpers.run(Role.COPY, List.of(marker(copy), creatingMount(original, labels)));
      if (find(name).filter(found -> found.copy().equals(copy)).isPresent()) {
        return;
      }
      markComplete(copy);
    }
    throw new RuntimeFailure.Rejected("volume " + name + " already exists");
  }

  private static Mount creatingMount(StoredVolume template, Map<String, String> labels) {
    return Mounts.ofExisting(template.name(), MOUNT_POINT, false)
        .withVolumeOptions(
            new VolumeOptions()
                .withNoCopy(true)
                .withLabels(labels)
                .withDriverConfig(new Driver().withName("local").withOptions(template.options())));
  }

  @Override
  public void createProtected(StoredVolume template) throws RuntimeFailure {
    Map<String, String> labels = new HashMap<>(template.labels());
    labels.remove(VolumeListing.COPY_LABEL);
    keep(template.name(), creatingMount(template, labels));
  }

  @Override
  public void protect(String name) throws RuntimeFailure {
    keep(name, Mounts.ofExisting(name, MOUNT_POINT, false));
  }

  private void keep(String volume, Mount mount) throws RuntimeFailure {
    List<Container> keepers = containersOf(volume).stream().filter(Role.KEEP::includes).toList();
    if (keepers.stream().noneMatch(container -> "running".equals(container.getState()))) {
      helpers.run(Role.KEEP, List.of(mount));
      for (Container stopped : keepers) {
        helpers.remove(stopped.getId());
      }
    }
  }

  private static Mount marker(String copy) {
    return new Mount()
        .withType(MountType.VOLUME)
        .withSource(VolumeListing.markerOf(copy))
        .withTarget("/marker")
        .withReadOnly(true);
  }

  @Override
  public boolean markIncomplete(String name, String copy) throws RuntimeFailure {
    Optional<StoredVolume> found = inspect(name).filter(volume -> volume.copy().equals(copy));
    if (found.isEmpty() || stamp(name).isPresent() || !runningContainers(name).isEmpty()) {
      return false;
    } else if (!found.get().incomplete()) {
      helpers.run(Role.COPY, List.of(marker(copy), Mounts.ofExisting(name, MOUNT_POINT, false)));
    }
    return true;
  }

  @Override
  public void markComplete(String copy) throws RuntimeFailure {
    removeHelpers(VolumeListing.markerOf(copy), Role.COPY);
    removeVolume(VolumeListing.markerOf(copy));
  }

  private void removeHelpers(String volume, Role role) throws RuntimeFailure {
    for (Container container : containersOf(volume)) {
      if (role.includes(container)) {
        helpers.remove(container.getId());
      }
    }
  }

  private List<Container> containersOf(String volume) throws RuntimeFailure {
    return engine.query(docker ->
        docker.listContainersCmd().withShowAll(true).withFilter("volume", List.of(volume)));
  }

  private void removeVolume(String name) throws RuntimeFailure {
    engine.run(docker -> docker.removeVolumeCmd(EnginePaths.segment(name)), HTTP_NOT_FOUND);
  }

  /** Returns the running containers that mount a volume, except skep's guard and helpers. */
  private List<Container> runningContainersOf(String volume) throws RuntimeFailure {
    List<Container> running = new ArrayList<>();
    for (Container container : containersOf(volume)) {
      if (!PauseContainers.includes(container) && !ListedContainers.isStopped(engine, container)) {
        running.add(container);
      }
    }
    return running;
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
    return new DockerContainerRunner(engine, diskFull, environment);
  }

  @Override
  public void close() {
    engine.close();
  }
}
