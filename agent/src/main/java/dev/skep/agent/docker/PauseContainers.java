package dev.skep.agent.docker;

import static dev.skep.agent.docker.EngineModel.orEmpty;
import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerMount;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.LogConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.RestartPolicy;
import dev.skep.agent.docker.EngineModel.CreateContainer;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.Volume;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Manages containers that only mount volumes. A prune deletes neither a running container nor the
 * volumes that it mounts. The containers have no network and no capabilities, and are not tasks.
 */
record PauseContainers(DockerEngine engine) {
  /** The label that holds a container's {@link Role}. */
  static final String LABEL = "dev.skep.volume-role";

  /** Maximum attempts at a sequence of calls that a prune or another client can interrupt. */
  static final int MAX_ATTEMPTS = 5;

  /**
   * Time for which a guard outlasts {@code docker stop}, so that the agent can replace it before a
   * prune follows. It also delays the engine's shutdown.
   */
  private static final int GUARD_STOP_SECONDS = 5;

  private static final String NOBODY = "65534:65534";

  /** The purpose of a container. */
  enum Role {
    /** Protects the volumes that the leader has named. */
    GUARD("skep-volume-guard-"),
    /** Keeps an incomplete copy and its marker together. */
    COPY(Volume.HELPER_PREFIX + "copy-"),
    /** Protects one volume for as long as it exists, whatever the cluster state says. */
    KEEP(Volume.HELPER_PREFIX + "keep-"),
    /** Marks a volume that a manager is deleting. */
    DELETION(Volume.HELPER_PREFIX + "deletion-"),
    /** Gives access to a stamp file, which the Engine API offers only through a container. */
    ARCHIVE(Volume.HELPER_PREFIX);

    private final String prefix;

    Role(String prefix) {
      this.prefix = prefix;
    }

    String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns whether a container has this role. A service or an image can set the label, so the
     * name must match too. The name of a task has dots, which a UUID lacks.
     */
    boolean includes(Container container) {
      return label().equals(orEmpty(container.getLabels()).get(LABEL))
          && orEmpty(container.getNames()).stream()
              .anyMatch(name -> name.startsWith("/" + prefix) && !name.contains("."));
    }
  }

  /** Returns whether a container has any role. */
  static boolean includes(Container container) {
    return Stream.of(Role.values()).anyMatch(role -> role.includes(container));
  }

  /** Returns the names of the volumes that a container mounts. */
  static Set<String> volumesOf(Container container) {
    return orEmpty(container.getMounts()).stream()
        .map(ContainerMount::getName)
        .filter(name -> name != null && !name.isEmpty())
        .collect(Collectors.toSet());
  }

  /** Lists the containers of all roles, whether or not they are running. */
  List<Container> list() throws RuntimeFailure {
    return engine
        .query(
            docker -> docker.listContainersCmd().withShowAll(true).withLabelFilter(List.of(LABEL)))
        .stream()
        .filter(PauseContainers::includes)
        .toList();
  }

  /** Creates and starts a container, and returns its ID. */
  String run(Role role, List<Mount> mounts) throws RuntimeFailure {
    for (int attempt = 1; ; attempt++) {
      String container = create(role, mounts, Map.of());
      try {
        engine.run(docker -> docker.startContainerCmd(container));
        return container;
      } catch (RuntimeFailure.Rejected e) {
        // A prune can remove the container before it starts.
        remove(container);
        if (attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /** Creates a container without starting it, and returns its ID. */
  String create(Role role, List<Mount> mounts, Map<String, String> labels) throws RuntimeFailure {
    for (int attempt = 1; ; attempt++) {
      try {
        if (engine.find("/images/" + PauseImage.NAME + "/json", Object.class).isEmpty()) {
          String architecture = orEmpty(engine.query(DockerClient::versionCmd).getArch());
          engine.importImage(PauseImage.NAME, PauseImage.archive(architecture));
        }
        return engine.createContainer(command(role, mounts, labels));
      } catch (RuntimeFailure.Rejected e) {
        // A prune can remove the image at any point until a container uses it.
        if (attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private static CreateContainer command(
      Role role, List<Mount> mounts, Map<String, String> extraLabels) {
    Map<String, String> labels = new HashMap<>(extraLabels);
    labels.put(LABEL, role.label());
    CreateContainer command = new CreateContainer(PauseImage.NAME);
    command
        .withName(role.prefix + UUID.randomUUID())
        .withLabels(labels)
        .withCmd(PauseImage.PROGRAM)
        .withUser(NOBODY)
        // The first process of a container ignores SIGTERM, so it runs until the timeout.
        .withStopSignal(role == Role.GUARD ? "SIGTERM" : "SIGKILL")
        .withStopTimeout(GUARD_STOP_SECONDS)
        .withHostConfig(
            new HostConfig()
                .withMounts(mounts)
                // The engine restarts containers before it accepts requests, such as a prune.
                .withRestartPolicy(
                    role == Role.ARCHIVE
                        ? RestartPolicy.noRestart()
                        : RestartPolicy.alwaysRestart())
                .withReadonlyRootfs(true)
                .withNetworkMode("none")
                .withCapDrop(Capability.ALL)
                .withSecurityOpts(List.of("no-new-privileges"))
                .withInit(false)
                .withLogConfig(new LogConfig(LogConfig.LoggingType.NONE)));
    return command;
  }

  /** Removes a container if it exists. Another client may be removing it at the same time. */
  void remove(String container) throws RuntimeFailure {
    engine.run(
        docker -> docker.removeContainerCmd(container).withForce(true),
        HTTP_NOT_FOUND,
        HTTP_CONFLICT);
  }

  /** Removes the image, unless a container uses it. */
  void removeImage() throws RuntimeFailure {
    engine.run(docker -> docker.removeImageCmd(PauseImage.NAME), HTTP_NOT_FOUND, HTTP_CONFLICT);
  }
}
