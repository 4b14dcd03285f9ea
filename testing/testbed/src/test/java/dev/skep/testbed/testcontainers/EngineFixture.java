package dev.skep.testbed.testcontainers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.Info;
import dev.skep.testbed.Images;
import dev.skep.testbed.image.Image;
import dev.skep.testbed.image.ImageSet;
import dev.skep.testbed.process.Command;
import dev.skep.testbed.process.ExecResult;
import dev.skep.testbed.process.TestBedException;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.utility.MountableFile;
import org.testcontainers.utility.ResourceReaper;

/**
 * The Docker Engine that Testcontainers finds, with a registry container that serves the {@link
 * Images#STANDARD standard images}. Nothing is pulled from any other registry.
 *
 * <p>The engine may belong to a developer. Every image has a label that is unique to this fixture,
 * and containers inherit it. The fixture lists and removes only objects with that label, and
 * volumes with a {@link #uniqueName}.
 */
public final class EngineFixture implements AutoCloseable {
  private static final String LABEL = "dev.skep.test";
  private static final int REGISTRY_PORT = 5000;

  private final String id = UUID.randomUUID().toString().substring(0, 8);
  private final Path socket = findEngine();
  private final DockerClient client = DockerClientFactory.instance().client();
  private final ImageSet contents = Images.buildBase();
  private final GenericContainer<?> registry = startRegistry();

  private static Path findEngine() {
    URI address;
    try {
      address = DockerClientFactory.instance().getTransportConfig().getDockerHost();
    } catch (IllegalStateException e) {
      throw new TestBedException(
          "this test needs a Docker Engine, but none is available: start one and make sure that"
              + " 'docker ps' works for this user, set DOCKER_HOST to its socket, or run as root"
              + " to use a temporary engine",
          e);
    }
    if (!"unix".equals(address.getScheme())) {
      throw new TestBedException(
          "this test needs a local Docker Engine, but found %s: set DOCKER_HOST to a unix:// address"
              .formatted(address));
    }
    return Path.of(address.getPath());
  }

  /** The agent under test would take a real node's tasks for its own leftovers and remove them. */
  private void requireNoSkepTasks() {
    if (client
        .listContainersCmd()
        .withShowAll(true)
        .withLabelFilter(List.of("dev.skep.node"))
        .exec()
        .stream()
        .anyMatch(container -> !container.getLabels().containsKey(LABEL))) {
      throw new TestBedException(
          "the Docker Engine has containers of a skep node, which this test would remove: set DOCKER_HOST to another engine");
    }
  }

  private GenericContainer<?> startRegistry() {
    requireNoSkepTasks();
    Image image =
        Image.of(
            "skep-test/registry:" + id,
            "nc",
            "-ll",
            "-p",
            "" + REGISTRY_PORT,
            "-e",
            "sh",
            "/registry.sh");
    client
        .loadImageCmd(
            new ByteArrayInputStream(
                contents.archive(Map.of(image.name(), image.label(LABEL + ".registry", id)))))
        .exec();
    GenericContainer<?> container = new GenericContainer<>(image.name());
    contents
        .registryFiles(Images.STANDARD.stream().map(this::labeled).toList())
        .forEach(
            (path, bytes) -> container.withCopyToContainer(Transferable.of(bytes), "/srv/" + path));
    container
        .withCopyToContainer(
            MountableFile.forClasspathResource("dev/skep/testbed/testcontainers/registry.sh"),
            "/registry.sh")
        .withImagePullPolicy(name -> false)
        .withExposedPorts(REGISTRY_PORT)
        .waitingFor(Wait.forHttp("/v2/"))
        .start();
    return container;
  }

  /** With the session labels, Testcontainers also removes the containers of an interrupted test. */
  @SuppressWarnings("deprecation") // Testcontainers has no replacement.
  private Image labeled(Image image) {
    Map<String, String> labels = new HashMap<>(DockerClientFactory.DEFAULT_LABELS);
    labels.putAll(ResourceReaper.instance().getLabels());
    labels.put(LABEL, id);
    return new Image(
        image.name(),
        image.command(),
        image.environment(),
        image.ports(),
        labels,
        image.architecture());
  }

  /** Returns the engine's Unix socket. */
  public Path socket() {
    return socket;
  }

  /** Returns the engine's description of its host. */
  public Info info() {
    return client.infoCmd().exec();
  }

  /** Returns the address at which the tests can reach published ports. */
  public String address() {
    return registry.getHost();
  }

  /**
   * Returns the reference from which the engine can pull a standard image, such as "skep/web:1".
   */
  public String image(String name) {
    return "127.0.0.1:" + registry.getMappedPort(REGISTRY_PORT) + "/" + name;
  }

  /** Returns the reference of a standard image, pinned to its digest. */
  public String pinned(Image image) {
    return image(image.name()) + "@" + contents.digest(labeled(image));
  }

  /** Returns a container of a standard image, which is not started yet. */
  public GenericContainer<?> container(String name) {
    docker("pull", image(name)).orThrow();
    return new GenericContainer<>(image(name)).withImagePullPolicy(image -> false);
  }

  /** Returns a container, image, or volume name that nothing else on the engine uses. */
  public String uniqueName(String suffix) {
    return "skep-test-" + id + "-" + suffix;
  }

  /** Runs the Docker CLI against the engine. */
  public ExecResult docker(String... arguments) {
    return Command.of(List.of("docker", "--host", "unix://" + socket), arguments)
        .withEnvironment(
            Map.of("DOCKER_CONFIG", Path.of("target", "docker-cli").toAbsolutePath().toString()))
        .run();
  }

  /** Returns the names of the containers that were created from this fixture's images. */
  public List<String> containers() {
    return client
        .listContainersCmd()
        .withShowAll(true)
        .withLabelFilter(Map.of(LABEL, id))
        .exec()
        .stream()
        .map(container -> container.getNames()[0].substring(1))
        .toList();
  }

  /** Removes this fixture's containers, volumes, and images. */
  @Override
  public void close() {
    registry.stop();
    client.removeImageCmd(registry.getDockerImageName()).exec();
    containers().forEach(name -> docker("rm", "--force", "--volumes", name));
    remove("volume", "name=" + uniqueName(""));
    remove("image", "label=" + LABEL + "=" + id);
  }

  private void remove(String kind, String filter) {
    List<String> found =
        docker(kind, "ls", "--quiet", "--filter", filter)
            .orThrow()
            .stdout()
            .lines()
            .distinct()
            .toList();
    if (!found.isEmpty()) {
      List<String> arguments = new ArrayList<>(List.of(kind, "rm", "--force"));
      arguments.addAll(found);
      docker(arguments.toArray(String[]::new)).orThrow();
    }
  }
}
