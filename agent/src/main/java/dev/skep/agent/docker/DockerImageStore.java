package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import dev.skep.agent.runtime.ImageStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.wire.json.Tree;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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
    return DiskUsage.of(
        directory != null ? directory : imageDirectory(engine.query(EngineRequest.get("/info"))));
  }

  /**
   * Returns the directory that holds the images: the engine's root directory for the classic image
   * store, or containerd's data directory for the containerd store.
   */
  static Path imageDirectory(Tree info) {
    Path root = Path.of(info.at("DockerRootDir").text());
    if (info.at("DriverStatus").items().stream()
        .noneMatch(status -> status.strings().contains(CONTAINERD_STORE))) {
      return root;
    }
    boolean usesSystemContainerd =
        SYSTEM_SOCKETS.contains(info.at("Containerd").at("Address").text());
    return usesSystemContainerd ? SYSTEM_CONTAINERD : root.resolve(MANAGED_CONTAINERD);
  }

  @Override
  public List<StoredImage> list() throws RuntimeFailure {
    Set<String> used =
        engine
            .query(EngineRequest.get("/containers/json").withParameter("all", "true"))
            .items()
            .stream()
            .map(container -> container.at("ImageID").text())
            .collect(Collectors.toSet());
    return engine.query(EngineRequest.get("/images/json")).items().stream()
        .map(image ->
            new StoredImage(
                image.at("Id").text(),
                names(image),
                image.at("Size").number(),
                used.contains(image.at("Id").text())))
        .toList();
  }

  private static List<String> names(Tree image) {
    return Stream.of(image.at("RepoTags"), image.at("RepoDigests"))
        .flatMap(names -> names.strings().stream())
        .filter(name -> !name.contains(NONE))
        .toList();
  }

  @Override
  public void remove(StoredImage image) throws RuntimeFailure {
    for (String name : image.names()) {
      // Removing the last tag also removes the digest references.
      engine.run(EngineRequest.delete("/images/" + name), HTTP_NOT_FOUND);
    }
  }
}
