package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerMount;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.model.ContainerSpec.Mount;
import dev.skep.api.wire.agent.AssignedTask;
import dev.skep.net.netlink.KernelException;
import dev.skep.net.netlink.MountNamespace;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The skepd API socket that a task gets when it mounts the Docker socket. On a Swarm node, the
 * Docker socket also serves the cluster API, which tools such as Traefik depend on.
 *
 * <p>A bind mount refers to a file, and skepd creates a new socket file whenever it starts. {@link
 * #remount} therefore replaces the mounts of the containers that kept running.
 *
 * @param apiSocket the absolute path of the socket on which skepd serves the host's users
 * @param engine the engine's address, for example {@code unix:///var/run/docker.sock}
 */
public record TaskSocket(Path apiSocket, String engine) {
  private static final Logger LOG = LoggerFactory.getLogger(TaskSocket.class);

  private static final Set<Path> DOCKER_SOCKETS =
      Set.of(Path.of("/var/run/docker.sock"), Path.of("/run/docker.sock"));

  private static final String FILE_NAME = "tasks.sock";

  private static final Duration ENGINE_RETRY_DELAY = Duration.ofSeconds(2);

  /**
   * Returns the path of the socket. It gets the permissions of the engine's socket, so its
   * directory must be accessible only to skepd's user.
   */
  public Path path() {
    return apiSocket.resolveSibling(apiSocket.getFileName() + ".d").resolve(FILE_NAME);
  }

  /** Returns the task with this socket as the source of its Docker socket mounts. */
  AssignedTask redirect(AssignedTask task) {
    ContainerSpec container = task.spec().container();
    if (container.mounts().stream().noneMatch(this::isRedirected)) {
      return task;
    }
    return task.withContainer(
        container.withMounts(
            container.mounts().stream()
                .map(mount -> isRedirected(mount) ? mount.withSource(path().toString()) : mount)
                .toList()));
  }

  private boolean isRedirected(Mount mount) {
    try {
      Path source = Path.of(mount.source()).normalize();
      return mount.type() == Mount.Type.BIND
          && (DOCKER_SOCKETS.contains(source) || source.equals(apiSocket));
    } catch (InvalidPathException e) {
      return false;
    }
  }

  /**
   * Waits until the engine responds, gives this socket the group and mode of the engine's socket,
   * and mounts it in the running containers that have the socket of an earlier skepd process.
   * Failures are logged.
   */
  public void remount() throws InterruptedException {
    try (DockerEngine client = new DockerEngine(engine, DockerEngine.Timeouts.defaults())) {
      while (true) {
        try {
          List<Container> containers =
              client.query(docker ->
                  docker.listContainersCmd().withVolumeFilter(List.of(path().toString())));
          copyPermissions();
          for (Container container : containers) {
            remount(client, container);
          }
          return;
        } catch (RuntimeFailure e) {
          LOG.debug("cannot list the containers that mount the Docker socket: {}", e.message());
          Thread.sleep(ENGINE_RETRY_DELAY);
        }
      }
    }
  }

  /** Keeps the socket usable for tasks that run as a member of the host's {@code docker} group. */
  private void copyPermissions() {
    URI address = URI.create(engine);
    if (!"unix".equals(address.getScheme())) {
      return;
    }
    try {
      var original = Files.readAttributes(Path.of(address.getPath()), PosixFileAttributes.class);
      var socket = Files.getFileAttributeView(path(), PosixFileAttributeView.class);
      socket.setGroup(original.group());
      socket.setPermissions(original.permissions());
    } catch (IOException e) {
      LOG.warn("only tasks that run as root can use the Docker socket: {}", e.toString());
    }
  }

  private void remount(DockerEngine client, Container container) throws RuntimeFailure {
    @Nullable Inspection found =
        client
            .find(
                "/containers/" + EnginePaths.segment(container.getId()) + "/json", Inspection.class)
            .orElse(null);
    if (found == null || found.state().pid() == 0) {
      return;
    }
    Path process = Path.of("/proc", Long.toString(found.state().pid()));
    try (MountNamespace namespace = MountNamespace.open(process.resolve("ns/mnt"))) {
      // This check also protects an unrelated process that has reused the container's process ID.
      String mounts = Files.readString(process.resolve("mountinfo"), StandardCharsets.ISO_8859_1);
      if (!mounts.contains("/" + FILE_NAME + "//deleted ")) {
        return;
      }
      for (ContainerMount mount : orEmpty(found.mounts())) {
        if (path().toString().equals(mount.getSource())) {
          namespace.replaceBindMount(
              path(), orEmpty(mount.getDestination()), !Boolean.TRUE.equals(mount.getRw()));
        }
      }
    } catch (KernelException | IOException e) {
      LOG.warn(
          "container {} lost access to the Docker socket when skepd restarted ({}); replace its task"
              + " with 'skep service update --force'",
          container.getId(),
          e.getMessage());
    }
  }

  /** A container inspect response with the mounts, which {@link EngineModel} does not read. */
  private record Inspection(
      @JsonProperty("State") State state,
      @JsonProperty("Mounts") @Nullable List<ContainerMount> mounts) {
    record State(@JsonProperty("Pid") long pid) {}
  }
}
