package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static dev.skep.agent.docker.EngineModel.orZero;

import com.github.dockerjava.api.model.Container;
import dev.skep.agent.docker.host.DeletedFiles;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ImageStore.DiskUsage;
import dev.skep.agent.runtime.ImageStore.StoredImage;
import dev.skep.agent.runtime.NodeStorage;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.Bytes;
import dev.skep.api.model.DiskPressure.Content;
import dev.skep.api.model.Volume;
import dev.skep.api.value.ImageName;
import dev.skep.api.wire.rest.NodeStatusView.Disk;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The disks of a host that runs a Docker Engine.
 *
 * @param procRoot the proc file system that lists the processes of the containers
 * @param directories supplies the directories that are known so far
 * @param owner returns the task of a container
 */
record DockerStorage(
    DockerEngine engine,
    WritableLayers layers,
    Path procRoot,
    Supplier<Map<Content, Path>> directories,
    Function<Container, Optional<ContainerHandle>> owner)
    implements NodeStorage {
  private static final Set<String> STOPPED = Set.of("created", "exited", "dead");

  @Override
  public List<Disk> disks() {
    Map<Content, Path> paths = directories.get();
    Map<Object, List<Content>> byDevice = new LinkedHashMap<>();
    for (Content content : Content.values()) {
      Optional.ofNullable(paths.get(content))
          .flatMap(DockerStorage::device)
          .ifPresent(
              device -> byDevice.computeIfAbsent(device, _ -> new ArrayList<>()).add(content));
    }
    return byDevice.values().stream()
        .flatMap(contents ->
            Optional.ofNullable(paths.get(contents.getFirst()))
                .flatMap(DiskUsage::of)
                .map(usage -> new Disk(contents, usage))
                .stream())
        .toList();
  }

  static Optional<Object> device(Path directory) {
    try {
      return Optional.of(Files.getAttribute(directory, "unix:dev"));
    } catch (IOException e) {
      // The engine's directories are not visible if skepd runs in a container.
      return Optional.empty();
    }
  }

  @Override
  public List<StoredContainer> containers(boolean measure) throws RuntimeFailure {
    Optional<DeletedFiles> deleted = measure ? Optional.of(deletedFiles()) : Optional.empty();
    // The engine lists the newest container first.
    return engine
        .query(docker -> docker.listContainersCmd().withShowAll(true).withShowSize(measure))
        .reversed()
        .stream()
        .map(container ->
            new StoredContainer(
                owner.apply(container).orElse(null),
                orEmpty(container.getImageId()),
                !STOPPED.contains(orEmpty(container.getState())),
                orEmpty(container.getMounts()).stream()
                    .anyMatch(mount -> Volume.isAnonymous(orEmpty(mount.getName()))),
                orZero(container.getSizeRw())
                    + deleted.map(files -> files.of(container.getId()).bytes()).orElse(0L),
                measure ? logBytes(container.getId()) : 0))
        .toList();
  }

  @Override
  public Footprints footprints() throws RuntimeFailure {
    Map<String, Size> volumes = new HashMap<>();
    @Nullable Path parent = directories.get().get(Content.VOLUMES);
    if (parent != null) {
      for (File volume : orEmpty(parent.toFile().listFiles(File::isDirectory))) {
        volumes.put(volume.getName(), VolumeDirectorySize.ofData(volume.toPath()));
      }
    }
    // In this order, the list has each task that has written to the measured volumes.
    List<Container> containers =
        engine.query(docker -> docker.listContainersCmd().withShowAll(true));
    layers.retain(containers.stream().map(Container::getId).collect(Collectors.toSet()));
    DeletedFiles deleted = deletedFiles();
    List<TaskFootprint> tasks = new ArrayList<>();
    for (Container container : containers) {
      Optional<ContainerHandle> task = owner.apply(container);
      if (task.isPresent() && !"created".equals(container.getState())) {
        tasks.add(
            new TaskFootprint(
                task.get(),
                !STOPPED.contains(orEmpty(container.getState())),
                // In this order, a file that is deleted in between does not count twice.
                deleted.of(container.getId()).plus(layers.measure(container.getId())),
                new Size(logBytes(container.getId()), 0, true),
                orEmpty(container.getMounts()).stream()
                    .filter(mount -> Boolean.TRUE.equals(mount.getRw()))
                    .map(mount -> orEmpty(mount.getName()))
                    .filter(name -> !name.isEmpty())
                    .distinct()
                    .toList()));
      }
    }
    return new Footprints(tasks, volumes);
  }

  private DeletedFiles deletedFiles() {
    Optional<String> layerDevice =
        Optional.ofNullable(directories.get().get(Content.IMAGES))
            .flatMap(DockerStorage::device)
            .map(Object::toString);
    return new DeletedFiles(procRoot, layerDevice, DeletedFiles.TIMEOUT);
  }

  /** Returns the size of the files of the json-file and local logging drivers. */
  private long logBytes(String container) {
    @Nullable Path parent = directories.get().get(Content.CONTAINERS);
    if (parent == null) {
      return 0;
    }
    Path directory = parent.resolve(container);
    return Stream.of(directory, directory.resolve("local-logs"))
        .flatMap(path -> orEmpty(path.toFile().listFiles()).stream())
        .filter(file -> file.getName().contains(".log"))
        .mapToLong(File::length)
        .sum();
  }

  @Override
  public Map<String, Long> volumeSizes() throws RuntimeFailure {
    return engine.get(VolumeListing.WITH_SIZES, VolumeListing.class).all().stream()
        .filter(VolumeListing.Entry::isLocal)
        .collect(
            Collectors.toMap(
                volume -> Volume.isAnonymous(volume.name()) ? "" : volume.name(),
                volume -> volume.usageData() == null ? 0 : Math.max(0, volume.usageData().size()),
                Long::sum));
  }

  @Override
  public Map<String, Long> captureSizes() {
    return Stream.ofNullable(directories.get().get(Content.VOLUMES))
        .flatMap(parent -> orEmpty(parent.toFile().listFiles(File::isDirectory)).stream())
        .collect(
            Collectors.toMap(File::getName, it -> VolumeDirectorySize.ofCaptures(it.toPath())));
  }

  @Override
  public boolean isInRegistry(String name, StoredImage image, Optional<Bytes> credentials)
      throws RuntimeFailure {
    ImageName parsed = ImageName.of(name);
    Optional<Bytes> header = Optional.empty();
    if (credentials.isPresent()) {
      String text = ImagePuller.authHeader(credentials.get(), parsed);
      header = Optional.of(Bytes.of(text.getBytes(StandardCharsets.US_ASCII)));
    }
    String digest =
        new DockerImageResolver(engine).resolveRemote(parsed.normalized(), header).digest();
    return image.names().stream().anyMatch(listed -> listed.endsWith("@" + digest));
  }
}
