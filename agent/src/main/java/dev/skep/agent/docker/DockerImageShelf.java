package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import dev.skep.agent.runtime.ImageShelf;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.tree.Tree;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The images of one Docker Engine.
 *
 * @param folder where they are, if that was asked just now; null if not
 */
record DockerImageShelf(DockerEngine engine, @Nullable Path folder) implements ImageShelf {
  /** What engines list where there is no name. */
  private static final String NONE = "<none>";

  private static final String CONTAINERD_STORE = "io.containerd.snapshotter.v1";
  private static final Set<String> SYSTEM_SOCKETS =
      Set.of("/run/containerd/containerd.sock", "/var/run/containerd/containerd.sock");
  private static final Path SYSTEM_CONTAINERD = Path.of("/var/lib/containerd");

  /** Engines start a containerd of their own where the system has none. */
  private static final String OWN_CONTAINERD = "containerd/daemon";

  @Override
  public Optional<Disk> disk() throws RuntimeFailure {
    return Disk.of(folder != null ? folder : folder(engine.ask(EngineRequest.get("/info"))));
  }

  /** Where the images are: with the engine's own store in its folder, else in containerd's. */
  static Path folder(Tree info) {
    Path root = Path.of(info.at("DockerRootDir").text());
    if (info.at("DriverStatus").items().stream()
        .noneMatch(status -> status.texts().contains(CONTAINERD_STORE))) {
      return root;
    }
    boolean isOfSystem = SYSTEM_SOCKETS.contains(info.at("Containerd").at("Address").text());
    return isOfSystem ? SYSTEM_CONTAINERD : root.resolve(OWN_CONTAINERD);
  }

  @Override
  public List<Stored> list() throws RuntimeFailure {
    Set<String> used =
        engine.ask(EngineRequest.get("/containers/json").with("all", "true")).items().stream()
            .map(container -> container.at("ImageID").text())
            .collect(Collectors.toSet());
    return engine.ask(EngineRequest.get("/images/json")).items().stream()
        .map(image ->
            new Stored(
                image.at("Id").text(),
                names(image),
                image.at("Size").number(),
                used.contains(image.at("Id").text())))
        .toList();
  }

  private static List<String> names(Tree image) {
    return Stream.of(image.at("RepoTags"), image.at("RepoDigests"))
        .flatMap(names -> names.texts().stream())
        .filter(name -> !name.contains(NONE))
        .toList();
  }

  @Override
  public void remove(Stored image) throws RuntimeFailure {
    for (String name : image.names()) {
      // With the last tag its digests go as well.
      engine.run(EngineRequest.delete("/images/" + name), HTTP_NOT_FOUND);
    }
  }
}
