package dev.skep.agent.docker;

import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_NOT_MODIFIED;

import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.LogConfig;
import com.github.dockerjava.api.model.Mount;
import com.github.dockerjava.api.model.MountType;
import com.github.dockerjava.api.model.StreamType;
import com.github.dockerjava.api.model.VolumeOptions;
import dev.skep.agent.docker.EngineModel.CreateContainer;
import dev.skep.agent.runtime.ContainerRunner;
import dev.skep.agent.runtime.Download;
import dev.skep.agent.runtime.RegistryCredentials;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ContainerSpec;
import dev.skep.api.value.ImageName;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one-off containers on a Docker Engine, which may be on another node. The engine writes a
 * container's environment to disk, but not that of an exec. The container's main process therefore
 * only enforces the timeout, and the command runs as an exec.
 *
 * @param diskFull returns whether the engine's disk is too full for a pull; may block
 */
record DockerContainerRunner(
    DockerEngine engine, BooleanSupplier diskFull, NodeEnvironmentSource defaults)
    implements ContainerRunner {
  /**
   * Maximum retained output per stream, enough for a listing of about 10,000 snapshots and their
   * markers.
   */
  private static final int MAX_OUTPUT_BYTES = 8 * 1024 * 1024;

  private static final int STOP_TIMEOUT_SECONDS = 15;
  private static final int MAX_START_ATTEMPTS = 20;
  private static final int MAX_POLLS = 300;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Logger LOG = LoggerFactory.getLogger(DockerContainerRunner.class);

  /** Waits for the timeout or SIGTERM, and gives the command ten seconds to clean up. */
  private static final String SUPERVISOR =
      """
      trap : TERM
      sleep "$0" & wait
      kill -INT -1
      for _ in 1 2 3 4 5 6 7 8 9 10; do [ -e /run/skep/busy ] && sleep 1; done
      """;

  /** Runs the command, and ends the container a minute later if the caller has not removed it. */
  private static final String WRAPPER =
      """
      trap : INT
      : >/run/skep/busy
      "$0" "$@"
      code=$?
      rm /run/skep/busy
      (sleep 60; kill 1) >/dev/null 2>&1 &
      exit $code
      """;

  @Override
  public void pullIfMissing(String image, List<RegistryCredentials> credentials)
      throws RuntimeFailure {
    ImageName name = ImageName.of(image);
    if (engine.find("/images/" + EnginePaths.image(image) + "/json", Object.class).isEmpty()) {
      try {
        // This host's own credentials are not used, because they must not reach other nodes.
        Download pull = () -> new ImagePuller(engine).pull(name, credentials, () -> "");
        if (diskFull.getAsBoolean() || !pull.runUntil(diskFull, () -> POLL_INTERVAL)) {
          new DockerImageStore(engine, null).discardPartialDownloads();
          throw new RuntimeFailure.Rejected(
              "image %s does not fit on the node's disk; free space and try again"
                  .formatted(name.displayName()));
        }
      } catch (InterruptedException e) {
        throw interrupted(e);
      }
    }
  }

  @Override
  public Exit run(Request request) throws RuntimeFailure {
    long deadline = System.nanoTime() + request.timeout().toNanos();
    Map<String, String> environment = new HashMap<>(defaults.get());
    // Programs prefer HTTPS_PROXY to https_proxy, but the request's variable must take precedence.
    request.environment().keySet().forEach(it -> environment.remove(it.toUpperCase(Locale.ROOT)));
    environment.putAll(request.environment());
    UserRemapping.of(EngineInfo.query(engine))
        .ifPresent(root -> environment.put("SKEP_REMAPPED_ROOT", root.uid() + "." + root.gid()));
    remove(request.name());
    String container = start(request);
    try {
      if (request.archive().length() > 0) {
        engine.run(docker ->
            docker
                .copyArchiveToContainerCmd(container)
                .withRemotePath("/")
                .withTarInputStream(new ByteArrayInputStream(request.archive().toArray())));
      }
      return exec(
          container,
          Stream.concat(Stream.of("sh", "-c", WRAPPER), request.command().stream()).toList(),
          environment,
          deadline);
    } finally {
      removeUninterruptibly(container);
    }
  }

  /**
   * Until the container runs, a prune can remove it or its image. The container is then created
   * again. A missing image is a temporary failure, because the caller must pull it again.
   */
  private String start(Request request) throws RuntimeFailure {
    for (int attempt = 1; ; attempt++) {
      try {
        return createAndStart(request);
      } catch (RuntimeFailure.Rejected e) {
        int status = EngineApiException.statusOf(e);
        if (status != HTTP_NOT_FOUND && status != HTTP_CONFLICT) {
          throw e;
        } else if (attempt == MAX_START_ATTEMPTS) {
          throw new RuntimeFailure.Unavailable(e.message(), Objects.requireNonNull(e.getCause()));
        }
      }
    }
  }

  private String createAndStart(Request request) throws RuntimeFailure {
    String container = engine.createContainer(createCommand(request));
    try {
      engine.run(docker -> docker.startContainerCmd(container));
    } catch (RuntimeFailure e) {
      removeUninterruptibly(container);
      throw e;
    }
    return container;
  }

  private static CreateContainer createCommand(Request request) {
    CreateContainer command = new CreateContainer(request.image());
    command
        .withName(request.name())
        .withHostName(request.hostname())
        .withUser("0:0")
        .withEntrypoint("sh", "-c", SUPERVISOR)
        .withCmd(String.valueOf(request.timeout().toSeconds() + 1))
        .withHostConfig(
            new HostConfig()
                .withAutoRemove(true)
                .withNetworkMode("host")
                // With userns-remap, the host's network requires the host's user namespace.
                .withUsernsMode("host")
                .withInit(false)
                .withLogConfig(new LogConfig(LogConfig.LoggingType.NONE))
                .withSecurityOpts(List.of("no-new-privileges", "label=disable"))
                .withTmpFs(Map.of("/run/skep", "mode=700"))
                .withMounts(request.mounts().stream().map(DockerContainerRunner::mount).toList()));
    return command;
  }

  private static Mount mount(ContainerSpec.Mount spec) {
    if (spec.type() == ContainerSpec.Mount.Type.VOLUME && spec.readOnly()) {
      return Mounts.ofExisting(spec.source(), spec.target(), false);
    }
    Mount mount =
        new Mount()
            .withSource(spec.source())
            .withTarget(spec.target())
            .withReadOnly(spec.readOnly());
    return spec.type() == ContainerSpec.Mount.Type.BIND
        ? mount.withType(MountType.BIND)
        : mount.withType(MountType.VOLUME).withVolumeOptions(new VolumeOptions().withNoCopy(true));
  }

  /** A separate thread completes the removal even if this one is interrupted. */
  private void removeUninterruptibly(String container) {
    CompletableFuture.runAsync(() -> tryRemove(container), Thread::startVirtualThread).join();
  }

  private void tryRemove(String container) {
    try {
      remove(container);
    } catch (RuntimeFailure e) {
      LOG.warn(
          "cannot remove one-off container {}; it will remove itself: {}",
          container,
          e.getMessage());
    }
  }

  /** Waits for the removal, because the container's name and volumes are in use until then. */
  @Override
  public void remove(String container) throws RuntimeFailure {
    engine.run(
        docker -> docker.stopContainerCmd(container).withTimeout(STOP_TIMEOUT_SECONDS),
        HTTP_NOT_FOUND,
        HTTP_NOT_MODIFIED);
    engine.run(
        docker -> docker.removeContainerCmd(container).withRemoveVolumes(true),
        HTTP_NOT_FOUND,
        HTTP_CONFLICT);
    for (int i = 0;
        i < MAX_POLLS
            && engine
                .find("/containers/" + EnginePaths.segment(container) + "/json", Object.class)
                .isPresent();
        i++) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  @Override
  public Exit exec(String container, List<String> command, Duration timeout) throws RuntimeFailure {
    return exec(container, command, Map.of(), System.nanoTime() + timeout.toNanos());
  }

  private Exit exec(
      String container, List<String> command, Map<String, String> environment, long deadline)
      throws RuntimeFailure {
    Tail stdout = new Tail();
    Tail stderr = new Tail();
    int code =
        ContainerExec.create(engine, container, command, environment, options -> options)
            .run(
                Duration.ofNanos(deadline - System.nanoTime()),
                frame ->
                    (frame.getStreamType() == StreamType.STDERR ? stderr : stdout)
                        .add(frame.getPayload()));
    return new Exit(code, stdout.text(), stderr.text());
  }

  static RuntimeFailure interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new RuntimeFailure.Unavailable("interrupted", cause);
  }

  /** Collects output, and discards what it has whenever it reaches the limit. */
  private static final class Tail {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    void add(byte[] chunk) {
      if (bytes.size() > MAX_OUTPUT_BYTES) {
        bytes.reset();
      }
      bytes.writeBytes(chunk);
    }

    String text() {
      return bytes.toString(StandardCharsets.UTF_8);
    }
  }
}
