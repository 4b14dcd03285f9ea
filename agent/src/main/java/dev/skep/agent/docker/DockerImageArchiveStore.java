package dev.skep.agent.docker;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.InspectImageResponse;
import com.github.dockerjava.api.model.Image;
import dev.skep.agent.runtime.ImageArchiveStore;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.wire.rest.ImageSpaceView;
import java.io.InputStream;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/** Loads images into a Docker Engine. */
public final class DockerImageArchiveStore implements ImageArchiveStore {
  private final DockerEngine engine;
  private final Supplier<Optional<ImageSpaceView>> space;

  /**
   * Creates a store that connects on first use.
   *
   * @param address the engine's address, such as {@code unix:///a.sock}
   * @param space supplies the result of {@link #space}, which the engine cannot measure
   */
  public DockerImageArchiveStore(String address, Supplier<Optional<ImageSpaceView>> space) {
    this.space = space;
    this.engine = new DockerEngine(address, DockerEngine.Timeouts.defaults());
  }

  @Override
  public Optional<List<String>> layers(String image) throws RuntimeFailure {
    return engine
        .find("/images/" + EnginePaths.image(image) + "/json", InspectImageResponse.class)
        .filter(DockerImageStore::isRunnable)
        .map(InspectImageResponse::getRootFS)
        .map(root -> root.getLayers() == null ? List.of() : root.getLayers());
  }

  @Override
  public List<String> list() throws RuntimeFailure {
    return engine.query(DockerClient::listImagesCmd).stream()
        .sorted(Comparator.comparingLong(image -> -EngineModel.orZero(image.getCreated())))
        .map(Image::getId)
        .filter(Objects::nonNull)
        .toList();
  }

  @Override
  public Optional<ImageSpaceView> space() {
    return space.get();
  }

  @Override
  public void load(InputStream archive) throws RuntimeFailure {
    engine.loadImage(archive);
  }

  @Override
  public void close() {
    engine.close();
  }
}
