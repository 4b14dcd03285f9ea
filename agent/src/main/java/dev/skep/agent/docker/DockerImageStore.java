package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static dev.skep.agent.docker.EngineModel.orZero;
import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.model.Image;
import com.github.dockerjava.api.model.PruneType;
import dev.skep.agent.docker.EngineModel.SystemInfo;
import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.agent.task.ConfigErrorClassifier;
import dev.skep.api.value.ImageName;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The local images of a Docker Engine.
 *
 * @param directory the engine's image directory if it is already known, or null to query the engine
 */
record DockerImageStore(DockerEngine engine, @Nullable Path directory) implements ImageStore {
  /** The placeholder that the engine lists for an image without a name. */
  private static final String NONE = "<none>";

  private static final String CONTAINERD_STORE = "io.containerd.snapshotter.v1";
  private static final Set<String> SYSTEM_SOCKETS =
      Set.of("/run/containerd/containerd.sock", "/var/run/containerd/containerd.sock");
  private static final Path SYSTEM_CONTAINERD = Path.of("/var/lib/containerd");

  /**
   * Data directory of the engine's managed containerd, relative to the engine's root directory. The
   * engine starts this instance when there is no system containerd.
   */
  private static final String MANAGED_CONTAINERD = "containerd/daemon";

  @Override
  public Optional<DiskUsage> disk() throws RuntimeFailure {
    return DiskUsage.of(directory != null ? directory : imageDirectory(EngineInfo.query(engine)));
  }

  /**
   * Returns the directory that holds the images: the engine's root directory for the classic image
   * store, or containerd's data directory for the containerd store.
   */
  static Path imageDirectory(SystemInfo info) {
    Path root = Path.of(orEmpty(info.getDockerRootDir()));
    if (orEmpty(info.getDriverStatuses()).stream()
        .noneMatch(status -> status.contains(CONTAINERD_STORE))) {
      return root;
    }
    boolean usesSystemContainerd =
        info.containerd != null && SYSTEM_SOCKETS.contains(orEmpty(info.containerd.address()));
    return usesSystemContainerd ? SYSTEM_CONTAINERD : root.resolve(MANAGED_CONTAINERD);
  }

  @Override
  public List<StoredImage> list() throws RuntimeFailure {
    Set<String> used =
        engine.query(docker -> docker.listContainersCmd().withShowAll(true)).stream()
            .map(container -> orEmpty(container.getImageId()))
            .collect(Collectors.toSet());
    return engine.query(DockerClient::listImagesCmd).stream()
        .map(image ->
            new StoredImage(
                image.getId(), names(image), orZero(image.getSize()), used.contains(image.getId())))
        .toList();
  }

  private static List<String> names(Image image) {
    return Stream.of(orEmpty(image.getRepoTags()), orEmpty(image.getRepoDigests()))
        .flatMap(List::stream)
        .filter(name -> !name.contains(NONE))
        .toList();
  }

  @Override
  public void remove(StoredImage image) throws RuntimeFailure {
    RuntimeFailure.@Nullable Rejected noSpace = null;
    for (String name : image.names()) {
      try {
        // Removing the last tag also removes the digest references.
        remove(name);
      } catch (RuntimeFailure.Rejected e) {
        if (!ConfigErrorClassifier.isOutOfSpace(e.message())) {
          throw e;
        }
        noSpace = e;
      }
    }
    if (noSpace != null) {
      // On a full disk, the engine drops a name but keeps the image, which skep could then no
      // longer recognize as its own.
      if (list().stream().anyMatch(it -> it.id().equals(image.id()) && !it.names().isEmpty())) {
        throw noSpace;
      }
      remove(image.id());
    }
  }

  private void remove(String reference) throws RuntimeFailure {
    // docker-java does not encode names.
    engine.run(docker -> docker.removeImageCmd(EnginePaths.image(reference)), HTTP_NOT_FOUND);
  }

  /**
   * The containerd store keeps those layers for hours, unless images are pruned. No image has the
   * label in the filter, so the prune removes nothing else.
   */
  @Override
  public void discardPartialDownloads() throws RuntimeFailure {
    String label = "dev.skep.none=" + UUID.randomUUID();
    // The engine runs one prune at a time.
    engine.run(docker -> docker.pruneCmd(PruneType.IMAGES).withLabelFilter(label), HTTP_CONFLICT);
  }

  /** Inspects an image on an engine. A name without a tag or digest has the default tag. */
  static Optional<InspectImageResponse> find(DockerEngine engine, String name)
      throws RuntimeFailure {
    String image = ImageName.of(name).withDefaultTag();
    return engine.find("/images/" + EnginePaths.image(image) + "/json", InspectImageResponse.class);
  }

  /** The containerd store keeps an image whose load lacked a layer, and reports no OS for it. */
  static boolean isRunnable(InspectImageResponse image) {
    return image.getOs() != null && !image.getOs().isEmpty();
  }
}
