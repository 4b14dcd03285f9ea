package dev.skep.agent.docker;

import dev.skep.agent.files.TaskFiles;
import dev.skep.agent.runtime.ContainerHandle;
import dev.skep.agent.runtime.ContainerSummary;
import dev.skep.agent.runtime.IdMapping;
import dev.skep.agent.runtime.ProxyHost;
import dev.skep.agent.runtime.RuntimeFailure;
import dev.skep.api.model.ProxyService;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Gives the proxy a directory on the tasks' tmpfs, and runs commands in its containers. */
final class DockerProxyHost implements ProxyHost {

  /** Timeout for a command, which may have to load thousands of certificates. */
  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(60);

  private static final int MAX_OUTPUT_BYTES = 64 << 10;

  private final DockerRuntime runtime;
  private final DockerEngine engine;
  private final TaskFiles files;

  /** The last exec whose end was not seen, or null. The engine cannot stop an exec. */
  private volatile @Nullable String unfinishedExec;

  DockerProxyHost(DockerRuntime runtime, DockerEngine engine, TaskFiles files) {
    this.runtime = runtime;
    this.engine = engine;
    this.files = files;
  }

  @Override
  public Path directory() {
    return files.proxyDirectory();
  }

  @Override
  public void prepareTmpfs() throws IOException {
    files.prepareRoot();
  }

  @Override
  public IdMapping idMapping() throws RuntimeFailure {
    return runtime.engineSettings().ids();
  }

  @Override
  public List<ContainerSummary> containers() throws RuntimeFailure {
    return runtime.list().stream()
        .filter(container -> container.handle().name().startsWith(ProxyService.NAME + "."))
        .filter(container -> container.phase() != ContainerSummary.Phase.EXITED)
        .toList();
  }

  @Override
  public Optional<String> execute(ContainerHandle container, List<String> command)
      throws RuntimeFailure, InterruptedException {
    if (isRunning(unfinishedExec)) {
      throw new RuntimeFailure.Unavailable(
          "the previous '%s' is still running; check the CPU load".formatted(command.getFirst()));
    }
    String exec =
        engine
            .create(docker ->
                docker
                    .execCreateCmd(container.name())
                    .withCmd(command.toArray(String[]::new))
                    .withAttachStdout(true)
                    .withAttachStderr(true))
            .getId();
    unfinishedExec = exec;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    boolean ended =
        engine.stream(
            docker -> docker.execStartCmd(exec),
            COMMAND_TIMEOUT,
            () -> {},
            frame -> {
              if (output.size() < MAX_OUTPUT_BYTES) {
                output.writeBytes(frame.getPayload());
              }
            });
    Long exitCode = engine.query(docker -> docker.inspectExecCmd(exec)).getExitCodeLong();
    if (!ended || exitCode == null) {
      throw new RuntimeFailure.Unavailable(
          "'%s' did not finish in container %s".formatted(command.getFirst(), container.name()));
    }
    unfinishedExec = null;
    return exitCode == 0 ? Optional.empty() : Optional.of(output.toString(StandardCharsets.UTF_8));
  }

  private boolean isRunning(@Nullable String exec) throws RuntimeFailure {
    try {
      return exec != null
          && Boolean.TRUE.equals(engine.query(docker -> docker.inspectExecCmd(exec)).isRunning());
    } catch (RuntimeFailure.Rejected e) {
      // The engine has removed the exec or its container.
      return false;
    }
  }
}
